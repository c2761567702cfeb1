#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Changes of keys and certificates that go wrong, and files that are replaced. key_trouble.py PROGRAM [TEST…]
import base64
import json
import shutil
import ssl
import subprocess
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import PATIENCE_S, Agent, Stage, call, need, play_side_by_side, within

OLD, NEW, FOREIGN = (base64.b64encode(bytes([byte]) * 32).decode() for byte in (1, 2, 3))


def write_secret(file: Path, text: str) -> str:
    file.parent.mkdir(exist_ok=True)
    file.touch(0o600)
    file.write_text(text)
    return str(file)


def keys_of(agent: Agent) -> dict[str, int]:
    """How many members have each key."""
    rows = [line.split() for line in agent.call("keys list").stdout.splitlines()]
    return {row[0]: int(row[1].strip("[").split("/")[0]) for row in rows if row and row[0] in (OLD, NEW, FOREIGN)}


def join_without_a_place_for_keys(stage: Stage, seed: Agent) -> Path:
    """Starts the member b, and removes the folder of its keyring, which it returns."""
    folder = stage.work / "ring"
    Agent(stage, "b", 2, "--keyring-file", write_secret(folder / "keys", json.dumps([OLD])), "--join", seed.ip).start()
    within("both answer", lambda: keys_of(seed) == {OLD: 2})
    shutil.rmtree(folder)
    return folder


def a_rotation_stops_at_the_step_that_fails(stage: Stage) -> None:
    a = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(stage.work / "data")).start()
    folder = join_without_a_place_for_keys(stage, a)

    done = a.call("keys rotate", NEW)
    assert done.returncode == 1 and "1 of 2 members confirmed" in done.stderr and "all members still use the old key" in done.stderr, done
    assert json.loads((stage.work / "data/keyring.json").read_text())[0] == OLD

    folder.mkdir()
    a.run("keys rotate", NEW)
    assert keys_of(a) == {NEW: 2} and json.loads((folder / "keys").read_text()) == [NEW]


def a_changed_key_file_waits_for_a_member_that_refuses(stage: Stage) -> None:
    file = write_secret(stage.work / "cluster.key", OLD)
    a = Agent(stage, "a", 1, "--encrypt", f"@{file}", "--auto-reload").start()
    folder = join_without_a_place_for_keys(stage, a)

    write_secret(Path(file), NEW)
    within("a names the member", lambda: "problem key-not-rotated: The key file has changed, but the rotation fails: b says" in a.log.read_text())
    assert keys_of(a)[OLD] == 2

    folder.mkdir()
    within("the rotation ends", lambda: keys_of(a) == {NEW: 2} and "problem key-not-rotated is over" in a.log.read_text())


def with_auto_reload_the_advice_is_to_change_the_key_file(stage: Stage) -> None:
    file = write_secret(stage.work / "cluster.key", OLD)
    a = Agent(stage, "a", 1, "--encrypt", f"@{file}", "--auto-reload", "--data-dir", str(stage.work / "data")).start()
    done = a.call("keys install", NEW)
    assert done.returncode == 0 and "With auto_reload" in done.stderr and "change the key file instead" in done.stderr, done


def a_failed_trial_of_the_former_key_changes_nothing(stage: Stage) -> None:
    """A rotation has replaced the given key, and the seed belongs to another cluster."""
    ring = stage.work / "data/keyring.json"
    a = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(ring.parent)).start()
    a.run("keys rotate", NEW)
    a.stop()

    stranger = Agent(stage, "stranger", 2, "--encrypt", FOREIGN).start()
    a.flags += ["--retry-join", stranger.ip, "--retry-interval", "1h", "--log-level", "debug"]
    a.start()

    def refusals() -> int:
        counters = stranger.get("/v1/status")["counters"]
        return int(counters["streams_in"])

    within("a has tried both keys", lambda: refusals() >= 2)
    within("a has only the newer key again", lambda: keys_of(a) == {NEW: 1})
    assert json.loads(ring.read_text()) == [NEW] and "uses it again" not in a.log.read_text()


def a_damaged_keyring_is_replaced_by_the_given_key(stage: Stage) -> None:
    ring = stage.work / "data/keyring.json"
    a = Agent(stage, "a", 1, "--encrypt", OLD, "--data-dir", str(ring.parent)).start()
    a.run("keys install", NEW)
    a.stop()

    ring.write_bytes(ring.read_bytes()[:60])
    a.start()
    within("the log says so", lambda: "only the given key is used, and the file is rewritten" in a.log.read_text())
    assert keys_of(a) == {OLD: 1} and json.loads(ring.read_text()) == [OLD]


def a_replay_that_differs_points_to_the_key(stage: Stage) -> None:
    tape = str(stage.work / "tape")
    a = Agent(stage, "a", 1, "--encrypt", OLD, "--record", tape).start()
    Agent(stage, "b", 2, "--encrypt", OLD, "--join", a.ip).start()
    within("they meet", lambda: keys_of(a) == {OLD: 2})
    a.stop()

    right, wrong = (call([sys.argv[1], "sim", "replay", "--encrypt", key, tape]) for key in (OLD, NEW))
    assert (right.returncode, right.stderr) == (0, ""), right
    assert "member-join b" in call([sys.argv[1], "sim", "replay", "--verbose", "--encrypt", OLD, tape]).stderr
    assert wrong.returncode == 1 and "DIFFERS" in wrong.stdout and "a wrong key" in wrong.stderr, wrong


def auto_reload_takes_a_renewed_certificate(stage: Stage) -> None:
    key, certificate = stage.work / "tls.key", stage.work / "tls.crt"

    def renew() -> str:
        need("openssl")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        return certificate.read_text()

    first = renew()
    a = Agent(stage, "a", 1, "--auto-reload", "--http-tls-cert", str(certificate), "--http-tls-key", str(key)).start()
    assert ssl.get_server_certificate((a.ip, 7380), timeout=PATIENCE_S) == first

    second = renew()
    within("the agent shows the new one", lambda: ssl.get_server_certificate((a.ip, 7380), timeout=PATIENCE_S) == second)


play_side_by_side([
    a_rotation_stops_at_the_step_that_fails, a_changed_key_file_waits_for_a_member_that_refuses,
    with_auto_reload_the_advice_is_to_change_the_key_file, a_failed_trial_of_the_former_key_changes_nothing,
    a_damaged_keyring_is_replaced_by_the_given_key, a_replay_that_differs_points_to_the_key, auto_reload_takes_a_renewed_certificate])
