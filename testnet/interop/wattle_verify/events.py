"""The types of formats.md, sections 1, 4 to 6 and 17: what is signed."""

from .codec import BOOL, BYTES, I16, I64, STRING, U16, U32, U64, U8
from .codec import Array, Choice, Enum, Fixed, List, Malformed, Option, Struct, Tuple, decode

# Section 1, units.
TIME = INTERVAL = NODE_ID = U64
WH = PRICE = MONEY = I64
HASH = KEY = Fixed(32)
SIG = Fixed(64)
PARTICIPANT_ID = POINT_ID = METER_ID = U32
BUILDING_ID = TARIFF_ID = U16

# Section 4, genesis.
FINAL_RUNS, PRICE_INDEX, CERTIFICATES, MONTH_CLOSE, JOINT_AUCTION, FAIRNESS, BILLING, LEASES = range(8)
RULE_SET = Choice(8, grows="RuleSet")
BAND = Choice(4)
RANGE = Struct("Range", ("start", U8), ("end", U8), ("band", BAND))
BAND_PRICE = Struct("BandPrice", ("band", BAND), ("price", PRICE))
SEASON = Struct("Season", ("ranges", List(RANGE)), ("prices", List(BAND_PRICE)))
TARIFF = Struct("Tariff", ("months", Array(12, U8)), ("seasons", List(SEASON)))
CALENDAR_DAY = Struct("CalendarDay", ("month", U8), ("day", U8))
CALENDAR = Struct("Calendar", ("year", U16), ("holidays", List(CALENDAR_DAY)), ("worked", List(CALENDAR_DAY)))
PRICE_RANGE = Struct("PriceRange", ("until", U8), ("price", PRICE))
CALENDAR_TARIFF = Struct(
    "CalendarTariff", ("months", Array(4, Array(12, U8))), ("days", List(List(PRICE_RANGE)))
)
SPOT_FORMULA = Struct("SpotFormula", ("factor", U32), ("add", PRICE))
SPOT_TERMS = Struct(
    "SpotTerms",
    ("floor", PRICE),
    ("cap", PRICE),
    ("feed_in", SPOT_FORMULA),
    ("export", SPOT_FORMULA),
    ("retail", SPOT_FORMULA),
    ("tariffs", List(Tuple(TARIFF_ID, SPOT_FORMULA))),
)
CAPACITY_PRICES = Struct(
    "CapacityPrices", ("connected", U32), ("capacity", I64), ("grid_fee", PRICE), ("load_factor", U32)
)
TRACE_TERMS = Struct("TraceTerms", ("hourly", BOOL), ("yield_bp", U32), ("own", List(POINT_ID)))
PRICE_STEP = Struct("PriceStep", ("above", WH), ("more", PRICE))
GRID_TERMS = Struct("GridTerms", ("steps", List(PRICE_STEP)), ("cap", Option(U32)))
GRID_LINES = Struct("GridLines", ("power_factor", MONEY), ("overrun", MONEY), ("exports", MONEY))
YEARLY_INPUT = Choice(5, grows="YearlyInput")
TERMS = Struct("Terms", ("feed_in", PRICE), ("export", PRICE), ("wheeling", PRICE))
FACTOR = Struct("Factor", ("name", STRING), ("year", U16), ("milligrams", U32), ("source", STRING))
NODE = Struct(
    "Node",
    ("id", NODE_ID),
    ("building", BUILDING_ID),
    ("transport", KEY),
    ("log", KEY),
    ("cosigner", KEY),
    ("batch", KEY),
    ("receipt", KEY),
)


class _Genesis(Struct):
    """The fields of version 0; the rule sets follow from version 1, and billing in version 2."""

    def read(self, cursor):
        fields = [codec.read(cursor) for codec in self.codecs[:-2]]
        rules = self.codecs[-2].read(cursor) if fields[0] in (1, 2) else ()
        return self.type(*fields, rules, self.codecs[-1].read(cursor) if fields[0] == 2 else None)

    def write(self, value):
        return super().write(value[: {1: -1, 2: None}.get(value.version, -2)])


GENESIS = _Genesis(
    "Genesis",
    ("version", U8),
    ("name", STRING),
    ("utc_offset", I16),
    ("first", INTERVAL),
    ("registrar", KEY),
    ("treasurer", KEY),
    ("regulator", KEY),
    ("nodes", List(NODE)),
    ("terms", TERMS),
    ("tariffs", List(Tuple(TARIFF_ID, TARIFF))),
    ("factor", FACTOR),
    ("rules", List(RULE_SET)),
    ("billing", Tuple(Tuple(PARTICIPANT_ID, STRING), Tuple(I64, MONEY, U32))),
)

