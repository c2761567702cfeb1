# SPDX-License-Identifier: MIT
#
# One headless Chromium, driven by the DevTools protocol over a pipe. It resolves no names, so it reaches loopback only.
import base64
import json
import os
import select
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

from stage import PATIENCE_S, Stage, within

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-extensions", "--disable-dev-shm-usage", "--hide-scrollbars", "--no-proxy-server", "--no-startup-window",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*", "--process-per-site", "--remote-debugging-pipe",
         "--disable-smooth-scrolling"]  # the last frames of an animated scroll can swallow the next key


class Browser:
    def __init__(self, stage: Stage, *wrapper: str) -> None:
        """The wrapper is a command that runs the browser, for example as another user."""
        flags = [*FLAGS, f"--user-data-dir={stage.work / 'profile'}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        self.process = stage.spawn("chromium", [*wrapper, "sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", *flags],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True)
        self.unread, self.calls = b"", 0
        self.errors: list[str] = []  # of the page's scripts
        stage.callback(self.close)

    def close(self) -> None:
        with suppress(AssertionError, OSError, subprocess.TimeoutExpired):
            self.call("Browser.close")
            self.process.wait(10)
        if self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def receive(self) -> Any:
        pipe = self.process.stdout
        while b"\0" not in self.unread:
            assert pipe and select.select([pipe], [], [], PATIENCE_S)[0], "Chromium does not answer"
            data = pipe.read(1 << 20)
            assert data, "Chromium has ended"
            self.unread += data
        message, self.unread = self.unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method: str, session: str = "", **params: Any) -> Any:
        assert self.process.stdin
        self.calls += 1
        request = {"id": self.calls, "method": method, "params": params, **({"sessionId": session} if session else {})}
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        while (message := self.receive()).get("id") != self.calls:
            text = json.dumps(message)
            if any(word in text for word in ("exceptionThrown", "ReferenceError", "TypeError", "RangeError")) and "Failed to fetch" not in text:
                self.errors.append(text)
        return message.get("result", {})


class Tab:
    def __init__(self, browser: Browser, url: str) -> None:
        self.browser, self.target = browser, browser.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = browser.call("Target.attachToTarget", targetId=self.target, flatten=True)["sessionId"]
        self.call("Runtime.enable")
        self.resize(1440, 900)
        self.open(url)

    def call(self, method: str, **params: Any) -> Any:
        return self.browser.call(method, self.session, **params)

    @property
    def errors(self) -> list[str]:
        return self.browser.errors

    def open(self, url: str) -> None:
        self.call("Page.navigate", url=url)

    def close(self) -> None:
        self.browser.call("Target.closeTarget", targetId=self.target)

    def resize(self, width: int, height: int) -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def js(self, code: str) -> Any:
        return self.call("Runtime.evaluate", expression=code, returnByValue=True).get("result", {}).get("value")

    def each(self, selector: str, code: str) -> list[Any]:
        """The value of the code for each visible element e."""
        return self.js(f"[...document.querySelectorAll({json.dumps(selector)})].filter((e) => e.checkVisibility()).map((e) => {code})") or []

    def text(self, selector: str) -> str:
        return " ".join(" ".join(self.each(selector, "e.innerText ?? e.textContent")).split())

    def shows(self, selector: str, *parts: str) -> None:
        try:
            within(f"{selector} shows {parts}", lambda: (text := self.text(selector)) and all(part in text for part in parts))
        except AssertionError:
            print("it shows:", self.text(selector)[:2000], *self.errors[:3], sep="\n")
            raise

    def counts(self, selector: str, count: int) -> None:
        within(f"{count} of {selector}", lambda: len(self.each(selector, "0")) == count)

    def click(self, selector: str) -> None:
        within(f"{selector} is there", lambda: self.each(selector, "e.click()"))

    def press(self, *keys: str) -> None:
        for key in keys:
            self.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=key if len(key) == 1 else "\r" if key == "Enter" else "")

    def screenshot(self) -> bytes:
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])

    def shoot(self, name: str) -> None:
        """Keeps a screenshot if HEARSAY_SHOTS names a folder."""
        if "HEARSAY_SHOTS" in os.environ:
            Path(os.environ["HEARSAY_SHOTS"], f"{name}.png").write_bytes(self.screenshot())
