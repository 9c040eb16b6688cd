"""Moves a park in with commands, from files in one language, and corrects its first two months."""

import re
from pathlib import Path

from leases import FEN
from office import DAY
from truth import at, stamp

from node import Node

LANGUAGES = ("en", "zh")
TARIFF_TABLE = """\
[shanghai-2026-11]
source = "title and publication date"
periods = "shanghai"
class = "two-part"
purchase = "0.413989"
line_loss = "0.012385"
system_operation = "0.016349"
funds = "0.029115"
grid_fee = { 10kV = "0.1623", 35kV = "0.1268" }
"""
TENANTS = {
    "en": """\
participant,building,connection,meter,asset,register,ratio,mode,profile,\
opening debt,opening balance,fixed price,average uplift,demand price
park-operator,,2MW,main-import,M0,81230kWh,200,periodic,day-shift,,,,,
mill,1,600kW,load,M1,5120kWh,80,periodic,day-shift,30000,,,4%,40
shop,2,50kW,load,M2,20110kWh,1,periodic,day-shift,,5000,0.92,,
""",
    "zh": """\
租户,楼号,接入功率,电表,资产编号,表底(kWh),倍率,抄表方式,负荷曲线,\
期初欠费,期初余额,固定电价,均价上浮,需量电价
园区,,2MW,总表,M0,81230,200,人工,白班,,,,,
轧钢厂,A栋,600kW,用电,M1,5120,80,人工,白班,30000,,,4%,40
便利店,3-201,50kW,用电,M2,20110,1,人工,白班,,5000,0.92,,
""",
}
OCTOBER = {
    "en": """\
participant,asset,date,register (kWh),maximum demand (kW),amount
park-operator,M0,2026-11-01,81490,,
mill,M1,2026-11-01,5720,2.0,41344.00
shop,M2,2026-11-01,23110,,2760.00
""",
    "zh": """\
租户,资产编号,抄表日期,本期读数(kWh),最大需量(kW),金额
园区,M0,2026-11-01,81490,,
轧钢厂,M1,2026-11-01,5720,2.0,41344.00
便利店,M2,2026-11-01,23110,,2760.00
""",
}
STATEMENT = {
    "en": """\
date,reference,payer,credit,memo
2026-10-12,B1001,mill,30000.00,electricity
""",
    "zh": """\
交易日期,交易流水号,对方户名,贷方发生额,摘要
2026-10-12,B1001,轧钢厂,30000.00,电费
""",
}
NOVEMBER = """\
asset,date,register (kWh),maximum demand (kW),amount
M0,2026-12-01,81740,,
M1,2026-12-01,6295,1.9,39568.00
M2,2026-12-01,26210,,2852.00
"""
COMMANDS = (
    "registrar start --demand 44.8 --resale-cap 10%",
    "registrar tariff set 1 --published shanghai-2026-10/10kV "
    "--from 2026-10-01T00:00 --reason prices",
    "registrar tariff set 1 --published shanghai-2026-11/10kV --tables november.toml "
    "--from 2026-11-01T00:00 --reason prices",
    "registrar import tenants.csv",
    "billing sheet october.csv",
    "treasurer bill record --month 2026-10 --imported 52000kWh --purchases 44000 --reference 1031 "
    "--energy-charge 36400",
    "billing bank statement.csv",
    "billing draft --compare october.csv",
    "billing approve",
    "billing sheet november.csv",
    "treasurer bill record --month 2026-11 --imported 50000kWh --purchases 42200 --reference 1130 "
    "--energy-charge 35000",
    "billing approve",
)
WARNING = re.compile("^(?:warning|警告| +Starts to fail| +新增未通过).*", re.MULTILINE)


