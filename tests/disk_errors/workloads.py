# SPDX-License-Identifier: MIT
"""Each workload prepares a disk without faults, works while the disk may fail, and goes on after the repair."""
import json
import time

from hosts import FIRST_KEY, Host
from stage import soon, within
from users import Operator

ENCRYPTED = '--encrypt', FIRST_KEY
WITH_ITEMS = '--items-dir', '{root}/items', '--event-handler', 'item=true'
JOINING = '--retry-join', '127.0.0.2'


class Workload:
    """`user` works at n1, whose disk fails. `peer` works at n2, which runs only if the workload has a peer."""
    flags: tuple[str, ...] = ()
    files = ''  # a regular expression for the files that are worth a trial
    has_peer = False
    is_first_start = False
    follows_crash = False
    only_restarts = False  # so the agent has no reason to replace a file that it could not read
    is_heavy = False
    sync_ms = 0

    def __init__(self, user: Operator, peer: Operator) -> None:
        self.user, self.peer = user, peer

    def set_up(self, host: Host) -> None:
        """Before the first start of each host."""

    def prepare(self) -> None:
        pass

    def meanwhile(self) -> None:
        """The end of the preparation, while n1 is stopped."""

    def work(self) -> None:
        pass

    def go_on(self) -> None:
        self.user.write('later', 10)


# ---- the store ----

class SmallWrites(Workload):
    files = 'store'

    def prepare(self) -> None:
        self.user.load('k', 60, 300)

    def work(self) -> None:
        for key, size in (('new', 10), ('k/1', 3000), ('k/30', 0), ('long', 20000), ('long', 10), ('new', 0)):
            self.user.write(key, size)

    def go_on(self) -> None:
        self.user.write('k/1', 100)
        self.user.write('k/50', 0)


class WritesAfterCrash(SmallWrites):
    follows_crash = True


class Restore(SmallWrites):
    def prepare(self) -> None:
        super().prepare()
        self.user.write('a', 8)

    def work(self) -> None:
        self.user.undo_by_restore()


class LargeWrites(SmallWrites):
    """Transactions that outgrow SQLite's cache can fail before their commit."""
    is_heavy = True
    sync_ms = 300

    def prepare(self) -> None:
        self.user.load('k', 4000, 1500)

    def work(self) -> None:
        self.user.load('k', 4000, 2500)


class CatchUp(LargeWrites):
    flags = JOINING
    has_peer = True

    def prepare(self) -> None:
        self.user.load('k', 4000, 1500, copies=2)

    def meanwhile(self) -> None:
        self.peer.load('k', 4000, 2500)

    def work(self) -> None:
        pass


class Purge(SmallWrites):
    """Keys expire and are purged, and the file shrinks."""
    flags = '--set', 'tombstone_grace_ms=0', '--set', 'forget_after_ms=1000'
    is_heavy = True

    def prepare(self) -> None:
        super().prepare()
        self.user.load('brief', 2500, 2000, ttl_s=6)
        self.user.load('last', 300, 1500)

    def meanwhile(self) -> None:
        time.sleep(6)

    def work(self) -> None:
        self.user.write('k/30', 0)
        soon(lambda: (self.user.host.root / 'data/store.db').stat().st_size < 2 << 20, 12)
        self.user.write('k/2', 10)


# ---- starts with every kind of file ----

class Start(Workload):
    flags = *ENCRYPTED, *WITH_ITEMS
    only_restarts = True

    def use_everything(self, name: str) -> None:
        self.user.write(name, 10)
        self.user.register(name)
        self.user.set_tag(name, 'yes')
        self.user.send(name, 10)
        self.user.rotate_to(name)

    def prepare(self) -> None:
        self.user.expect('ring/given')
        self.use_everything('old')
        self.user.expect_same_cluster()

    def go_on(self) -> None:
        self.use_everything('later')


class StartAfterCrash(Start):
    follows_crash = True


class FirstStart(Start):
    is_first_start = True
    only_restarts = False

    def prepare(self) -> None:
        self.user.expect('ring/given')


class Members(Workload):
    """Only the snapshot and the address book lead back to the peer, and no items directory has a copy of the cluster's id."""
    files = 'snapshot|addresses|names|own-address|cluster|seeds'
    has_peer = True
    only_restarts = True

    def prepare(self) -> None:
        self.user.join(self.peer.host)
        self.user.write('a', 8, copies=2)
        self.user.expect_same_cluster()

    def work(self) -> None:
        time.sleep(4)  # the agent writes some of these files with a delay


