#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The slower procedures of doc/deploys.md behind nginx: reboots, a deploy that is resumed, and a new host. Scripts stand in for ssh and
# systemctl.
import os
import signal

from nginx_site import Host, Site
from shop import GUIDE, healthy, states
from stage import NET, PATIENCE_S, play_side_by_side, throughout, within

SSH = f"""#!/bin/sh
number=${{1#n}}
shift
cd "host$number" && [ ! -e down ] || exit 255
echo $$ >session
export PATH="$PWD/bin:$PATH" HEARSAY_RPC_ADDR={NET}.$number
exec setsid sh -c "$*"
"""


def install(path, script):
    if not path.exists():
        path.write_text(script)
        path.chmod(0o755)


def start_loop(site, hosts):
    work = site.stage.work
    install(work / "ssh", SSH)
    install(work / "systemctl", "#!/bin/sh\ntouch run/rebooting\n")

    recipe = GUIDE.split("### Reboot host by host")[1].split("```sh\n")[1].split("```")[0]
    changes = {"n2 n3": " ".join(host.name for host in hosts), "/run/": "run/", "sleep 10": "sleep 1", "shop --": "shop --timeout 10s --"}
    for old, new in changes.items():
        assert old in recipe
        recipe = recipe.replace(old, new)
    return site.stage.spawn("loop", ["sh", "-c", recipe], {"PATH": f"{work}:{os.environ['PATH']}"}, cwd=work)


def is_rebooting(host):
    return (host.root / "run/rebooting").exists()


def shut_down(host):
    within(f"{host.name} is told to reboot", lambda: is_rebooting(host))
    (host.root / "down").touch()
    host.stop()
    host.agent.stop(signal.SIGINT)
    os.killpg(int((host.root / "session").read_text()), signal.SIGTERM)


def boot(host):
    """Its service is not started yet."""
    for file in (host.root / "run").iterdir():
        file.unlink()
    host.agent.start(**host.variables)
    within("it is critical until a drain has verified it", lambda: states(host.agent) == {"shop": "critical"})
    (host.root / "down").unlink()


def serving(hosts):
    return {host.name: "v1" for host in hosts}


def four_hosts_reboot_one_after_another(stage):
    site = Site(stage, 4)
    loop = start_loop(site, site.hosts)

    for host in site.hosts:
        others = [other for other in site.hosts if other is not host]
        shut_down(host)
        site.expect(**serving(others))
        boot(host)
        assert not any(map(is_rebooting, others))
        host.restart()

    assert loop.wait(PATIENCE_S) == 0
    site.expect(**serving(site.hosts))


def only_half_go_if_all_are_told_at_once(stage):
    site = Site(stage, 4)
    loops = [start_loop(site, [host]) for host in site.hosts]

    within("two are told to reboot", lambda: sum(map(is_rebooting, site.hosts)) == 2)
    first = [host for host in site.hosts if is_rebooting(host)]
    second = [host for host in site.hosts if host not in first]
    for host in first:
        shut_down(host)
    throughout(8, "the others stay", lambda: healthy(site.balancer) == list(serving(second)), 0.5)

    for host in first:
        boot(host)
        host.restart()
    for host in second:
        shut_down(host)
    for host in second:
        boot(host)
        host.restart()

    assert [loop.wait(PATIENCE_S) for loop in loops] == [0] * 4
    site.expect(**serving(site.hosts))


def a_service_that_does_not_return_stops_the_reboots(stage):
    site = Site(stage)
    n2, n3 = site.hosts
    start_loop(site, site.hosts)
    shut_down(n2)
    boot(n2)

    within("two drains have failed", lambda: (stage.work / "loop.log").read_text().count("shop does not serve") >= 2)
    assert not (n3.root / "run/reboot-required").exists()
    site.expect(n3="v1")

    n2.restart()
    within("the loop goes on", lambda: is_rebooting(n3))


def a_deploy_is_resumed_and_a_new_host_waits_for_its_release(stage):
    site = Site(stage, 3)
    fault = site.hosts[1].root / "shop/releases/v2/only-on-loopback"
    fault.touch()
    [done] = site.run(lambda: site.deploy("v2"))
    assert done.returncode == 1 and "n3" in done.stdout and "Not asked" in done.stdout, done

    fault.unlink()
    finished = site.hosts[0].processes
    [done] = site.run(lambda: site.deploy("v2", "--node", "n3", "--node", "n4"))
    assert done.returncode == 0 and site.hosts[0].processes is finished, done

    new = Host(stage, 5, is_configured=False)
    site.hosts.append(new)
    new.agent.run("maint")
    new.configure()
    new.agent.run("reload")
    within("the balancer knows its tag", lambda: "n5" in site.balancer.run("members", "--tag", "role=shop"))

    [done] = site.run(lambda: site.deploy("v2", "--node", "n5"))
    assert done.returncode == 0, done
    new.agent.run("maint", "--off")
    site.expect(n2="v2", n3="v2", n4="v2", n5="v2")
    assert (200, "n5:v1") not in site.answers


play_side_by_side([four_hosts_reboot_one_after_another, only_half_go_if_all_are_told_at_once,
                   a_service_that_does_not_return_stops_the_reboots, a_deploy_is_resumed_and_a_new_host_waits_for_its_release], at_once=2)
