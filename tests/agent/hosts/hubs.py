#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# Real agents behind NAT and firewalls (doc/hubs.md). Each home has the same private address, and its router lets only TCP out.
import base64
import json
import os
import re
import shutil
import signal
import sys

sys.path.insert(1, f"{sys.path[0]}/../../lib")
from firewall import add_rules
from lab import PROGRAM, Machine, play, within

HERE = sys.path[0]
HUB = ("--tag", "hearsay_hub=1")
DEVICE = ("--advertise", "none")
JOIN = ("--retry-join", "10.8.0.1", "--retry-interval", "1s")
VIRTUAL = "fd68:6561:7273:"


def key_file(lab):
    path = lab.work / "cluster.key"
    if not path.exists():
        path.touch(0o600)
        path.write_bytes(base64.b64encode(os.urandom(32)))
    return path


def key(lab):
    return "--encrypt", f"@{key_file(lab)}"


def server(lab, name, number):
    return Machine(lab, name, f"eth0 wan 10.8.0.{number}/24")


def home(lab, number):
    router = Machine(lab, f"r{number}", f"eth0 wan 10.8.0.{100 + number}/24", f"eth1 home{number} 192.168.1.1/24")
    router.shell("echo 1 >/proc/sys/net/ipv4/ip_forward")
    add_rules("postrouting", "oif eth0 masquerade random", kind="nat", table="ip home", inside=router.inside)
    add_rules("forward", "ip protocol udp drop", table="ip home", inside=router.inside)

    device = Machine(lab, f"d{number}", f"eth0 home{number} 192.168.1.10/24")
    device.shell("ip route add default via 192.168.1.1")
    return device


def expect_members(*machines):
    names = {machine.name for machine in machines}
    for machine in machines:
        within(f"{machine.name} sees {names}", lambda: set(machine.members()) == names)


def expect_output(machine, text, *command):
    last = []

    def has_text():
        last[:] = [machine.ask(*command).stdout]
        return text in last[0]

    try:
        within(f"{machine.name}: {command} prints {text!r}", has_text)
    except AssertionError as error:
        raise AssertionError(last[0]) from error


def is_quiet(machine):
    """A busy test machine may pause an agent, which rightly reports that."""
    status = machine.ask("status")
    kinds = set(re.findall(r"^(?:warning|critical) +(\S+)", status.stdout, re.MULTILINE))
    return status.returncode == 0 or set() < kinds <= {"frozen", "slow", "cpu-starved"}


def expect_quiet(*machines):
    for machine in machines:
        expect_output(machine, "they agree", "doctor", "--timeout", "2s")
        within(f"{machine.name}: status is quiet", lambda: is_quiet(machine))


def expect_log(machine, text):
    within(f"{machine.name} logs {text!r}", lambda: machine.logged(text))


def expect_exchange(*machines):
    """The last one's write reaches all, and all acknowledge its query."""
    value = os.urandom(8).hex()
    machines[-1].run("kv", "put", "motd", value)
    for machine in machines:
        expect_output(machine, value, "kv", "get", "motd")
    expect_output(machines[-1], f"Total Acks: {len(machines)}\n", "query", "--timeout", "2s", "anybody")


def devices_use_every_feature(lab):
    machines = hub, first, second = server(lab, "hub", 1), home(lab, 1), home(lab, 2)
    shared = (*key(lab), *JOIN, "--store", "--label", "shops", "--site-tag", "site",
              "--allowed-network", "10.8.0.0/24", "--allowed-network", "fd68:6561:7273::/48")
    for machine in machines:
        machine.start(*shared, *(HUB if machine is hub else DEVICE), "--items-dir", str(machine.data), "--tag", f"site={machine.name}",
                      "--event-handler", f"user=cat >>{machine.data}.events", "--record", f"{machine.data}.tape")
    expect_members(*machines)
    assert hub.members()["d1"].startswith(VIRTUAL)
    expect_exchange(*machines)

    capture, item = lab.work / "line.pcap", lab.work / "prices"
    recorder = first.spawn("python3", f"{HERE}/hub_capture.py", str(capture))
    for message in ("hub-datagram", 'source="d2"'):
        expect_output(first, message, "decode", *key(lab), "--label", "shops", str(capture))
    recorder.terminate()

    item.write_bytes(os.urandom(500000))
    first.run("send", str(item))
    within("the item arrives", lambda: (second.data / "prices").exists() and (second.data / "prices").read_bytes() == item.read_bytes())
    first.run("event", "--coalesce=false", "deploy", "v2")
    within("the event arrives", (lab.work / "d2.events").exists)
    expect_quiet(hub, first)

    for machine in (first, hub):
        machine.stop()
        machine.run("sim", "replay", *key(lab), f"{machine.data}.tape")


