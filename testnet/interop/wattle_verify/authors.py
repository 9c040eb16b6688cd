"""What the authors' bytes show by themselves, without replay: signatures, sequences, and whether each key was in force."""

from . import formats as f
from .browsers import covers
from .codec import Malformed, UnknownRule, decode, decode_start
from .ed25519 import signature_holds
from .recovery import EDITION, new_key
from .rules import split_signature


def check_authors(entries, park, genesis, fail, keys=None):
    """Walks the log once; calls `fail(claim, entry, reason)`. Gives entry and name of the first action that is not known here,
    if there is one: which keys are in force is not known from there on, and only the rest is looked at. `keys` are those at the first entry that
    is read."""
    keys = keys or Keys(genesis)
    for at, (kind, fields) in enumerate(entries):
        if kind == f.BATCH_LEAF:
            _check_header(at, fields[0], keys, fail)
        elif kind == f.EVENT_LEAF:
            _check_event(at, fields, park, keys, fail)
        elif kind == f.VOTERS_LEAF:
            keys.voters = set(fields[1])
        elif kind == f.RECOVERY_LEAF:
            keys.recover(fields.operation)
    return keys.unknown


class Keys:
    """Which keys are in force, what they have signed, and which tenant's key answers for which delegated ones."""

    def __init__(self, genesis):
        self.in_force = {genesis.registrar: True, genesis.treasurer: True, genesis.regulator: True}
        self.last, self.first = {}, 0
        self.offices = {genesis.registrar: f.REGISTRAR, genesis.treasurer: f.TREASURER}
        self.recovery = None
        self.by_meter = {}
        self.answers = {}
        self.grants = {}  # browser key -> {granted by the treasurer: [responsible key, terms]}
        self.time = 0
        self.unknown = None
        self.nodes = {node.id: node.batch for node in genesis.nodes}
        self.voters = set(self.nodes)

    def take_over(self, ledger):
        """The keys of a state, where the log is read from there on."""
        rows = ledger.state.rows
        for (key,), row in rows[f.T_KEYS].items():
            self.in_force[key] = row.revoked is None
            self.last[key] = row.sequence
            self.offices[key] = row.role[0]
            if ledger.has_expired(key, row.role):
                self.grants[key] = {}
            if row.role[0] == f.METER_ROLE and row.revoked is None:
                self.by_meter.setdefault(row.role[1], []).append(key)
        for row in ledger.browsers():
            self.grants[row.key] = {it.role[0] == f.TREASURER: [it.by, it.terms] for it in row.grants}
        for (key,), row in rows[f.T_DELEGATIONS].items():
            self.answers.setdefault(row.by, []).append(key)
        self.nodes.update({number: row.node.batch for (number,), row in rows[f.T_NODES].items()})
        self.voters = set(ledger.membership().voters)
        self.first, self.recovery = ledger.first_sequence(), ledger.recovery_key()
        return self

    def recover(self, operation):
        """Follows an accepted recovery request."""
        kind, fields = operation
        if kind == f.RESTORE:
            self.nodes.update({node.id: node.batch for node in fields.voters})
            self.voters = {node.id for node in fields.voters}
            self.last, self.first = {}, fields.sequence
        elif kind == f.SET_KEY:
            self.end(self.recovery)
            self.recovery = fields
        elif kind == f.REPLACE_OFFICE:
            for key in [key for key, office in self.offices.items() if office == fields[0][0]]:
                self.end(key)
        if new_key(operation):
            self.apply(None, f.ADD_KEY, new_key(operation))

    def apply(self, author, number, action):
        """What an action that was done makes of keys."""
        if number in (f.REGISTER_METER, f.REGISTER_BOUNDARY_METER):
            self.add(action.key)
            self.by_meter[action.id] = [action.key]
        elif number == f.ADD_KEY:
            key, role = action
            self.offices[key] = role[0]
            self.add(key)
            if role[0] == f.METER_ROLE:
                self.by_meter.setdefault(role[1], []).append(key)
        elif number == f.ROTATE_KEY:
            new = action[0]
            self.add(new)
            self.offices[new] = self.offices.get(author)
            self.in_force[author] = False
            for keys in self.by_meter.values():
                if author in keys:
                    keys.append(new)
            self.answers[new] = self.answers.pop(author, [])
            for grant in [it for grants in self.grants.values() for it in grants.values() if it[0] == author]:
                grant[0] = new
        elif number == f.GRANT_BROWSER_KEY:
            self.add(action[0])
            by = self.grants.get(author, {}).get(False, [author])[0]
            self.grants.setdefault(action[0], {})[self.offices.get(author) == f.TREASURER] = [by, action[3]]
        elif number == f.REVOKE_KEY:
            self.end(action)
        elif number == f.REPLACE_METER:
            for key in self.by_meter.get(action.meter, ()):
                self.end(key)
            self.add(action.key)
            self.by_meter[action.meter] = [action.key]
        elif number == f.DELEGATE:
            self.add(action[0])
            self.answers.setdefault(author, []).append(action[0])
        elif number == f.REVOKE_DELEGATE:
            self.end(action)
        elif number == f.RECOVERY:
            self.recover(action.operation)
        elif number == f.REGISTER_NODE:
            self.nodes[action.id] = action.batch

    def add(self, key):
        """A key takes effect."""
        self.in_force[key] = True

    def end(self, key):
        """A key ends, and those that it answers for."""
        self.in_force[key] = False
        for delegate in self.answers.pop(key, ()):
            self.in_force[delegate] = False
        for browser, grants in self.grants.items():
            if any(by == key for by, _ in grants.values()):
                self.in_force[browser] = False


