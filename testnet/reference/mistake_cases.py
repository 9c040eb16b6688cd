"""The mistakes that `mistakes` makes, each as a command and as a page's fields.

A park's cases run in order, and each is signed in the end, so later ones build on earlier ones.
"""

import shutil
from dataclasses import dataclass, field, replace
from typing import Any

from phone import READER, join
from truth import DECEMBER, JANUARY, at, stamp

from node import Node

SHOP, MILL, CAFE, ROOF, MAIN = 1, 2, 3, 4, 5  # Meter IDs, and but for the last, tenants and points.
TODAY = "2027-02-02"
MISSING, MISTAKE, NOTE = "missing", "mistake", "note"


@dataclass
class Mistake:
    name: str
    command: str
    page: str
    fields: dict[str, Any]
    doubts: dict[str, str]  # Each code's kind.
    preview: tuple[str, ...] = ()  # What both previews must show, calculated by hand.
    key: str = "treasurer"
    file: str = ""
    # The command's data directory. `treasurer` and `registrar` lack the other office's key.
    desk: str = "desk"
    # The commands that prepare the park. A prefix such as "registrar$ " names their directory.
    before: tuple[str, ...] = ()
    after: tuple[str, ...] = ()
    # For a missing fact: what its refusal must name, and the same case with the fact stated.
    remedy: str = ""
    stated: dict[str, Any] = field(default_factory=dict)
    question: str = ""  # What a page and a terminal ask about a file, instead of refusing it.
    # A page signs a task's actions itself, or puts the task on the waiting list.
    signs_alike: bool = True


def reading(name: str, meter: int, kwh: str, doubts: dict[str, str], day: int = 1) -> Mistake:
    command = f"metering read --meter {meter} --at 2027年2月{day}日0时 --register {kwh}kWh"
    fields = {"meter": meter, "at": f"2027-02-{day:02}T00:00", "register": kwh}
    return Mistake(name, command, "/office/meters/read", fields, doubts)


def bands(name: str, day: int, kwh: dict[str, int], doubts: dict[str, str]) -> Mistake:
    """A reading of meter 1 with its total and its time-of-use registers."""
    case = reading(name, 1, str(kwh.pop("total")), doubts, day)
    for band, register in kwh.items():
        case.command += f" --band {band}={register}kWh"
        case.fields[f"band{['sharp', 'peak', 'flat', 'valley'].index(band)}"] = register
    return case


def payment(name: str, typed: tuple[str, str, str], doubts: dict[str, str]) -> Mistake:
    amount, date, number = typed
    flags = f"--amount '{amount}' --date {date} --reference {number}"
    fields = {"participant": SHOP, "amount": amount, "date": date, "reference": number}
    command = f"treasurer deposit --participant shop {flags}"
    return Mistake(name, command, "/office/payments/new", fields, doubts)


def order(name: str, side: str, price: str, hour: int, doubts: dict[str, str]) -> Mistake:
    command = f"{side} 1kWh --price {price} --at {TODAY}T{hour}:00 --key desk/tenant-4.pem"
    fields = {"point": ROOF, "side": side, "day": TODAY, "from": 4 * hour, "until": 4 * hour + 1}
    fields |= {"quantity": 1, "limit": price}
    return Mistake(name, command, "/participants/4/order", fields, doubts, key="tenant-4")


def task(name: str, command: str, fields: dict[str, Any], doubts: dict[str, str]) -> Mistake:
    return Mistake(name, command, "/office/tenants/task", fields, doubts, signs_alike=False)


def note(name: str, kind: str, side: str, amount: int, doubts: dict[str, str]) -> Mistake:
    command = f"billing note issue --participant mill --month {DECEMBER}"
    command += f" --kind {kind}" * (kind != side)
    fields = {"form": "note", "participant": MILL, "month": DECEMBER, "kind": kind}
    fields |= {"amount": amount, "reason": "agreed"}
    return task(name, f"{command} --{side} {amount} --reason agreed", fields, doubts)


