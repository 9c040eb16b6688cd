"""The last hours of a month in which a roof sells to a mill, and that month's close."""

import random
from datetime import datetime, timedelta

from cluster import FROM, Park
from driver import until

START = datetime(2026, 7, 31, 10)
END = datetime(2026, 8, 1)
MONTH = "2026-07"


def advance_to(park: Park, time: datetime) -> None:
    """Steps by two days at most, because a longer jump would put ledger time on hold."""
    target = (time - datetime(1970, 1, 1, 8)) // timedelta(milliseconds=1)
    while park.now < target:
        park.seal(min(-(-(target - park.now) // 60_000), 2 * 24 * 60))


def found(park: Park, nodes: list[int]) -> None:
    park.advance((START - datetime.fromisoformat(FROM.split()[1])) // timedelta(minutes=1))
    park.found(nodes, first=f"{START:%Y-%m-%dT%H:%M}")
    park.start(*nodes)

    start = f"--from {START:%Y-%m-%dT%H:%M}"
    prices = ["[[days]]", 'prices = { "00:00" = "0.60", "08:00" = "1.30", "22:00" = "0.60" }']
    rows = ["participant,key,building,connection,generation,meter,asset"]
    rows += ["mill,new,1,400kW,,load,A", "roof,new,2,400kW,200kW,generation,B"]
    park.run("registrar start")
    park.run(f"registrar tariff set 1 --days {park.write('days.toml', prices)} {start} --yes")
    park.run(f"registrar import {park.write('tenants.csv', rows)} {start}")

    for number, side in ((1, "buy"), (2, "sell")):
        key = f"--key desk/tenant-{number}.pem"
        park.run(f"treasurer deposit --participant {number} --amount 100 --reference O{number}")
        park.run(f"pool set --enroll {key}")
        park.run(f"{side} 5kWh --price 0.70 --at {START:%Y-%m-%d}T12:00 --yes {key}")


def approve(park: Park, seed: int) -> None:
    """The utility charges less than the mill pays, so the month has an overcharge."""
    advance_to(park, END + timedelta(hours=2))
    draw = random.Random(seed)
    rows = ["meter,start,energy (kWh)"]
    imported = 0
    for quarter in range(56):
        time = START + timedelta(minutes=15 * quarter)
        load = draw.randint(30, 60)
        solar = draw.randint(5, 25) * (time.hour < 17)
        rows += [f"A,{time},{load}", f"B,{time},{solar}"]
        imported += load - solar

    park.run(f"reading import {park.write('curves.csv', rows)} --yes")
    bill = f"--imported {imported}kWh --purchases {imported * 0.8:.2f} --reference U7"
    park.run(f"treasurer bill record --month {MONTH} {bill} --yes")
    park.run(f"billing approve --month {MONTH} --yes --reason agreed")


def close(park: Park) -> None:
    advance_to(park, END + timedelta(hours=78))
    until("the close", lambda: park.run("months")["months"])
    park.seal(15)