def _check_header(at, signed, keys, fail):
    """A batch's header is signed by the batch key of the node that it names, which votes there."""
    try:
        body, signature = split_signature(signed)
        header = decode(f.HEADER, body)
    except Malformed as error:
        fail("form", at, "not a batch's header: %s" % error)
        return
    keys.time = header.time
    key = keys.nodes.get(header.node)
    if key is None:
        if keys.unknown is None:
            fail("key validity", at, "node %d is not registered" % header.node)
        return
    if keys.unknown is None and header.node not in keys.voters:
        fail("key validity", at, "node %d does not vote there" % header.node)
    if not signature_holds(key, b"wattle/batch/v0\n" + body, signature):
        fail("author signatures", at, "the leader did not sign the batch's header")


def _check_event(at, fields, park, keys, fail):
    """An event is signed by its author, has the next sequence, and its key is in force."""
    signed, outcome = fields
    action = None
    try:
        body, signature = split_signature(signed)
        event = decode_start(f.EVENT_HEAD, body)
        action = decode(f.EVENT, body).action
    except UnknownRule as unknown:
        keys.unknown = keys.unknown or (at, str(unknown))
    except Malformed as error:
        fail("form", at, "not an event: %s" % error)
        return
    if not signature_holds(event.author, b"wattle/event/v0\n" + park + body, signature):
        fail("author signatures", at, "the author did not sign the event")
    last = keys.last.get(event.author, keys.first)
    if event.sequence != last + 1:
        fail("sequences", at, "key %s goes from %d to %d" % (event.author.hex(), last, event.sequence))
    keys.last[event.author] = event.sequence
    if keys.unknown is not None:
        return
    if event.author not in keys.in_force:
        fail("key validity", at, "key %s is not registered" % event.author.hex())
    elif not keys.in_force[event.author]:
        fail("key validity", at, "key %s was revoked before" % event.author.hex())
    elif event.author in keys.grants:
        current = [terms for _, terms in keys.grants[event.author].values() if keys.time < terms.expires]
        if not any(0 not in outcome or covers(it, event.author, action, EDITION) for it in current):
            fail("key validity", at, "browser key %s had expired or lacked permission" % event.author.hex())
    for done in f.accepted(action, outcome):
        keys.apply(event.author, *done)
