"""Follows the move-in guide in one language, with the guide's own commands and files."""

import re
from pathlib import Path

from leases import FEN
from office import DAY
from truth import at, stamp

from node import Node

DOCS = Path(__file__).parent / "../../docs"
PAGES = {"en": "guides/operator/move-in.md", "zh": "zh/move-in.md"}
# The files in the order in which the guide prints them.
FILES = ("tenants.csv", "october.csv", "statement.csv")
# The month after the guide's.
NOVEMBER = """\
asset,date,register (kWh),maximum demand (kW),amount
M0,2026-12-01,81740,,
M1,2026-12-01,6295,1.9,39568.00
M2,2026-12-01,26210,,2852.00
"""
NOVEMBER_COMMANDS = (
    "billing sheet november.csv",
    "treasurer bill record --month 2026-11 --imported 50000kWh --purchases 42200 --reference 1130 "
    "--energy-charge 35000",
    "billing approve",
)
WARNING = re.compile("^(?:warning|警告| +Starts to fail| +新增未通过).*", re.MULTILINE)


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", (DOCS / page).read_text("utf-8"), re.DOTALL)


def follow(language: str, home: Path) -> None:
    park = Node(home, at(10, 1), now=at(11, 10, 9))
    park.start(park.now)
    files = dict(zip(FILES, blocks(PAGES[language], "csv"), strict=True))
    files["november.toml"] = blocks("guides/operator/tariffs.md", "toml")[0]
    files["november.csv"] = NOVEMBER
    for name, text in files.items():
        park.write(name, text.splitlines())
    first, *commands = "".join(blocks(PAGES[language], "sh")).splitlines()
    assert first.endswith(f"--first-interval {stamp(at(10, 1))}"), first

    def run(command: str, code: int = 0) -> str:
        assert "--yes" not in command
        printed = park.text(f"--lang {language} {command}", code)
        warnings = WARNING.findall(park.messages)
        assert code or not warnings, (command, warnings)
        return printed

    for command in (it.removeprefix("wattle ") for it in (*commands, *NOVEMBER_COMMANDS)):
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
    park.run("log export --out export")
    source = "export --policy desk/policy"
    verdict = park.run(f"verify {source} --report report.html")[-1]
    assert verdict["overcharge"]["answer"] == "none_found", verdict["overcharge"]
    park.run(f"correct check --export {source}")
    park.run(f"log cut {source} --month 2026-10 --out october")
    park.run("verify october --policy desk/policy --month 2026-10")
