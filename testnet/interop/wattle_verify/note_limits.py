"""What edition 8 lets an office browser sign within its note limit (rules.md, section 31)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart
from .rules import require

TARIFFS, UTILITY_BILLS, APPROVAL, TENANCIES = 6, 9, 10, 11
# The permission that each action, each backdated action and each kind of record needs.
PLAIN = {
    f.ISSUE_NOTE: APPROVAL,
    f.CANCEL_NOTE: APPROVAL,
    f.COUNTERSIGN_NOTES: TENANCIES,
    f.SET_BILLING_TERMS: TARIFFS,
}
BACKDATED = {
    f.SET_LEASE: TENANCIES,
    f.SET_TARIFF: TARIFFS,
    f.SET_CALENDAR_TARIFF: TARIFFS,
    f.SET_BILLING_TERMS: TARIFFS,
}
RECORDS = {
    **dict.fromkeys((2, 17, 18), TARIFFS),
    **dict.fromkeys((3, 8, 9, 11, 12, 16), TENANCIES),
    14: UTILITY_BILLS,
}
MAX_DEMAND_PRICE, MAX_LOSS_RATE = 10**8, 2000


def needed_permission(action: Any, inner: Any) -> int | None:
    if action[0] == f.RECORD:
        return RECORDS.get(action[1].kind)
    return BACKDATED.get(inner[0]) if action[0] == f.BACKDATE else PLAIN.get(action[0])


def total_of(note: Any) -> int:
    return int(sum(line[2] for line in note.lines))


class NoteLimits(LedgerPart):
    """The bounds on notes, leases and loss uplifts, and the credit notes that are held back."""

    def start_note_limits(self) -> None:
        if any(it.holder is None and self.current_grants(it.key) for it in self.browsers()):
            self.state.put(f.T_NOTE_LIMITS_FROM, (), self.time)

    def is_recent(self, grant: Any) -> bool:
        start = self.state.get(f.T_NOTE_LIMITS_FROM)
        return (self.state.get(f.T_EDITION) or 0) >= 8 and (start is None or grant.granted > start)

    def note_limits(self, key: bytes) -> Any:
        for grant in self.current_grants(key):
            if grant.role[0] == f.REGISTRAR and self.is_recent(grant):
                return grant.terms.limits if grant.terms.limits.event_amount > 0 else None
        return None

    def todays_notes(self) -> tuple[int, int]:
        day, row = self.first_of_day(self.interval_now()), self.state.get(f.T_NOTE_TOTAL)
        return day, row[1] if row and row[0] == day else 0

    def check_note_limits(self, limits: Any, number: int, fields: Any) -> None:
        if number == f.ISSUE_NOTE:
            require(abs(total_of(fields)) <= limits.event_amount, 704)
        elif number == f.COUNTERSIGN_NOTES:
            notes = [self.state.get(f.T_NOTES, entry) for entry in fields]
            total = sum(abs(total_of(it)) for it in notes if it)
            require(total <= limits.event_amount, 704)
            require(total == 0 or self.todays_notes()[1] + total <= limits.day_amount, 705)
        elif number == f.SET_LEASE and fields[2] and self.state.get(f.T_POINTS, fields[0]):
            old, new = self.lease(fields[0], fields[1]), fields[2]
            for name, most, code in (
                ("fee", limits.event_amount, 704),
                ("demand_price", MAX_DEMAND_PRICE, 703),
                ("loss_rate", MAX_LOSS_RATE, 703),
            ):
                require((getattr(new, name) or 0) <= max(most, getattr(old, name, 0) or 0), code)
        elif number == f.SET_BILLING_TERMS:
            old, new = self.billing_terms(fields[0]), fields[1]
            require((new.fee_vat, new.average) == (old.fee_vat, old.average), 100)
            require(new.loss_rate <= max(MAX_LOSS_RATE, old.loss_rate), 703)

    def withhold(self, entry: int, note: Any, author: bytes) -> None:
        key, credit = (note.participant, entry), -total_of(note)
        if credit > 0 and not self.state.get(f.T_UNCONFIRMED_NOTES, *key):
            row = f.UNCONFIRMED(entry, key[0], credit, note.reason, author, self.time, False)
            self.state.put(f.T_UNCONFIRMED_NOTES, key, row)

    def follow_notes(self, event: Any, index: int, pending: dict[int, Any]) -> None:
        """The effects of an accepted action, given the notes that it could have countersigned."""
        (number, fields), is_browser = event.action, self.state.get(f.T_BROWSERS, event.author)
        if number == f.ISSUE_NOTE and is_browser:
            self.withhold(index, fields, event.author)
        elif number == f.COUNTERSIGN_NOTES and is_browser:
            posted = {at: it for at, it in pending.items() if not self.state.get(f.T_NOTES, at)}
            for entry, note in posted.items():
                self.withhold(entry, note, event.author)
            if value := sum(abs(total_of(it)) for it in posted.values()):
                day, total = self.todays_notes()
                self.state.put(f.T_NOTE_TOTAL, (), (day, total + value))
        elif number == f.CANCEL_NOTE:
            for key in [it for it in self.state.rows[f.T_UNCONFIRMED_NOTES] if it[1] == fields]:
                self.state.drop(f.T_UNCONFIRMED_NOTES, *key)

    def pending_notes(self, action: Any) -> dict[int, Any]:
        entries = action[1] if action[0] == f.COUNTERSIGN_NOTES else ()
        return {at: note for at in entries if (note := self.state.get(f.T_NOTES, at))}
