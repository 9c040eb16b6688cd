"""Restores a park under the default rules from backups that were made during a month's close."""

import random
import shutil
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from functools import partial
from typing import Any

from cluster import Park
from driver import until

SHANGHAI = timezone(timedelta(hours=8))
MONTH = "2026-07"
NAMES = ("mill", "cafe", "sun")
SINCE = "2026-07-29T00:00"
# Balances include the running month, so they are compared at one time.
COMPARED = "2026-08-10T00:00"
TENANTS = [
    "participant,legal name,bank account,key,building,connection,generation,meter,rated,asset",
    "park-operator,Park Ltd,6222000000000000,,,,,main-import,2MW,M0",
    "mill,Mill Ltd,6222000000000001,new,1,600kW,,load,,M1",
    "cafe,Cafe Ltd,6222000000000002,new,2,600kW,,load,,M2",
    "sun,Sun Ltd,6222000000000003,new,3,600kW,300kW,generation,,M3",
]
# Three days at 50 and 10 kWh per interval, less 40 kWh of solar energy for eight hours a day.
IMPORTED_KWH = 3 * (96 * 60 - 32 * 40)


def go(park: Park, time: str) -> None:
    target = int(datetime.fromisoformat(time).replace(tzinfo=SHANGHAI).timestamp())
    park.advance((target * 1000 - park.now) // 60_000)
    node, due = park.members[0], park.now // 900_000 - 4
    until(f"the work due at {time}", lambda: park.status(node).get("next_settlement", 0) >= due)


def readings() -> list[str]:
    rows, totals, time = ["meter,time,register (kWh)"], [0] * 4, datetime.fromisoformat(SINCE)
    for _ in range(3 * 96):
        solar = 40 if 8 <= time.hour < 16 else 0
        totals = [a + b for a, b in zip(totals, (60 - solar, 50, 10, solar), strict=True)]
        time += timedelta(minutes=15)
        rows += [f"M{meter},{time:%Y-%m-%d %H:%M},{total}" for meter, total in enumerate(totals)]
    return rows


def is_closed(park: Park, who: str) -> bool:
    return any(it["month"] == MONTH for it in park.run("months", who)["months"])


def history(park: Park) -> Iterator[str]:
    """Runs the month, and pauses before each step that a backup may lack."""
    price = f"registrar tariff set 1 --from {SINCE} --yes --uniform"
    park.run("registrar start --fee 50")
    go(park, "2026-07-28T22:00")
    park.run(f"{price} 0.80")
    park.run(f"registrar import {park.write('tenants.csv', TENANTS)} --from {SINCE}")
    park.run("treasurer deposit --participant mill --amount 20000 --reference OPEN")
    yield "contract"
    offer = f"contract offer --buyer 1 --price 0.50 --from {SINCE} --yes"
    contract = park.run(f"{offer} --key desk/tenant-3.pem")["leaf"]
    park.run(f"contract accept {contract} --yes --key desk/tenant-1.pem")
    go(park, "2026-08-01T09:00")
    park.run(f"reading import {park.write('readings.csv', readings())}")
    utility = f"--imported {IMPORTED_KWH}kWh --amount 10483.20 --reference U1"
    park.run(f"treasurer bill record --month {MONTH} {utility} --yes")
    park.run(f"{price} 1.00 --reason mistake")
    yield "approval"
    park.run("billing approve --yes")
    go(park, "2026-08-03T16:00")
    yield "withdrawal"
    park.run("billing withdraw")
    park.run(f"{price} 0.80 --reason correction")
    park.run("billing approve --yes")
    go(park, "2026-08-06T15:30")
    yield "close"
    go(park, "2026-08-06T17:00")
    until("the close", lambda: is_closed(park, "desk"))
    park.run("billing bills --out issued")
    yield "note"
    note = f"--participant mill --month {MONTH} --credit 300 --reason outage --yes"
    park.run(f"billing note issue {note}")
    park.run("treasurer deposit --participant cafe --amount 700 --reference T1")
    yield "payout"
    park.run("treasurer withdraw --participant sun --amount 500 --reference P1")
    park.seal()


def figures(park: Park, who: str) -> Any:
    """Each bill's total and each account's balance."""
    park.run(f"billing bills --out {who}/bills", who, None)
    # A changed due date is reported once.
    assert "was" not in park.messages.split(), park.messages
    bills = park.run(f"billing bills --out {who}/again", who)["bills"]
    ask = f"balance --key {who}/treasurer.pem --participant"
    balances = [park.run(f"{ask} {name}", who)["account"]["balance"] for name in NAMES]
    return {bill["number"]: bill["total"] for bill in bills}, balances


def same_bills(park: Park, seed: int, count: int) -> None:
    park.found([1])
    park.start(1)
    points = []
    for point in history(park):
        park.run(f"backup --out before-{point}")
        points.append(point)
    lost = park.now
    go(park, COMPARED)
    original = figures(park, "desk")
    assert len(original[0]) >= 3 and all(original[1]), original
    park.kill(1)
    for node, point in enumerate(random.Random(seed).sample(points, count), 2):
        print(f"seed {seed}: restoring the backup before the {point}", flush=True)
        park.now, office = lost, f"office-{point}"
        park.advance(120)
        nodes = park.init([node])
        plan = f"plan-{point}"
        park.run(f"recovery plan --from before-{point} {nodes} --out {plan}")
        shutil.copytree(park.home / "desk", park.home / office)
        park.restore([node], plan, f"before-{point}")
        park.seal()
        park.run("recovery finish", office, None)
        messages = park.messages
        if not is_closed(park, office):
            # The month was approved again, so its review period starts again.
            assert point in ("contract", "approval", "withdrawal"), messages
            assert "follows the close" in messages, messages
        go(park, COMPARED)
        until("the close", partial(is_closed, park, office))
        park.run("outbox resend", office)
        restored = figures(park, office)
        assert restored == original, (point, restored, original)
        park.kill(node)