def balancers_get_no_virtual_address(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB, "--store", "--dns-addr", "127.0.0.1:8600", "--consul-addr", "127.0.0.1:8500")
    device = home(lab, 1).start(*key(lab), *DEVICE, *JOIN, "--store")

    def dig(name, kind):
        return hub.shell(f"dig +short +time=30 -p 8600 @127.0.0.1 {name}.hearsay {kind}").split()

    def offered():
        rows = json.loads(hub.run("service", "list", "web", "--healthy", "--format", "json"))["services"]
        return {row["node"]: row["offered"] for row in rows}

    def consul(query):
        rows = json.loads(hub.shell(f"curl -sf --noproxy '*' 'http://127.0.0.1:8500/v1/health/service/web{query}'"))
        return {row["Node"]["Node"] for row in rows}

    expect_members(hub, device)
    hub.run("service", "register", "web", "--port", "81", "--standby")
    device.run("service", "register", "web", "--port", "80")
    for name in ("d1", "standby in use"):
        expect_output(hub, name, "service", "list", "web", "--healthy")
    within("DNS offers the standby", lambda: dig("web.service", "A") == ["10.8.0.1"])
    assert dig("web.service", "AAAA") == dig("d1.node", "AAAA") == dig("d1.node", "ANY") == []
    assert dig("web.service", "SRV")[2:] == ["81", "hub.node.hearsay."]
    assert '"Standby":true' in hub.get("http://127.0.0.1:8500/v1/health/service/web?passing")[1]
    assert offered() == {"hub": True, "d1": False}
    assert consul("?passing") == {"hub"} and consul("") == {"hub", "d1"}

    device.run("service", "register", "web", "--port", "80", "--address", "10.8.0.101")
    within("a forwarded port replaces the standby", lambda: dig("web.service", "A") == ["10.8.0.101"])
    assert offered() == {"d1": True} and consul("?passing") == {"d1"}


def a_device_without_its_store_is_reported(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB)
    first, second = (home(lab, number).start(*key(lab), *DEVICE, *JOIN, "--store") for number in (1, 2))
    expect_members(hub, first, second)
    for device in first, second:
        device.run("service", "register", "web")
    expect_output(first, "d2", "service", "list", "web")

    second.stop()
    second.start(*key(lab), *DEVICE, *JOIN)
    expect_output(hub, "Member d2 runs without a store", "status")
    assert first.run("service", "prune", "d2") == "Removed 1 service.\n"
    within("the problem ends", lambda: "services-stale" not in hub.ask("status").stdout)
    assert not second.logged("Member d1 runs without")


def attachments_are_logged_and_counted(lab):
    """More devices attach at once than one check of the hub logs."""
    hub = server(lab, "hub", 1).start(*key(lab), *HUB, "--http-addr", "127.0.0.1:7380")
    shop = home(lab, 1)

    def expect_gauge(count):
        within(f"the hub counts {count}", lambda: f"hearsay_hub_attached_members {count}\n" in hub.get("http://127.0.0.1:7380/metrics")[1])

    for n in range(22):
        shop.launch(*key(lab), *DEVICE, *JOIN, "--bind", f"0.0.0.0:{8000 + n}", "--rpc-addr", f"127.0.0.1:{9000 + n}", node=f"till{n}")
    for n in range(22):
        expect_log(hub, f"till{n} attached to this hub from 10.8.0.101:")
    expect_log(shop, "attached to hub hub at 10.8.0.1:7946")
    expect_gauge(22)

    shop.stop(signal.SIGKILL)
    expect_gauge(21)


def a_change_of_hub_is_logged_with_the_real_address(lab):
    """The device knows the second hub when it dials, so it introduces itself."""
    flags = (*key(lab), *JOIN, "--store")
    first = server(lab, "first", 1).start(*flags, *HUB)
    device = home(lab, 1).start(*flags, *DEVICE)
    expect_exchange(first, device)
    second = server(lab, "second", 2).start(*flags, *HUB)
    expect_members(first, second, device)
    expect_exchange(first, second, device)

    first.stop(signal.SIGKILL)
    expect_log(second, "d1 attached to this hub from 10.8.0.101:")


