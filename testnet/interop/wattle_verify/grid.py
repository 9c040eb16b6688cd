"""What grid power costs beside the tariff, and what the park may keep of it (rules.md, section 18)."""

from . import formats as f
from . import market
from .capacity import WHOLE
from .certificates import month_number
from .market import fits, pos
from .rules import MAX_PRICE, MAX_REGISTER, name_valid, require

MAX_STEPS = 8
MAX_LINE = 10**18
WIDE = 2**127
YEARS = range(2_000, 3_000)


def step_charge(steps, energy):
    """What the steps add for a month's energy."""
    return sum(step.more * pos(energy - step.above) for step in steps)


def share_line(amount, weights):
    """A line of the bill by weights; rewards are shared as charges are."""
    sign = -1 if amount < 0 else 1
    return {key: sign * part for key, part in market.share(abs(amount), weights).items()}


class Grid:
    """The part of the ledger that shares lines of the utility's bill and holds the cap on resale."""

    def set_grid_terms(self, event, record, index, fields):
        start, terms = fields
        require(self.gate_open(start), 117)
        if terms is not None:
            steps = terms.steps
            require(len(steps) <= MAX_STEPS, 149)
            require(all(0 <= one.above <= MAX_REGISTER and 1 <= one.more <= MAX_PRICE for one in steps), 149)
            require(all(a.above < b.above for a, b in zip(steps, steps[1:])), 149)
            require(terms.cap is None or terms.cap <= WHOLE, 149)
        self.state.put(f.T_GRID_TERMS, (start,), terms)

    def set_grid_lines(self, event, record, index, fields):
        month, lines, source = fields
        require(name_valid(source), 103)
        require(all(abs(amount) <= MAX_LINE for amount in lines) and lines.overrun >= 0, 406)
        require(month <= month_number(self.interval_now(), self.genesis.utc_offset), 403)
        self.check_unlocked(month)
        closed = self.state.get(f.T_CLOSED_MONTHS, month)
        if closed is not None:
            require(closed.bill is None, 404)
            require(self.grid_lines(month)[:2] == lines[:2], 412)
        self.state.put(f.T_GRID_LINES, (month,), lines)

    def declare_yearly(self, event, record, index, fields):
        year, _, quantity, source = fields
        require(name_valid(source), 103)
        require(year in YEARS and 0 <= quantity <= MAX_REGISTER, 152)

    def grid_lines(self, month):
        """The lines of a month's bill, as far as they were signed."""
        return self.state.get(f.T_GRID_LINES, month) or f.GRID_LINES(0, 0, 0)

    def count_grid_use(self, interval, inputs, result, sign=1):
        """Adds what a run sold from the grid to the month."""
        if self.is_billed(interval):
            return
        if not self.counted(interval) or self.state.in_force(f.T_GRID_TERMS, interval) is None:
            return
        month = month_number(interval, self.genesis.utc_offset)
        for one, line in zip(inputs, result.lines):
            energy = line.unmatched.need
            if energy:
                row = self.state.get(f.T_GRID_USES, month, one.point) or f.GRID_USE(0, 0)
                row = f.GRID_USE(row.energy + sign * energy, row.paid + sign * energy * one.terms.retail)
                self.state.put(f.T_GRID_USES, (month, one.point), row)

    def charge_grid(self, terms, month, last, points):
        """By point: energy, what the tariff took for it, and the three charges of the close."""
        uses = {point: self.state.get(f.T_GRID_USES, month, point) or f.GRID_USE(0, 0) for point in points}
        lines = self.grid_lines(month)
        beyond = {}
        for point in points:
            watts = self.state.in_force(f.T_CONTRACTS, point, last)
            watts = watts or self.leased(self.state.get(f.T_POINTS, point), last).connection
            beyond[point] = pos(4 * self.state.get(f.T_GREATEST, month, point).need - 105 * watts // 100)
        factor = share_line(lines.power_factor, {point: uses[point].energy for point in points})
        overrun = share_line(lines.overrun, beyond)
        for point in points:
            if self.is_inclusive(point, last):
                factor[point] = overrun[point] = 0
        return {
            point: (*uses[point], step_charge(terms.steps, uses[point].energy), factor[point], overrun[point])
            for point in points
        }

    def close_grid(self, month, resale, paid):
        """Drops what the close was made from, and keeps what the bill will be compared with."""
        for key in [key for key in self.state.rows[f.T_GRID_USES] if key[0] == month]:
            self.state.remove(f.T_GRID_USES, key)
        if resale is not None:
            self.state.put(f.T_RESALES, (month,), resale)
            for owner, amount in paid.items():
                self.state.put(f.T_RESALE_PARTS, (month, owner), f.RESALE_PART(amount, 0))
            if self.is_leased() and self.month_of(self.state.get(f.T_LEASE_RULES)) <= month:
                for (owner,), row in self.state.rows[f.T_RESOLD].items():
                    self.state.put(f.T_RESOLD_ENERGIES, (month, owner), row.energy)
        for table in (f.T_GRID_LINES, f.T_RESALES, f.T_RESALE_PARTS, f.T_RESOLD_ENERGIES):
            for key in [key for key in self.state.rows[table] if key[0] < month - 12]:
                self.state.remove(table, key)

    def resale_excess(self, month, bill):
        """What tenants paid beyond the cap: the park's fact and their parts, or None."""
        resale = self.state.get(f.T_RESALES, month)
        if resale is None or bill.imported == 0:
            return None

        def allowed_for(energy):
            product = (bill.amount + self.grid_lines(month).exports) * energy * (WHOLE + resale.cap)
            require(abs(product) < WIDE and fits(pos(product // (bill.imported * WHOLE))), 402)
            return pos(product // (bill.imported * WHOLE))

        allowed = allowed_for(resale.sold)
        weights = {who: pos(part.paid) for who, part in self.resale_parts(month)}
        paid = sum(weights.values())
        require(fits(paid), 402)
        for who, weight in weights.items():
            weights[who] = pos(weight - allowed_for(self.state.get(f.T_RESOLD_ENERGIES, month, who) or 0))
        excess = pos(paid - allowed)
        parts = market.share(excess, weights)
        if self.is_billing_month(month):
            parts = {who: market.to_fen(part) for who, part in parts.items()}
        parts = {who: part for who, part in parts.items() if part}
        return (f.RESALE_CAPPED, (month, resale.sold, paid, allowed, excess)), parts

    def resale_parts(self, month):
        """Participants' rows of a month."""
        rows = self.state.rows[f.T_RESALE_PARTS]
        return sorted((key[1], row) for key, row in rows.items() if key[0] == month)

    def note_repaid(self, month, parts, sign, reason):
        """Notes what participants got back, or that it was taken again; gives their facts."""
        for who, amount in parts.items():
            row = self.state.get(f.T_RESALE_PARTS, month, who)
            repaid = amount if sign > 0 else 0
            self.state.put(f.T_RESALE_PARTS, (month, who), row._replace(repaid=repaid))
        if self.is_billing_month(month):
            return [self.refund_note(who, month, -sign * amount, reason) for who, amount in sorted(parts.items())]
        return [(who, (f.RESALE_REPAID, (month, sign * amount))) for who, amount in sorted(parts.items())]