def lease(name: str, month: str, term: str, value: str, doubts: dict[str, str]) -> Mistake:
    command = f"registrar lease set --point {MILL} --from {month}-01 --{term} {value}"
    fields = {"form": "lease", "point": MILL, "month": month, term: value.rstrip("%")}
    return task(name, command, fields, doubts)


def upload(name: str, command: str, page: str, file: str, doubts: dict[str, str]) -> Mistake:
    command = f"{command} upload.csv"
    path, is_direct = f"/office/{page}/preview", page in ("readings", "payments")
    return Mistake(name, command, path, {}, doubts, file=file, signs_alike=is_direct)


def approval(name: str, doubts: dict[str, str], *before: str) -> Mistake:
    command, undo = (f"billing {verb} --month {JANUARY}" for verb in ("approve", "withdraw"))
    fields = {"month": JANUARY}
    return Mistake(name, command, "/office/draft", fields, doubts, before=before, after=(undo,))


def utility_bill(name: str, kwh: int, amount: int, doubts: dict[str, str]) -> Mistake:
    command = f"treasurer bill record --month {JANUARY} --imported {kwh}kWh --amount {amount}"
    fields = {"month": JANUARY, "imported": kwh, "amount": amount, "reference": "U"}
    undo = f"treasurer bill reverse --month {JANUARY} --reason typo"
    command += " --reference U"
    return Mistake(name, command, "/office/utility-bill", fields, doubts, after=(undo,))


def bank_account(name: str, account: str, doubts: dict[str, str]) -> Mistake:
    file = f"participant,bank account\nmill,{account}\n"
    fields = {"form": "details", "participant": MILL, "bank account": account}
    return replace(
        task(name, "registrar import upload.csv --replace=all", fields, doubts), file=file
    )


def ratio(name: str, value: int, doubts: dict[str, str]) -> Mistake:
    command = f"correct ratio --meter {MILL} --ratio {value} --from 2026-12-22 --reason plate"
    fields = {"form": "ratio", "meter": MILL, "ratio": value, "from": "2026-12-22"}
    return task(name, command, fields | {"reason": "plate"}, doubts)


def lacking(case: Mistake, flag: str, fields: dict[str, Any]) -> Mistake:
    """A case whose missing fact this flag and these fields state."""
    stated = {"command": f"{case.command} {flag}", "fields": case.fields | fields}
    return replace(case, remedy=flag, stated=stated)


def split_keys(park: Node) -> None:
    for office, other in (("treasurer", "registrar"), ("registrar", "treasurer")):
        shutil.copytree(park.home / "desk", park.home / office)
        (park.home / office / f"{other}.pem").unlink()


def register(park: Node, first: str) -> None:
    rows = ["租户,公钥,楼号,接入功率,generation,电表,抄表方式,负荷曲线,表底(kWh)"]
    rows += [f"{name},new,1,600kW,,load,periodic,flat,100" for name in ("shop", "mill", "cafe")]
    rows += ["roof,new,1,600kW,100kW,generation,periodic,daylight,100"]
    rows += [",new,,900kW,,main,periodic,flat,100"]
    park.run(f"registrar import {park.write('tenants.csv', rows)} --from {first}")
    park.run("treasurer deposit --participant roof --amount 500 --reference collateral")


def found(park: Node) -> None:
    """In December, each of three tenants used 100 kWh a day for 10 days, at 0.80 CNY/kWh."""
    first = stamp(at(12, 22))
    park.start(park.now)
    park.run("registrar start")
    park.run(f"registrar tariff set 1 --uniform 0.8 --from {first}")
    register(park, first)
    park.advance(at(1, 2))
    for meter, kwh in enumerate([1100, 1100, 1100, 100, 3100], 1):
        park.run(f"metering read --meter {meter} --at 2027-01-01T00:00 --register {kwh}kWh")
    park.run(f"billing approve --month {DECEMBER} --yes=draft_warnings")
    park.advance(at(1, 6))
    park.await_close(DECEMBER)
    park.advance(at(2, 2))
    for meter, kwh in [(ROOF, 100), (MAIN, 74410)]:
        read = f"metering read --meter {meter} --at 2027-02-01T00:00 --register {kwh}kWh"
        park.run(f"{read} --yes=use_jump")
    join(park)
    split_keys(park)


