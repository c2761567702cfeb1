# SPDX-License-Identifier: MIT
#
# One headless Firefox with one tab, driven by its Marionette protocol. It resolves no names, so it reaches loopback only. A test uses it
# like a Tab of browser.py, except for `call`, which takes Marionette's commands.
import base64
import json
import os
import signal
import socket
from contextlib import suppress
from typing import Any

from browser import Tab
from stage import PATIENCE_S, Stage, within

PREFERENCES = {"marionette.port": 0, "network.dns.disabled": True, "network.proxy.type": 0, "network.trr.mode": 5,
               "network.connectivity-service.enabled": False, "network.captive-portal-service.enabled": False,
               "dom.ipc.processPrelaunch.enabled": False, "fission.autostart": False, "ui.useOverlayScrollbars": 1}
KEYS = {"Backspace": "\ue003", "Tab": "\ue004", "Enter": "\ue006", "Escape": "\ue00c", "End": "\ue010", "Home": "\ue011",
        "ArrowLeft": "\ue012", "ArrowUp": "\ue013", "ArrowRight": "\ue014", "ArrowDown": "\ue015"}
ERRORS = """return Services.console.getMessageArray()
    .filter((one) => one instanceof Ci.nsIScriptError && one.flags === 0 && /^(http|file|data|blob):/.test(one.sourceName)).map(String)"""


class Firefox(Tab):
    def __init__(self, stage: Stage, url: str) -> None:
        profile = stage.work / "firefox"
        profile.mkdir()
        (profile / "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()))
        words = ["firefox-esr", "--headless", "--marionette", "--remote-allow-system-access", "--no-remote", "--profile", profile]
        process = stage.spawn("firefox", words, {"HOME": str(profile)}, start_new_session=True)
        stage.callback(self.end, process.pid)

        port = profile / "MarionetteActivePort"
        within("Firefox listens", lambda: port.exists() and port.read_text())
        link = stage.enter_context(socket.create_connection(("127.0.0.1", int(port.read_text())), PATIENCE_S))
        self.stream = stage.enter_context(link.makefile("rwb"))
        self.receive()  # its greeting
        self.call("WebDriver:NewSession")
        self.resize(1440, 900)
        self.open(url)

    @staticmethod
    def end(group: int) -> None:
        with suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)

    def receive(self) -> Any:
        size = b""
        while (digit := self.stream.read(1)) != b":":
            assert digit, "Firefox has ended"
            size += digit
        return json.loads(self.stream.read(int(size)))

    def call(self, method: str, **params: Any) -> Any:
        request = json.dumps([0, 1, method, params]).encode()
        self.stream.write(b"%d:%s" % (len(request), request))
        self.stream.flush()
        _, _, error, result = self.receive()
        assert error is None, f"{method}: {error['message']}"
        return result.get("value") if isinstance(result, dict) else result

    def in_window(self, script: str) -> Any:
        """Runs the script in the browser's own window, outside the page."""
        self.call("Marionette:SetContext", value="chrome")
        result = self.call("WebDriver:ExecuteScript", script=script, args=[])
        self.call("Marionette:SetContext", value="content")
        return result

    @property
    def errors(self) -> list[str]:
        return self.in_window(ERRORS)

    def open(self, url: str) -> None:
        self.call("WebDriver:Navigate", url=url)

    def resize(self, width: int, height: int) -> None:
        """The window itself cannot become as narrow as a phone."""
        self.call("WebDriver:SetWindowRect", width=width + 100, height=height + 200)
        self.in_window(f"gBrowser.selectedBrowser.style.cssText = 'width: {width}px; height: {height}px'")
        within("the page has its size", lambda: self.js("[innerWidth, innerHeight]") == [width, height])

    def js(self, code: str) -> Any:
        """Unlike Chromium's, it waits for a promise, and fails on an exception. The code runs in a sandbox, where import() lacks the page's
        import map. To reach the page's modules, let it add a script element."""
        return self.call("WebDriver:ExecuteScript", script="return eval(arguments[0])", args=[code])

    def act(self, kind: str, actions: list[dict[str, Any]]) -> None:
        self.call("WebDriver:PerformActions", actions=[{"type": kind, "id": kind, "actions": actions}])

    def press(self, *keys: str) -> None:
        self.act("key", [{"type": step, "value": KEYS.get(key, key)} for key in keys for step in ("keyDown", "keyUp")])

    def mouse(self, x: float, y: float) -> None:
        self.act("pointer", [{"type": "pointerMove", "x": round(x), "y": round(y)}, *({"type": step, "button": 0} for step in ("pointerDown", "pointerUp"))])

    def screenshot(self) -> bytes:
        return base64.b64decode(self.call("WebDriver:TakeScreenshot", full=False))
