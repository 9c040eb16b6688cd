"""Cases that need a park of their own."""

import math
from pathlib import Path

import truth
from checks import by_kind, check_documents, check_exact, check_lines, check_notes, near
from leases import YUAN, Lease, Park, Trade
from office import DAY, Meter, Office
from truth import DECEMBER, JANUARY, MONTHS, TIMES, at, negative, stamp

MILL = [30_000 if 8 <= time.hour < 18 else 20_000 for time in TIMES]


def mill(home: Path, period: range) -> Office:
    return Office(home, Park(period, {"mill": Lease(MILL)}), {"SH-1": Meter("mill", MILL)})


def close_exactly(office: Office) -> None:
    for month, period in office.park.months.items():
        office.advance(max(office.now, period.stop + DAY))
        if office.read_until < period.stop:
            office.import_readings(min(office.now, office.park.period.stop))
        office.record_utility_bill(month)
        check_exact(office, month, office.close(month))
    assert not office.verify()["billing"]["unapproved"]


def national_day(home: Path) -> None:
    """The office is shut from 1 to 7 October, and the utility bill comes on the 10th."""
    office = mill(home, range(at(9, 28), at(10, 1)))
    office.advance(at(10, 1))
    office.idle_until(at(10, 10, 9))
    close_exactly(office)


def outage(days: int, home: Path) -> None:
    """The node restarts once in vain. Readings and tariffs are entered a week after it is back."""
    back = at(12, 30, 8) + days * DAY
    office = mill(home, range(at(12, 28), MONTHS[stamp(back)[:7]].stop))
    office.advance(at(12, 30, 8))
    office.import_readings(office.now)
    for restart in (back - DAY, back):
        office.stop()
        office.start(restart)
    office.idle_until(back + 7 * DAY)
    office.set_later_tariffs("--reason 'published during the outage'")
    close_exactly(office)


def solar_park(period: range) -> tuple[Park, dict[str, Meter]]:
    leases = {
        "investor": Lease(negative(truth.SOLAR), is_solar=True),
        "parent": Lease(truth.PARENT),
        "cold-store": Lease(truth.COLD_STORE),
        "cafe": Lease(truth.CAFE),
    }
    meters = {f"SH-{i}": Meter(name, leases[name].net_import) for i, name in enumerate(leases, 1)}
    meters["SH-1"] = Meter("investor", truth.SOLAR, "generation")
    return Park(period, leases, contract={"parent": 60, "cold-store": 40}), meters


def negative_prices(home: Path) -> None:
    """A contract shared by use, with the pool, forward purchases and spot prices below zero."""
    park, meters = solar_park(range(at(12, 26), at(1, 1)))
    wave = (300_000 + 450_000 * math.cos(hour * math.pi / 12) for hour, _ in truth.HOURS)
    park.spot, park.shares_by_use = [max(-100_000, 1000 * round(it / 1000)) for it in wave], True
    park.trades = [
        Trade("investor", "cold-store", range(at(12, 27, 8), at(12, 27, 15)), 45_000, 90_000)
    ]
    office = Office(home, park, meters)
    formulas = "--retail m+0.08 --feed-in m-0.01 --export m-0.02 --floor=-0.10 --cap 1.50"
    office.run(f"registrar spot set {formulas} {office.since}")
    office.sign_contract()
    office.trade(park.trades[0])
    office.advance(at(1, 2))
    rows = [{"start": stamp(i), "price (CNY/kWh)": park.spot[i] / 1e6} for i in park.period]
    office.run(f"registrar spot prices {office.table('spot.csv', rows)} --source exchange")
    close_exactly(office)


