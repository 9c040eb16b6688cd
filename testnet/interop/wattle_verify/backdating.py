"""Changes that start in an open month (rules.md, section 28, "Backdating")."""

from typing import Any

from . import formats as f
from .billing import LedgerPart, billing_fact, recent
from .codec import Malformed, decode
from .rules import Refused, kind_of_day, local_year, require

NAMES = {
    f.SET_TARIFF: "set_tariff",
    f.SET_CALENDAR_TARIFF: "set_calendar_tariff",
    f.SET_CALENDAR: "set_calendar",
    f.SET_TERMS: "set_terms",
    f.SET_SPOT_TERMS: "set_spot_terms",
    f.SET_MONTH_CLOSE: "set_month_close",
    f.SET_CAPACITY: "set_capacity",
    f.SET_CONTRACT: "set_contract",
    f.SET_LEASE: "set_lease",
    f.SET_GRID_TERMS: "set_grid_terms",
    f.SET_BILLING_TERMS: "set_billing_terms",
    f.REGISTER_POINT: "register_point",
    f.REGISTER_METER: "register_meter",
    f.INSTALL_METER: "install_meter",
    f.REGISTER_BOUNDARY_METER: "register_boundary_meter",
    f.END_POINT: "end_point",
    f.ASSIGN_METER: "assign_meter",
}


class Backdating(LedgerPart):
    """Runs an action without its gate check."""

    backdating_reason = ""

    @property
    def is_backdating(self) -> bool:
        return bool(self.backdating_reason)

    def first_changed_day(self, calendar: Any, times: range) -> Any:
        offset = self.genesis.utc_offset
        year = (at for at in times if local_year(at, offset) == calendar.year)
        changed = (at for at in year if kind_of_day(at, offset, calendar) != self.day_kind(at))
        return next(changed, None)

    def check_calendar(self, calendar: Any, index: int) -> Any:
        """A calendar can reprice open days even without Backdate. Returns the facts."""
        if not self.is_billed():
            return []
        if lock := self.state.get(f.T_LOCK):
            last = max([lock.last, *(self.frozen(key[0]) for key in self.state.rows[f.T_CLOSING])])
            require(self.first_changed_day(calendar, recent(0, last)) is None, 319)
        start = self.first_changed_day(calendar, recent(self.first_unfixed(), self.next_gate - 1))
        return [] if start is None else self.backdated(index, f.SET_CALENDAR, start, {None})

    def backdated(self, index: int, number: int, start: int, points: Any) -> Any:
        change = (index, NAMES[number], start, max(start, self.next_gate - 1))
        return [
            billing_fact(self.owner(point), f.BACKDATED, *change, point, self.backdating_reason)
            for point in (sorted(points) if start < self.first_open_gate() else ())
        ]

    def scope(self, number: int, fields: Any) -> Any:
        """An action's start, the points that it affects and the meters whose occupant changes."""
        if number == f.REGISTER_POINT:
            return fields.start, {fields.id}, []
        if number in (f.REGISTER_METER, f.REGISTER_BOUNDARY_METER):
            return fields.start, {getattr(fields, "point", None)}, []
        if number == f.INSTALL_METER:
            meter, _, setup = fields
            parent = self.state.get(f.T_METERS, setup.parent) or meter
            return meter.start, {meter.point, self.measured_point(parent, meter.start)}, []
        if number == f.ASSIGN_METER:
            meter, (point, start) = self.state.get(f.T_METERS, fields[0]), fields[1:]
            return start, {point, meter and self.measured_point(meter, start)}, [fields[0]]
        if number == f.END_POINT:
            point, start = fields
            start = min(start, self.state.get(f.T_ENDS, point) or start)
            return start, {point}, self.meters_from(point, start)
        if number in (f.SET_CONTRACT, f.SET_LEASE):
            return fields[1], {fields[0]}, []
        return fields[number in (f.SET_TARIFF, f.SET_CALENDAR_TARIFF)], {None}, []

    def backdate(self, event: Any, record: Any, index: int, wrapper: Any) -> Any:
        encoded, reason = wrapper
        require(self.is_billed(), 310)
        self.check_text(reason)
        try:
            number, fields = decode(f.ACTION, encoded)
        except Malformed:
            raise Refused(320) from None
        require(number in NAMES and (number != f.SET_LEASE or self.is_leased()), 320)
        perform, self.backdating_reason = getattr(self, NAMES[number]), reason
        try:
            if number == f.SET_CALENDAR:
                return perform(event, record, index, fields)
            start, points, meters = self.scope(number, fields)
            require(self.is_billed(start), 310)
            self.check_open(start)
            for meter in meters:
                self.check_unfrozen(meter, start)
            perform(event, record, index, fields)
            for meter in meters:
                self.update_rates(meter)
            return self.backdated(index, number, start, points)
        finally:
            self.backdating_reason = ""
