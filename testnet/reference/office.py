"""The billing office: it gives Wattle only what meters, the utility and the bank would report."""

import csv
from dataclasses import dataclass
from itertools import accumulate
from pathlib import Path
from typing import Any

import truth
from driver import start_commands
from leases import DEMAND_PRICE, FEE, YUAN, Park, Trade
from truth import MONTHS, TIMES, negative, positive, stamp

from node import Node

DAY = 96
# The hand-read meters start at 0, which the ledger cannot tell from a missing opening register.
NEW_METERS = "--yes=opening_at_zero"
WINDOWS = "valley=00:00-06:00 peak=08:00-11:00 peak=18:00-19:00 sharp=19:00-21:00 谷=22:00-24:00"
LANDLORD = "park-operator"


@dataclass
class Meter:
    tenant: str
    energy: list[int]
    kind: str = "load"
    parent: str = ""
    ratio: int = 1
    registered_ratio: int = 0
    profile: str = ""  # Only a hand-read meter has one.
    has_bands: bool = False
    has_demand: bool = False
    reads: tuple[int, ...] = ()
    gap: range | None = None  # Only a meter that reports interval energy has one.


def yuan(amount: int) -> str:
    return f"{amount / YUAN:.2f}"


class Office(Node):
    """Creating an office sets up its park. Meters are keyed by asset number."""

    def __init__(
        self,
        home: Path,
        park: Park,
        meters: dict[str, Meter],
        start: str = "",
        now: int = 0,
        has_billing: bool = True,
    ) -> None:
        super().__init__(home, park.period.start, now)
        late = "--reason 'moving in'" * bool(now)
        ends = tuple(period.stop for period in park.months.values())
        self.park, self.meters = park, dict(meters)
        for kind, energy in (("import", park.main_meter), ("export", negative(park.main_meter))):
            self.meters[f"M-{kind}"] = Meter(LANDLORD, positive(energy), f"main-{kind}", reads=ends)
        self.ids = {name: number for number, name in enumerate(park.leases, 1)}
        self.since, self.read_until = f"--from {stamp(park.period.start)}", park.period.start
        self.start(self.now)
        terms = f"{start or f'--demand {DEMAND_PRICE / 1e6}'} --fee {yuan(FEE)}"
        for line in start_commands(terms, has_billing):
            self.run(line)
        self.set_tariff(next(iter(park.months)), late)
        calendar = ["[2027]", 'source = "test"', 'holidays = ["01-01..01-03", "02-05..02-13"]']
        self.write("calendar.toml", [*calendar, 'worked = ["01-31", "02-14"]'])
        self.run(f"registrar calendar 2027 --file calendar.toml {late}")
        self.run(f"registrar import {self.tenant_sheet(not has_billing)} {self.since}")
        if park.cap_percent is not None:
            self.run(f"registrar grid set --resale-cap {park.cap_percent}% {self.since} {late}")
        if (uplift := park.average_uplift_percent) is not None:
            self.run(f"billing terms --average-uplift {uplift}% --ceiling 1.20 {self.since}")
        self.setup_commands = self.commands
        assert self.commands <= 8 or not has_billing, f"setup took {self.commands} commands"

        # Hand-read tenants are in the pool only if they ask for it.
        for tenant in sorted({it.tenant for it in meters.values() if it.profile and park.has_pool}):
            if park.leases[tenant].buys_from_pool:
                self.text(f"pool set --enroll {self.key(tenant)}")

    def key(self, tenant: str) -> str:
        return f"--key desk/tenant-{self.ids[tenant]}.pem"

    def meter_id(self, asset: str) -> int:
        return list(self.meters).index(asset) + 1

    def party(self, name: str) -> dict[str, Any]:
        number = self.ids.get(name, 0)
        row = {
            "租户": name,
            "单位全称": f"{name.title()} Co. Ltd",
            "税号": f"91310000MA1FL{number:05}",
        }
        row |= {"开户行": "Example Bank", "银行账号": f"6222{number:012}"}
        return row | ({"公钥": "new", "楼号": 1, "接入功率": "600kW"} if number else {})

    def table(self, name: str, rows: list[dict[str, Any]]) -> str:
        with open(self.home / name, "w", encoding="utf-8", newline="") as file:
            writer = csv.DictWriter(file, list({column: 0 for row in rows for column in row}))
            writer.writeheader()
            writer.writerows(rows)
        return name

    def tenant_sheet(self, has_old_rules: bool) -> str:
        rows = []
        for asset, meter in self.meters.items():
            row = self.party(meter.tenant) | {"电表": meter.kind}
            if meter.tenant == LANDLORD:
                row["额定功率"] = "5MW"
            else:
                row["generation"] = (
                    "600kW" if min(self.park.leases[meter.tenant].net_import) < 0 else ""
                )
                row["metering"] = "connection" if meter.kind in ("import", "export") else "load"
            if not has_old_rules:
                row |= {"资产编号": asset, "倍率": meter.registered_ratio or meter.ratio}
                row |= {"上级电表": meter.parent, "抄表方式": "periodic" if meter.profile else ""}
                row |= {"负荷曲线": meter.profile, "分时时段": WINDOWS * meter.has_bands}
                row["表底"] = "0kWh" * bool(meter.profile)
            rows.append(row)
        return self.table("tenants.csv", rows)

    def set_tariff(self, month: str, flags: str = "", factor: int = 1, code: int = 0) -> None:
        lines = []
        for holiday in (False, True):
            prices = (truth.price(int(month[5:]), hour, holiday) * factor for hour in range(24))
            lines += ["[[days]]", 'kinds = ["holiday"]' * holiday, "[days.prices]"]
            lines += [f'"{hour:02}:00" = "{price / 1e6}"' for hour, price in enumerate(prices)]
        start = stamp(max(MONTHS[month].start, self.park.period.start))
        file = self.write("tariff.toml", lines)
        self.run(f"registrar tariff set 1 --days {file} --from {start} {flags}", code)

    def set_later_tariffs(self, flags: str = "") -> None:
        for month in list(self.park.months)[1:]:
            self.set_tariff(month, flags)

    def sign_contract(self) -> int:
        buyers = " ".join(
            f"--buyer {self.ids[name]}" + ("" if self.park.shares_by_use else f"={key}")
            for name, key in self.park.contract.items()
        )
        terms = f"{buyers} --tariff-share 85% {self.since} {self.key('investor')}"
        offer = self.run(f"contract offer {terms}")
        for name in self.park.contract:
            self.run(f"contract accept {offer['leaf']} --yes {self.key(name)}")
        return int(offer["leaf"])

    def trade(self, trade: Trade) -> None:
        order = f"--at {stamp(trade.period.start)} --intervals {len(trade.period)} --yes"
        order += f" {trade.energy}Wh --per-interval --price {trade.price / 1e6}"
        for side, name in (("sell", trade.seller), ("buy", trade.buyer)):
            self.run(f"treasurer credit --participant {name} --limit 200000")
            self.run(f"{side} {order} {self.key(name)}")

    def registers(self, asset: str, period: range, source: str = "") -> list[dict[str, Any]]:
        meter, first = self.meters[source or asset], self.park.period.start
        sums = list(accumulate(meter.energy[at] for at in range(first, period.stop)))
        shown = {at + 1: sums[at - first] // meter.ratio / 1000 for at in period}
        number = self.meter_id(asset)
        return [{"表号": number, "抄表时间": stamp(at), "总示数(kWh)": shown[at]} for at in shown]

    def hand_read(self, asset: str, at: int) -> dict[str, Any]:
        meter, bands = self.meters[asset], [0] * 4
        for i in range(self.park.period.start, at):
            bands[truth.band(TIMES[i].hour)] += meter.energy[i]
        shown = {"总示数(kWh)": sum(bands)}
        if meter.has_bands:
            shown |= {f"{name}(kWh)": bands[band] for band, name in enumerate("尖峰平谷")}
        if meter.has_demand:
            shown["最大需量(kW)"] = self.park.demand_w(meter.tenant, stamp(at - 1)[:7])
        row = {column: value // meter.ratio / 1000 for column, value in shown.items()}
        return {"表号": self.meter_id(asset), "抄表时间": stamp(at), **row}

    def enter_read(self, asset: str, at: int) -> None:
        sheet = self.table("sheet.csv", [self.hand_read(asset, at)])
        self.run(f"reading import {sheet} {NEW_METERS}")

    def import_readings(self, until: int, mixed_up: dict[str, str] | None = None) -> None:
        """Imports all new readings with one command."""
        self.run(f"reading import {' '.join(self.reading_files(until, mixed_up))} {NEW_METERS}")

    def reading_files(self, until: int, mixed_up: dict[str, str] | None = None) -> list[str]:
        period, self.read_until = range(self.read_until, until), until
        files: dict[str, list[dict[str, Any]]] = {"registers": [], "curves": [], "sheet": []}
        for asset, meter in self.meters.items():
            files["sheet"] += [self.hand_read(asset, at) for at in meter.reads if at - 1 in period]
            if meter.gap is not None:
                curve = {stamp(at): meter.energy[at] / 1000 for at in period if at not in meter.gap}
                rows = ({"meter": asset, "start": at, "energy (kWh)": curve[at]} for at in curve)
                files["curves"] += rows
            elif not meter.reads and not meter.profile:
                files["registers"] += self.registers(asset, period, (mixed_up or {}).get(asset, ""))
        return [self.table(f"{name}.csv", rows) for name, rows in files.items() if rows]

    def record_utility_bill(self, month: str) -> None:
        imported, exported, charges, credit = self.park.utility_bill(month)
        self.run(
            f"treasurer bill record --month {month} --imported {imported}Wh "
            f"--exported {exported}Wh "
            f"--amount {yuan(charges - credit)} --exports {yuan(credit)} --reference SGCC-{month}"
        )

    def close(self, month: str, warnings: tuple[str, ...] = ()) -> Any:
        """Approves a month despite the given warnings only, and writes its documents."""
        draft = self.inspect(f"billing draft --month {month}")
        assert all(flag["kind"] in warnings for flag in draft["flags"]), draft["flags"]
        self.run(f"billing approve --month {month}" + " --yes" * bool(draft["flags"]))
        return self.issue(month, draft)

    def issue(self, month: str, draft: Any) -> Any:
        """Skips the 72 hours after approval, and writes the month's documents."""
        self.advance(self.now + 3 * DAY + 1)
        self.await_close(month)
        return self.run(f"billing bills --month {month} --out {month}") | {"draft": draft}

    def import_payments(self, payments: dict[str, int]) -> None:
        rows = [
            {"交易日期": stamp(self.now)[:10], "交易流水号": f"B{self.now}N{self.ids[name]}"}
            | {"对方户名": self.party(name)["单位全称"], "贷方发生额": yuan(amount), "摘要": "电费"}
            for name, amount in payments.items()
        ]
        self.run(f"billing bank {self.table('bank.csv', rows)}")

    def statement(self, tenant: str, month: str) -> list[dict[str, str]]:
        printed = self.text(f"statement --month {month} --format csv {self.key(tenant)}")
        return list(csv.DictReader(printed.splitlines()))

    def verify(self) -> Any:
        """The regulator's check. Returns what it covered."""
        self.advance(self.now + 1)
        self.run("export --out export")
        verdict = self.run("verify export --policy desk/policy --report report.html")
        return verdict[-1]["coverage"]
