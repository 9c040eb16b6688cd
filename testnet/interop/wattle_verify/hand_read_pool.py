"""What the estimated timing of hand-read energy may decide (rules.md, section 36)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart
from .market import energy_and_contract, pos

EXCLUDED, BOUNDED, UNBOUNDED = range(3)


class HandReadPool(LedgerPart):
    """Enrollment, the valley deduction and the bound on the pool."""

    def pool_setting(self, at: int) -> int:
        rule = self.reading_rule(at)
        return int(rule.pool) if rule else UNBOUNDED

    def periodic_meters(self, point: int, at: int) -> list[int]:
        return [
            meter.id
            for meter in self.state.rows[f.T_METERS].values()
            if self.is_periodic(meter.id, at)
            and self.occupant(meter, at) == point
            and self.import_sign(meter, point)
        ]

    def default_instruction(self, point: int, at: int) -> Any:
        usual = self.unsaid(point, at)
        is_excluded = self.pool_setting(at) == EXCLUDED and self.periodic_meters(point, at)
        return usual._replace(enrolled=False) if is_excluded else usual

    def lock_pool(self, first: int, last: int) -> None:
        state = self.state
        for (point,) in state.rows[f.T_POINTS]:
            times = self.occupancy(point, last)
            if meters := times and self.periodic_meters(point, times[-1]):
                is_hand_read = any(state.get(f.T_METER_PERIODS, it) for it in meters)
                has_chosen = any((point,) in state.rows[it] for it in (f.T_STANDING, f.T_SCHEDULES))
                row = f.PERIODIC_POINT(is_hand_read, not has_chosen, 0)
                state.put(f.T_PERIODIC_POINTS, (point,), row)

        has_register = any(it.kind == f.EXPORT for it in state.rows[f.T_BOUNDARY].values())
        exported = self.boundary(f.EXPORT, first, last)
        if has_register and self.exempt_points(first) and exported is not None:
            state.put(f.T_POOL_BOUND, (), f.POOL_BOUND(exported, 0))

    def final_enrollment(self, point: int, at: int, pinned: bool) -> bool:
        row = self.state.get(f.T_PERIODIC_POINTS, point)
        setting = self.pool_setting(at)
        if not row or setting == UNBOUNDED:
            return pinned
        if not row.follows_default and self.state.get(f.T_POINT_PINS, at, point):
            return pinned
        admits_estimates = setting == BOUNDED and self.state.get(f.T_POOL_BOUND)
        return bool(self.unsaid(point, at).enrolled and (admits_estimates or not row.hand_read))

    def exempt_points(self, at: int) -> set[int]:
        if self.pool_setting(at) == UNBOUNDED:
            return set()
        return {
            key[0] for key, row in self.state.rows[f.T_PERIODIC_POINTS].items() if row.hand_read
        }

    def pool_limit(self, at: int, inputs: Any, deliveries: Any) -> Any:
        if not (bound := self.state.get(f.T_POOL_BOUND)):
            return None
        surplus = {one.point: energy_and_contract(one)["surplus"] for one in inputs}
        enrolled = self.exempt_points(at) & {one.point for one in inputs if one.terms.enrolled}
        if not any(self.pool_setting(at) == BOUNDED or surplus[point] for point in enrolled):
            return None

        stayed = (
            sum(surplus.values()) * pos(bound.surplus - bound.exported) // max(1, bound.surplus)
        )
        return pos(stayed - sum(it.energy for it in deliveries))
