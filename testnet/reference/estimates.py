"""Hand-read meters and gaps, at grid prices without the pool or the resale cap."""

from collections import Counter
from pathlib import Path

import truth
from checks import as_bill, check_documents, check_lines, near
from leases import FEED_IN, FEN, Bill, Lease, Park
from office import Meter, Office
from truth import BAKERY, DECEMBER, MARCH, OFFICE, RETAIL, SOLAR, START, STEP, at, stamp

# All leases end with a final read, so that every kWh lies between two registers.
END, MOVE_OUT = at(3, 3, 10), at(12, 16)
MIDNIGHT = (at(1, 1), at(2, 1), at(3, 1), END)
ON_28TH = (at(12, 28, 10), at(1, 28, 10), at(2, 28, 10), END)
ON_3RD = (at(1, 3, 10), at(2, 3, 10), END)
# The bills that follow a meter's reading period, and whether they add or deduct its energy.
SHIFTED = {
    "read-28th": (ON_28TH, 1),
    "workshop": (ON_28TH, -1),
    "read-3rd": (ON_3RD, 1),
    "hand-solar": (ON_28TH, -1),
}
# Allowed error of the energy cost in percent, per month and per quarter.
TOLERANCE = {
    "bakery": (0.1, 0.1),
    "workshop": (3, 1),
    "read-28th": (3, 1),
    "read-3rd": (3, 1),
    "total-only": (7, 7),
    "hand-solar": (8, 2),
    "moulder": (1, 1),
    "late-leaver": (0, 0.1),
}


def set_up(home: Path) -> Office:
    workshop = truth.total(truth.WORKSHOP, BAKERY)
    leaver = [energy * (i < MOVE_OUT) for i, energy in enumerate(OFFICE)]
    night, day = "night-shift", "day-shift"
    meters = [
        Meter("bakery", BAKERY, ratio=40, profile=night, has_bands=True, reads=MIDNIGHT),
        Meter("workshop", workshop, profile=day, has_bands=True, reads=MIDNIGHT),
        Meter("read-28th", BAKERY, parent="SH-2", profile=night, has_bands=True, reads=ON_28TH),
        Meter("read-3rd", BAKERY, profile=night, has_bands=True, reads=ON_3RD),
        Meter("total-only", OFFICE, profile=day, reads=MIDNIGHT),
        Meter("hand-solar", SOLAR, "generation", profile="daylight", reads=ON_28TH),
        Meter("moulder", truth.MOULDER, reads=MIDNIGHT, gap=range(at(1, 12, 9), at(1, 22, 9))),
        Meter("late-leaver", leaver, profile=day, has_bands=True),
        Meter("host", truth.HOST),
        Meter("cold-store", truth.COLD_STORE),
    ]
    leases = {meter.tenant: Lease(meter.energy, range(END)) for meter in meters}
    leases["workshop"].net_import = truth.WORKSHOP
    leases["hand-solar"] = Lease(truth.negative(SOLAR), range(END), is_solar=True)
    leases["late-leaver"].term = range(MOVE_OUT)
    park = Park(range(END), leases, has_pool=False)
    office = Office(home, park, {f"SH-{i}": meter for i, meter in enumerate(meters, 1)})
    office.set_later_tariffs()
    for name, point in office.ids.items():
        office.run(f"pool set --point {point} --leave {office.key(name)}")
        office.run(f"registrar point-end --point {point} --from {stamp(leases[name].term.stop)}")
    return office


def energy_cost(bill: Bill) -> int:
    return bill.amounts.total() - bill.amounts["demand", None] - bill.amounts["fee", None]


def reading_period(office: Office, month: str, reads: tuple[int, ...]) -> range:
    index = list(office.park.months).index(month)
    return range((0, *reads)[index], reads[index])


def cost_beyond_month(office: Office, name: str, month: str) -> int:
    """What a tenant's reading period truly costs beyond the calendar month."""
    if name not in SHIFTED:
        return 0
    reads, sign = SHIFTED[name]

    def cost(period: range) -> int:
        if name == "hand-solar":
            return sum(SOLAR[i] for i in period) * FEED_IN
        return sum(BAKERY[i] * RETAIL[i] for i in period)

    return sign * (cost(reading_period(office, month, reads)) - cost(office.park.months[month]))


