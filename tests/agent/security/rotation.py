#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# What a key rotation does to outdated key files and to absent devices (doc/reference/security.md, "Keys").
import base64
import json
import os
import re
import shutil
import signal
import sys
from pathlib import Path

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from stage import Agent, Stage, play_side_by_side, within

PAGE = Path(sys.path[0]).parents[2] / "doc/reference/security.md"
SAMPLE = Path(sys.path[0]).parent / "samples/keyring.replaced"
A, B, C, D = (base64.b64encode(letter * 32).decode() for letter in (b"a", b"b", b"c", b"d"))


class Host(Agent):
    def __init__(self, stage: Stage, number: int, *flags: str) -> None:
        self.key_file, self.data = stage.work / f"key{number}", stage.work / f"data{number}"
        self.key_file.touch(0o600)
        self.key_file.write_text(A)
        super().__init__(stage, f"n{number}", number, "--encrypt", f"@{self.key_file}", "--data-dir", str(self.data), *flags)
        self.start()

    def keyring(self) -> list[str]:
        return list(json.loads((self.data / "keyring.json").read_text()))

    def restart_with(self, key: str, later_ms: int) -> list[str]:
        """The key file is dated so much later than the keyring. Returns the keyring after the start."""
        self.stop()
        self.key_file.write_text(key)
        written_ns = (self.data / "keyring.json").stat().st_mtime_ns + later_ms * 10**6
        os.utime(self.key_file, ns=(written_ns, written_ns))

        self.start()
        assert self.keyring()[0] in self.run("keys list")
        return self.keyring()

    def sees(self, other: Agent, status: str) -> None:
        within(f"{self.name} sees {other.name} {status}", lambda: other.name in self.run("members", "--status", status))


def rotated_twice(stage: Stage, *flags: str) -> Host:
    host = Host(stage, 1)
    for key in B, C:
        host.run("keys rotate", *flags, key)
    return host


def only_a_newer_file_brings_a_replaced_key_back(stage: Stage) -> None:
    host = rotated_twice(stage)
    for key in B, B, C, A:
        assert host.restart_with(key, -10) == [C]
    assert host.restart_with(B, 10) == [B]


def an_ignored_file_gets_the_advice_to_touch_it(stage: Stage) -> None:
    host = rotated_twice(stage)
    host.restart_with(A, -10)  # nobody has changed the file
    host.restart_with(C, 10)
    assert "touch the key file" not in host.log.read_text()

    assert host.restart_with(B, -10) == [C]
    assert "[WARN] agent: the key file is ignored" in host.log.read_text() and "touch the key file" in host.log.read_text()
    host.stop()
    host.key_file.touch()
    assert host.start().keyring() == [B]


def an_outdated_file_does_not_change_the_primary_key(stage: Stage) -> None:
    host = rotated_twice(stage, "--keep-old")
    assert host.restart_with(B, -10)[0] == C
    assert host.restart_with(B, 10)[0] == B


def an_old_file_moves_a_host_to_another_cluster_and_back(stage: Stage) -> None:
    host = rotated_twice(stage)
    assert host.restart_with(D, -10) == [D]
    assert host.restart_with(B, -10) == [B]


def a_key_in_an_argument_is_never_outdated(stage: Stage) -> None:
    host = rotated_twice(stage)
    host.flags[host.flags.index("--encrypt") + 1] = B
    assert host.restart_with(C, -10) == [B]


def the_stored_sample_opens(stage: Stage) -> None:
    host = Host(stage, 1)
    host.restart_with(C, 10)
    shutil.copy(SAMPLE, host.data)
    for key in A, B:
        assert host.restart_with(key, -10) == [C]


def a_full_list_drops_its_oldest_key(stage: Stage) -> None:
    host = Host(stage, 1)
    older = [f"{number:032x}\n" for number in range(1024)]
    (host.data / SAMPLE.name).write_text("".join(older))
    for key in B, C:
        host.run("keys rotate", key)

    assert (host.data / SAMPLE.name).read_text() == SAMPLE.read_text() + "".join(older[:-2])
    assert host.restart_with(B, -10) == [C]


def a_new_key_file_heals_a_split_cluster(stage: Stage) -> None:
    hosts = [Host(stage, 1), Host(stage, 2)]
    for host, key in zip(hosts, (B, C)):
        host.run("keys rotate", key)
    hosts[1].flags += "--retry-join", hosts[0].ip

    assert [host.restart_with(D, 10) for host in hosts] == [[D], [D]]
    hosts[0].sees(hosts[1], "alive")