# Section 17, steps of the membership.
LEARNER, VOTER, REMOVED = range(3)  # Standing
NODE_STANDING = Choice(3, grows="Standing")
STEP = Struct("Step", ("node", NODE_ID), ("standing", NODE_STANDING))

# Section 5, events.
GENERATION, LOAD, CHARGE, DISCHARGE, IMPORT, EXPORT = range(6)  # MeterKind
METER_KIND = Choice(6, grows="MeterKind")
REGISTRAR, TREASURER, REGULATOR, METER_ROLE, TENANT, DELEGATE_ROLE, NODE_ROLE, CLERK = range(8)  # Role
ROLE = Enum(None, None, None, METER_ID, PARTICIPANT_ID, PARTICIPANT_ID, NODE_ID, None, grows="Role")
CALL_AUCTION, CONTINUOUS = range(2)  # MarketMode
MARKET_MODE = Choice(2, grows="MarketMode")
MAKER, TAKER = range(2)  # TradeRole
LOAD_METER, CONNECTION_METER = range(2)  # metering
BUY, SELL = range(2)  # side
PARTICIPANT = Struct("Participant", ("id", PARTICIPANT_ID), ("name", STRING))
POINT = Struct(
    "Point",
    ("id", POINT_ID),
    ("participant", PARTICIPANT_ID),
    ("building", BUILDING_ID),
    ("tariff", TARIFF_ID),
    ("generation", U32),
    ("connection", U32),
    ("metering", Choice(2)),
    ("start", INTERVAL),
)
METER = Struct(
    "Meter",
    ("id", METER_ID),
    ("point", POINT_ID),
    ("kind", METER_KIND),
    ("key", KEY),
    ("start", INTERVAL),
    ("register", WH),
    ("rated", U32),
)
READING = Struct("Reading", ("interval", INTERVAL), ("register", WH))
ORDER = Struct(
    "Order",
    ("point", POINT_ID),
    ("interval", INTERVAL),
    ("side", Choice(2)),
    ("quantity", WH),
    ("limit", PRICE),
)
ORDER_ID = Struct("OrderId", ("key", KEY), ("sequence", U64), ("item", U16))
MONEY_ACTION = Struct(
    "MoneyAction", ("participant", PARTICIPANT_ID), ("amount", MONEY), ("reference", STRING)
)
STANDING = Struct("Standing", ("enrolled", BOOL), ("ask", PRICE), ("bid", Option(PRICE)))
RATIO = Struct("Ratio", ("numerator", U32), ("denominator", U32))
LIMITS = Struct(
    "DelegationLimits",
    ("points", List(POINT_ID)),
    ("order_energy", WH),
    ("day_energy", WH),
    ("day_money", MONEY),
    ("start", INTERVAL),
    ("end", INTERVAL),
)
SCHEDULE_ENTRY = Struct(
    "ScheduleEntry",
    ("weekdays", U8),
    ("start", U8),
    ("end", U8),
    ("enrolled", BOOL),
    ("ask", PRICE),
    ("bid", Option(PRICE)),
)
LEG = Struct("Leg", ("interval", INTERVAL), ("side", Choice(2)), ("quantity", WH))
BUNDLE_ACTION = Struct("BundleAction", ("point", POINT_ID), ("legs", List(LEG)), ("limit", MONEY))
MONTH = U32
BOUNDARY_METER = Struct(
    "BoundaryMeter",
    ("id", METER_ID),
    ("kind", METER_KIND),
    ("key", KEY),
    ("start", INTERVAL),
    ("register", WH),
    ("rated", U32),
)
MONTH_TERMS = Struct(
    "MonthTerms", ("demand_price", I64), ("fee", MONEY), ("vat_rate", U32), ("owner", PARTICIPANT_ID)
)
BILL = Struct("Bill", ("imported", WH), ("exported", WH), ("amount", MONEY), ("number", STRING))
CERTIFICATE_ID = Struct("CertificateId", ("origin", INTERVAL), ("point", POINT_ID), ("interval", INTERVAL))
FOR_USE, DECLARED = range(2)  # Purpose
PURPOSE = Enum(POINT_ID, STRING, grows="Purpose")
CN, ENERGYTAG = range(2)  # Policy
POLICY = Enum(None, U16, grows="Policy")
TRANSFER_ITEM = Struct(
    "TransferItem", ("certificate", CERTIFICATE_ID), ("to", PARTICIPANT_ID), ("quantity", WH)
)
CANCEL_ITEM = Struct("CancelItem", ("certificate", CERTIFICATE_ID), ("quantity", WH), ("purpose", PURPOSE))
WITHDRAWAL = Struct(
    "Withdrawal",
    ("certificate", CERTIFICATE_ID),
    ("holder", PARTICIPANT_ID),
    ("quantity", WH),
    ("reason", STRING),
)
LINK = Struct(
    "Link",
    ("point", POINT_ID),
    ("month", MONTH),
    ("units", U32),
    ("tradable", BOOL),
    ("number", STRING),
)
RESTART = Struct(
    "Restart",
    ("meter", METER_ID),
    ("interval", INTERVAL),
    ("last", WH),
    ("start", WH),
    ("ratio", RATIO),
    ("key", KEY),
)
(
    REGISTER_PARTICIPANT,
    REGISTER_POINT,
    REGISTER_METER,
    ADD_KEY,
    ROTATE_KEY,
    REVOKE_KEY,
    SET_TARIFF,
    SET_TERMS,
    SET_FACTOR,
    DEPOSIT,
    WITHDRAW,
    SET_CREDIT_LIMIT,
    SUBMIT_READINGS,
    PLACE_ORDERS,
    CANCEL_ORDERS,
    SET_STANDING,
    ACTIVATE_RULES,
    CORRECT_READING,
    LIFT_FREEZE,
    PLACE_ORDERS_WITH,
    CHANGE_ORDERS,
    CANCEL_ALL,
    SET_AFFILIATES,
    HALT_MARKET,
    RESUME_MARKET,
    SET_PRICE_BOUNDS,
    RESET_REGISTER,
    REPLACE_METER,
    SET_RATIO,
    END_POINT,
    ASSIGN_METER,
    DELEGATE,
    REVOKE_DELEGATE,
    SET_SCHEDULE,
    TRANSFER_CERTIFICATES,
    CANCEL_CERTIFICATES,
    WITHDRAW_CERTIFICATE,
    LINK_CERTIFICATES,
    SET_CERTIFICATE_POLICY,
    SET_MARKET_MODE,
    PLACE_IMMEDIATE,
    REGISTER_BOUNDARY_METER,
    SET_MONTH_CLOSE,
    RECORD_UTILITY_BILL,
    REVERSE_UTILITY_BILL,
    MOVE_RESIDUE,
    DECLARE_DEFAULT,
    CLEAR_DEFAULT,
    PLACE_BUNDLE,
    CANCEL_BUNDLE,
    REGISTER_NODE,
    SET_NODE_STANDING,
    FOLLOW_LOG,
    RECORD_CHECKPOINT,
    RECORD_EVIDENCE,
    EXCUSE_GAP,
    REGISTER,
    SET_CALENDAR,
    SET_CALENDAR_TARIFF,
    SET_SPOT_TERMS,
    SET_SPOT_PRICES,
    SET_CAPACITY,
    SET_CONTRACT,
    SET_TRACE,
    SET_GRID_TERMS,
    SET_GRID_LINES,
    DECLARE_YEARLY,
    INSTALL_METER,
    AMEND_METER,
    SUBMIT_BILLING_READS,
    SUBMIT_ENERGY,
    REVISE_READINGS,
    SET_DEMAND,
    SET_BILLING_TERMS,
    APPROVE_MONTH,
    WITHDRAW_APPROVAL,
    BACKDATE,
    ISSUE_NOTE,
    COUNTERSIGN_NOTES,
    CANCEL_NOTE,
    DISPUTE,
    OFFER_SUPPLY,
    ACCEPT_SUPPLY,
    END_SUPPLY,
    REVERSE_PAYMENT,
    RECORD_PARTY,
    RECOVERY,
    SET_EDITION,
    GRANT_BROWSER_KEY,
    ENTER_READINGS,
    CONFIRM_DEPOSITS,
    SET_IDENTIFIERS,
    RECORD,
    SET_LEASE,
) = range(94)
PROFILE = Struct("LoadProfile", ("name", STRING), ("workday", Array(24, U8)), ("rest_day", Array(24, U8)))
SETUP = Struct(
    "MeterSetup",
    ("asset", Option(STRING)),
    ("plant_code", Option(STRING)),
    ("parent", Option(METER_ID)),
    ("periodic", BOOL),
    ("profile", Option(PROFILE)),
    ("windows", List(Tuple(U8, U16, U8, U8, U8))),
)
BILLING_READS = List(Tuple(INTERVAL, WH, Option(Array(5, WH))))
ENERGIES = List(Tuple(INTERVAL, WH))
AVERAGE_PRICING = Struct("AveragePricing", ("provisional", PRICE), ("uplift", U32), ("ceiling", PRICE))
BILLING_TERMS = Struct(
    "BillingTerms", ("loss_rate", U32), ("fee_vat", Option(U32)), ("average", Option(AVERAGE_PRICING))
)
LEASE = Struct(
    "Lease",
    ("tariff", TARIFF_ID),
    ("connection", U32),
    ("demand_price", Option(I64)),
    ("fee", Option(MONEY)),
    ("loss_rate", Option(U32)),
)
LINE_KIND = Choice(26, grows="LineKind")
NOTE = Struct(
    "Note",
    ("participant", PARTICIPANT_ID),
    ("month", MONTH),
    ("lines", List(Tuple(LINE_KIND, WH, MONEY, U32))),
    ("reason", STRING),
    ("evidence", HASH),
)
PARTY = Tuple(Array(5, STRING), Option(U16))
SUPPLY_OFFER = Struct(
    "SupplyOffer",
    ("plant", POINT_ID),
    ("buyers", List(Tuple(POINT_ID, U32))),
    ("start", INTERVAL),
    ("until", INTERVAL),
    ("notice_days", U16),
    ("by_use", Choice(2)),
    ("price", Enum(PRICE, U32)),
    ("wheeling", Option(PRICE)),
)
SUPPLY_CONTRACT = Struct(
    "SupplyContract",
    ("id", U64),
    ("offer", SUPPLY_OFFER),
    ("start", Option(INTERVAL)),
    ("shares", List(Tuple(Option(INTERVAL), INTERVAL))),
)
NEW_PARTICIPANT, NEW_KEY, NEW_POINT, NEW_METER = range(4)  # Registration
REGISTRATION = Enum(PARTICIPANT, Tuple(KEY, ROLE), POINT, METER, grows="Registration")
SET_KEY, REPLACE_OFFICE, RESTORE, FINISH = range(4)  # Operation
RESTORE_POINT = Struct(
    "Restore", ("size", U64), ("root", HASH), ("sealed", U64), ("sequence", U64), ("voters", List(NODE))
)
OPERATION = Enum(Option(KEY), Tuple(ROLE, KEY), RESTORE_POINT, None, grows="Operation")
REQUEST = Struct(
    "Request", ("park", HASH), ("previous", HASH), ("operation", OPERATION), ("approvals", List(Tuple(KEY, SIG)))
)
BROWSER_LIMITS = Struct(
    "BrowserLimits",
    ("permissions", List(Choice(12, grows="Permission"))),
    ("event_amount", MONEY),
    ("day_amount", MONEY),
    ("min_price", PRICE),
    ("max_price", PRICE),
)
BROWSER_TERMS = Struct(
    "BrowserTerms", ("expires", TIME), ("limits", BROWSER_LIMITS), ("ceiling", Option(Tuple(BROWSER_LIMITS, U16)))
)
IDENTIFIER_PERIODS = List(Tuple(STRING, INTERVAL, Option(INTERVAL)))
ACTION = Enum(
    PARTICIPANT,
    POINT,
    METER,
    Tuple(KEY, ROLE),
    Tuple(KEY, SIG),
    KEY,
    Tuple(TARIFF_ID, INTERVAL, TARIFF),
    Tuple(INTERVAL, TERMS),
    Tuple(INTERVAL, FACTOR),
    MONEY_ACTION,
    MONEY_ACTION,
    Tuple(PARTICIPANT_ID, MONEY),
    List(READING),
    List(ORDER),
    List(ORDER_ID),
    Tuple(POINT_ID, STANDING),
    Tuple(RULE_SET, INTERVAL),
    Tuple(METER_ID, INTERVAL, WH, STRING),
    KEY,
    List(Tuple(ORDER, WH)),
    List(Tuple(ORDER_ID, WH, PRICE)),
    Tuple(Option(POINT_ID), Option(INTERVAL)),
    Tuple(U16, List(PARTICIPANT_ID)),
    Tuple(INTERVAL, Option(INTERVAL)),
    INTERVAL,
    Tuple(INTERVAL, PRICE, PRICE),
    Tuple(METER_ID, INTERVAL, WH, WH),
    RESTART,
    Tuple(METER_ID, INTERVAL, WH, RATIO),
    Tuple(POINT_ID, INTERVAL),
    Tuple(METER_ID, POINT_ID, INTERVAL),
    Tuple(KEY, LIMITS, SIG),
    KEY,
    Tuple(POINT_ID, List(SCHEDULE_ENTRY)),
    List(TRANSFER_ITEM),
    List(CANCEL_ITEM),
    WITHDRAWAL,
    LINK,
    Tuple(INTERVAL, POLICY),
    Tuple(INTERVAL, MARKET_MODE),
    List(Tuple(ORDER, WH)),
    BOUNDARY_METER,
    Tuple(INTERVAL, MONTH_TERMS),
    Tuple(MONTH, BILL),
    Tuple(MONTH, STRING),
    Tuple(MONEY, STRING),
    Tuple(PARTICIPANT_ID, MONTH),
    PARTICIPANT_ID,
    BUNDLE_ACTION,
    ORDER_ID,
    NODE,
    STEP,
    STRING,
    Tuple(BYTES, List(HASH)),
    BYTES,
    Tuple(METER_ID, INTERVAL, INTERVAL, STRING),
    List(REGISTRATION),
    CALENDAR,
    Tuple(TARIFF_ID, INTERVAL, CALENDAR_TARIFF),
    Tuple(INTERVAL, Option(SPOT_TERMS)),
    Tuple(INTERVAL, List(PRICE), BOOL, STRING),
    Tuple(INTERVAL, Option(CAPACITY_PRICES)),
    Tuple(POINT_ID, INTERVAL, U32),
    Tuple(INTERVAL, TRACE_TERMS),
    Tuple(INTERVAL, Option(GRID_TERMS)),
    Tuple(MONTH, GRID_LINES, STRING),
    Tuple(U16, YEARLY_INPUT, I64, STRING),
    Tuple(METER, RATIO, SETUP),
    Tuple(METER_ID, INTERVAL, RATIO, U32, SETUP, STRING),
    BILLING_READS,
    ENERGIES,
    Tuple(METER_ID, INTERVAL, INTERVAL, List(READING), BILLING_READS, ENERGIES, STRING),
    Tuple(POINT_ID, MONTH, U32, STRING),
    Tuple(INTERVAL, BILLING_TERMS),
    MONTH,
    MONTH,
    Tuple(BYTES, STRING),
    NOTE,
    List(U64),
    U64,
    Tuple(MONTH, Option(U64), STRING),
    SUPPLY_OFFER,
    U64,
    Tuple(U64, POINT_ID),
    MONEY_ACTION,
    Tuple(PARTICIPANT_ID, PARTY),
    REQUEST,
    U32,
    Tuple(KEY, Option(PARTICIPANT_ID), STRING, BROWSER_TERMS, SIG),
    Tuple(METER_ID, Enum(List(READING), BILLING_READS, ENERGIES)),
    List(Tuple(U64, PARTICIPANT_ID, MONEY)),
    Tuple(METER_ID, Choice(2), IDENTIFIER_PERIODS, STRING),
    Struct("Record", ("audience", Enum(None, PARTICIPANT_ID, None)), ("kind", U16), ("content", BYTES)),
    Tuple(POINT_ID, INTERVAL, Option(LEASE)),
    grows="Action",
)


