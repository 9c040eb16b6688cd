"""The amendments of edition 8 (rules.md, section 35)."""

from collections import Counter, defaultdict
from types import SimpleNamespace
from typing import Any

from . import formats as f
from .billing import LedgerPart, direction
from .billing_series import spread, spread_within
from .market import pos
from .rules import QUARTER


def runs(curves: list[Any], times: range) -> list[list[int]]:
    """The stretches in which some meter is free, none changes its payers, and not all are read."""
    found: list[list[int]] = []
    for at in times:
        if not any(at in curve.free for curve in curves):
            continue
        is_same = all(curve.payers.get(at) == curve.payers.get(at - 1) for curve in curves)
        is_unread = any(at - 1 in curve.unread for curve in curves)
        if not (found and found[-1][-1] == at - 1 and is_same and is_unread):
            found.append([])
        found[-1].append(at)
    return found


def fixed(curves: list[Any], at: int) -> int:
    return sum(curve.values[at] for curve in curves if at not in curve.free)


def gather(curve: Any, sources: list[int], weights: dict[int, int]) -> None:
    """Moves the energy of some intervals into those that have a weight."""
    if targets := sorted(weights):
        total, limits = sum(curve.values[at] for at in sources), [curve.rating] * len(targets)
        parts = spread_within(total, [weights[at] for at in targets], limits)
        curve.values.update(dict.fromkeys(sources, 0))
        curve.values.update({at: parts[index] for index, at in enumerate(targets)})


def separate(run: list[int], imports: list[Any], exports: list[Any], supply: Any) -> None:
    if not any(supply[at] > 0 for at in run):
        supply = {at: 2 * sum(curve.values[at] for curve in exports) for at in run}
    order = sorted((at for at in run if not fixed(imports, at)), key=lambda at: -supply[at])
    spare = {at: supply[at] - fixed(exports, at) for at in run}
    exporting = {at for at in run if fixed(exports, at)}
    headroom: Counter[Any] = Counter()
    members = defaultdict(list)
    for place, curve in enumerate(imports):
        for at in (at for at in run if at in curve.free):
            members[place, curve.bands[at]].append(at)
            headroom[place, curve.bands[at]] += curve.rating * (at not in exporting)
            headroom[place, curve.bands[at]] -= curve.values[at]
    for export in exports:
        free, placed = [at for at in run if at in export.free], {}
        left = sum(export.values[at] for at in free)
        for at in (at for at in order if at in export.free):
            energy = min(left, spare[at], export.rating)
            needs = {
                (place, curve.bands[at]): curve.rating
                for place, curve in enumerate(imports)
                if at in curve.free and at not in exporting
            }
            if energy > 0 and all(headroom[band] >= need for band, need in needs.items()):
                headroom.subtract(needs)
                exporting.add(at)
                placed[at], spare[at], left = energy, spare[at] - energy, left - energy
        gather(export, free, placed)
    for (place, _), times in members.items():
        if exporting.intersection(times):
            values = imports[place].values
            gather(imports[place], times, {at: values[at] for at in times if at not in exporting})


