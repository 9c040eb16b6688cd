"""An ordinary park in Shandong: the landlord's roof, a new hand-read roof and a hand-read shop.

Every report on its December must agree with the true curves, from which the meters are read.
"""

import math
from collections.abc import Callable

import owner
from truth import DECEMBER, MONTHS, stamp

from node import Node

MONTH = MONTHS[DECEMBER]
EXPORT = "--export export --policy desk/policy"
PRICES = "sharp=1.21726875,peak=1.05566875,flat=0.67876875,valley=0.30196875,deep-valley=0.19426875"
FACTOR = 0.6191
FEED_IN = {"OWN": 0.3949, "NEW": 0.225}
TENANTS = [
    "participant,building,connection,generation,meter,asset,mode,profile,feed-in price,register",
    "mill,1,300kW,,load,MILL,interval,,,",
    "shop,2,50kW,,load,SHOP,periodic,flat,,0kWh",
    "investor,3,200kW,200kW,generation,NEW,periodic,daylight,0.225,0kWh",
    "park-operator,4,200kW,200kW,generation,OWN,interval,,,",
    "park-operator,,1MW,,main-import,MAIN,periodic,flat,,0kWh",
]


class ShandongPark(Node):
    founding = "--province 山东"


def sun(time: int) -> float:
    """The kWh of a 200 kW roof."""
    clearness = 0.4 + 0.1 * (time // 96 % 6)
    height = math.sin((time % 96 - 29) / 38 * math.pi) if 29 < time % 96 < 67 else 0.0
    return round(40 * clearness * height, 3)


def mill(time: int) -> float:
    return 35.0 if 32 <= time % 96 < 72 else 6.0


def exchange(time: int) -> float:
    return 1.02 * (mill(time) + 4) - 2 * sun(time)


def total(curve: Callable[[int], float]) -> float:
    return sum(map(curve, MONTH))


def found(park: Node) -> None:
    since = f"--from {stamp(MONTH.start)}"
    park.start(park.now)
    park.run("registrar start")
    park.run(f"registrar tariff set 1 --price {PRICES} {since} --yes")
    park.run(f"registrar import {park.write('tenants.csv', TENANTS)} {since} --yes")
    park.run("billing share --losses --yes")


def close(park: Node) -> None:
    """Only the utility's bill says how much the park exported."""
    imported = total(lambda it: max(0.0, exchange(it)))
    exported = total(lambda it: max(0.0, -exchange(it)))
    park.advance(MONTH.stop + 96)

    rows = ["asset,time,register (kWh)"]
    for asset, curve in (("MILL", mill), ("OWN", sun)):
        register = 0.0
        for time in MONTH:
            register += curve(time)
            rows.append(f"{asset},{stamp(time + 1)},{register:.3f}")
    for asset, kwh in (("SHOP", 4 * len(MONTH)), ("NEW", total(sun)), ("MAIN", imported)):
        rows.append(f"{asset},{stamp(MONTH.stop)},{kwh:.3f}")
    park.run(f"reading import {park.write('readings.csv', rows)} --yes")

    energy = f"--imported {imported:.0f}kWh --exported {exported:.0f}kWh"
    money = f"--purchases {0.8 * imported:.2f} --exports {exported * sum(FEED_IN.values()) / 2:.2f}"
    park.run(f"treasurer bill record --month {DECEMBER} {energy} {money} --reference U1 --yes")
    park.run(f"billing approve --month {DECEMBER} --yes")
    park.advance(park.now + 3 * 96 + 1)
    park.await_close(DECEMBER)


def check(park: Node) -> None:
    found(park)
    close(park)
    park.advance(park.now + 1)
    park.run("export --out export")
    park.sign_in("treasurer")
    owner.check_year(park, DECEMBER)

    month = park.inspect("months --key desk/treasurer.pem")["reconciliation"]
    exported = total(lambda it: max(0.0, -exchange(it)))
    account = {name: it["value"] / 1000 for name, it in month["solar"]["total"].items()}
    assert abs(account["generated"] - 2 * total(sun)) < 1, account
    assert abs(account["exported"] - exported) < 1, (account, exported)

    traced = park.inspect(f"carbon green --export export --trust --month {DECEMBER}")["park"]
    assert traced["green"] == month["solar"]["green"]["value"], (traced, month["solar"])
    verdict = " ".join(park.text("verify export --policy desk/policy").split())
    share = 100 * traced["green"] / traced["used"]
    assert f"{share:.2f} % (estimated)" in verdict, (share, verdict)

    co2 = park.inspect(f"carbon report {EXPORT} --month {DECEMBER}")["grid_co2_ug"]["value"]
    assert abs(co2 / 1e9 - FACTOR * total(lambda it: max(0.0, exchange(it)))) < 1, co2

    bills = {
        name: park.inspect(f"bill --month {DECEMBER} --participant {name} --key desk/treasurer.pem")
        for name in ("mill", "shop", "investor")
    }
    shared = sum(it.get("shared_energy", 0) for bill in bills.values() for it in bill["items"])
    assert abs(shared / 1000 / (0.02 * total(lambda it: mill(it) + 4)) - 1) < 0.01, shared
    paid = next(it for it in bills["investor"]["items"] if it["kind"] == "feed_in")
    assert abs(paid["amount"] / 1e9 + FEED_IN["NEW"] * total(sun)) < 0.02, paid

    # The hand-read roof earns no certificates, but the landlord's covers a part of the mill's use.
    footprint = bills["mill"]["footprint"]
    assert 0 < footprint["co2_after_certificates_ug"] < 0.8 * footprint["co2_ug"], footprint