BILL = f"treasurer bill record --month {JANUARY} --imported 71310kWh --reference V"
LIST = "租户,楼号,接入功率,电表,抄表方式,负荷曲线,表底(kWh)\nbakery,2,50kW,load,periodic,flat,"
STATEMENT = "交易日期,对方户名,收入金额,摘要\n2027-02-01,cafe,90000.00,电费\n"
ORDINARY_PARK = [
    replace(
        reading("tenfold reading", SHOP, "32,100.0", {"use_jump": MISTAKE}),
        preview=("shop", "31,000.000", "1,000.000 kWh in 10.0 days"),
    ),
    reading("factory shutdown", MILL, "１４１０", {"use_drop": NOTE}),
    replace(
        upload(
            "tenfold reading in a sheet",
            "reading import",
            "readings",
            f"表号,抄表时间,本期示数(kWh)\n{CAFE},2027-02-01 00:00,41100\n",
            {"use_jump": MISTAKE},
        ),
        preview=("cafe", "40,000", "1,000.000 kWh in 10.0 days"),
    ),
    replace(
        payment("slipped decimal point", ("80,000", TODAY, "R1"), {"payment_above_debt": MISTAKE}),
        preview=("shop", "Bill for 2026-12", "800.00"),
    ),
    replace(payment("no mistake", ("¥ 1,234.50", "2027年2月1日", "R2"), {}), preview=("1,234.50",)),
    payment("one payment typed twice", ("1234.5", TODAY, "B7"), {"similar_payment": MISTAKE}),
    payment("wrong year", ("20", "2017-02-01", "R3"), {"old_payment": MISTAKE}),
    replace(
        utility_bill("utility bill with a wrong digit", 71310, 27048, {"utility_amount": MISTAKE}),
        preview=("57,048.00",),  # 71,310 kWh at 0.80 CNY/kWh.
    ),
    Mistake(
        "price in fen",
        "registrar tariff set 1 --uniform 80 --from 2027-03-01T00:00",
        "/office/tariffs",
        {"tariff": 1, "price800000": 80},
        {"implausible_price": MISTAKE},
        after=("registrar tariff set 1 --uniform 0.8 --from 2027-03-01T00:00",),
    ),
    order("offer with a zero too many", "sell", "0.0055", 12, {"offer_too_low": MISTAKE}),
    order("offer after dark", "sell", "0.55", 22, {"offer_above_surplus": MISTAKE}),
    replace(
        order("bid in fen", "buy", "55", 15, {"bid_too_high": MISTAKE}),
        before=("registrar market bounds --floor 0 --cap 100",),
    ),
    Mistake(
        "pool limit in fen",
        "pool set --ask-limit 55 --key desk/tenant-4.pem",
        "/participants/4/trade/limits",
        {"point": ROOF, "ask": 55},
        {"pool_limit_too_high": MISTAKE},
        before=("pool set --enroll --key desk/tenant-4.pem",),
        key="tenant-4",
    ),
    Mistake(
        "contract price in fen",
        f"contract offer --buyer {MILL} --price 55 --from 2027-03-01 --until 2027-04-01"
        " --notice-days 30 --key desk/tenant-4.pem",
        "/participants/4/trade/contract",
        {"point": ROOF, "buyer": MILL, "pricing": "fixed", "price": 55, "notice": 30}
        | {"first": "2027-03-01", "last": "2027-03-31"},
        {"implausible_price": MISTAKE},
        key="tenant-4",
    ),
    replace(
        note(
            "write-off above the debt",
            "write-off",
            "credit",
            8000,
            {"write_off_above_debt": MISTAKE},
        ),
        preview=("mill", "800.00 CNY → -7,200.00 CNY"),
    ),
    note("late fee", "late-fee", "debit", 100, {}),
    note("the same fee again", "late-fee", "debit", 100, {"repeated_note": MISTAKE}),
    lease("demand price", "2027-04", "demand", "40", {}),
    lease(
        "fixed price beside it", "2027-05", "fixed-price", "1.10", {"demand_paid_twice": MISTAKE}
    ),
    lease("uplift in tenths", "2027-06", "average-uplift", "40%", {"uplift_above_limit": MISTAKE}),
    Mistake(
        "demand without its ratio",
        f"metering demand --point {SHOP} --month {JANUARY} --power 4kW --reason register",
        "/office/meters/demand",
        {"point": SHOP, "month": JANUARY, "demand": 4, "reason": "register"},
        {"demand_below_mean": MISTAKE},
    ),
    lacking(
        payment("one number twice", ("70", TODAY, "R2"), {"repeated_reference": MISSING}),
        "--again",
        {"again": "on"},
    ),
    lacking(
        upload(
            "rent included", "billing bank", "payments", STATEMENT, {"payment_above_debt": MISSING}
        ),
        "--part 2=32800.00",
        {"part:2": 32800},
    ),
    replace(
        upload(
            "no opening register", "registrar import", "tenants", LIST, {"opening_at_zero": MISSING}
        ),
        remedy="the column register",
        stated={"file": f"{LIST}50"},
    ),
    bank_account("new bank account", "1002", {}),
    bank_account("newer bank account", "1003", {}),
    bank_account("old bank account", "1002", {"earlier_bank_account": MISTAKE}),
    Mistake(
        "feed-in price below a plant's own",
        "registrar terms set --feed-in 0.20 --export 0.20 --wheeling 0.05 --from 2027-04-01T00:00",
        "/office/tenants/task",
        {
            "form": "park-prices",
            "month": "2027-04",
            "feed-in": "0.20",
            "export": "0.20",
            "wheeling": "0.05",
        },
        {"own_feed_in_overridden": MISTAKE},
        before=(f"registrar plant-set --point {ROOF} --feed-in 0.35",),
        signs_alike=False,
    ),
    utility_bill("energy with a wrong digit", 91310, 57048, {"utility_energy": MISTAKE}),
    utility_bill("amount in tens", 71310, 5704, {"utility_price": MISTAKE}),
    approval(
        "month without a utility bill",
        dict.fromkeys(["demand_below_mean", "draft_warnings", "failed_checks"], MISTAKE),
    ),
    note("refund by hand", "credit", "credit", 50, {}),
    ratio("first ratio", 2, {"note_not_deducted": MISTAKE}),
    ratio("tenfold ratio", 20, {"ratio_jump": MISTAKE, "note_not_deducted": MISTAKE}),
    replace(
        ratio(
            "second correction", 20, {"pending_correction": MISTAKE, "note_not_deducted": MISTAKE}
        ),
        before=(
            f"treasurer$ correct ratio --meter {MILL} --ratio 21 --from 2026-12-22"
            " --reason plate --yes",
        ),
    ),
    replace(
        task(
            "payout after a phone has lowered the bill",
            f"treasurer withdraw --participant shop --amount 100 --reference P1 --date {TODAY}",
            {
                "form": "payout",
                "participant": SHOP,
                "amount": 100,
                "reference": "P1",
                "date": TODAY,
            },
            {"payout_after_change": MISTAKE},
        ),
        before=(
            f"correct reading --meter {SHOP} --at 2027-02-01T00:00 --register 1200kWh"
            f" --reason typo {READER}",
        ),
    ),
]

