"""One meter's energy under the billing rules (rules.md, section 27, "Estimates")."""

from types import SimpleNamespace
from typing import Any

from . import formats as f
from .billing import CREDITS, LATEST, LOOKBACK, LedgerPart, recent
from .certificates import month_number
from .rules import DAY, WORKDAY, WORKED_WEEKEND, kind_of_day, local_month_and_quarter, local_year


def spread(total: int, weights: list[int]) -> list[int]:
    """Proportional parts by rounded running totals; equal parts if no weight is positive."""
    weights = weights if any(weights) else [1] * len(weights)
    parts, running, whole = [], 0, sum(weights)
    for weight in weights:
        parts.append(total * (running + weight) // whole - total * running // whole)
        running += weight
    return parts


def spread_within(total: int, weights: list[int], limits: list[int]) -> list[int]:
    parts = list(map(min, spread(total, weights), limits))
    for least in (1, 0):
        room = [(limits[i] - part) * (weights[i] >= least) for i, part in enumerate(parts)]
        more = spread(min(total - sum(parts), sum(room)), room)
        parts = [part + more[i] for i, part in enumerate(parts)]
    return [parts[i] + more for i, more in enumerate(spread(total - sum(parts), limits))]


class BillingSeries(LedgerPart):
    """Profiles, history, rates and reading periods."""

    def occupant(self, meter: Any, at: int) -> Any:
        point = self.state.get(f.T_POINTS, self.measured_point(meter, at))
        return point.id if point.start <= at and not self.ended(point.id, at) else None

    def measured(self, number: int, at: int) -> Any:
        energy = self.actual_energy(number, at)
        return self.state.get(f.T_ENERGIES, number, at) if energy is None else energy

    def day_kind(self, at: int) -> Any:
        offset = self.genesis.utc_offset
        return kind_of_day(at, offset, self.state.get(f.T_CALENDARS, local_year(at, offset)))

    def is_workday(self, at: int) -> bool:
        return self.day_kind(at) in (WORKDAY, WORKED_WEEKEND)

    def weight_and_band(self, meter: Any, at: int, version: Any = None) -> tuple[int, int]:
        month, quarter = local_month_and_quarter(at, self.genesis.utc_offset)
        start = self.state.get(f.T_BILLING).start
        setup = self.state.in_force(f.T_SETUPS, meter.id, version or max(at, start))
        weight = 48 * (28 <= quarter < 68) if meter.kind == f.GENERATION else 20
        if setup and setup.profile:
            weight = setup.profile[1 if self.is_workday(at) else 2][quarter // 4]
        for band, months, days, begin, end in setup.windows if setup else ():
            if begin <= quarter < end and months >> month & 1 and days >> self.day_kind(at) & 1:
                return weight, band
        return weight, 2

    def usual(self, meter: Any, at: int, start: int) -> Any:
        wanted, values = (self.is_workday(at), self.occupant(meter, at)), []
        for t in range(start - 28 * DAY + (at - start) % DAY, start, DAY):
            if self.state.get(f.T_READINGS, meter.id, t) is None:
                energy = self.state.get(f.T_ENERGIES, meter.id, t)
            else:
                energy = self.measured(meter.id, t)
            if energy is not None and (self.is_workday(t), self.occupant(meter, t)) == wanted:
                values.append(energy)
        return sum(values) // len(values) if values else None

    def forecast(self, meter: Any, at: int, usual: Any) -> Any:
        point, rates = self.occupant(meter, at), self.state.get(f.T_RATES, meter.id)
        rates = rates if rates and rates.point == point else None
        fresh = rates and at <= rates.read_at + 7 * DAY and self.is_periodic(meter.id, at)
        if point is None or (meter.kind in CREDITS and not fresh):
            return 0
        if usual is None and rates:
            weight, band = self.weight_and_band(meter, at)
            energy, weights = rates.bands[band]
            usual = weights and energy * weight // weights
        return min(usual or 0, meter.rated // 4)

    def advance_between(self, number: int, low: int, high: int) -> Any:
        return self.cumulative_at(number, high) - self.cumulative_at(number, low)

    def band_advances(self, number: int, low: int, high: int) -> Any:
        opening, closing = self.detail(number, low).bands, self.detail(number, high).bands
        breaks = self.rows_of(f.T_BREAKS, number, low + 1, high)
        if not opening or not closing or any(row.last != row.start for _, row in breaks):
            return None
        advances = [closing[band] - opening[band] for band in range(5)]
        if min(advances) < 0 or not any(advances):
            return None
        return spread(self.advance_between(number, low, high), advances)

    def update_rates(self, number: int) -> None:
        meter, latest = self.state.get(f.T_METERS, number), self.before(number, LATEST, 2)
        low, high, weights = latest[0][0], latest[-1][0], [0] * 5
        if not meter or not DAY <= high - low <= LOOKBACK:
            return
        for at in range(low + 1 - self.likely_lead(meter, low + 1, high), high + 1):
            weight, band = self.weight_and_band(meter, at)
            weights[band] += weight * (self.occupant(meter, max(at, low + 1)) is not None)
        total = self.advance_between(number, low, high)
        bands, advances = [(total, sum(weights))] * 5, self.band_advances(number, low, high)
        used = [band for band in range(5) if advances and weights[band]]
        for i, energy in enumerate(spread(total, [advances[band] for band in used])):
            bands[used[i]] = (energy, weights[used[i]])
        row = f.RATES(high, self.measured_point(meter, high), tuple(bands))
        self.state.put(f.T_RATES, (number,), row)

    def inherited(self, meter: Any, first: int) -> Any:
        start, unfixed = self.state.get(f.T_BILLING)[:2]
        old = recent(max(first, self.fair_from()), start - 1) if start == unfixed else ()
        times = [at for at in old if self.occupant(meter, at) is not None]
        advance, rows = self.state.get(f.T_ADVANCES, meter.id), []
        total = advance.energy if advance and advance.since + 1 == first else 0
        for i, energy in enumerate(spread(total, [1] * len(times))):
            at, point = times[i], self.occupant(meter, times[i])
            price = advance.value // total if total else self.grid_price(meter.kind, point, at)
            rows.append((at, f.BILLED(energy, 0, None, ((point, price), None))))
        return rows

    def slots(self, meter: Any, first: int, last: int, downstream: dict[int, int]) -> Any:
        rows = self.inherited(meter, first) + self.rows_of(f.T_BILLED, meter.id, first, last)
        rows += [(at, None) for at in range(max(first, self.first_unbilled(meter.id)), last + 1)]
        starts: dict[Any, int]
        slots, starts, means = [], {}, {}
        for at, billed in rows:
            point = self.occupant(meter, at)
            peak = billed.peak if billed else self.measured(meter.id, at)
            known = max(0, downstream.get(at, 0)) if peak is None else peak
            slot = SimpleNamespace(at=at, billed=billed, peak=peak, actual=peak is not None)
            slot.energy = slot.known = billed.known if billed else known
            slot.weight, slot.band = self.weight_and_band(meter, at)
            slot.gap, slot.usual = peak is None and point is not None, billed and billed.energy
            slot.part = (month_number(at, self.genesis.utc_offset), self.is_billed(at), point)
            if slot.gap and not billed:
                key = (starts.setdefault(slot.part, at), self.is_workday(at), at % DAY)
                if key not in means:
                    means[key] = self.usual(meter, at, key[0])
                slot.usual = means[key]
            if billed or point is not None or slot.actual or known:
                slots.append(slot)
        return slots

    def open_period(self, meter: Any, low: int, last: int, downstream: dict[int, int]) -> Any:
        slots = self.slots(meter, low + 1, last, downstream)
        for slot in slots:
            if slot.billed:
                slot.energy = slot.billed.energy
            elif slot.gap:
                slot.energy = max(slot.known, self.forecast(meter, slot.at, slot.usual))
        return slots

    def band_weights(self, meter: Any, slots: Any, low: int, high: int) -> Any:
        reads = self.rows_of(f.T_READS, meter.id, low - 32 * DAY, high + 32 * DAY)
        opening = max((at for at, read in reads if read.bands and at <= low), default=low)
        closing = min((at for at, read in reads if read.bands and at >= high), default=high)
        advances = self.band_advances(meter.id, opening, closing)
        if advances is None:
            return None
        left, inside, outside, hours = [0] * 5, [0] * 5, [0] * 5, {slot.band for slot in slots}
        for slot in slots:
            left[slot.band] -= slot.known
            inside[slot.band] += slot.gap
        for at in (*range(opening + 1, low + 1), *range(high + 1, closing + 1)):
            band, energy = self.weight_and_band(meter, at)[1], self.measured(meter.id, at)
            left[band] -= energy or 0
            outside[band] += energy is None and self.occupant(meter, at) is not None
            if energy is not None or self.occupant(meter, at) is not None:
                hours.add(band)
        for band, advance in enumerate(advances):
            left[self.priced_band(band, hours)] += advance
        weights = [max(0, left[b]) * inside[b] // max(1, inside[b] + outside[b]) for b in range(5)]
        return weights if any(weights) else None

    def read_period(self, meter: Any, low: int, high: int, downstream: dict[int, int]) -> Any:
        slots = self.slots(meter, low + 1, high, downstream)
        total = self.advance_between(meter.id, low, high)
        total = total * (high - max(low, self.fair_from() - 1)) // (high - low)
        gaps, limit = [slot for slot in slots if slot.gap], meter.rated // 4
        rest = max(0, total - sum(slot.known for slot in slots))
        if peak := max((slot.peak or 0 for slot in slots), default=0):
            rest, limit = min(rest, sum(max(0, peak - it.known) for it in gaps)), min(limit, peak)
        by_band = self.band_weights(meter, slots, low, high)
        for band, quantity in enumerate(spread(rest, by_band or [1])):
            own = [slot for slot in gaps if not by_band or slot.band == band]
            keys = sorted({slot.part for slot in own})
            parts = [[slot for slot in own if slot.part == key] for key in keys]
            weights = [sum(slot.weight for slot in part) for part in parts]
            shares = spread(quantity, weights if any(weights) else list(map(len, parts)))
            for index, part in enumerate(parts):
                shape = [max(0, it.usual - it.known) for it in part if it.usual is not None]
                if len(shape) < len(part) or not any(shape):
                    shape = [slot.weight for slot in part]
                limits = [max(0, limit - slot.known) for slot in part]
                for i, energy in enumerate(spread_within(shares[index], shape, limits)):
                    part[i].energy += energy
        values = [slot.energy for slot in slots]
        is_close = abs(total - sum(values)) * 100 <= 2 * sum(values)
        for i, energy in enumerate(spread(total, values)):
            slots[i].energy, slots[i].actual = energy, slots[i].actual and is_close
        return slots
