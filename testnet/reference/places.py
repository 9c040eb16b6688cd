"""Compares every place that shows a month's totals with the true curves, in three ordinary parks.

Each park is in Shandong, and is compared before the approval, after the close and after a
correction. All places must agree exactly, and a measured figure must be within 0.5% of the truth.
"""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import owner
from roofs import EXPORT, FACTOR, PRICES, mill, sun
from truth import DECEMBER, MONTHS, at, stamp

from node import Node

Curve = Callable[[int], float]
Figures = dict[str, tuple[float, bool]]

PERIOD = range(at(12, 21), MONTHS[DECEMBER].stop)
ROUND = at(12, 28)
# The mill's meter counts 0.2% too little until the correction.
RATIO = 501 / 500


@dataclass
class Meter:
    owner: str
    kind: str
    curve: Curve
    profile: str = ""  # Only a hand-read meter has one.

    @property
    def asset(self) -> str:
        return f"{self.owner}-{self.kind}"


@dataclass
class Case:
    """`losses` is the share of the load that the lines lose. Hand readings end at `read_at`."""

    meters: list[Meter]
    losses: float
    read_at: int = PERIOD.stop

    def total(self, *kinds: str) -> Curve:
        return lambda time: sum(it.curve(time) for it in self.meters if it.kind in kinds)

    def exchange(self, time: int) -> float:
        taken = (1 + self.losses) * self.total("load")(time) + self.total("charge")(time)
        return taken - self.total("generation", "discharge")(time)

    def imported(self, time: int) -> float:
        return max(0.0, self.exchange(time))

    def exported(self, time: int) -> float:
        return max(0.0, -self.exchange(time))

    def truth(self) -> dict[str, float]:
        """In kWh and kg. The utility bills the calendar month, whenever the meters are read."""
        days = range(PERIOD.start, self.read_at)
        generated = sum(map(self.total("generation"), days))
        exported = sum(map(self.exported, days))
        used = sum(self.total("load", "charge")(it) - self.total("discharge")(it) for it in days)
        imported = sum(map(self.imported, PERIOD))
        green = generated - exported
        return {
            "imported": imported,
            "exported": exported,
            "generated": generated,
            "used": used,
            "green": green,
            "share": 100 * green / used,
            "co2": FACTOR * imported,
        }