# ---- services, tags and keys ----

class Services(Workload):
    files = 'services|data$'

    def prepare(self) -> None:
        self.user.register('old')
        self.user.register('retired')

    def work(self) -> None:
        self.user.register('web')
        self.user.maintain('old')
        self.user.deregister('retired')
        time.sleep(2.5)  # the agent compacts the journal
        self.user.end_maintenance('old')
        self.user.deregister('web')

    def go_on(self) -> None:
        self.user.register('later')


class Tags(Workload):
    files = 'tags|data$'

    def prepare(self) -> None:
        self.user.set_tag('old', 'yes')

    def work(self) -> None:
        self.user.set_tag('rack', 'a')
        self.user.set_tag('rack', 'b')
        self.user.set_tag('old', None)

    def go_on(self) -> None:
        self.user.set_tag('rack', 'b')


class TagsFile(Tags):
    flags = '--tags-file', '{root}/tags.json'


class Reload(Tags):
    files = 'tags|cluster'

    def prepare(self) -> None:
        super().prepare()
        self.user.expect_same_cluster()

    def work(self) -> None:
        self.user.reload()


class Rotation(Workload):
    flags: tuple[str, ...] = ENCRYPTED
    files = 'keyring|cluster'

    def prepare(self) -> None:
        self.user.expect('ring/given')
        self.user.rotate_to('second')

    def work(self) -> None:
        self.user.rotate_to('third')

    def go_on(self) -> None:
        self.user.rotate_to('third')


class KeyChanges(Rotation):
    def work(self) -> None:
        self.user.change_key('install', 'third')
        self.user.change_key('use', 'third')
        self.user.change_key('remove', 'second')


class KeyringFile(Rotation):
    flags = '--keyring-file', '{root}/keyring.json'

    def set_up(self, host: Host) -> None:
        (host.root / 'keyring.json').write_text(json.dumps([FIRST_KEY]))


# ---- events and items ----

class Events(Workload):
    """The peer sends them, since an event may be lost with its sender."""
    flags = JOINING
    files = 'events|handlers|snapshot'
    has_peer = True

    def prepare(self) -> None:
        self.peer.event()
        within('the first event is handled', lambda: self.user.host.runs_of('event ' + self.peer.events[0]))

    def meanwhile(self) -> None:
        self.peer.announce('while-stopped')

    def work(self) -> None:
        self.peer.announce('while-failing')
        time.sleep(1)  # the agent notes with a delay what it has handled

    def go_on(self) -> None:
        self.peer.announce('later')


class OwnItems(Workload):
    flags: tuple[str, ...] = WITH_ITEMS
    files = 'items'

    def sender(self) -> Operator:
        return self.user

    def prepare(self) -> None:
        for name in ('kept', 'replaced', 'withdrawn'):
            self.sender().send(name, 100)

    def work(self) -> None:
        self.sender().send('new', 150000)
        self.sender().send('replaced', 100)
        self.sender().withdraw('withdrawn')

    def go_on(self) -> None:
        self.sender().send('later', 100)


class ReceivedItems(OwnItems):
    flags = *WITH_ITEMS, *JOINING
    has_peer = True

    def sender(self) -> Operator:
        within('the peer sees n1', lambda: len(self.peer.host.members()) == 2)
        return self.peer


class EvictedItems(Workload):
    """A node remembers the items that have made room."""
    flags = *WITH_ITEMS, '--items-max-mib', '1'
    files = 'remembered|created'

    def displace_items(self, name: str) -> None:
        self.user.displace_items(name)
        time.sleep(2.5)  # the agent writes the list with a delay

    def prepare(self) -> None:
        self.displace_items('evicted')
        self.displace_items('second')
        self.user.expect('remembered/evicted')

    def work(self) -> None:
        self.displace_items('third')

    def go_on(self) -> None:
        self.displace_items('later')


WORKLOADS: dict[str, type[Workload]] = {
    'small-writes': SmallWrites, 'writes-after-crash': WritesAfterCrash, 'restore': Restore,
    'large-writes': LargeWrites, 'catch-up': CatchUp, 'purge': Purge,
    'start': Start, 'start-after-crash': StartAfterCrash, 'first-start': FirstStart, 'members': Members,
    'services': Services, 'tags': Tags, 'tags-file': TagsFile, 'reload': Reload,
    'rotation': Rotation, 'key-changes': KeyChanges, 'keyring-file': KeyringFile,
    'events': Events, 'own-items': OwnItems, 'received-items': ReceivedItems, 'evicted-items': EvictedItems}
