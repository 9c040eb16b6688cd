"""One participant's view of a log (formats.md, section 14): whose each leaf is, and how a view's files are divided."""

from . import formats as f
from .backdating import NAMES as BACKDATABLE
from .browsers import registered_role
from .codec import BYTES, U64, List, Malformed, Option, Tuple, decode, decode_start
from .evidence import MAX_RECORDED, Nothing
from .recovery import new_key
from .evidence import read as read_evidence
from .recovery import new_key

PART_LIMIT = 4_194_304
OFFICES = (f.REGISTRAR, f.TREASURER, f.REGULATOR, f.CLERK)
EVERYONE, NOBODY = "everyone", frozenset()
PUBLIC = (
    f.REGISTER_NODE,
    f.SET_NODE_STANDING,
    f.RECOVERY,
    f.SET_EDITION,
    f.SET_CALENDAR,
    f.SET_SPOT_TERMS,
    f.SET_SPOT_PRICES,
    f.SET_CAPACITY,
    f.SET_TRACE,
    f.SET_GRID_TERMS,
    f.SET_TERMS,
    f.SET_FACTOR,
    f.ACTIVATE_RULES,
    f.HALT_MARKET,
    f.RESUME_MARKET,
    f.SET_PRICE_BOUNDS,
    f.SET_CERTIFICATE_POLICY,
    f.SET_MARKET_MODE,
    f.SET_MONTH_CLOSE,
    f.FOLLOW_LOG,
    f.SET_BILLING_TERMS,
    f.APPROVE_MONTH,
    f.WITHDRAW_APPROVAL,
)
OF_THE_OFFICE = (
    f.REGISTER_BOUNDARY_METER,
    f.SET_GRID_LINES,
    f.DECLARE_YEARLY,
    f.RECORD_UTILITY_BILL,
    f.REVERSE_UTILITY_BILL,
    f.COUNTERSIGN_NOTES,
    f.CANCEL_NOTE,
    f.ACCEPT_SUPPLY,
)
PUBLIC_FACTS = (
    f.MONTH_CLOSED,
    f.SETTLEMENT_HELD,
    f.RUN_HELD,
    f.MONTH_HELD,
    f.ESTIMATES_STAND,
    f.AUCTION_HALTED,
    f.KEY_CONVICTED,
    f.NODES_CONVICTED,
)
TARIFF_ACTIONS = (f.SET_TARIFF, f.SET_CALENDAR_TARIFF)
# The kinds of records (records.md) that are addressed to everyone, but concern only some.
TARIFF_RECORDS, POINT_RECORDS, METER_RECORD, OFFICE_RECORDS = (1, 2), (12, 23, 26), 8, (14, 15)
DERIVED_ENTRIES = List(Tuple(f.METER_ID, f.MONTH, f.INTERVAL, Option(f.INTERVAL)))


class Narrowed(frozenset):
    """The participants of a leaf that an earlier view can have whoever its participant is."""


def narrowed(*audiences: object) -> object:
    """The union of some audiences, for such a leaf."""
    return EVERYONE if EVERYONE in audiences else Narrowed(frozenset().union(*audiences))


