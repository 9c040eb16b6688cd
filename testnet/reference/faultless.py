"""A park in which nobody makes a mistake, so no screen may show a correction or a failed check.

It starts in the past, shares its lobby and its losses, and has an average-price lease. Its roof
sells an order that it cannot deliver.
"""

import html
import random
import re

import owner
from truth import DECEMBER, at, stamp

from node import Node

FIRST, NOW, END = at(12, 27), at(12, 30), at(1, 1)
ORDERED = at(12, 31) + 48
TENANTS = [
    "participant,key,building,connection,generation,meter,asset,mode,profile,register",
    "青禾,new,1,600kW,,load,DB-1,,,0kWh",
    "岚桥,new,2,600kW,,load,DB-2,periodic,flat,0kWh",
    "屋顶,new,3,600kW,300kW,generation,DB-3,,,0kWh",
    "park-operator,,4,100kW,,load,DB-4,periodic,flat,0kWh",
    "park-operator,,,2MW,,main-import,DB-5,periodic,flat,0kWh",
]
BUYER, SELLER = "--key desk/tenant-1.pem", "--key desk/tenant-3.pem"
VERIFY = f"verify export --policy desk/policy --month {DECEMBER}"


def page(park: Node, path: str) -> str:
    body = re.sub(r"(?s)<(script|style|head)\b.*?</\1>", "", park.get(path))
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", body)).split())


def solar(interval: int) -> int:
    return 10 * (40 <= interval % 96 < 56 and interval != ORDERED)


def import_curves(park: Node, load: int, period: range) -> None:
    rows = ["表号,开始时间,电量(kWh)"]
    for interval in period:
        rows += [f"DB-1,{stamp(interval)},{load}", f"DB-3,{stamp(interval)},{solar(interval)}"]
    park.text(f"reading import {park.write('curves.csv', rows)} --yes")


def set_up(park: Node) -> None:
    past = f"--from {stamp(FIRST)} --reason 迁入 --yes"
    park.start(NOW)
    park.text("registrar start")
    park.text(f"registrar tariff set 1 --uniform 0.8 {past}")
    park.text(f"registrar import {park.write('tenants.csv', TENANTS)} {past}")
    park.text(f"registrar lease set --point 2 --average-uplift 4% {past}")
    park.text("billing share --point 4 --losses --yes")
    for number, key in ((1, BUYER), (3, SELLER)):
        park.text(f"pool set --enroll {key}")
        park.text(f"treasurer deposit --participant '#{number}' --amount 900 --reference {number}")


def check_delivered(text: str, load: int) -> None:
    """The buyer's solar energy leaves out the order that the roof did not deliver."""
    delivered = sum(min(load, solar(it)) for it in range(FIRST, END))
    label = "Bought from neighbors|solar power|邻居\\S*?"
    assert re.search(rf"({label})\W+{delivered}(\.0+)? ", text), (delivered, text)


def trade(park: Node, load: int) -> None:
    park.advance(ORDERED - 4)
    import_curves(park, load, range(FIRST, ORDERED - 4))
    for side, key in (("sell", SELLER), ("buy", BUYER)):
        park.text(f"{side} 10kWh --price 0.50 --at {stamp(ORDERED)} --yes {key}")
    park.advance(END - 8)
    import_curves(park, load, range(ORDERED - 4, END - 8))

    sold = sum(map(solar, range(FIRST, END)))
    for command in ("status", f"trades --month {DECEMBER}", "bill --draft"):
        text = park.text(f"{command} {SELLER}")
        assert re.search(rf"(Sold to neighbors|售给邻居)\W+{sold}(\.0+)? ", text), text
        assert "valley deduction" not in text, text
        check_delivered(park.text(f"{command} {BUYER}"), load)
    trades = park.text(f"trades --month {DECEMBER} {SELLER}")
    assert re.search(r"-8\.00 +(buy-back|未交付)", trades), trades


