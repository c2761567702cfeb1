#!/usr/bin/env -S python3 -B
# SPDX-License-Identifier: MIT
#
# The package that pip builds joins through SRV records if c-ares is installed, and works without it. The test has a network of its own.
import os
import subprocess
import sys
import unittest
import zipfile
from pathlib import Path
from unittest import mock

from programs import ROOT, ProgramTest
from own_host import enter, mount
from stage import within

sys.path.insert(1, str(ROOT / "bindings/python"))
import build_backend

enter("command -v dnsmasq", "pkg-config --exists libcares")

JOIN = """
import sys
sys.path.insert(0, "site")
import hearsay

with hearsay.Node("seed", bind="127.0.0.1:7951", leave_propagate_ms=0), hearsay.Node("a", leave_propagate_ms=0) as node:
    try:
        print(node.join("srv:_gossip._tcp.shop.test"))
    except hearsay.Error as error:
        print(error)
"""


class Srv(ProgramTest):
    def setUp(self):
        super().setUp()
        configuration = self.work / "resolv.conf"
        configuration.write_text("nameserver 127.0.0.1\n")
        mount(self.stage, os.path.realpath("/etc/resolv.conf"), "--bind", configuration)

        self.spawn("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-hosts", "--no-resolv", "--listen-address=127.0.0.1",
                   "--bind-interfaces", "--local=/shop.test/", "--host-record=seed.shop.test,127.0.0.1",
                   "--srv-host=_gossip._tcp.shop.test,seed.shop.test,7951", stderr=subprocess.DEVNULL)
        within("the name server listens", lambda: "0100007F:0035" in Path("/proc/net/udp").read_text())

    def install(self, **environment):
        os.environ.pop("HEARSAY_LIBRARY", None)
        with mock.patch.dict(os.environ, CFLAGS="-O0", **environment):
            wheel = build_backend.build_wheel(str(self.work))
        with zipfile.ZipFile(self.work / wheel) as archive:
            archive.extractall(self.work / "site")

    def test_the_package_joins_through_srv_records(self):
        self.install()
        self.assertEqual(self.run_python(JOIN), "1")
        self.assertNotIn("cares", subprocess.check_output(["readelf", "--dynamic", self.work / "site/hearsay/libhearsay.so"], text=True))

    def test_without_c_ares_the_error_names_the_remedy(self):
        for name in "libuv", "nettle":
            folder = subprocess.check_output(["pkg-config", "--variable=pcfiledir", name], text=True).strip()
            (self.work / f"{name}.pc").symlink_to(f"{folder}/{name}.pc")

        self.install(PKG_CONFIG_LIBDIR=str(self.work), PKG_CONFIG_PATH="")
        self.assertIn("build with libc-ares-dev", self.run_python(JOIN))


unittest.main()