# The utility's peak is two hours later than the park's. The mill's registers advanced by 6,000 kWh
# at the peak and 4,000 in the valley, which cost 7,800 CNY before, and 6,300 at the bill's prices.
# Its 200 kVA add 5,260.
HOURS = "valley 22:00-10:00, peak 10:00-22:00"
CHANGED_HOURS = Mistake(
    "utility bill with other hours",
    f"treasurer bill record --month {JANUARY} --imported 10200kWh --purchases 11686 --reference U"
    " --band peak=6120kWh --band valley=4080kWh --price peak=0.52+0.13,valley=0.60"
    f" --hours '{HOURS}' --capacity 200kVA --basic-price 26.3 --pass-on prices,capacity",
    "/office/utility-bill",
    {"month": JANUARY, "imported": 10200, "purchases": 11686, "reference": "U", "hours": HOURS}
    | {"peak_kwh": 6120, "peak_price": "0.52+0.13", "valley_kwh": 4080, "valley_price": 0.6}
    | {"capacity": 200, "basic_price": 26.3, "choices": 1, "bill_at": "on", "pass_capacity": "on"},
    {},
    preview=("7,800.00", "11,560.00"),
    key="registrar",
)


def found_with_bands(park: Node) -> None:
    park.start(park.now)
    park.run("registrar start")
    hours = "--hours 'valley 20:00-8:00, peak 8:00-20:00' --price peak=1.00,valley=0.45"
    park.run(f"registrar tariff set 1 {hours} --from {stamp(at(1, 1))}")
    park.advance(at(2, 20))
    rows = ["2027年1月电费表", "租户,表号,容量(kVA),上月峰,上月谷,本月峰,本月谷"]
    rows += ["mill,K1,200,10,10,6010,4010", "园区总表,K0,,10,10,6130,4090"]
    park.run(f"billing sheet {park.write('sheet.csv', rows)}")