def a_lost_hub_is_the_only_failure(lab):
    """The devices attach to the first hub, because the others come later."""
    flags = (*key(lab), *JOIN, "--store")
    lost = server(lab, "lost", 1).start(*flags, *HUB)
    devices = [home(lab, number).start(*flags, *DEVICE) for number in (1, 2)]
    expect_exchange(lost, *devices)
    hubs = [server(lab, f"hub{number}", number).start(*flags, *HUB) for number in (2, 3)]
    expect_members(lost, *hubs, *devices)

    lost.unplug("eth0")
    lost.stop(signal.SIGKILL)
    for machine in (*hubs, *devices):
        expect_log(machine, "EventMemberFailed: lost")
    expect_exchange(*hubs, *devices)
    assert all(machine.logged("EventMemberFailed") == machine.logged("EventMemberFailed: lost") for machine in (*hubs, *devices))

    hubs[0].run("force-leave", "lost")
    expect_quiet(hubs[0], devices[0])


def a_key_rotation_reaches_devices_over_ipv6(lab):
    hub = Machine(lab, "hub", "eth0 wan fd00::1/64")
    device = Machine(lab, "device", "eth0 wan fd00::2/64")
    device.drop("iifname eth0 meta l4proto { tcp, udp } th dport 7946")
    for machine, flags in ((hub, (*HUB, "--bind", "fd00::1")), (device, (*DEVICE, "--retry-join", "fd00::1"))):
        keyring = lab.work / f"{machine.name}.keyring"
        keyring.touch(0o600)
        keyring.write_text(json.dumps([key_file(lab).read_text()]))
        machine.start("--store", "--keyring-file", str(keyring), *flags)
    expect_exchange(hub, device)

    hub.run("keys", "rotate")
    within("the old key is gone", lambda: key_file(lab).read_text() not in keyring.read_text())
    expect_exchange(hub, device)
    device.run("reload")
    device.restart()
    expect_members(hub, device)


def a_device_with_only_ipv6_uses_a_hub_that_advertises_ipv4(lab):
    flags = (*key(lab), "--store")
    hub = Machine(lab, "hub", "eth0 wan 10.8.0.1/24 fd00::1/64").start(*flags, *HUB, "--bind", "[::]", "--advertise", "10.8.0.1")
    device = Machine(lab, "device", "eth0 wan fd00::2/64").start(*flags, *DEVICE, "--retry-join", "fd00::1")
    expect_log(device, "attached to hub hub at [fd00::1]")
    expect_members(hub, device)
    expect_exchange(hub, device)


def a_device_with_a_taken_name_exits(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB, "--store")
    first, witness = (home(lab, number).start(*key(lab), *DEVICE, *JOIN, "--store") for number in (1, 2))
    expect_exchange(hub, witness, first)
    address = hub.members()["d1"]

    twin = home(lab, 3).launch(*key(lab), *DEVICE, *JOIN, node="d1")
    within("the twin exits", lambda: not twin.runs())
    assert twin.logged("another node has the name d1") and first.runs() and hub.members("any")["d1"] == address


def a_device_keeps_its_address_wherever_it_starts(lab):
    hub = server(lab, "hub", 1).start_with_data(*key(lab), *HUB)
    device = home(lab, 1).start_with_data(*key(lab), *DEVICE, *JOIN)
    expect_exchange(hub, device)
    address = device.members()["d1"]

    device.stop(signal.SIGKILL)
    device.shell("ip address flush dev eth0; ip link set eth0 down")
    device.start(*device.flags)
    for lease in (11, 12):
        device.shell(f"ip link set eth0 up; ip address flush dev eth0; ip address add 192.168.1.{lease}/24 dev eth0;"
                     "ip route replace default via 192.168.1.1")
        expect_members(hub, device)
        expect_exchange(hub, device)
        assert hub.members("any")["d1"] == address

    device.stop()
    device.start_with_data(*key(lab), *DEVICE)  # only the data directory names the hub
    expect_members(hub, device)
    hub.restart()
    expect_members(hub, device)


def a_device_gets_a_new_card_and_crashes(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB, "--store")
    device = home(lab, 1).start_with_data(*key(lab), *DEVICE, *JOIN)
    expect_exchange(hub, device)
    address = device.members()["d1"]

    device.stop(signal.SIGKILL)
    device.shell("ip link set eth0 address 02:00:00:00:00:77")
    device.start(*device.flags)
    within("it has moved", lambda: hub.members().get("d1", address) != address)
    expect_exchange(hub, device)

    device.stop(signal.SIGKILL)
    expect_output(hub, "It is behind a hub", "status")
    expect_output(hub, "d1 is behind hubs, and", "doctor", "--all")


