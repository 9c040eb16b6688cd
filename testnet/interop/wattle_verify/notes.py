"""Debit and credit notes, disputes and arrears (rules.md, section 28)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart, billing_fact
from .bills import RESIDUE, Line
from .capacity import WHOLE
from .market import FEN
from .rules import MAX_AMOUNT, MAX_REGISTER, require

MAX_PENDING = 10_000


class Notes(LedgerPart):
    """What happens after a month's close."""

    def check_participant(self, number: int) -> None:
        require(self.state.get(f.T_PARTICIPANTS, number) is not None, 107)

    def debit(self, participant: int, amount: int, account: Any) -> None:
        changes = {(f.A_PARTICIPANT, participant): -amount, account: amount}
        require(self.changes_fit(changes), 402)
        self.make_changes(changes)

    def issue_note(self, event: Any, record: Any, index: int, note: Any) -> None:
        require(self.is_billed(), 310)
        self.check_participant(note.participant)
        self.check_text(note.reason)
        unclosed = min(self.state.get(f.T_COURSE).next_final, self.next_settlement)
        require(self.month_of(self.genesis.first) <= note.month < self.month_of(unclosed), 403)
        require(1 <= len(note.lines) <= 64, 416)
        for _, energy, amount, rate in note.lines:
            require(abs(amount) <= MAX_AMOUNT and amount % FEN == 0, 416)
            require(abs(energy) <= MAX_REGISTER and rate <= WHOLE, 416)
        pending = self.state.rows[f.T_NOTES].values()
        require(len(pending) < MAX_PENDING and note not in pending, 417)
        self.state.put(f.T_NOTES, (index,), note)

    def numbered(self, entry: Any, note: Any) -> Any:
        row = self.state.get(f.T_BILLING)
        self.state.put(f.T_BILLING, (), row._replace(notes=row.notes + 1))
        return billing_fact(note.participant, f.NOTE_ISSUED, row.notes + 1, entry, self.time, note)

    def countersign_note(self, entry: int) -> Any:
        note = self.state.get(f.T_NOTES, entry)
        require(note is not None, 418)
        self.debit(note.participant, sum(line[2] for line in note.lines), RESIDUE)
        self.state.drop(f.T_NOTES, entry)
        return [self.numbered(entry, note)]

    def cancel_note(self, event: Any, record: Any, index: int, entry: int) -> None:
        require(self.state.get(f.T_NOTES, entry) is not None, 418)
        self.state.drop(f.T_NOTES, entry)

    def refund_note(self, participant: int, month: int, amount: int, reason: str) -> Any:
        first = self.state.get(f.T_BILLING).start
        while self.month_of(first) < month:
            first = self.month_first(first)
        line = (Line.CAP_REFUND, 0, amount, self.state.in_force(f.T_MONTH_TERMS, first).vat_rate)
        return self.numbered(None, f.NOTE(participant, month, (line,), reason, bytes(32)))

    def dispute(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        month, note, reason = fields
        require(self.is_billed(), 310)
        self.check_text(reason)
        require(month <= self.month_of(self.interval_now()), 419)
        require(note is None or 1 <= note <= self.state.get(f.T_BILLING).notes, 418)
        return [billing_fact(record.role[1], f.DISPUTED, index, record.role[1], *fields)]

    def suspend(self, participant: int, month: int, balance: int) -> Any:
        require(balance < 0, 408)
        if self.in_default(participant):
            return []
        self.state.put(f.T_IN_DEFAULT, (participant,), self.time)
        return [billing_fact(participant, f.SUSPENDED, month, -balance)]

    def reverse_payment(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        participant, amount, reference = fields
        self.check_text(reference)
        self.check_participant(participant)
        require(0 < amount <= MAX_AMOUNT, 400)
        self.debit(participant, amount, (f.A_CASH, None))
        self.forget_deposit(participant, amount, reference)
        return [(participant, (f.FUNDS_MOVED, -amount))]

    def record_party(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        participant, party = fields
        self.check_participant(participant)
        require(all(len(text.encode()) <= 256 for text in party[0]), 103)
        return [(participant, (f.PARTY_RECORDED, party))]

    def record_statement(self, event: Any, record: Any, index: int, fields: Any) -> None:
        require(1 <= len(fields.content) <= 32_768, 327)
