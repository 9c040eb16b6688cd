"""Compares Wattle's documents with the correct bills."""

import csv
import json
import re
from collections import Counter
from decimal import Decimal
from typing import Any

from leases import FEN, YUAN, Bill
from office import Office


def near(label: str, billed: float, correct: float, percent: float = 0, lines: int = 1) -> None:
    """Prints two amounts, which must agree within a percentage, or else one fen per line."""
    print(f"  {label:36} {billed / YUAN:12,.2f} {correct / YUAN:12,.2f}")
    allowed = abs(correct) * percent / 100 if percent else lines * FEN
    assert abs(billed - correct) <= allowed, f"{label} is wrong"


def as_bill(lines: list[Any]) -> Bill:
    bill = Bill()
    for line in lines:
        bill.amounts[line["kind"], line.get("price")] += line["amount"]
        bill.energies[line["kind"], line.get("price")] += line["energy"]
    return bill


def check_documents(office: Office, month: str, documents: Any) -> dict[str, Bill]:
    """Checks a closed month's documents against each other, and returns its bills by tenant."""
    final = {bill["participant"]: bill["billing"] for bill in documents["bills"]}
    draft = {bill["participant"]: bill for bill in documents["draft"]["bills"]}
    assert draft.keys() == final.keys(), f"the draft of {month} has other tenants"
    for part in ("lines", "purchases", "fees", "sales", "total", "meters"):
        for number, bill in final.items():
            assert draft[number][part] == bill[part], f"{month}: the draft has other {part}"
    for bill in documents["bills"]:
        page = (office.home / month / f"bill-{bill['number']}.html").read_text(encoding="utf-8")
        check_page(page, bill["billing"])
    balances: Counter[str] = Counter()
    with open(office.home / month / "vouchers.csv", encoding="utf-8-sig") as file:
        for _, number, _, _, _, debit, credit, *_ in list(csv.reader(file))[1:]:
            balances[number] += parse_yuan(debit) - parse_yuan(credit)
    assert len(balances) >= sum(bool(bill["total"]) for bill in final.values()), "missing vouchers"
    assert not any(balances.values()), f"unbalanced vouchers: {balances}"
    check_identities(office, month)
    lines = {number: bill["lines"] for number, bill in final.items()}
    return {name: as_bill(lines.get(number, [])) for name, number in office.ids.items()}


def check_identities(office: Office, month: str) -> None:
    """No identity of the reconciliation is inexact, and every account rolls forward."""
    reconciled = office.inspect(f"months --month {month}")["reconciliation"]
    for check in (it for it in reconciled["checks"] if it["code"] == "books.identity"):
        assert check["value"] == 0 or check["missing"] == "billing_rules", (month, check)
    for it in reconciled["receivables"]:
        change = it["bills"] + it["notes"] + it["payouts"] - it["receipts"]
        assert it["opening"] + change == it["closing"], (month, it)


def check_balances(office: Office, month: str, correct: dict[str, Bill]) -> None:
    """The reconciliation has the true losses, and the margin of the correct bills."""
    park, reconciled = office.park, office.inspect(f"months --month {month}")["reconciliation"]
    identities = [it["value"] for it in reconciled["checks"] if it["code"] == "books.identity"]
    assert identities == [0] * 4, (month, identities)
    lost = sum(park.main_meter[at] - sum(park.net(at).values()) for at in park.months[month])
    assert reconciled["energy"]["losses"] == lost, (month, reconciled["energy"], lost)
    _, _, charges, credit = park.utility_bill(month)
    margin = sum(bill.amounts.total() for bill in correct.values()) - (charges - credit)
    lines = sum(len(bill.amounts) for bill in correct.values())
    near(f"{month} margin", reconciled["money"]["margin"], margin, lines=lines)


def parse_yuan(text: str) -> int:
    return int(Decimal(text.replace(",", "").replace("−", "-") or 0) * YUAN)


