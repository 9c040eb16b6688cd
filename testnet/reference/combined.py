"""The cases whose bills must be exact, together over a quarter or alone over a week."""

import json
from collections import Counter
from pathlib import Path
from typing import Any

import truth
from checks import check_exact, near
from leases import ALWAYS, Lease, Park, Trade
from office import DAY, LANDLORD, Meter, Office, yuan
from truth import DECEMBER, FEBRUARY, JANUARY, MARCH, at, negative, positive, stamp, total

MISTAKES = ("wrong-tariff", "wrong-demand-price", "wrong-ratio", "wrong-file", "late-move-out")


def set_up(home: Path, period: range, move: int, mistakes: tuple[str, ...]) -> Office:
    leases = {
        "common-areas": Lease(total(truth.LIGHTS, truth.LIFTS)),
        "host": Lease(truth.HOST),
        "investor": Lease(negative(truth.SOLAR), is_solar=True),
        "battery": Lease(truth.BATTERY),
        "cold-store": Lease(truth.COLD_STORE),
        "parent": Lease(truth.PARENT),
        "cafe": Lease(truth.CAFE),
        "bakery": Lease(truth.OVENS, is_hand_read=True),
        "leaver": Lease(truth.OFFICE, range(ALWAYS.start, move)),
        "successor": Lease(truth.OFFICE, range(move, ALWAYS.stop)),
    }
    park = Park(period, leases, cap_percent=10, contract={"host": 60, "cold-store": 40})
    day = period.start + DAY
    park.trades.append(Trade("investor", "cold-store", range(day + 32, day + 56), 20_000, 600_000))
    if "late-move-out" in mistakes:
        park.trades.append(Trade("battery", "leaver", range(move + 76, move + 84), 2_000, 900_000))
    host, ends = total(truth.HOST, negative(truth.SOLAR)), (at(1, 1), at(2, 1), at(3, 1))
    ratio = 80 if "wrong-ratio" in mistakes else 120
    bakery = Meter("bakery", truth.OVENS, ratio=40, profile="flat", reads=ends)
    bakery.has_bands = bakery.has_demand = True
    meters = {
        "SH-01": Meter("common-areas", truth.LIGHTS),
        "SH-02": Meter("common-areas", truth.LIFTS, gap=range(0)),
        "SH-03": Meter("host", positive(host), "import"),
        "SH-04": Meter("host", positive(negative(host)), "export"),
        "SH-05": Meter("investor", truth.SOLAR, "generation", parent="SH-03"),
        "SH-06": Meter("battery", positive(truth.BATTERY), "charge"),
        "SH-07": Meter("battery", positive(negative(truth.BATTERY)), "discharge"),
        "SH-08": Meter("cold-store", truth.COLD_STORE, ratio=120, registered_ratio=ratio),
        "SH-09": Meter("parent", total(truth.PARENT, truth.CAFE)),
        "SH-10": Meter("cafe", truth.CAFE, parent="SH-09"),
        "SH-11": bakery,
        "SH-12": Meter("leaver", truth.OFFICE),
    }
    return Office(home, park, meters, "--demand 48.4" * ("wrong-demand-price" in mistakes))


def hand_over(office: Office, move: int) -> None:
    flags = f"--from {stamp(move)}" + " --reason 'move-out reported late'" * (move < office.now)
    office.run(f"registrar point-end --point {office.ids['leaver']} {flags}")
    office.run(f"registrar import {office.table('new.csv', [office.party('successor')])} {flags}")
    office.run(f"registrar meter-assign --meter 12 --point {office.ids['successor']} {flags}")


def december(home: Path, period: range, move: int, mistakes: tuple[str, ...]) -> Office:
    """Makes the mistakes and corrects them on 10 January, when the utility bill arrives."""
    office = set_up(home, period, move, mistakes)
    run = office.run
    if "wrong-tariff" in mistakes:
        office.set_tariff(DECEMBER, factor=10, code=2)
        office.set_tariff(DECEMBER, "--yes", factor=10)
    office.set_tariff(JANUARY, "--yes")
    office.sign_contract()
    office.trade(office.park.trades[0])
    office.advance(move - DAY)
    mixed_up = {"SH-10": "SH-01"} if "wrong-file" in mistakes else {}
    office.import_readings(office.now, mixed_up)
    if "late-move-out" in mistakes:
        office.trade(office.park.trades[1])
        office.advance(move + 2 * DAY)
    hand_over(office, move)
    office.advance(at(1, 10, 9))
    office.import_readings(at(1, 1), mixed_up)
    if "wrong-tariff" in mistakes:
        office.set_tariff(DECEMBER, "--yes --reason 'misplaced decimal point'")
    if "wrong-demand-price" in mistakes:
        terms = f"--demand 44.8 --fee 50 --vat 13% --residue-owner {LANDLORD}"
        run(f"registrar month-close set {terms} {office.since} --reason 'transposed digits'")
    if "wrong-ratio" in mistakes:
        assert "losses" in [flag["kind"] for flag in run("billing draft")["flags"]]
        run(f"metering amend --meter 8 --ratio 600/5 {office.since} --reason nameplate")
    if "wrong-file" in mistakes:
        right = office.table("cafe.csv", office.registers("SH-10", office.park.months[DECEMBER]))
        run(f"reading import {right}", code=1)
        run(f"correct readings {right} --meter 10 --reason 'wrong file'")
        run(f"reading import {right}")
        for name, count in (("cafe", 1), ("parent", 1), ("host", 0)):
            seen = run(f"billing corrections {office.key(name)}")["metering"]
            assert [it["reason"] for it in seen] == ["wrong file"] * count, seen
    office.record_utility_bill(DECEMBER)
    return office