def clients_reach_only_the_hub(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB, "--store")
    clients = [server(lab, f"c{number}", number) for number in (2, 3, 4)]
    for client in clients:
        client.drop("iifname eth0 ip saddr != 10.8.0.1")
        client.start(*key(lab), *JOIN, "--store", "--tag", f"hearsay_segment={client.name}")
    expect_exchange(hub, *clients)
    expect_quiet(hub, clients[0])

    gone = clients[-1]
    gone.stop(signal.SIGKILL)
    expect_log(clients[0], "problem member-failed")
    expect_output(clients[0], gone.name, "status")
    assert clients[0].ask("doctor", "--timeout", "2s").returncode == 1


def programs_share_a_set_and_messages(lab):
    server(lab, "hub", 1).start(*key(lab), *HUB)
    devices = home(lab, 1), home(lab, 2)
    for device, peer in (devices, reversed(devices)):
        device.spawn("python3", "-B", f"{HERE}/hub_program.py", device.name, peer.name, str(key_file(lab)), "10.8.0.1")
    for device in devices:
        expect_log(device, "got 100000 bytes")


def wrong_settings_are_named(lab):
    hub, device = server(lab, "hub", 1), home(lab, 1)
    for flags, cause in (((), "cluster's key"), ((*key(lab), "--set", "extensions=0"), "extensions")):
        refused = device.call("timeout", "60", PROGRAM, "agent", *DEVICE, *flags)
        assert refused.returncode == 1 and cause in refused.stdout + refused.stderr, refused

    (lab.work / "device.json").write_text('{"advertise": "none"}')
    refused = device.ask("validate", str(lab.work / "device.json"))
    assert refused.returncode == 1 and "cluster's key" in refused.stdout + refused.stderr, refused

    renamed = "import os, socket, sys; socket.sethostname('none'); os.execv(sys.argv[1], sys.argv[1:])"
    accepted = device.call("unshare", "-u", sys.executable, "-c", renamed, PROGRAM, "validate", str(lab.work / "device.json"))
    assert accepted.returncode == 0, accepted

    for line, code in (("192.168.1.2\tdevice none\n", 0), ("192.168.1.2 nonesuch # none\n", 1)):
        (lab.work / "aliases").write_text(line)
        script = 'mount --bind "$1/aliases" /etc/hosts && exec "$0" validate "$1/device.json"'
        checked = device.call("unshare", "-m", "sh", "-c", script, PROGRAM, str(lab.work))
        assert checked.returncode == code, checked

    hub.start(*HUB)
    expect_output(hub, "a hub needs the cluster's key", "status")
    hub.stop()

    hub.start(*key(lab), "--tag", "hearsay_hub=true", "--store")
    device.start(*key(lab), *DEVICE, *JOIN, "--store")
    expect_output(hub, "value must be 1", "status")
    expect_log(device, "knows no member with the tag hearsay_hub=1")
    hub.run("tags", "--set", "hearsay_hub=1")
    expect_log(device, "problem no-hub is over")

    hub.drop("iifname eth0")
    expect_log(device, "no connection to any hub, such as hub at 10.8.0.1:7946")


def hubs_that_miss_each_other_say_so(lab):
    machines = [server(lab, f"hub{number}", number).start(*key(lab), *HUB, *JOIN) for number in (1, 2, 3)]
    expect_members(*machines)
    machines[1].drop("ip saddr 10.8.0.3")
    expect_log(machines[1], "The hub hub2 has no connection to the hub hub3")
    machines[1].mend()
    expect_log(machines[1], "problem hubs-apart is over")


def a_member_that_cannot_use_hubs_is_named(lab):
    hub = server(lab, "hub", 1).start(*key(lab), *HUB)
    server(lab, "old", 2).start(*key(lab), *JOIN, "--set", "extensions=0")
    server(lab, "new", 3).start(*key(lab), *JOIN)
    home(lab, 1).start(*key(lab), *JOIN, *DEVICE)
    expect_log(hub, "Member old is connected to no hub")
    assert not hub.logged("Member new is connected to no hub")


if not (shutil.which("nft") and shutil.which("dig")):
    print("skipped: nft or dig is not installed")
    sys.exit(77)

play([a_lost_hub_is_the_only_failure, devices_use_every_feature, wrong_settings_are_named, clients_reach_only_the_hub,
      a_device_keeps_its_address_wherever_it_starts, a_device_gets_a_new_card_and_crashes, a_device_with_a_taken_name_exits,
      a_key_rotation_reaches_devices_over_ipv6, balancers_get_no_virtual_address, programs_share_a_set_and_messages,
      hubs_that_miss_each_other_say_so, a_member_that_cannot_use_hubs_is_named, attachments_are_logged_and_counted,
      a_device_with_only_ipv6_uses_a_hub_that_advertises_ipv4, a_change_of_hub_is_logged_with_the_real_address,
      a_device_without_its_store_is_reported])