STATED = "抄表日期,表号,本月读数,用电量(kWh)\n2027-02-06,K1,11640,220\n"
SHEET = "2027年1月电费表\n租户,表号,上月读数,本月读数,电力管理费\nbakery,K3,10,1010,35\n"
UNNAMED = (
    "2027年1月电费表\n租户,表号,上月读数,本月读数,电力管理费\nbakery,K3,10,1010,35\n,K2,10,310,\n"
)
AVERAGE = "registrar lease set --point 1 --average-uplift 4% --from 2027-01-01 --reason lease"
EXPORTING_BILL = (
    "--imported 6000kWh --exported 7700kWh --purchases 4800 --exports 900 --reference U"
)
BANDED_READINGS = [
    bands(
        "wrong total", 2, {"total": 10420, "peak": 6210, "valley": 4110}, {"band_mismatch": MISTAKE}
    ),
    bands(
        "falling band",
        3,
        {"total": 10740, "peak": 6200, "valley": 4540},
        {"band_decrease": MISTAKE},
    ),
    bands(
        "band without hours",
        4,
        {"total": 11000, "peak": 6300, "flat": 100, "valley": 4600},
        {"band_without_hours": MISTAKE},
    ),
    bands("no bands", 5, {"total": 11320}, {"bands_missing": MISTAKE}),
    upload("stated energy", "reading import", "readings", STATED, {"stated_energy": MISTAKE}),
]
BANDED_PRICES = [
    Mistake(
        "swapped prices",
        "registrar tariff set 1 --price peak=0.60,valley=0.65 --from 2027-03-01T00:00",
        "/office/tariffs",
        {"tariff": 1, "price650000": "0.60", "price600000": "0.65"},
        {"price_order": MISTAKE},
    ),
    replace(
        reading("reading after the move-out", 1, "14500", {"move_out_unread": MISTAKE}, 15),
        before=("registrar point-end --point 1 --from 2027-02-10T00:00 --reason left",),
    ),
]


def found_with_reading_day(park: Node) -> None:
    park.start(park.now)
    park.run("registrar start --reading-day 20")
    park.run(f"registrar tariff set 1 --uniform 0.8 --from {stamp(at(1, 1))}")
    park.advance(at(2, 2))
    rows = [
        "2027年1月电费表",
        "抄表日期：2027-01-20",
        "租户,表号,上月读数,本月读数",
        "mill,K1,10,1010",
    ]
    park.run(f"billing sheet {park.write('sheet.csv', rows)}")


SHARED_LOSSES = Mistake(
    "losses that no meter measures",
    f"treasurer bill record --month {JANUARY} --imported 1050kWh --purchases 840 --reference U"
    " --pass-on losses",
    "/office/utility-bill",
    {"month": JANUARY, "imported": 1050, "purchases": 840, "reference": "U"}
    | {"choices": 1, "losses": "on"},
    {"unmeasured_losses": MISTAKE},
    key="registrar",
)