def close(park: Node, load: int, lobby: int) -> None:
    park.advance(END + 8)
    import_curves(park, load, range(END - 8, END))
    imported = load * (END - FIRST) + 3_000 + lobby + 151 - sum(map(solar, range(FIRST, END)))
    registers = {"DB-2": 3_000, "DB-4": lobby, "DB-5": imported}
    rows = ["表号,抄表时间,总示数(kWh)"]
    rows += [f"{meter},{stamp(END)},{register}" for meter, register in registers.items()]
    park.text(f"reading import {park.write('round.csv', rows)} --yes")

    # The losses of a park with a roof are unknown until something states its export.
    energy = f"--imported {imported}kWh --exported 1kWh"
    bill = f"{energy} --amount {imported * 0.8:.2f} --reference 1231"
    park.text(f"treasurer bill record --month {DECEMBER} {bill}")
    park.text(f"billing approve --month {DECEMBER}")
    park.advance(park.now + 3 * 96 + 1)
    park.await_close(DECEMBER)
    park.advance(park.now + 1)
    park.text("export --out export")
    for source in (BUYER, "--export export --policy desk/policy --participant 青禾"):
        check_delivered(park.text(f"bill --month {DECEMBER} {source}"), load)


def check_saved_reports(park: Node) -> None:
    """`--out` saves what would be printed, replaces its own file, and spares keys and inputs."""
    for name, mark in (("html", ""), ("csv", "\ufeff"), ("csv", "\ufeff")):
        assert park.text(f"bill --out bill.{name} {BUYER}") == ""
        printed = park.text(f"bill --format {name} {BUYER}")
        assert (park.home / f"bill.{name}").read_text("utf-8") == mark + printed

    bill = f"bill --month {DECEMBER} --export export --policy desk/policy --participant 青禾"
    for name in ("desk/policy", "export/checkpoint", "node/keys/log.pem", "round.csv"):
        before = (park.home / name).read_bytes()
        park.text(f"{bill} --out {name}", code=2)
        assert (park.home / name).read_bytes() == before

    secret = park.write("words.txt", ["a passphrase"])
    before = (park.home / secret).read_bytes()
    park.text(f"{bill} --out {secret}")
    assert (park.home / f"{secret}.replaced-1").read_bytes() == before


def check_the_regulator(park: Node) -> None:
    answers = {tuple(park.text(f"{VERIFY} --resume kept").splitlines()[:2]) for _ in range(2)}
    assert len(answers) == 1 and re.search("none found|未发现", answers.pop()[1]), answers
    text = park.text(VERIFY)
    assert not re.search(r"(the office|更正)\W+[1-9]|Hint|Failed|提示|未通过", text), text
    coverage = park.inspect(VERIFY)[-1]["coverage"]
    assert coverage["confirmed_used"] == coverage["estimated_used"] > 0, coverage

    published = owner.published(park)
    assert published["months"][DECEMBER]["sums"]["corrections"] == 0, published


def check_the_pages(park: Node) -> None:
    park.text("registrar start --publish-totals")
    park.sign_in("treasurer")
    for number in (1, 2, 3):
        home = page(park, f"/participants/{number}?lang=en")
        assert "corrected" not in home, home
        assert ("Visitors now see" in home) == (number == 3), home
        bill = page(park, f"/participants/{number}/bills/{DECEMBER}?lang=zh-CN&format=print")
        assert not re.search("[a-z]{3,} [a-z]{2,}|treasurer", bill), bill

    owner.check_year(park, DECEMBER)
    for number in (1, 2):
        owner.check_footprint(park, number, DECEMBER, is_hand_read=number == 2)


def check(park: Node, seed: int) -> None:
    draw = random.Random(seed)
    load = draw.randint(20, 40)
    set_up(park)
    trade(park, load)
    close(park, load, draw.randint(100, 300))
    check_saved_reports(park)
    check_the_regulator(park)
    check_the_pages(park)
    owner.check_purchases(park, DECEMBER[:4])