def check_page(page: str, bill: Any) -> None:
    """The printed charges, in the only four-column table with a total, add up to the bill."""
    [table] = [it for it in page.split("<table")[1:] if it.count("</th>") == 4 and '"sum"' in it]
    lines, totals = (re.findall(">([^<>]*)</td></tr>", part) for part in table.split('"sum"'))
    assert sum(map(parse_yuan, lines)) == parse_yuan(totals[0]) == bill["total"], (lines, totals)
    assert sum(map(parse_yuan, totals[1:])) == bill["total"], totals


def check_lines(label: str, billed: Bill, correct: Bill) -> None:
    """Each line has the correct energy, and the correct amount within one fen."""
    lines = {*billed.amounts, *correct.amounts}
    for line in lines:
        found, expected = ((bill.energies[line], bill.amounts[line]) for bill in (billed, correct))
        is_exact = found[0] == expected[0] and abs(found[1] - expected[1]) <= FEN
        assert is_exact, f"{label} {line}: billed {found}, correct {expected} (Wh, nano-yuan)"
    if any(correct.amounts.values()):
        near(label, billed.amounts.total(), correct.amounts.total(), lines=len(lines))


def check_exact(office: Office, month: str, documents: Any) -> None:
    """Every line of every bill, and every tenant's certificates."""
    correct = office.park.bills(month)
    for name, billed in check_documents(office, month, documents).items():
        check_lines(f"{month} {name}", billed, correct[name])
        rows = office.statement(name, month)
        assert all(row["run"] == "final" for row in rows), f"{name} has a held interval"
        columns = ("certificates_issued_wh", "certificates_cancelled_wh")
        found = [sum(int(row[column]) for row in rows) for column in columns]
        expected = [correct[name].issued, correct[name].retired]
        assert found == expected, f"{month} {name}: certificates {found}, correct {expected}"
    check_balances(office, month, correct)


def by_kind(*bills: Bill) -> Bill:
    """Sums bills and notes. A note does not distinguish time-of-use prices."""
    lines = [(line[0], it.energies[line], it.amounts[line]) for it in bills for line in it.amounts]
    return as_bill([{"kind": kind, "energy": wh, "amount": amount} for kind, wh, amount in lines])


def check_notes(
    office: Office, month: str, bills: dict[str, Bill], notes: list[Any], liable: list[str]
) -> None:
    """Each bill plus its notes is the correct bill, except that neighbors are not debited."""
    for name, correct in office.park.bills(month).items():
        own = (it for it in notes if (it["participant"], it["month"]) == (office.ids[name], month))
        note, label = as_bill([line for it in own for line in it["lines"]]), f"{month} {name}"
        billed, expected = by_kind(bills[name], note), by_kind(correct)
        due = expected.amounts.total()
        if name in liable:
            assert billed.energies == expected.energies, label
            for line in {*billed.amounts, *expected.amounts}:
                count = sum(kind == line[0] for kind, _ in correct.amounts)
                assert abs(billed.amounts[line] - expected.amounts[line]) <= count * FEN, label
        else:
            assert note.amounts.total() <= 0, f"{label} is debited for a neighbor's meter"
            due = min(due, bills[name].amounts.total())
        near(label, billed.amounts.total(), due, lines=len(correct.amounts))


def write_correct(office: Office, months: tuple[str, ...]) -> None:
    """Saves each tenant's true net import and correct bill lines, for the browser tests."""
    park, rows = office.park, []
    for month in months:
        for name, bill in park.bills(month).items():
            lease = park.leases[name]
            lines = [[*line, bill.energies[line], it] for line, it in bill.amounts.items() if it]
            net = [lease.net_import[at] for at in park.months[month] if at in lease.term]
            rows.append(
                {"month": month, "name": name, "id": office.ids[name], "lines": lines, "net": net}
            )
    office.write("correct-bills.json", [json.dumps([row for row in rows if row["net"]])])
