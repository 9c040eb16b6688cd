"""Compares the year's page, the park page and each tenant's CO2 with the offline reports."""

import csv
import html
import json
import re
from typing import Any

from driver import DEADLINE_S, until
from truth import stamp

from node import HTTP, Node

EXPORT = "--export export --policy desk/policy"


def text_of(park: Node, path: str, is_visitor: bool = False) -> str:
    if is_visitor:
        with HTTP.open(f"http://{park.api}{path}", timeout=DEADLINE_S) as response:
            page = response.read().decode()
    else:
        page = park.get(path)
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", page)).split())


def page_with(park: Node, path: str, patterns: list[str]) -> None:
    """Waits until a page that the node caches has all the patterns."""
    until(
        f"{patterns} on {path}",
        lambda: all(re.search(it, text_of(park, path)) for it in patterns),
    )


def scaled(cell: str, unit: int) -> int | None:
    return round(float(cell) * unit) if cell else None


def year_rows(park: Node, year: str) -> dict[str, dict[str, str]]:
    sheet = park.get(f"/office/year?year={year}&file=csv&lang=en").lstrip("\ufeff")
    return {row["Month"].strip(): row for row in csv.DictReader(sheet.splitlines())}


def check_year(park: Node, month: str) -> None:
    row = year_rows(park, month[:4])[month]
    totals = next(it for it in park.inspect("months")["restated"] if it["month"] == month)
    green = park.inspect(f"carbon green --export export --trust --month {month}")["park"]
    co2 = park.inspect(f"carbon report {EXPORT} --month {month}")["grid_co2_ug"]

    margin = totals.get("kept") and totals["kept"] // 10**7
    report = park.inspect(f"months --month {month} --key desk/treasurer.pem")
    money = report["reconciliation"]["money"]
    billed, owed = (scaled(row[it], 100) or 0 for it in ("Billed, CNY", "Owed to sellers, CNY"))
    assert billed - owed == (totals["bills"] + totals["notes"] - money["own_use"]) // 10**7, row
    assert scaled(row["Margin, CNY"], 100) == margin, (row, totals)
    assert scaled(row["Solar generation, kWh"], 1000) == green["generated"], (row, green)
    assert scaled(row["Solar used in the park, kWh"], 1000) == green["green"], (row, green)
    assert row["Basis of the CO₂"] == co2["basis"], (row, co2)
    assert scaled(row["CO₂, kg"], 1000) == co2["value"] // 10**6, (row, co2)

    page = park.get(f"/office/year?year={month[:4]}&lang=en")
    assert f'href="/office?month={month}"' in page, month
    assert margin is None or f"{margin / 100:,.2f}" in page, (month, margin)


def check_gap(park: Node, months: tuple[str, ...]) -> None:
    """`months` are those of the latest year that have readings."""
    trust = "--export export --trust"
    reports = [park.inspect(f"carbon green {trust} --month {it}")["park"] for it in months]
    used, green = (sum(it[name] for it in reports) for name in ("used", "green"))

    page = text_of(park, "/?lang=en").replace("≈ ", "")
    assert f"{100 * green / used:.1f}% clean" in page, (used, green, page)
    missing = re.search(r"([\d,]+) kWh more would reach 90%", page)
    assert missing and 0 <= int(missing[1].replace(",", "")) - (0.9 * used - green) / 1000 < 1, page
    intensity = (used - green) * 0.8325 / (used * 0.2856)
    assert f"electricity has {intensity:.2f} t/tce" in page, (intensity, page)


def regional(park: Node) -> str:
    return f"--roster roster.toml --store store --now {stamp(park.now)}+08:00"


def publication(park: Node) -> str:
    return f"region publish {regional(park)} --out site"


def published(park: Node, province: str = "") -> Any:
    """The park's figures on a district's page, from its export."""
    roster = ["[[park]]", 'id = "p"', 'district = "宝山"', 'policy = "desk/policy"']
    provinces = ["[provinces]", f'p = "{province}"'] if province else []
    park.write("roster.toml", [*roster, 'exports = ["export"]', *provinces])
    park.text(f"region sync {regional(park)}")
    park.text(publication(park))
    return json.loads((park.home / "site/summary.json").read_text("utf-8"))["parks"][0]


def gap_everywhere(park: Node, year: str) -> dict[str, int]:
    """The gap's three parts, which the node, the verifier and the district must agree on."""
    park.advance(park.now + 1)
    park.run("export --out export")
    page = park.get(f"/office/year?year={year}")
    parts = {name: int(wh) for name, wh in re.findall(r'data-part="(\w+)" data-wh="(\d+)"', page)}

    verified = park.inspect(f"carbon green {EXPORT} --year {year}")["zero_carbon"]
    assert verified == published(park)["years"][year]["zero_carbon"]["gap"], verified
    assert parts == {it: verified[f"{it}_wh"] for it in ("own", "bought", "remainder")}, parts
    return parts


def check_purchases(park: Node, year: str) -> None:
    """The greater of the park's total and the tenants' sum counts, and the CO2 stays."""

    def declare(command: str, kind: str, mwh: int) -> str:
        return park.text(f"{command} --year {year} --what {kind} --amount {mwh}MWh --reference P")

    co2 = [row["CO₂, kg"] for row in year_rows(park, year).values()]
    declare("registrar green declare", "certificates", 4)
    assert "4.000 MWh → 3.000 MWh" in declare("registrar green declare", "certificates", 3)
    declare("--key desk/tenant-1.pem carbon declare", "green-trade", 2)
    before = gap_everywhere(park, year)
    assert before["bought"] == 3 * 10**6, before

    declare("--key desk/tenant-2.pem carbon declare", "certificates", 5)
    assert gap_everywhere(park, year)["bought"] == 7 * 10**6

    declare("registrar green declare", "green-trade", 900)
    uncovered = before["bought"] + before["remainder"]
    assert gap_everywhere(park, year) == before | {"bought": uncovered, "remainder": 0}
    assert co2 == [row["CO₂, kg"] for row in year_rows(park, year).values()]


def check_footprint(park: Node, number: int, month: str, is_hand_read: bool) -> None:
    """A month without notes or true-ups has the same green energy and CO2 everywhere."""
    who = f"--month {month} --key desk/tenant-{number}.pem"
    park.text(f"log view --download --out view-{number}.zip --key desk/tenant-{number}.pem")
    view = f"--export view-{number}.zip --policy desk/policy --month {month}"
    found = {
        "bill": park.inspect(f"bill {who}")["footprint"],
        "offline": park.inspect(f"bill {view} --participant '#{number}'")["footprint"],
        "usage": park.inspect(f"usage {who}")["footprint"],
        "own": park.inspect(f"carbon own {who}")["footprint"],
    }
    footprint = found["bill"]
    assert all(it == footprint for it in found.values()), found

    report = park.inspect(f"carbon report {EXPORT} --month {month}")
    own = next(it["use"] for it in report["participants"] if it["participant"] == number)
    assert footprint["co2_ug"] == own["taken_ug"] > 0, (footprint, own)
    assert (footprint["green_share_bp"] is None) == is_hand_read, footprint

    pages = f"/participants/{number}"
    for path in (f"{pages}/energy?period={month}&", f"{pages}/bills/{month}?"):
        page = text_of(park, f"{path}lang=en")
        assert f"CO₂ emissions {own['taken_ug'] / 1e12:,.3f} t" in page, (path, page)
        assert ("green share not measured" in page) == is_hand_read, (path, page)