def single_action(item):
    """An item of a registrar's list as the action that it stands for."""
    kind, fields = item
    return (REGISTER_PARTICIPANT, ADD_KEY, REGISTER_POINT, REGISTER_METER)[kind], fields


def accepted(action, outcome):
    """What of an event was done as a whole: an action, or each registration of a list."""
    if action[0] == REGISTER:
        return [single_action(item) for item, code in zip(action[1], outcome) if code == 0]
    if action[0] == BACKDATE and tuple(outcome) == (0,):
        try:
            action = decode(ACTION, action[1][0])
        except Malformed:
            return []  # Replay reports the false outcome.
    if action[0] == INSTALL_METER:
        action = (REGISTER_METER, action[1][0])
    return [action] if tuple(outcome) == (0,) else []

EVENT_HEAD = Struct("EventHead", ("version", U8), ("author", KEY), ("sequence", U64), ("issued", TIME))
EVENT = Struct(
    "Event", ("version", U8), ("author", KEY), ("sequence", U64), ("issued", TIME), ("action", ACTION)
)

# Section 6, batches.
HEADER = Struct(
    "Header",
    ("version", U8),
    ("park", HASH),
    ("node", NODE_ID),
    ("term", U64),
    ("time", TIME),
    ("events", HASH),
)

# Section 15, evidence.
TWO_EVENTS, TWO_HEADS = range(2)  # Statement
EVIDENCE = Struct(
    "EvidenceFile",
    ("genesis", BYTES),
    ("registrations", List(BYTES)),
    ("statement", Enum(Array(2, BYTES), Tuple(Array(2, BYTES), List(HASH)))),
)
