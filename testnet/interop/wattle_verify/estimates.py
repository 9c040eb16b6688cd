"""Estimates of fair intervals, and what the next register makes of them (rules.md, section 24)."""

from . import formats as f
from . import market
from .market import fits
from .rules import DAY, QUARTER, WEEK, require

FREE = 96
CREDITS = (f.GENERATION, f.DISCHARGE, f.EXPORT)


class Estimates:
    """The part of the ledger that stands in for registers in fair intervals."""

    def fair_from(self):
        """The first fair interval, or None."""
        start, course = self.state.get(f.T_FAIRNESS), self.state.get(f.T_COURSE)
        return None if start is None or course is None else max(start, course.start)

    def is_fair(self, interval):
        """Whether an interval follows the rules of fairness."""
        start = self.fair_from()
        return start is not None and interval >= start

    def not_silent(self, number, start):
        """Nobody moves in on a silent meter."""
        latest = self.state.at_or_before(f.T_READINGS, number, 2**64 - 1)
        silent = latest is None or latest + DAY < self.time // QUARTER
        require(not (silent and self.is_fair(start)) or self.is_billed(start), 137)

    def never_read(self, point, interval):
        """Whether a meter of a point has had a week and no register but the one it was registered with."""
        return any(
            meter.start + WEEK <= self.time // QUARTER
            and self.measured_point(meter, interval) == point
            and not self.is_periodic(meter.id, interval)
            and self.state.at_or_after(f.T_ENERGIES, meter.id, 0) is None
            and self.state.at_or_before(f.T_READINGS, meter.id, 2**64 - 1) < meter.start
            for meter in self.state.rows[f.T_METERS].values()
        )

    def register_before(self, number, interval):
        """The latest register before an interval's end, as (interval, cumulative energy, register)."""
        at = self.state.at_or_before(f.T_READINGS, number, interval - 1)
        if at is not None:
            return self.read_at(number, at)
        advance = self.state.get(f.T_ADVANCES, number)
        return None if advance is None else (advance.since, self.energy_of(number, advance), advance.register)

    def read_at(self, number, at):
        """A recorded register."""
        return at, self.cumulative_at(number, at), self.state.get(f.T_READINGS, number, at)

    def excuse_gap(self, event, record, index, fields):
        number, start, until, reason = fields
        require(self.state.get(f.T_METERS, number) is not None, 109)
        self.check_text(reason)
        require(0 < until - start <= 31 * DAY and self.is_fair(start) and not self.is_billed(start), 138)
        require(until <= self.time // QUARTER, 301)
        require(self.last_run_ahead(start), 306)
        self.state.put(f.T_EXCUSES, (number, start), until)

    def excused(self, number, interval):
        """Whether the registrar excused an interval of a meter's gap."""
        rows = self.state.rows[f.T_EXCUSES].items()
        return any(meter == number and start <= interval < until for (meter, start), until in rows)

    def open_part(self, number, low, high):
        """The intervals of a known gap that are not settled, and the energy left for them; below zero if more was counted."""
        start, total = self.fair_from(), high[1] - low[1]
        if low[0] < start - 1:
            total = total * (high[0] - start + 1) // (high[0] - low[0])
        advance = self.state.get(f.T_ADVANCES, number)
        if advance is not None and advance.since == low[0]:
            total -= advance.energy
        settled = self.state.get(f.T_GAPS_SETTLED) or 0
        return range(max(low[0], start - 1, settled) + 1, high[0] + 1), total

    def by_week_before(self, number, part, total):
        """An energy distributed over a gap by the week before."""
        weights = {at: self.actual_energy(number, at - WEEK) or 0 for at in part}
        if not any(weights.values()):
            weights = dict.fromkeys(part, 1)
        return market.share(total, weights)

    def fair_energy(self, meter, interval):
        """What a fair interval without both registers counts."""
        if interval <= (self.state.get(f.T_GAPS_SETTLED) or 0):
            return self.state.get(f.T_GAP_ENERGIES, meter.id, interval) or 0
        low = self.register_before(meter.id, interval)
        after = self.state.at_or_after(f.T_READINGS, meter.id, interval)
        if low is None or after is None:
            return self.estimate(meter, interval)
        part, total = self.open_part(meter.id, low, self.read_at(meter.id, after))
        key = (meter.id, part, max(0, total))
        if key not in self.state.shares:
            self.state.shares[key] = self.by_week_before(*key)
        return self.state.shares[key][interval]

    def estimate(self, meter, interval):
        """An advance on a register that is not known yet."""
        if meter.kind in CREDITS:
            return 0
        for back in ([week * WEEK for week in range(1, 5)], [day * DAY for day in range(1, 8)]):
            found = [self.actual_energy(meter.id, interval - distance) for distance in back]
            found = [energy for energy in found if energy is not None]
            if found:
                return sum(found) // len(found)
        return 0

    # When a month becomes final.

    def settle_gaps(self, interval):
        """Writes down what a month's final runs count in its gaps, right before the first of them; gives the facts."""
        if not self.is_fair(interval) or self.is_billed(interval):
            return []
        first = max(self.state.get(f.T_COURSE).month_first, self.fair_from())
        if interval != first:
            return []
        last, facts = self.month_first(interval) - 1, []
        if self.is_billed(last):
            last = self.state.get(f.T_BILLING).start - 1
        for _, meter in sorted(self.state.rows[f.T_METERS].items()):
            if meter.start <= last:
                facts += self.settle_meter(meter, first, last)
        self.state.put(f.T_GAPS_SETTLED, (), last)
        for key, until in list(self.state.rows[f.T_EXCUSES].items()):
            if until <= last + 1:
                self.state.remove(f.T_EXCUSES, key)
        return facts

    def settle_meter(self, meter, first, last):
        """The gaps of one meter in a month."""
        low, free, counted, excess, still_open = self.register_before(meter.id, first), FREE, {}, 0, None
        rows = self.state.starts.get((f.T_READINGS, (meter.id,)), [])
        after = self.state.at_or_after(f.T_READINGS, meter.id, last + 1)
        ends = [at for at in rows if first <= at <= last] + ([after] if after is not None else [])
        for end in ends:
            high = self.read_at(meter.id, end)
            if low is not None and low[0] + 1 < end:
                part, total = self.open_part(meter.id, low, high)
                shares, free = self.dearest_first(meter, low[0], part, max(0, total), last, free)
                counted.update((at, energy) for at, energy in shares.items() if at <= last)
                if end > last:
                    still_open = low
                else:
                    excess += max(0, -total)
            low = high
        if low is not None and low[0] < last:
            counted.update((at, self.estimate(meter, at)) for at in range(max(low[0] + 1, first), last + 1))
            still_open = low
        facts = self.repay(meter, excess, last) if excess else []
        advance = self.next_advance(meter, still_open, counted, last)
        for at, energy in counted.items():
            if energy > 0:
                self.state.put(f.T_GAP_ENERGIES, (meter.id, at), energy)
        if advance is None:
            self.state.drop(f.T_ADVANCES, meter.id)
        else:
            self.state.put(f.T_ADVANCES, (meter.id,), advance)
        return facts

    def dearest_first(self, meter, low, part, total, last, free):
        """A known gap's energy by interval, and how many free intervals are left in the month."""
        shares = self.by_week_before(meter.id, part, total)
        within = [at for at in part if at <= last and not self.excused(meter.id, at)]
        beyond = [at for at in part if at > last and not self.excused(meter.id, at)]
        dear = within[free:] + beyond[FREE:]
        free = max(0, free - len(within))
        if not dear:
            return shares, free
        left = sum(shares[at] for at in dear)
        most = self.most_before(meter, low)
        sign = 1 if meter.kind in CREDITS else -1

        def rank(at):
            price = self.price_of(meter, at)
            return (price is None, 0 if price is None else sign * price, at)

        for at in sorted(dear, key=rank):
            shares[at] = min(left, most)
            left -= shares[at]
        for at, more in market.share(left, dict.fromkeys(dear, 1)).items():
            shares[at] += more
        return shares, free

    def most_before(self, meter, low):
        """The most that an interval of a gap gets that is not free."""
        before = range(low - 4 * WEEK + 1, low + 1)
        found = [self.actual_energy(meter.id, at) for at in before]
        found = [energy for energy in found if energy is not None]
        return 2 * max(found) if found else meter.rated // 4

    def price_of(self, meter, interval):
        """What a kilowatt-hour costs the meter's point, or brings it; None if that is not pinned."""
        point = self.state.get(f.T_POINT_PINS, interval, self.measured_point(meter, interval))
        if point is None:
            return None
        park = self.state.get(f.T_PARK_PINS, interval)
        park, point = self.final_terms(interval, self.measured_point(meter, interval), park, point)
        if meter.kind == f.GENERATION:
            return park.feed_in
        return park.export if meter.kind in CREDITS else point.retail

    def next_advance(self, meter, low, counted, last):
        """What closed months have then counted of a gap that goes on."""
        if low is None:
            return None
        before = self.state.get(f.T_ADVANCES, meter.id)
        energy, value = (before.energy, before.value) if before and before.since == low[0] else (0, 0)
        for at, more in counted.items():
            if at > low[0]:
                energy += more
                value += more * (self.price_of(meter, at) or 0)
        return f.ADVANCE(low[0], low[2], energy, value, self.measured_point(meter, last))

    def repay(self, meter, energy, last):
        """Pays back what closed months counted too much."""
        advance = self.state.get(f.T_ADVANCES, meter.id)
        price = advance.value // max(1, advance.energy)
        amount = energy * price * (-1 if meter.kind in CREDITS else 1)
        owner = self.state.get(f.T_POINTS, advance.point).participant
        accounts = (f.A_GRID, None), (f.A_PARTICIPANT, owner)
        balances = [self.state.get(f.T_ACCOUNTS, account).balance for account in accounts]
        if not (fits(amount) and fits(balances[0] - amount) and fits(balances[1] + amount)):
            return []
        self.move(accounts[0], -amount)
        self.move(accounts[1], amount)
        self.count_repaid(last, owner, amount)
        fact = (meter.id, advance.since + 1, last, energy, price, amount)
        return [(owner, (f.ESTIMATE_REPAID, fact))]

    def energy_of(self, number, advance):
        """The cumulative energy of an advance's register."""
        return self.cumulative_of(number, advance.since, advance.register)
