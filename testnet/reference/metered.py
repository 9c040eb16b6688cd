"""A metered park that overcharges for three months, with a roof and a new emission factor.

Its answers must not depend on the order of the questions, and must equal the offline verifier's.
"""

import random
from typing import Any

import owner
from truth import DECEMBER, FEBRUARY, JANUARY, MONTHS, at, stamp

from node import Node

FIRST = at(12, 29)
START = FIRST + 8  # Nothing is settled before the first point starts.
CLOSED = (DECEMBER, JANUARY, FEBRUARY)
TENANTS = [
    "participant,key,building,connection,generation,meter,asset",
    "press,new,1,400kW,,load,A",
    "dairy,new,2,400kW,40kW,load,B",
    "dairy,,2,,,generation,C",
]
# The tenants pay 1.30 and 0.50 for energy that costs the park 1.00 and 0.40.
TARIFF = ["[[days]]", 'prices = { "00:00" = "0.50", "08:00" = "1.30", "22:00" = "0.50" }']


def energies(interval: int) -> tuple[int, int, int]:
    """The kWh of the press, the dairy and its roof."""
    return 40 * (32 <= interval % 96 < 88), 20, 8 * (40 <= interval % 96 < 60)


def set_up(park: Node) -> None:
    park.start(park.now)
    park.text("registrar start")
    tariff = park.write("tariff.toml", TARIFF)
    park.text(f"registrar tariff set 1 --days {tariff} --from {stamp(FIRST)} --yes")
    park.text(f"registrar import {park.write('tenants.csv', TENANTS)} --from {stamp(START)}")
    factor = "--name grid --year 2023 --kg-per-kwh 0.5737 --source table"
    park.text(f"registrar factor set {factor} --from {stamp(MONTHS[FEBRUARY].start)}")


def close(park: Node, month: str) -> None:
    period = range(max(START, MONTHS[month].start), MONTHS[month].stop)
    park.advance(period.stop + 8)
    rows, imported, cost = ["表号,开始时间,电量(kWh)"], 0, 0.0
    for interval in period:
        press, dairy, roof = energies(interval)
        meters = {"A": press, "B": dairy, "C": roof}
        rows += [f"{asset},{stamp(interval)},{kwh}" for asset, kwh in meters.items()]
        imported += press + dairy - roof
        cost += (press + dairy - roof) * (1.0 if press else 0.4)

    park.text(f"reading import {park.write('curves.csv', rows)} --yes")
    bill = f"--imported {imported}kWh --amount {cost:.2f} --reference {month}"
    park.text(f"treasurer bill record --month {month} {bill} --yes")
    park.text(f"billing approve --month {month} --yes --reason agreed")
    park.advance(park.now + 3 * 96 + 1)
    park.await_close(month)


def answer(reconciliation: Any) -> tuple[str, int]:
    found = reconciliation["overcharge"]
    return found["answer"], int(found["excess"] or 0)


def check_any_order(park: Node, seed: int) -> None:
    verdict = park.inspect("verify export --policy desk/policy")[-1]
    offline = {it["month"]: answer(it) for it in verdict["reconciliations"]}
    assert all(offline[month][0] == "excess" for month in CLOSED), offline

    shuffled = random.Random(seed).sample(CLOSED, len(CLOSED))
    for months in (shuffled, shuffled[::-1]):
        park.stop()
        park.start(park.now)
        for month in months:
            online = answer(park.inspect(f"months --month {month}")["reconciliation"])
            assert online == offline[month], (months, month, online, offline[month])


def check(park: Node, seed: int) -> None:
    set_up(park)
    for month in CLOSED:
        close(park, month)
    park.advance(park.now + 1)
    park.text("export --out export")
    check_any_order(park, seed)

    park.sign_in("treasurer")
    for month in CLOSED:
        owner.check_year(park, month)
    for number in (1, 2):
        owner.check_footprint(park, number, FEBRUARY, is_hand_read=False)

    # By hand: the dairy buys 20 kWh less its roof's 8, and the roof runs five hours a day.
    dairy = park.inspect(f"bill --month {FEBRUARY} --key desk/tenant-2.pem")["footprint"]
    assert dairy["green_wh"] == 28 * 20 * 8_000, dairy
    assert dairy["co2_ug"] == 28 * (96 * 20_000 - 20 * 8_000) * 573_700, dairy
    owner.check_gap(park, (JANUARY, FEBRUARY))