def found_with_load_curve(park: Node) -> None:
    """The main meter counts 10 kWh in each interval of January, so half of it is at the peak."""
    first = stamp(at(1, 1))
    park.start(park.now)
    park.run("registrar start")
    park.run(f"registrar tariff set 1 --hours '{HOURS}' --price peak=1,valley=0.5 --from {first}")
    meters = ["租户,公钥,接入功率,电表,抄表方式,表底(kWh)", ",new,900kW,main,interval,100"]
    park.run(f"registrar import {park.write('main.csv', meters)} --from {first}")
    park.advance(at(2, 2))
    rows = [f"{stamp(at(1, 1) + later)},{100 + 10 * later}" for later in range(1, 31 * 96 + 1)]
    park.run(f"reading import {park.write('curve.csv', ['time,register (kWh)', *rows])} --meter 1")


MISPLACED_ENERGY = Mistake(
    "bands that do not fit their hours",
    f"treasurer bill record --month {JANUARY} --imported 29760kWh --purchases 24880 --reference U"
    f" --band peak=20000kWh --band valley=9760kWh --price peak=1,valley=0.5 --hours '{HOURS}'",
    "/office/utility-bill",
    {"month": JANUARY, "imported": 29760, "purchases": 24880, "reference": "U", "hours": HOURS}
    | {"peak_kwh": 20000, "peak_price": 1, "valley_kwh": 9760, "valley_price": 0.5},
    {"misplaced_energy": MISTAKE},
    signs_alike=False,
)


class ParkWithoutPrices(Node):
    founding = "--province shaanxi"


def found_without_prices(park: Node) -> None:
    park.start(park.now)
    park.run("registrar start")
    register(park, stamp(at(1, 1)))
    park.advance(at(2, 2))
    for meter, kwh in enumerate([3100, 3100, 3100, 12100, 6100], 1):
        park.run(f"metering read --meter {meter} --at 2027-02-01T00:00 --register {kwh}kWh")
    split_keys(park)


NEW_PARK = [
    replace(
        upload("column of unknown use", "billing sheet", "sheet", SHEET, {"column_role": MISSING}),
        question="has no known role",
        remedy="--as 'column:#5=ROLE'",
        stated={
            "command": "billing sheet upload.csv --as column:#5=fee",
            "fields": {"as:column": "column:#5=fee"},
        },
    ),
    replace(
        lacking(
            replace(
                upload(
                    "row without a name",
                    "billing sheet --as column:#5=fee",
                    "sheet",
                    UNNAMED,
                    {"row_payer": MISSING},
                ),
                fields={"as:column": "column:#5=fee"},
            ),
            "--as row:K2=separate",
            {"as:row": "row:K2=separate"},
        ),
        question="Who is billed for this row?",
    ),
    order("order at assumed prices", "buy", "0.5", 12, {"unstated_prices": NOTE}),
    replace(
        approval("approval at assumed prices", {"old_prices": MISSING}),
        remedy="--pass-on prices",
        stated={
            "before": (
                "registrar tariff set 1 --uniform 0.8 --from 2027-01-01T00:00 --reason bill",
            ),
            "doubts": {"draft_warnings": MISTAKE},
        },
    ),
    replace(
        approval("average price without a bill", {"average_not_priced": MISSING}, AVERAGE),
        remedy="utility",
        stated={
            "name": "average price that the registrar has not signed",
            "before": (f"treasurer$ treasurer bill record --month {JANUARY} {EXPORTING_BILL}",),
            "desk": "treasurer",
            "doubts": {"unsigned_change": MISSING},
            "remedy": "wattle sign",
            "stated": {
                "before": ("sign 0",),
                "doubts": {"feed_in_price": MISTAKE, "failed_checks": MISTAKE},
            },
        },
    ),
    Mistake(
        "capacity charge for tenants without a kVA",
        f"treasurer bill record --month {JANUARY} --imported 6000kWh --purchases 5326 --reference V"
        " --capacity 20kVA --basic-price 26.3 --pass-on capacity",
        "/office/utility-bill",
        {"month": JANUARY, "imported": 6000, "purchases": 5326, "reference": "V", "choices": 1}
        | {"capacity": 20, "basic_price": 26.3, "pass_capacity": "on"},
        {"assumed_capacity": MISTAKE},
        key="registrar",
        before=(f"treasurer bill reverse --month {JANUARY} --reason typo",),
        signs_alike=False,
    ),
]