class RegisterRules(LedgerPart):
    """Two-way points, bands without hours, estimated demand and payouts to sellers."""

    def closes_by_registers(self) -> bool:
        start, first = self.state.get(f.T_REGISTERS_FROM), self.first_unfixed()
        return bool(self.is_leased(first) and start is not None and start <= first)

    def priced_band(self, band: int, hours: set[int]) -> int:
        if not self.closes_by_registers():
            return band
        return min(hours, key=lambda it: (abs(it - band), abs(it - 2), -it), default=band)

    def estimates_demand(self, point: int) -> bool:
        entered = self.state.get(f.T_ENTERED_DEMANDS, self.month_of(self.first_unfixed()), point)
        return entered is None and self.closes_by_registers()

    def payable(self, participant: int) -> Any:
        account = self.state.get(f.T_ACCOUNTS, (f.A_PARTICIPANT, participant))
        free, now = account.balance - account.reserved, self.time // QUARTER
        is_seller = any(
            meter.kind in (f.GENERATION, f.EXPORT)
            and self.owner(self.measured_point(meter, now)) == participant
            for meter in self.state.rows[f.T_METERS].values()
        )
        if (self.state.get(f.T_EDITION) or 0) < 8 or not is_seller:
            return free
        months = self.state.rows[f.T_PARTICIPANT_MONTHS].items()
        billed = account.balance - sum(sum(row[0]) for key, row in months if key[1] == participant)
        return max(free, min(billed, free + account.credit) if account.reserved else billed)

    def await_separation(self, meter: Any, point: int, depth: int) -> None:
        if meter.kind == f.EXPORT and self.closes_by_registers():
            earlier = self.state.get(f.T_UNSEPARATED, point) or 0
            self.state.put(f.T_UNSEPARATED, (point,), max(depth, earlier))

    def curves(self, kind: int, point: int, times: range) -> list[Any]:
        """The meters of one kind that count for a point, by ID."""
        found = []
        for (number,), meter in sorted(self.state.rows[f.T_METERS].items()):
            closing = self.state.get(f.T_CLOSING, number)
            if meter.kind != kind or closing is None:
                continue
            curve = SimpleNamespace(meter=meter, rating=closing.rated // 4, free=set(), payers={})
            curve.values, curve.unread = dict.fromkeys(times, 0), set()
            is_gathered = self.begin_meter_month(meter, self.state.get(f.T_LOCK).last).is_gathered
            for at in (at for at in times if meter.start <= at):
                occupant, parent = self.occupant(meter, at), self.parent_meter(meter, at)
                above = parent and (parent.id, self.occupant(parent, at))
                is_behind = kind == f.GENERATION and above and above[1] == point
                if occupant is None or (occupant != point and not is_behind):
                    continue
                measured = self.measured_at_lock(number, at)
                energy, actual = self.state.get(f.T_FIXED, number, at) or (measured or 0, True)
                curve.values[at], curve.payers[at] = energy, (occupant, above)
                if (measured is None or is_gathered) and not actual:
                    curve.free.add(at)
                    is_read = self.state.get(f.T_READINGS, number, at) is not None
                    if is_gathered or at > closing.register or not is_read:
                        curve.unread.add(at)
            found.append(curve)
        return found

    def store_curve(self, curve: Any) -> None:
        state, number = self.state, curve.meter.id
        for at in sorted(curve.free):
            change = curve.values[at] - state.get(f.T_FIXED, number, at)[0]
            state.put(f.T_FIXED, (number, at), (curve.values[at], False))
            if above := curve.payers[at][1]:
                net, *rest = state.get(f.T_DEDUCTED, above[0], at)
                net += direction(curve.meter) * change
                state.put(f.T_DEDUCTED, (above[0], at), (net, *rest))

    def tariff_price(self, point: int, at: int) -> Any:
        row = self.state.get(f.T_POINTS, point)
        return self.retail(row, at) if self.spot_at(at) is None else None

    def price_band(self, meter: Any, point: int, at: int) -> Any:
        return self.weight_and_band(meter, at)[1], self.tariff_price(point, at)

    def scaled_together(self, point: int, month: Any, clipped: list[int]) -> list[list[int]]:
        """The groups of a parent's clipped intervals that each keep their total."""
        if not self.closes_by_registers() or not any(it.estimated for it in month.values()):
            return [clipped]
        groups: dict[Any, list[int]] = {}
        for at in clipped:
            groups.setdefault(self.tariff_price(point, at), []).append(at)
        fits = all(sum(month[at].own for at in group) >= 0 for group in groups.values())
        return list(groups.values()) if fits else [clipped]

    def separate_point(self, point: int, last: int) -> None:
        self.state.remove(f.T_UNSEPARATED, (point,))
        times, supply = self.occupancy(point, last), {}
        imports, exports = (self.curves(kind, point, times) for kind in (f.IMPORT, f.EXPORT))
        for curve in imports:
            curve.bands = {at: self.price_band(curve.meter, point, at) for at in curve.free}
        for at in times:
            sums = self.final_sums(point, at)
            deducted = sums.kinds[f.IMPORT] - sums.kinds[f.EXPORT] - sums.own
            supply[at] = sums.kinds[f.GENERATION] - deducted
        for run in runs(imports + exports, times):
            separate(run, imports, exports, supply)
        for curve in imports + exports:
            self.store_curve(curve)
        for plant in self.curves(f.GENERATION, point, times):
            for run in runs([plant], times):
                self.cover_exports(plant, point, run)
            self.store_curve(plant)

    def cover_exports(self, plant: Any, point: int, run: list[int]) -> None:
        missing, spare = [], []
        for at in run:
            sums = self.final_sums(point, at)
            load = sums.own + sums.kinds[f.GENERATION] + sums.kinds[f.DISCHARGE]
            missing.append(pos(-load))
            spare.append(min(pos(load), plant.values[at]))
        moved = min(sum(missing), sum(spare))
        more, less = spread(moved, missing), spread(moved, spare)
        for index, at in enumerate(run):
            plant.values[at] += more[index] - less[index]