class Owners:
    """Keys, points and meters of all leaves that are there, by which each leaf is somebody's."""

    def __init__(self, entries, park, genesis):
        self.park, self.genesis = park, genesis
        self.roles = {
            genesis.registrar: (f.REGISTRAR, None),
            genesis.treasurer: (f.TREASURER, None),
            genesis.regulator: (f.REGULATOR, None),
        }
        self.owners = {}  # point -> participant
        self.registered = {}  # meter -> from and point of its registration
        self.measured = {}  # meter -> {from: point} of its assignments
        self.participants = {genesis.billing[0][0]} if genesis.billing else set()
        self.landlords = set(self.participants)
        self.leased = {}  # tariff -> points that ever had it
        self.changed, self.backdated = None, {}  # the last tariff set; entry -> the tariff that it backdated
        self.nodes = {node.id: node for node in genesis.nodes}
        self.voters = list(self.nodes)
        for kind, fields in entries:
            if kind == f.EVENT_LEAF and 0 in fields[1]:
                event = decode(f.EVENT, fields[0][:-64])
                for action in f.accepted(event.action, fields[1]):
                    self._apply(event.author, *action)
            elif kind == f.DERIVED_LEAF and backdated_tariff_event(fields[2]) is not None:
                self.backdated[backdated_tariff_event(fields[2])] = self.changed
            elif kind == f.VOTERS_LEAF:
                self.voters = fields[1]
            elif kind == f.RECOVERY_LEAF and fields.operation[0] == f.RESTORE:
                restored = {node.id: node for node in fields.operation[1].voters}
                self.nodes.update(restored)
                self.voters = list(restored)

    def _apply(self, author, number, action):
        if number == f.REGISTER_PARTICIPANT:
            self.participants.add(action[0])
        elif number == f.REGISTER_NODE:
            self.nodes[action.id] = action
        elif number == f.ADD_KEY:
            self.roles[action[0]] = action[1]
        elif number in (f.REGISTER_METER, f.REGISTER_BOUNDARY_METER):
            self.roles[action.key] = (f.METER_ROLE, action.id)
            self.measured[action.id] = {}
            if number == f.REGISTER_METER:
                self.registered[action.id] = (action.start, action.point)
        elif number == f.RECOVERY and new_key(action.operation):
            self._apply(author, f.ADD_KEY, new_key(action.operation))
        elif number == f.REPLACE_METER:
            self.roles[action.key] = (f.METER_ROLE, action.meter)
        elif number == f.ROTATE_KEY:
            self.roles[action[0]] = self.roles[author]
        elif number == f.DELEGATE:
            self.roles[action[0]] = (f.DELEGATE_ROLE, self.roles[author][1])
        elif number == f.GRANT_BROWSER_KEY:
            self.roles[action[0]] = registered_role(action[1])
        elif number == f.REGISTER_POINT:
            self.owners[action.id] = action.participant
            self.leased.setdefault(action.tariff, set()).add(action.id)
        elif number == f.SET_LEASE and action[2]:
            self.leased.setdefault(action[2].tariff, set()).add(action[0])
        elif number in TARIFF_ACTIONS:
            self.changed = action[0]
        elif number == f.SET_MONTH_CLOSE:
            self.landlords.add(action[1].owner)
        elif number == f.ASSIGN_METER:
            self.measured.setdefault(action[0], {})[action[2]] = action[1]

    def of_meter(self, meter, intervals=()):
        """All whose points a meter ever measures; of several those in the intervals, if there are some.

        None stands for the holder of a point that a view lacks.
        """
        if meter not in self.registered:
            return NOBODY
        (begin, first), points = self.registered[meter], self.measured[meter]
        everyone = frozenset(self.owners.get(point) for point in {begin: first, **points}.values())
        if len(everyone) < 2 or not intervals:
            return everyone
        found = set()
        for interval in intervals:
            start = max((at for at in points if at <= interval), default=None)
            if start is not None or interval >= begin:
                found.add(self.owners.get(first if start is None else points[start]))
        return frozenset(found) or everyone

    def of_leaf(self, kind, fields):
        """The participants whose a leaf is, or EVERYONE."""
        if kind == f.DERIVED_LEAF:
            return narrowed(self._of_park(fields[2])) if fields[0] is None else frozenset((fields[0],))
        if kind != f.EVENT_LEAF:
            return EVERYONE
        event = decode(f.EVENT, fields[0][:-64])
        number, action = event.action
        role, who = self.roles.get(event.author, (None, None))
        if role == f.DELEGATE_ROLE:
            return frozenset((who,))
        if number == f.ROTATE_KEY and role is not None:
            return narrowed(self._of_role(role, who))
        if role == f.TENANT:
            return frozenset((who,))
        if role == f.METER_ROLE:
            is_list = number in (f.SUBMIT_READINGS, f.SUBMIT_BILLING_READS, f.SUBMIT_ENERGY)
            intervals = [one[0] for one in action] if is_list else ()
            return self.of_meter(who, intervals)
        if role == f.NODE_ROLE and number == f.RECORD_CHECKPOINT:
            return EVERYONE
        if role == f.NODE_ROLE and number == f.RECORD_EVIDENCE:
            return self._of_evidence(action)
        return self._of_office(number, action) if role in OFFICES else NOBODY

    def _of_evidence(self, data):
        """Heads are everyone's; two events are as private as each of them."""
        if len(data) > MAX_RECORDED:
            return NOBODY
        try:
            evidence = read_evidence(data, self.park, self.genesis)
        except Nothing:
            return NOBODY
        if not evidence.is_events:
            return EVERYONE
        role, who = self.roles.get(evidence.events[0].body.author, (None, None))
        if role in (f.TENANT, f.DELEGATE_ROLE):
            return frozenset((who,))
        return self.of_meter(who) if role == f.METER_ROLE else NOBODY

    def _of_park(self, fact: tuple) -> object:
        """A fact of the park is public only if it has no energy and no money."""
        if backdated_tariff_event(fact) is not None:
            return self._of_tariff(self.backdated.get(backdated_tariff_event(fact)))
        is_stage = fact[0] == f.BILLING_FACT and fact[1][0] in (f.LOCKED, f.REOPENED, f.BACKDATED)
        return EVERYONE if is_stage or fact[0] in PUBLIC_FACTS else NOBODY

    def _of_role(self, role: object, who: object) -> object:
        if role in (f.TENANT, f.DELEGATE_ROLE):
            return frozenset((who,))
        if role == f.METER_ROLE:
            return self.of_meter(who)
        return NOBODY if role is None else EVERYONE

    def _of_points(self, points: object) -> object:
        return frozenset(self.owners[point] for point in points if point in self.owners)

    def _of_tariff(self, tariff: object) -> object:
        if any(tariff == own for own, _ in self.genesis.tariffs):
            return EVERYONE
        return self._of_points(self.leased.get(tariff, ()))

    def _of_public_record(self, kind: int, content: bytes) -> object:
        try:
            if kind in POINT_RECORDS:
                return self._of_points([decode_start(f.POINT_ID, content)])
            if kind in TARIFF_RECORDS:
                return self._of_tariff(decode_start(f.TARIFF_ID, content))
            if kind == METER_RECORD:
                return narrowed(*(self.of_meter(one[0]) for one in decode(DERIVED_ENTRIES, content)))
        except Malformed:
            return NOBODY
        return NOBODY if kind in OFFICE_RECORDS else EVERYONE

    def _of_registry(self, number: int, action: object) -> object:
        """The holders of what an action registers or leases; None for any other action."""
        if number == f.REGISTER:
            return narrowed(*(self._of_office(*f.single_action(item)) for item in action))
        if number == f.BACKDATE:
            return self._of_backdated(action[0])
        if number == f.REGISTER_PARTICIPANT:
            return EVERYONE if action.id in self.landlords else frozenset((action.id,))
        if number == f.REGISTER_POINT:
            return frozenset((action.participant,))
        if number in (f.END_POINT, f.SET_CONTRACT, f.SET_LEASE):
            return self._of_points([action[0]])
        if number in (f.REGISTER_METER, f.ASSIGN_METER, f.AMEND_METER, f.SET_IDENTIFIERS):
            return self.of_meter(action[0])
        if number == f.INSTALL_METER:
            return self.of_meter(action[0].id)
        if number == f.ADD_KEY:
            return self._of_role(*action[1])
        if number in (f.REVOKE_KEY, f.REVOKE_DELEGATE, f.LIFT_FREEZE):
            return self._of_role(*self.roles.get(action, (None, None)))
        if number in TARIFF_ACTIONS:
            return self._of_tariff(action[0])
        return NOBODY if number in OF_THE_OFFICE else None

    def _of_backdated(self, encoded: bytes) -> object:
        try:
            number, action = decode(f.ACTION, encoded)
        except Malformed:
            return NOBODY
        return self._of_office(number, action) if number in BACKDATABLE else NOBODY

    def _of_office(self, number, action):
        if number in PUBLIC:
            return EVERYONE
        holders = self._of_registry(number, action)
        if holders is not None:
            return narrowed(holders)
        if number in (f.DEPOSIT, f.WITHDRAW, f.SET_CREDIT_LIMIT, f.DECLARE_DEFAULT):
            return frozenset((action[0],))
        if number in (f.ISSUE_NOTE, f.REVERSE_PAYMENT, f.RECORD_PARTY):
            return frozenset((action[0],))
        if number == f.RECORD:
            audience, participant = action.audience
            if audience == 2:
                return narrowed(self._of_public_record(action.kind, action.content))
            return (NOBODY, frozenset((participant,)))[audience]
        if number == f.CLEAR_DEFAULT:
            return frozenset((action,))
        if number in (f.CORRECT_READING, f.EXCUSE_GAP, f.RESET_REGISTER, f.REPLACE_METER, f.SET_RATIO):
            return self.of_meter(action[0])
        if number == f.GRANT_BROWSER_KEY:
            return EVERYONE if action[1] is None else frozenset((action[1],))
        if number == f.ENTER_READINGS:
            return self.of_meter(action[0], [item[0] for item in action[1][1]])
        if number == f.REVISE_READINGS:
            return self.of_meter(action[0], [item[0] for items in action[3:6] for item in items])
        if number == f.SET_DEMAND and action[0] in self.owners:
            return frozenset((self.owners[action[0]],))
        if number == f.SET_AFFILIATES:
            return frozenset(action[1])
        if number == f.WITHDRAW_CERTIFICATE:
            return frozenset((action.holder,))
        if number == f.LINK_CERTIFICATES and action.point in self.owners:
            return frozenset((self.owners[action.point],))
        return NOBODY


