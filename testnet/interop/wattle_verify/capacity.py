"""What a park's connection costs, who bears it, and how green energy is traced (rules.md, sections 18 and 26)."""

from . import formats as f
from . import market
from .certificates import month_number
from .market import fits, pos
from .rules import MAX_PRICE, require

MAX_CAPACITY_PRICE = 10**9
MAX_OWN_POINTS = 1_000
HOURS = 730
WHOLE = 10_000
UNLET = -1  # sorts before every point


def monthly_bill(prices):
    """What the connection costs, in nCNY."""
    return prices.connected * (prices.capacity + prices.grid_fee * prices.load_factor * HOURS // WHOLE)


class Capacity:
    """The part of the ledger that shares the bill of the connection."""

    def set_capacity(self, event, record, index, fields):
        start, prices = fields
        require(self.gate_open(start), 117)
        if prices is not None:
            require(prices.connected > 0 and 0 <= prices.capacity <= MAX_CAPACITY_PRICE, 146)
            require(0 <= prices.grid_fee <= MAX_PRICE and prices.load_factor <= WHOLE, 146)
            require(fits(monthly_bill(prices)), 146)
            self.check_no_lease(f.T_CAPACITY, start, self.excludes_capacity)
        self.state.put(f.T_CAPACITY, (start,), prices)

    def set_contract(self, event, record, index, fields):
        number, start, watts = fields
        point = self.state.get(f.T_POINTS, number)
        require(point is not None, 108)
        require(self.gate_open(start), 117)
        require(watts > 0, 121)
        offset = self.genesis.utc_offset
        month = month_number(start, offset)
        if start != point.start:
            require(start > point.start and month_number(start - 1, offset) != month, 147)
        require(self.state.at_or_after(f.T_CONTRACTS, number, start + 1) is None, 147)
        before = self.state.row_in_force(f.T_CONTRACTS, number, start - 1)
        if before is not None and watts < before[1]:
            require(month_number(before[0], offset) <= month - 12, 147)
        self.state.put(f.T_CONTRACTS, (number, start), watts)

    def set_trace(self, event, record, index, fields):
        start, terms = fields
        require(self.gate_open(start), 117)
        own = terms.own
        require(1 <= terms.yield_bp <= WHOLE and len(own) <= MAX_OWN_POINTS, 148)
        require(all(a < b for a, b in zip(own, own[1:])), 148)
        require(all(self.state.get(f.T_POINTS, point) is not None for point in own), 148)
        self.state.put(f.T_TRACE_TERMS, (start,), terms)

    def share_capacity(self, prices, first, last, points):
        """The bill of a month, its part that nobody is charged, and the others by point."""
        bill = monthly_bill(prices)
        month = month_number(last, self.genesis.utc_offset)
        length = self.month_length(last) if self.is_billed(last) else last + 1 - first
        left, weights = prices.connected * length, {}
        for number in points:
            point = self.state.get(f.T_POINTS, number)
            end = self.state.get(f.T_ENDS, number)
            until = last + 1 if end is None else min(end, last + 1)
            intervals = pos(until - max(first, point.start))
            watts = self.state.in_force(f.T_CONTRACTS, number, last) or self.leased(point, last).connection
            beyond = pos(4 * self.state.get(f.T_GREATEST, month, number).need - 105 * watts // 100)
            weights[number] = intervals * (watts + 3 * beyond)
            left -= intervals * watts
        weights[UNLET] = pos(left)
        parts = market.share(bill, weights)
        unlet = parts.pop(UNLET)
        for number in points:
            if self.is_inclusive(number, last):
                unlet, parts[number] = unlet + parts[number], 0
        return bill, unlet if any(weights.values()) else bill, parts