def follow(language: str, home: Path) -> None:
    park = Node(home, at(10, 1), now=at(11, 10, 9))
    park.start(park.now)
    files = {
        "tenants.csv": TENANTS[language],
        "october.csv": OCTOBER[language],
        "statement.csv": STATEMENT[language],
        "november.csv": NOVEMBER,
        "november.toml": TARIFF_TABLE,
    }
    for name, text in files.items():
        park.write(name, text.splitlines())

    def run(command: str, code: int = 0) -> str:
        assert "--yes" not in command
        printed = park.text(f"--lang {language} {command}", code)
        warnings = WARNING.findall(park.messages)
        assert code or not warnings, (command, warnings)
        return printed

    for command in COMMANDS:
        if command == "billing sheet november.csv":
            park.advance(at(12, 2, 9))
        run(command)
        if "--compare" in command:
            compared = park.inspect(command)["tenants"]
            assert [it["difference"] for it in compared] == [0, 0], compared
        if command == "billing approve":
            park.advance(park.now + 3 * DAY + 1)
            park.await_close("2026-10" if park.now < at(12, 1) else "2026-11")

    # The mill has paid its opening debt, and the shop's credit has covered 5,000.
    documents = park.inspect("billing bills --month 2026-11 --out bills")
    due = [it["account"]["amount_due"] // FEN for it in documents["bills"] if it["participant"]]
    assert due == [41_344_00 + 39_568_00, 2_760_00 + 2_852_00 - 5_000_00], due
    assert documents["overcharge"]["answer"] == "none_found", documents["overcharge"]

    run("park list --sheet current.xlsx")
    assert not park.inspect("registrar import current.xlsx")["items"]
    # The mill's demand register of October is 2.5 kW, which is 40 kW more at 40 CNY.
    park.write("october.csv", files["october.csv"].replace(",2.0,", ",2.5,").splitlines())
    run("reading import october.csv", code=2)
    park.text("reading import october.csv --yes")
    assert not notes(park), "--yes alone replaces nothing"
    for _ in range(2):
        run("reading import october.csv --replace --reason misread")
    # The shop's price is 0.02 lower, for 3,000 and 3,100 kWh.
    park.write("corrected.csv", files["tenants.csv"].replace("0.92", "0.90").splitlines())
    run("registrar import corrected.csv", code=2)
    run(f"registrar import corrected.csv --replace --from {stamp(at(10, 1))} --reason lease")
    park.text("registrar import tenants.csv --replace")
    assert "--replace=all" in park.messages, "the first list is outdated"
    assert sorted(notes(park)) == [-62_00, -60_00, 1_600_00], notes(park)
    check_report(park)
    replace_capped_bill(park)


def notes(park: Node) -> list[int]:
    """The amounts of all notes, in fen."""
    months = (park.inspect(f"months --month {it}") for it in ("2026-10", "2026-11"))
    changes = (it for month in months for it in month["reconciliation"]["listed_changes"])
    return [it["amount"] // FEN for it in changes]


def replace_capped_bill(park: Node) -> None:
    """The ledger's own refund and the notes together collect exactly the cap."""
    bill = "treasurer bill record --month 2026-11 --imported 50000kWh --reference 1130"
    park.text(f"{bill} --amount 36000 --energy-charge 33000 --replace --yes")
    # The landlord's result was 42,420 - 62 - 42,200, and is now 38,887.20 - 36,000.
    assert "rises by 2,729.20" in park.messages, park.messages
    month = park.inspect("months --month 2026-11")["reconciliation"]
    paid = sum(it["paid"] for it in month["overcharge"]["tenants"])
    # That is 49,100 kWh at 0.72 plus 10%.
    assert abs(paid - 38_887_20 * FEN) <= 2 * FEN, paid
    park.text(f"{bill} --amount 36000 --exports 900 --replace --yes")
    month = park.inspect("months --month 2026-11")["reconciliation"]
    assert "export_price" in month["overcharge"]["obstacles"], month["overcharge"]


def check_report(park: Node) -> None:
    """The regulator finds no excess, and can repeat the notes and cut the month moved in."""
    park.advance(park.now + 1)
    park.run("export --out export")
    source = "export --policy desk/policy"
    verdict = park.run(f"verify {source} --report report.html")[-1]
    assert verdict["overcharge"]["answer"] == "none_found", verdict["overcharge"]
    park.run(f"correct check --export {source}")
    park.run(f"log cut {source} --month 2026-10 --out october")
    park.run("verify october --policy desk/policy --month 2026-10")