def is_his(owners, participant):
    """Whether a leaf belongs in a participant's view."""
    return owners == EVERYONE or participant in owners


def is_permitted(owners: object, participant: int) -> bool:
    """Whether a participant's view is valid with a leaf."""
    return isinstance(owners, Narrowed) or is_his(owners, participant)


def backdated_tariff_event(fact: tuple) -> object:
    """The entry of the event, if a fact reports a backdated tariff."""
    is_backdated = fact[0] == f.BILLING_FACT and fact[1][0] == f.BACKDATED
    return fact[1][1][0] if is_backdated and fact[1][1][1] in ("set_tariff", "set_calendar_tariff") else None


def divide(records):
    """The parts of a view's records, which are (index, leaf)."""
    parts = []
    for index, leaf in records:
        record = U64.write(index) + BYTES.write(leaf)
        if not parts or len(parts[-1]) + len(record) > PART_LIMIT:
            parts.append(bytearray())
        parts[-1] += record
    return [bytes(part) for part in parts]


def read_records(part):
    """The records of a part."""
    at = 0
    while at < len(part):
        end = at + 16 + int.from_bytes(part[at + 8 : at + 16], "little")
        if at + 16 > len(part) or end > len(part):
            raise Malformed("a record is cut")
        yield int.from_bytes(part[at : at + 8], "little"), part[at + 16 : end]
        at = end
