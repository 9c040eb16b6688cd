"""An existing park moves in on 10 January, with December, its debts and its leases."""

from pathlib import Path
from typing import Any

import truth
from checks import check_documents, check_exact, check_notes, near
from leases import FEN, YUAN, Lease, Park
from office import DAY, Meter, Office, yuan
from truth import DECEMBER, JANUARY, TIMES, at, negative, stamp

REPLACED = at(12, 16)
# The ovens are off while their meter is replaced.
OVENS = [energy * (i != REPLACED) for i, energy in enumerate(truth.OVENS)]
BANDS = ("sharp", "peak", "flat", "valley")
COLUMNS: dict[str, dict[str, str]] = {
    "mill": {"均价上浮": "4%", "需量电价": "40", "期初欠费": "30,000.00"},
    "shop": {"固定电价": "1.10", "期初余额": "5000"},
    "cold-store": {"线损上浮": "3%", "固定费用": "80"},
    "bakery": {"需量电价": "0"},
}


class MovingOffice(Office):
    def party(self, name: str) -> dict[str, Any]:
        return super().party(name) | COLUMNS.get(name, {})

    def end_month(self, month: str) -> None:
        stop = self.park.months[month].stop
        self.import_readings(stop)
        new = registers(range(REPLACED, stop), 80, 100, "--register", "--band")
        self.run(f"metering read --meter 5 --at {stamp(stop)} {new}")
        self.record_utility_bill(month)
        self.run("billing approve", code=2)
        assert "average_not_priced" in self.messages, self.messages
        self.run(f"registrar lease price --energy-charge {yuan(self.park.energy_charge(month))}")


def registers(period: range, ratio: int, start: int, total_flag: str, band_flag: str) -> str:
    """What the ovens' meter displays after a period, if each band began at `start` kWh."""
    shown = [1000 * start] * len(BANDS)
    for i in period:
        shown[truth.band(TIMES[i].hour)] += OVENS[i] // ratio
    bands = (f"{band_flag} {name}={wh}Wh" for name, wh in zip(BANDS, shown, strict=True))
    return f"{total_flag} {sum(shown)}Wh {' '.join(bands)}"


def found(home: Path) -> MovingOffice:
    leases = {
        "investor": Lease(negative(truth.SOLAR), is_solar=True),
        "mill": Lease(truth.MOULDER, average_uplift_percent=4, demand_price=40_000_000),
        "shop": Lease(truth.CAFE, fixed_price=1_100_000, demand_price=0),
        "cold-store": Lease(truth.COLD_STORE, loss_percent=3, fee=80 * YUAN),
        "bakery": Lease(OVENS, is_hand_read=True, buys_from_pool=False, demand_price=0),
    }
    park = Park(range(at(2, 1)), leases, cap_percent=2, contract={"mill": 40, "cold-store": 60})
    meters = {f"SH-{i}": Meter(name, leases[name].net_import) for i, name in enumerate(leases, 1)}
    meters["SH-1"] = Meter("investor", truth.SOLAR, "generation")
    meters["SH-4"].ratio, meters["SH-4"].registered_ratio = 120, 80
    meters["SH-5"] = Meter("bakery", OVENS, ratio=40, profile="flat", has_bands=True)
    office = MovingOffice(home, park, meters, now=at(1, 10, 9))
    office.set_later_tariffs("--reason 'moving in'")
    contract = office.sign_contract()
    office.run(f"contract accept {contract} --yes --key desk/registrar.pem")
    # From here on, the registrar's key enters all readings.
    for key in (home / "desk").glob("meter-*.pem"):
        key.unlink()
    return office


def replace_meter(office: Office) -> None:
    old = registers(range(REPLACED), 40, 0, "--last", "--last-band")
    new = registers(range(0), 80, 100, "--start", "--start-band")
    command = f"registrar meter-replace --meter 5 --interval {stamp(REPLACED)} {old} {new}"
    command += " --yes=opening_at_zero"
    office.run(command, code=2)
    office.run(f"{command} --ratio 80")
    # A meter that reports by itself also needs a new key.
    values = "--last 5kWh --start 0kWh"
    office.run(f"registrar meter-replace --meter 2 --interval {stamp(REPLACED)} {values}", 2)
    assert "--meter-key" in office.messages, office.messages


def compare(office: Office) -> None:
    """The spreadsheet has the true ratio, which shows the cold store's mistake."""
    correct = {name: it.amounts.total() for name, it in office.park.bills(DECEMBER).items()}
    rows = [{"租户": name, "应收电费": yuan(amount)} for name, amount in correct.items()]
    command = f"billing draft --compare {office.table('december.csv', rows)}"
    tenants = office.run(command)["tenants"]
    assert {it["name"] for it in tenants} == set(correct), tenants
    assert max(tenants, key=lambda it: abs(it["difference"]))["name"] == "cold-store", tenants
    office.write("comparison.txt", [office.text(command)])


def move_in(home: Path) -> None:
    office = found(home)
    again = office.run("registrar import tenants.csv")
    assert not again["items"], f"a repeated import must change nothing: {again}"
    replace_meter(office)
    office.end_month(DECEMBER)
    compare(office)
    warnings = ("losses", "demand_estimated")
    documents = office.close(DECEMBER, warnings)
    bills = check_documents(office, DECEMBER, documents)
    page = (home / DECEMBER / "bill-202612-0002.html").read_text(encoding="utf-8")
    assert "Point 2 changed retroactively" not in page, "moving in is no change"
    due = {bill["participant"]: bill["account"]["amount_due"] for bill in documents["bills"]}
    for name, opening in (("mill", 30_000), ("shop", -5_000)):
        expected = bills[name].amounts.total() + opening * YUAN
        near(f"{name}'s amount due", due[office.ids[name]], expected, lines=0)

    notes = []
    for ratio in (160, 120):
        correction = f"correct ratio --meter 4 --ratio {ratio} {office.since} --reason nameplate"
        notes += office.run(correction)["notes"]
    check_notes(office, DECEMBER, bills, notes, ["cold-store"])
    assert abs(sum(it["total"] for it in notes)) > FEN

    office.advance(at(2, 1) + DAY)
    office.end_month(JANUARY)
    check_exact(office, JANUARY, office.close(JANUARY, warnings))
    office.verify()
    checked = office.run("correct check --export export --policy desk/policy")
    assert (len(checked["corrections"]), checked["months"]) == (2, [DECEMBER]), checked