def enter_demand(office: Office, month: str, correct: dict[str, Bill]) -> None:
    """Estimated demand is at most the true one, which the office then enters."""
    drafts = {it["participant"]: it["lines"] for it in office.run("billing draft")["bills"]}
    for name, point in office.ids.items():
        estimate = as_bill(drafts.get(point, [])).amounts["demand", None]
        missing = correct[name].amounts["demand", None] - estimate
        assert missing >= -FEN, f"{month} {name}: estimated demand exceeds the true one"
        if missing > FEN:
            peak = f"--power {office.park.demand_w(name, month)}W --reason 'demand register'"
            office.run(f"metering demand --point {point} --month {month} {peak}")


def solar_at_tariff(office: Office, month: str, bill: Bill) -> tuple[int, int]:
    """The billed and the true output, valued at the tariff."""
    period = office.park.months[month]
    rows = zip(period, office.statement("hand-solar", month), strict=True)
    output = {i: int(row["generated_wh"]) for i, row in rows}
    assert not any(output[i] for i in period if not 6 <= (START + STEP * i).hour < 18), (
        "night solar"
    )
    value = sum(output[i] * RETAIL[i] for i in period)
    assert not bill.energies["sales_true_up", None], "a closing reading needs no true-up"
    return value, sum(SOLAR[i] * RETAIL[i] for i in reading_period(office, month, ON_28TH))


def estimates(home: Path) -> None:
    office, solar = set_up(home), []
    unbilled: Counter[str] = Counter()
    costs: dict[str, list[tuple[int, int]]] = {name: [] for name in TOLERANCE}
    for month in office.park.months:
        silent = office.advance(truth.MONTHS[month].stop + 3 * 96)["silent"]
        if month == DECEMBER:
            assert silent["count"] == sum(not it.profile for it in office.meters.values()), silent
        # February sees a final read only from the meter that is always read on the 3rd.
        office.import_readings(END if month == MARCH else min(office.now, END - 1))
        if month == truth.JANUARY:
            office.enter_read("SH-8", MOVE_OUT)
            office.enter_read("SH-8", at(1, 8, 9))
        if month == truth.FEBRUARY:
            office.enter_read("SH-4", END)
        correct = office.park.bills(month)
        enter_demand(office, month, correct)
        if month == DECEMBER:
            assert office.run(f"metering losses --month {month}")["unread"] == [8]
        elif month != MARCH:
            # The main meter counts 4% more than is consumed: 385 basis points of its own total.
            losses = office.run(f"metering losses --month {month}")
            assert abs(losses["basis_points"] - 385) < 50 and not losses["abnormal"], losses
        warnings = ("gap", "missing_read", "losses", "demand_estimated", "utility_bill_missing")
        bills = check_documents(office, month, office.close(month, warnings))
        for name in ("host", "cold-store"):
            check_lines(f"{month} {name}", bills[name], correct[name])
        for meter in (it for it in office.meters.values() if it.tenant in TOLERANCE):
            name = meter.tenant
            billed, demand = bills[name], ("demand", None)
            assert abs(billed.amounts[demand] - correct[name].amounts[demand]) <= FEN, (month, name)
            unbilled[name] += correct[name].energies.total() - billed.energies.total()
            if month == MARCH or (meter.reads == MIDNIGHT and name != "workshop"):
                assert not unbilled[name], f"{month} {name}: {unbilled[name]} Wh are not billed"
            if month != MARCH:
                true_cost = energy_cost(correct[name]) + cost_beyond_month(office, name, month)
                costs[name].append((energy_cost(billed), true_cost))
        if month != MARCH:
            solar.append(solar_at_tariff(office, month, bills["hand-solar"]))
    for label, pairs in (*costs.items(), ("hand-solar at tariff", solar)):
        monthly, quarterly = TOLERANCE[label.split()[0]]
        for month, pair in zip(office.park.months, pairs if monthly else (), strict=False):
            near(f"{month} {label}", *pair, monthly)
        near(f"quarter {label}", sum(it[0] for it in pairs), sum(it[1] for it in pairs), quarterly)
    office.verify()
