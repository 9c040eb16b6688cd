"""A park of 100 tenants, 70 of them read by hand, at the end of its first month.

Tenant N has the meter DB-N in building 1 + N % 7, which started at 1000 kWh, and pays 0.80 CNY/kWh.
Tenants 3 and 6 also pay for their demand. Every fourth tenant moved in with a debt of
100 * N + 0.73 CNY.
"""

import sys
from pathlib import Path

from truth import at, stamp

from node import Node

FIRST, END = at(11, 29), at(12, 1)
HEADER = (
    "participant,legal name,address,building,connection,meter,asset,register (kWh),mode,profile"
)


def tenant(number: int) -> str:
    who = f"unit-{number},上海{number}号实业有限公司,宝山路{number}号 021-5550{number:04}"
    mode = "periodic,flat" if number <= 70 else ","
    debt = f"{100 * number}.73" if number % 4 == 0 else ""
    demand = "30" if number in (3, 6) else ""
    return f"{who},{1 + number % 7},100kW,load,DB-{number},1000,{mode},0.80,{debt},1,{demand}"


def large_office(home: Path) -> None:
    """Serves the park until standard input ends."""
    park = Node(home, FIRST)
    park.start(park.now)
    park.run("registrar start")
    header = f"{HEADER},fixed price,opening debt,payment days,demand price"
    rows = [header, *map(tenant, range(1, 101))]
    park.run(f"registrar import {park.write('list.csv', rows)} --from {stamp(FIRST)} --yes")
    park.advance(END + 40)
    park.release_clock()
    print(f"WATTLE_URL=http://{park.api}", flush=True)
    sys.stdin.read()
