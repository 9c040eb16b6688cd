"""Deadlines, approval and the lock of a month (rules.md, section 28)."""

from typing import Any

from . import formats as f
from .billing import LATEST, LedgerPart, billing_fact, depths
from .rules import DAY, HOUR, require, settlement_due

REVIEW_MS = 72 * HOUR
DEADLINE_MS = (28 * 24 - 1) * HOUR
EXTENSION_MS = (180 - 28) * 24 * HOUR


class Approval(LedgerPart):
    """Takes a month from open to its final settlement."""

    def is_billing_month(self, month: int) -> Any:
        return self.is_billed() and month >= self.month_of(self.state.get(f.T_BILLING).start)

    def is_locked(self, at: int) -> Any:
        lock = self.state.get(f.T_LOCK)
        return lock is not None and self.first_unfixed() <= at <= lock.last

    def is_open_month(self, month: int) -> Any:
        locked = self.state.get(f.T_LOCK) is not None
        return self.is_billed() and month >= self.month_of(self.first_unfixed()) + locked

    def check_unlocked(self, month: int) -> None:
        lock = self.state.get(f.T_LOCK)
        require(lock is None or self.month_of(lock.last) != month, 319)

    def check_open(self, at: int) -> None:
        require(at >= self.first_unfixed(), 306)
        require(not self.is_locked(at), 319)

    def frozen(self, number: int) -> Any:
        closing = self.state.get(f.T_CLOSING, number)
        return max(closing.reach, closing.register) if closing else self.state.get(f.T_LOCK).last

    def check_unfrozen(self, number: int, at: int) -> None:
        require(self.state.get(f.T_LOCK) is None or at > self.frozen(number), 319)

    def precedes_closing(self, number: int, at: int) -> Any:
        closing = self.state.get(f.T_CLOSING, number)
        return closing is not None and at <= closing.register

    def count_running_time(self) -> None:
        row = self.state.get(f.T_BILLING)
        running = row.running + min(HOUR, self.time - row.counted)
        self.state.put(f.T_BILLING, (), row._replace(running=running, counted=self.time))

    def start_deadline(self, at: int) -> None:
        if self.is_billed(at) and self.month_of(at + 1) != self.month_of(at):
            deadline = self.state.get(f.T_BILLING).running + DEADLINE_MS
            self.state.put(f.T_DEADLINES, (self.month_of(at),), deadline)

    def is_overdue(self, month: int) -> Any:
        deadline = self.state.get(f.T_DEADLINES, month)
        extension = EXTENSION_MS if (self.state.get(f.T_EDITION) or 0) >= 11 else 0
        return deadline is not None and self.state.get(f.T_BILLING).running >= deadline + extension

    def billing_due(self, at: int) -> Any:
        """When an interval's final settlement is due, or None if the earlier rules decide."""
        start, lock = self.state.get(f.T_BILLING).start, self.state.get(f.T_LOCK)
        if lock:
            return lock.closes_at
        if at >= start:
            return self.time if self.is_overdue(self.month_of(at)) else LATEST
        if self.month_of(at) != self.month_of(start):
            return None
        pinned = any(at <= time < start for (time,) in self.state.rows[f.T_PARK_PINS])
        return None if pinned else settlement_due(start)

    def approve_month(self, event: Any, record: Any, index: int, month: int) -> Any:
        require(self.is_billing_month(month), 310)
        self.check_unlocked(month)
        first = self.first_unfixed()
        require(month == self.month_of(first) and self.state.get(f.T_DEADLINES, month), 413)
        require(self.state.get(f.T_COURSE).next_final == first, 413)
        return self.lock_month(True)

    def withdraw_approval(self, event: Any, record: Any, index: int, month: int) -> Any:
        require(self.is_billing_month(month), 310)
        require(not self.is_open_month(month), 414)
        lock = self.state.get(f.T_LOCK)
        require(lock and self.month_of(lock.last) == month, 415)
        time = self.deadline_time() if self.is_leased(lock.last) else self.time
        require(lock.approved and time < lock.closes_at and not self.is_overdue(month), 415)
        self.state.clear(f.T_LOCK)
        self.state.clear(f.T_CLOSING)
        self.state.drop(f.T_READING_PERIODS, month)
        self.unlock_periods()
        return [billing_fact(None, f.REOPENED, month)]

    def lock_month(self, approved: bool) -> Any:
        last, links = self.month_first(self.first_unfixed()) - 1, self.links()
        self.lock_periods(last)
        self.state.put(f.T_LOCK, (), f.LOCK(last, approved, self.time + REVIEW_MS, None))
        levels, meters = depths(links), self.state.rows[f.T_METERS].values()
        for depth, meter in sorted((levels.get(meter.id, 0), meter) for meter in meters):
            number = meter.id
            reach = max([last, *(self.frozen(link[1]) for link in links if link[0] == number)])
            if period := self.state.get(f.T_METER_PERIODS, number):
                reach = max(reach, period.last)
            if meter.start > reach:
                continue
            [(at, _)] = self.since(number, reach) or self.before(number, reach)
            reads = self.rows_of(f.T_READS, number, at, at + 32 * DAY)
            at = next((time for time, read in reads if read.bands), at)
            row = f.CLOSING(reach, at, depth, meter.rated, self.state.get(f.T_RATES, number), False)
            self.state.put(f.T_CLOSING, (number,), row)
        return [billing_fact(None, f.LOCKED, self.month_of(last), approved, self.time + REVIEW_MS)]

    def prepare_month(self) -> Any:
        """Locks the month, or fixes one meter or point. Returns None once intervals can settle."""
        lock, rows = self.state.get(f.T_LOCK), self.state.rows
        if lock is None:
            return self.lock_month(False)
        meters = [(-row.depth, key[0]) for key, row in rows[f.T_CLOSING].items() if not row.fixed]
        if meters:
            return self.fix_meter(min(meters)[1], lock.last)
        if points := [(-depth, key[0]) for key, depth in rows[f.T_UNSEPARATED].items()]:
            self.separate_point(min(points)[1], lock.last)
            return []
        for (point,) in sorted(rows[f.T_POINTS]):
            if (lock.point is None or point > lock.point) and self.occupancy(point, lock.last):
                self.fix_point(point, lock.last)
                self.state.put(f.T_LOCK, (), lock._replace(point=point))
                return []
        return None
