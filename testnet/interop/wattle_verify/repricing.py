"""Monthly terms and the prices of final settlement (rules.md, section 28)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart
from .capacity import WHOLE
from .market import clamp
from .rules import MAX_PRICE, require

NO_TERMS = f.BILLING_TERMS(0, None, None)


class Repricing(LedgerPart):
    """Takes prices and tenancy from the registry instead of the gate."""

    def billing_terms(self, at: int) -> Any:
        return self.state.in_force(f.T_BILLING_TERMS, at) or NO_TERMS

    def set_billing_terms(self, event: Any, record: Any, index: int, fields: Any) -> None:
        start, terms = fields
        require(self.is_billed(start), 310)
        require(self.gate_open(start), 117)
        require(self.starts_billing_month(start), 321)
        provisional, uplift, ceiling = terms.average or (0, 0, 0)
        require(max(terms.loss_rate, terms.fee_vat or 0, uplift) <= WHOLE, 321)
        require(0 <= provisional <= ceiling <= MAX_PRICE, 321)
        self.check_pricing(f.T_BILLING_TERMS, start, terms)
        self.check_no_lease(f.T_BILLING_TERMS, start, lambda *_: terms.average is not None)
        self.state.put(f.T_BILLING_TERMS, (start,), terms)
        self.dearest.clear()

    def check_pricing(self, table: int, start: int, terms: Any) -> None:
        """With a new row, average and spot pricing never apply at once."""
        rows = {one: dict(self.state.rows[one]) for one in (f.T_BILLING_TERMS, f.T_SPOT_TERMS)}
        rows[table][(start,)] = terms
        monthly, spot = NO_TERMS, None
        for key in sorted(rows[f.T_BILLING_TERMS] | rows[f.T_SPOT_TERMS]):
            monthly = rows[f.T_BILLING_TERMS].get(key, monthly)
            spot = rows[f.T_SPOT_TERMS].get(key, spot)
            require(not (monthly.average and spot), 322)

    def average_price(self, at: int) -> Any:
        average = self.billing_terms(at).average
        bill = average and self.state.get(f.T_OPEN_BILLS, self.month_of(at))
        if not bill or not bill.imported:
            return average and average.provisional
        cost = bill.amount + self.grid_lines(self.month_of(at)).exports
        return clamp(cost * (WHOLE + average.uplift) // (bill.imported * WHOLE), 0, average.ceiling)

    def default_terms(self, point: Any, at: int) -> Any:
        return f.POINT_TERMS(point.building, self.retail(point, at), *self.unsaid(point.id, at))

    def pin_traders(self, at: int) -> None:
        """A backdated move-out leaves trades with a point that the gate did not pin."""
        state = self.state
        for (number,), point in state.rows[f.T_POINTS].items() if self.is_billed(at) else ():
            if state.get(f.T_POSITIONS, at, number) and not state.get(f.T_POINT_PINS, at, number):
                state.put(f.T_POINT_PINS, (at, number), self.default_terms(point, at))
                state.put(f.T_PARK_PINS, (at,), state.get(f.T_PARK_PINS, at) or self.terms_at(at))

    def final_prices(self, at: int) -> Any:
        """The park's prices, and the retail price of each tariff that an active point uses."""
        points = self.state.rows[f.T_POINTS].values()
        tariffs = {self.leased(it, at).tariff: it for it in points if self.is_active(it.id, at)}
        park, spot = self.terms_at(at), self.spot_at(at)
        if spot and (market := self.market_price(at)) is not None:
            market = clamp(market, spot.floor, spot.cap)
            park = self.follow(at, park, market)
            prices = {tariff: self.retail_by_market(at, tariff, market) for tariff in tariffs}
        elif (average := self.average_price(at)) is not None:
            prices = dict.fromkeys(tariffs, average)
        else:
            prices = {tariff: self.retail(point, at) for tariff, point in tariffs.items()}
        return self.limited(at, park, prices.values()) if prices else park, prices

    def reprice(self, at: int) -> Any:
        """The park's terms and those of each point in an interval's final settlement."""
        pinned, points = self.pinned_points(at), {}
        if not self.is_billed(at):
            park = self.state.get(f.T_PARK_PINS, at)
            for number, terms in pinned.items():
                park, points[number] = self.final_terms(at, number, park, terms)
            return park, points
        park, prices = self.final_prices(at)
        for (number,), point in sorted(self.state.rows[f.T_POINTS].items()):
            if number in pinned or self.is_active(number, at):
                terms = pinned.get(number) or self.default_terms(point, at)
                fallback = prices[min(prices)] if prices else terms.retail
                retail = prices.get(self.leased(point, at).tariff, fallback)
                enrolled = self.final_enrollment(number, at, terms.enrolled)
                points[number] = terms._replace(retail=retail, enrolled=enrolled)
        return park, points