def during(kwh: float, *hours: range) -> Curve:
    return lambda time: kwh * any(time % 96 // 4 in it for it in hours)


def tenants(profile: str, of_mill: str) -> list[Meter]:
    return [
        Meter("mill", "load", mill, of_mill),
        Meter("shop", "load", during(4, range(24)), profile),
        Meter("cafe", "load", during(3, range(7, 21)), profile),
    ]


def roof(name: str, profile: str = "") -> Meter:
    return Meter(name, "generation", lambda time: 2 * sun(time), profile)


CASES = {
    "hand-read-roof": Case([*tenants("flat", ""), roof("park-operator", "daylight")], 0.02),
    "battery": Case(
        [
            *tenants("", ""),
            roof("park-operator"),
            Meter("park-operator", "charge", during(8, range(2), range(11, 13))),
            Meter("park-operator", "discharge", during(7, range(18, 22))),
        ],
        0,
    ),
    "tenants-roof": Case([*tenants("flat", "day-shift"), roof("mill", "daylight")], 0.02, ROUND),
}


def found(park: Node, case: Case) -> list[Meter]:
    """Returns the meters, with the main ones. Those are read like the shop's."""
    profile = case.meters[1].profile
    main = [("main-import", case.imported), ("main-export", case.exported)]
    meters = case.meters + [Meter("park-operator", *it, profile) for it in main]

    plants = {it.owner for it in meters if it.kind == "generation"}
    rows = ["participant,building,connection,generation,meter,asset,register,mode,profile"]
    buildings = list(dict.fromkeys(it.owner for it in meters))
    for it in meters:
        point = f"{buildings.index(it.owner) + 1},500kW,{'400kW' * (it.owner in plants)}"
        mode = "periodic" if it.profile else "interval"
        where = ",1MW," if "main" in it.kind else point
        rows.append(f"{it.owner},{where},{it.kind},{it.asset},0kWh,{mode},{it.profile}")

    since = f"--from {stamp(PERIOD.start)} --yes"
    park.start(park.now)
    park.run("registrar start" + " --reading-day 28" * (case.read_at == ROUND))
    park.run(f"registrar tariff set 1 --price {PRICES} {since}")
    park.run(f"registrar import {park.write('tenants.csv', rows)} {since}")
    return meters


def enter(park: Node, case: Case, meters: list[Meter]) -> None:
    park.advance(PERIOD.stop + 96)
    rows = ["asset,time,register (kWh)"]
    for meter in meters:
        register = 0.0
        for time in PERIOD:
            register += meter.curve(time) / (RATIO if meter is meters[0] else 1)
            if not meter.profile or time + 1 == case.read_at:
                rows.append(f"{meter.asset},{stamp(time + 1)},{register:.3f}")
    park.run(f"reading import {park.write('readings.csv', rows)} --yes")

    imported, exported = (sum(map(it, PERIOD)) for it in (case.imported, case.exported))
    energy = f"--imported {imported:.0f}kWh --exported {exported:.0f}kWh"
    money = f"--purchases {0.8 * imported:.2f} --exports {0.3949 * exported:.2f}"
    park.run(f"treasurer bill record --month {DECEMBER} {energy} {money} --reference U1 --yes")


def observed(figure: Any, unit: float = 1e3) -> tuple[float, bool]:
    return figure["value"] / unit, figure["basis"] == "measured"


def energies(totals: Any) -> Figures:
    return {it: (totals[it] / 1e3, False) for it in ("generated", "used", "green", "exported")}


def of_account(park: Node) -> Figures:
    month = json.loads(park.get(f"/v1/reconciliation?month={DECEMBER}"))["reconciliation"]
    solar = month["solar"]
    return {
        "imported": observed(month["grid_import"]),
        "exported": observed(solar["total"]["exported"]),
        "generated": observed(solar["total"]["generated"]),
        "used": observed(solar["consumption"]),
        "green": observed(solar["green"]),
        "co2": observed(month["emissions"]["co2_g"]),
    }


def of_year(park: Node) -> Figures:
    row = owner.year_rows(park, DECEMBER[:4])[DECEMBER]
    is_green_measured = row["Basis of the solar energy"] == "measured"
    is_import_measured = row["Basis of the CO₂"] == "measured"
    return {
        "imported": (float(row["Import, kWh"]), is_import_measured),
        "exported": (float(row["Solar exported, kWh"]), False),
        "generated": (float(row["Solar generation, kWh"]), False),
        "used": (float(row["Consumption, kWh"]), is_green_measured),
        "green": (float(row["Solar used in the park, kWh"]), is_green_measured),
        "share": (float(row["Green share, %"]), is_green_measured),
        "co2": (float(row["CO₂, kg"]), is_import_measured),
    }


def of_reports(park: Node, case: Case) -> dict[str, Figures]:
    green = park.inspect(f"carbon green {EXPORT} --month {DECEMBER}")
    carbon = park.inspect(f"carbon report {EXPORT} --month {DECEMBER}")
    own = park.inspect(f"carbon own --month {DECEMBER} --participant mill --key desk/treasurer.pem")

    divided = sum(it["green"] for it in green["participants"])
    kept = green["park"]["stored"] - green["park"]["returned"]
    assert abs(divided + kept - green["park"]["green"]) <= 0.005 * divided, green
    has_hours = not any(it.profile for it in case.meters)
    assert any(it["is_met"] for it in green["figures"]) == has_hours, green["figures"]
    assert has_hours or "at most" not in park.text(f"carbon green {EXPORT} --month {DECEMBER}")
    return {
        "carbon green": energies(green["park"]) | {"share": observed(green["green_share"], 100)},
        "carbon own": energies(own["park"]),
        "carbon report": {
            "imported": observed(carbon["grid_import_wh"]),
            "co2": observed(carbon["grid_co2_ug"], 1e9),
        },
    }


def of_regulator(park: Node) -> dict[str, Figures]:
    verdict = park.inspect("verify export --policy desk/policy")[-1]["green"]
    owner.published(park)
    assert "uses 0.6191 kg/kWh" in " ".join(park.text(owner.publication(park)).split())
    sums = owner.published(park, "山东")["months"][DECEMBER]["sums"]
    assert "another emission factor" not in park.text(owner.publication(park))

    names = {"generated": "generated", "used": "consumed", "green": "green", "exported": "exported"}
    is_measured = sums["grid_import_basis"] == "measured"
    return {
        "verify": {
            "share": observed(verdict["green_share_bp"], 100),
            "co2": observed(verdict["co2_g"]),
        },
        "district": energies({name: sums[f"{it}_wh"] for name, it in names.items()})
        | {
            "imported": (sums["grid_import_wh"] / 1e3, is_measured),
            "co2": (sums["grid_co2_ug"] / 1e9, is_measured),
        },
    }


def check_park_page(park: Node, case: Case, account: Figures) -> None:
    """The office sees the month's totals. A visitor sees the landlord's output, but no tenant's."""
    labels = {"used": "Consumption", "generated": "Solar generation", "imported": "Import from"}
    wanted = {it: f"{label}[a-z ]* {account[it][0]:,.0f} kWh" for it, label in labels.items()}
    owner.page_with(park, "/?lang=en", list(wanted.values()))
    assert "Local trades" not in owner.text_of(park, "/?lang=en")

    public = owner.text_of(park, "/?lang=en", is_visitor=True)
    assert re.search(wanted["used"], public), public
    producers = {meter.owner for meter in case.meters if meter.kind == "generation"}
    for figure in ("generated", "imported"):
        is_shown = f"{account[figure][0]:,.0f}" in public
        assert is_shown == (producers == {"park-operator"}), public


def compare(park: Node, case: Case, is_closed: bool) -> Figures:
    park.advance(park.now + 1)
    park.run("export --out export")
    park.sign_in("treasurer")
    park.text("billing draft", code=None)
    places = {"account": of_account(park), "year": of_year(park)} | of_reports(park, case)
    if is_closed:
        places |= of_regulator(park)
        check_park_page(park, case, places["account"])

    for name, true in case.truth().items():
        shown = {place: it[name] for place, it in places.items() if name in it}
        values = [value for value, _ in shown.values()]
        assert max(values) - min(values) < 0.0011, (name, shown)
        is_measured = any(it for _, it in shown.values())
        assert abs(values[0] / true - 1) <= (0.005 if is_measured else 0.05), (name, true, shown)
    return places["account"]


def close(park: Node) -> None:
    park.run(f"billing approve --month {DECEMBER} --yes --reason checked")
    park.advance(park.now + 3 * 96 + 1)
    park.await_close(DECEMBER)


def check_unread_plant(park: Node, case: Case) -> None:
    """Nobody reads the roof's meter, so no place may say that it made nothing."""
    meters = found(park, case)
    park.sign_in("treasurer")
    owner.page_with(park, "/?lang=en", ["Not measured"])
    assert "0.00 kWh" not in owner.text_of(park, "/?lang=en")

    enter(park, case, [it for it in meters if it.kind != "generation"])
    close(park)
    park.advance(park.now + 1)
    park.run("export --out export")
    park.sign_in("treasurer")
    assert not owner.year_rows(park, DECEMBER[:4])[DECEMBER]["Solar generation, kWh"]
    sums = owner.published(park, "山东")["months"][DECEMBER]["sums"]
    assert sums["generated_wh"] is None and sums["consumed_wh"] > 0, sums


def check(park: Node, case: Case) -> None:
    enter(park, case, found(park, case))
    drafted = compare(park, case, is_closed=False)
    assert drafted["generated"][1] and drafted["imported"][1], drafted

    close(park)
    assert compare(park, case, is_closed=True) == drafted

    change = f"--meter 1 --ratio 501/500 --from {stamp(PERIOD.start)} --reason nameplate"
    park.run(f"correct ratio {change} --yes")
    assert compare(park, case, is_closed=True)["used"] != drafted["used"]