def a_rotation_names_a_host_that_is_rebooting(stage: Stage) -> None:
    a = Host(stage, 1)
    b = Host(stage, 2, "--retry-join", a.ip, "--retry-interval", "1s", "--rejoin")
    await_contact(a, b)
    b.stop(signal.SIGINT)  # as the packaged service does at a shutdown
    a.sees(b, "left")

    for flags in ["--keep-old"], ["--ignore-failed"], []:
        done = a.call("keys rotate", *flags, B)
        assert done.returncode == 0 and "left member: n2\nwarning: 1 member has left" in done.stderr, done

    b.key_file.write_text(B)
    await_contact(a, b.start())
    assert a.call("keys rotate", C).stderr == ""


def hub_and_device(stage: Stage) -> tuple[Host, Host]:
    hub = Host(stage, 1, "--profile", "local", "--tag", "hearsay_hub=1")
    device = Host(stage, 2, "--profile", "local", "--advertise", "none", "--retry-join", hub.ip, "--retry-interval", "1s")
    await_contact(hub, device)
    return hub, device


def await_contact(hub: Host, device: Host) -> None:
    hub.sees(device, "alive")
    within("the device answers", lambda: "[2/2]" in hub.call("keys list").stdout)


def switch_off(hub: Host, device: Host) -> None:
    device.stop(signal.SIGKILL)
    hub.sees(device, "failed")


def a_rotation_waits_for_a_failed_device(stage: Stage) -> None:
    hub, device = hub_and_device(stage)
    switch_off(hub, device)
    for given in [], [B]:
        refusal = hub.call("keys rotate", *given)
        assert refusal.returncode == 1 and "failed member: n2" in refusal.stderr and "was not changed" in refusal.stderr, refusal.stderr
        assert hub.keyring() == [A, *given]

    device.start()
    await_contact(hub, device)
    hub.run("keys rotate", B)
    assert hub.keyring() == device.keyring() == [B]


def the_old_key_rescues_a_device_after_a_forced_rotation(stage: Stage) -> None:
    hub, device = hub_and_device(stage)
    switch_off(hub, device)
    hub.run("keys rotate", "--ignore-failed", B)
    assert hub.keyring() == [B]

    device.start()
    within("the device is refused", lambda: "Join failed" in device.log.read_text())
    hub.run("keys rotate", "--keep-old", A)
    await_contact(hub, device)
    hub.run("keys rotate", B)
    assert hub.keyring() == device.keyring() == [B]


def a_device_that_has_the_new_key_may_miss_the_switch(stage: Stage) -> None:
    hub, device = hub_and_device(stage)
    hub.run("keys install", B)
    switch_off(hub, device)
    hub.run("keys use", B)

    device.start()
    await_contact(hub, device)
    hub.run("keys use", B)
    hub.run("keys remove", A)
    assert hub.keyring() == device.keyring() == [B]


def three_stages_suit_devices_that_are_never_online_together(stage: Stage) -> None:
    stages = re.findall(r"^\d\. `hearsay (keys \w+) @(new|old)\.key`$", PAGE.read_text(), re.MULTILINE)
    assert len(stages) == 3, stages

    hub, first = hub_and_device(stage)
    switch_off(hub, first)
    second = Host(stage, 3, "--profile", "local", "--advertise", "none", "--retry-join", hub.ip, "--retry-interval", "1s")
    await_contact(hub, second)

    online, offline = second, first
    for command, key in stages:
        hub.run(command, B if key == "new" else A)
        switch_off(hub, online)
        online, offline = offline.start(), online
        await_contact(hub, online)
        hub.run(command, B if key == "new" else A)
    assert hub.keyring() == first.keyring() == second.keyring() == [B]

    offline.start()  # its key file still has the old key
    within("all have the new key", lambda: f"{B} [3/3]" in " ".join(hub.call("keys list").stdout.split()))
    assert A not in hub.run("keys list")


play_side_by_side([three_stages_suit_devices_that_are_never_online_together,
                   a_rotation_waits_for_a_failed_device, the_old_key_rescues_a_device_after_a_forced_rotation,
                   a_device_that_has_the_new_key_may_miss_the_switch, only_a_newer_file_brings_a_replaced_key_back,
                   an_outdated_file_does_not_change_the_primary_key, an_old_file_moves_a_host_to_another_cluster_and_back,
                   a_key_in_an_argument_is_never_outdated, the_stored_sample_opens, a_full_list_drops_its_oldest_key,
                   an_ignored_file_gets_the_advice_to_touch_it, a_new_key_file_heals_a_split_cluster, a_rotation_names_a_host_that_is_rebooting])