def alone(mistakes: tuple[str, ...], home: Path) -> None:
    office = december(home, range(at(12, 25), at(1, 1)), at(12, 28), mistakes)
    check_exact(office, DECEMBER, office.close(DECEMBER))
    office.verify()


def collect(office: Office, documents: Any, owed: Counter[str], unpaid: tuple[str, ...]) -> None:
    names = {number: name for name, number in office.ids.items()}
    owed.update({names[bill["participant"]]: bill["total"] for bill in documents["bills"]})
    payments = {name: debt for name, debt in owed.items() if debt > 0 and name not in unpaid}
    office.import_payments(payments)
    owed.subtract(payments)


def until_january(home: Path, period: range, move: int, owed: Counter[str]) -> Office:
    """Closes December, and leaves January awaiting approval after the Spring Festival."""
    office = december(home, period, move, MISTAKES)
    documents = office.close(DECEMBER)
    check_exact(office, DECEMBER, documents)
    collect(office, documents, owed, ("parent", "cafe"))
    office.set_tariff(FEBRUARY)
    office.advance(at(2, 5))
    office.idle_until(at(2, 14, 9))
    office.run(f"treasurer default declare --participant parent --month {DECEMBER}")
    office.import_readings(at(2, 1))
    office.record_utility_bill(JANUARY)
    return office


def awaiting_approval(home: Path) -> Office:
    return until_january(home, range(at(12, 25), at(3, 1)), at(12, 28), Counter())


def awaiting_inputs(home: Path) -> Office:
    """December has ended, and its inputs are on the office's desk."""
    move, end = at(12, 16), at(1, 1)
    office = set_up(home, range(end), move, ())
    office.sign_contract()
    office.trade(office.park.trades[0])
    office.advance(move - DAY)
    hand_over(office, move)
    office.advance(at(1, 10, 9))
    office.meters["SH-11"].reads = ()
    office.reading_files(end)
    imported, exported, charges, credit = office.park.utility_bill(DECEMBER)
    bill = {"reference": "SGCC-12", "imported": imported / 1000, "exported": exported / 1000}
    bill |= {"purchases": yuan(charges), "exports": yuan(credit)}
    paper = {"read": office.hand_read("SH-11", end), "utility_bill": bill}
    office.write("paper.json", [json.dumps(paper, ensure_ascii=False, indent=2)])
    return office


def check_approved(office: Office) -> None:
    draft = office.inspect(f"billing draft --month {DECEMBER}")
    assert draft["approved"], "December is not approved"
    check_exact(office, DECEMBER, office.issue(DECEMBER, draft))
    office.verify()


def combined(home: Path) -> None:
    """The tenant "parent" never pays, and the cafe pays two months late."""
    owed: Counter[str] = Counter()
    office = until_january(home, range(at(3, 1)), at(12, 16), owed)
    documents = office.close(JANUARY)
    check_exact(office, JANUARY, documents)
    collect(office, documents, owed, ("parent", "cafe"))

    office.commands = 0
    office.set_tariff(MARCH)
    office.advance(at(3, 2, 9))
    office.import_readings(at(3, 1))
    office.record_utility_bill(FEBRUARY)
    documents = office.close(FEBRUARY)
    collect(office, documents, owed, ("parent",))
    commands = office.commands
    assert commands <= 6, f"an ordinary month took {commands} commands"
    check_exact(office, FEBRUARY, documents)

    period, park = office.park.months[FEBRUARY], office.park
    lost = sum(park.main_meter[i] - sum(park.net(i).values()) for i in period)
    assert documents["draft"]["losses"] == lost, documents["draft"]["losses"]
    office.run("billing bank bank.csv")  # A repeated import must credit nothing.
    accounts = {row["participant"]: row for row in office.run("billing receivables")["accounts"]}
    debts = {name: row["outstanding"] for name, row in accounts.items() if row["outstanding"]}
    assert debts == {office.ids["parent"]: owed["parent"]}, debts
    [bill] = [it for it in documents["bills"] if it["participant"] == office.ids["parent"]]
    near("amount due from parent", bill["account"]["amount_due"], owed["parent"], lines=0)
    coverage = office.verify()
    listed = Counter((it["change"]["kind"], it["point"]) for it in coverage["corrections"])
    expected = [("readings", "parent"), ("readings", "cafe"), ("meter", "cold-store")]
    expected += [("demand", "bakery")] * 3
    assert listed == Counter((kind, office.ids.get(name)) for kind, name in expected), listed
    reasons = {it["reason"] for it in coverage["billing"]["backdated"]}
    assert reasons == {"misplaced decimal point", "transposed digits", "move-out reported late"}
    print(f"  Office commands: {office.setup_commands} for setup, {commands} for February")