def late_ratio(variant: str, home: Path) -> None:
    """The cold store's ratio of 400/5 turns out to be 600/5 after three months have closed."""
    park, meters = solar_park(range(at(3, 1)))
    meters["SH-3"].ratio, meters["SH-3"].registered_ratio, owners = 120, 80, ["cold-store"]
    if variant == "cap":
        park.cap_percent = 5
    elif variant == "average":
        park.average_uplift_percent = 4
    else:
        meters["SH-2"].energy = truth.total(truth.PARENT, truth.COLD_STORE)
        meters["SH-3"].parent = "SH-2"
        owners.append("parent")
    office, bills = Office(home, park, meters), {}
    office.set_later_tariffs()
    office.sign_contract()
    for month, period in park.months.items():
        office.advance(period.stop + DAY)
        office.import_readings(period.stop)
        office.record_utility_bill(month)
        bills[month] = check_documents(office, month, office.close(month, ("losses",)))
    correction = f"correct ratio --meter 3 --ratio 600/5 {office.since} --reason nameplate"
    notes = office.run(f"{correction} --yes")["notes"]
    assert not office.run(f"{correction} --yes")["notes"], "repeating it must issue nothing"
    for month in park.months:
        check_notes(office, month, bills[month], notes, owners)
    posted = office.verify()["billing"]
    assert len(posted["notes"]) == len(notes)
    assert int(posted["debited"]) - int(posted["credited"]) == sum(it["total"] for it in notes)


def late_final_read(home: Path) -> None:
    """A tenant leaves on 16 December. The only read, of 10,000 kWh at 0.80, follows the close."""
    energy = [10_000 * (i < 1000) for i in range(len(TIMES))]
    meter = Meter("shop", energy, profile="flat", reads=(at(1, 8, 9),))
    office = Office(home, Park(range(at(2, 1)), {"shop": Lease(energy)}), {"SH-1": meter})
    office.run(f"registrar tariff set 1 --uniform 0.80 {office.since} --yes")
    office.run(f"registrar point-end --point 1 --from {stamp(at(12, 16))}")
    paid, warnings = 0, ("gap", "missing_read", "losses", "utility_bill_missing")
    for month, period in office.park.months.items():
        office.advance(period.stop + DAY)
        for sheet in office.reading_files(period.stop):
            office.run(f"reading import {sheet} --yes=move_out_unread,opening_at_zero")
        bill = by_kind(check_documents(office, month, office.close(month, warnings))["shop"])
        paid += bill.amounts["grid_energy", None] + bill.amounts["true_up", None]
    near("energy cost of shop", paid, 8_000 * YUAN, lines=0)
    office.verify()


def rule_switch(home: Path) -> None:
    """Billing starts on 1 January, between hand reads. A second park keeps the old rules."""
    park = Park(range(at(12, 20), at(2, 1)), {"bakery": Lease(truth.BAKERY), "mill": Lease(MILL)})
    bakery = Meter("bakery", truth.BAKERY, reads=(at(12, 23, 10), at(1, 3, 10), at(2, 1)))
    meters, decembers = {"SH-1": bakery, "SH-2": Meter("mill", MILL)}, []
    for directory in ("control", "switched"):
        office = Office(home / directory, park, meters, "--demand 44.8", has_billing=False)
        office.set_later_tariffs()
        office.advance(at(12, 28))
        office.import_readings(office.now)
        if directory == "switched":
            office.run("registrar rules activate billing")
            setup = f"--mode periodic --profile night-shift --from {stamp(at(1, 1))}"
            office.run(f"metering amend --meter 1 {setup} --reason 'read by hand'")
        office.advance(at(1, 4))
        office.import_readings(office.now)
        office.advance(at(1, 8, 1))
        office.await_close(DECEMBER)
        invoices = [
            office.run(f"bill --month {DECEMBER} {office.key(it)}") for it in park.leases
        ]
        decembers.append([it["gross"] for it in invoices])
    for name, control, switched in zip(park.leases, *decembers, strict=True):
        near(f"{DECEMBER} {name}, by the old rules", switched, control, lines=0)
    office.advance(at(2, 2))
    office.import_readings(at(2, 1))
    office.record_utility_bill(JANUARY)
    bills = check_documents(office, JANUARY, office.close(JANUARY, ("demand_estimated",)))
    check_lines(f"{JANUARY} mill", bills["mill"], park.bills(JANUARY)["mill"])
    for name, lease in park.leases.items():
        billed = sum(int(row["need_wh"]) for row in office.statement(name, DECEMBER))
        billed += bills[name].energies.total()
        used = sum(lease.net_import[i] for i in park.period)
        assert billed == used, f"{name} used {used} Wh and was billed for {billed}"
    office.verify()
