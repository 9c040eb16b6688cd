"""The events of the billing rules (rules.md, section 27)."""

from bisect import bisect_left, bisect_right
from typing import TYPE_CHECKING, Any

from . import formats as f
from .certificates import month_number
from .metering import Contradiction, Segment, cumulative, largest_rise, segment_at
from .rules import DAY, MAX_RATIO, MAX_REGISTER, Refused, name_valid, require

LATEST = 2**64 - 1
ALL = slice(None)
LOOKBACK = 400 * DAY
CREDITS = (f.GENERATION, f.DISCHARGE, f.EXPORT)


def billing_fact(concerns: Any, number: int, *fields: Any) -> Any:
    return concerns, (f.BILLING_FACT, (number, fields))


def recent(first: int, last: int) -> range:
    return range(max(first, last - LOOKBACK), last + 1)


def direction(meter: Any) -> int:
    return -1 if meter.kind in CREDITS else 1


def depths(links: Any) -> dict[int, int]:
    """The number of meters above each sub-meter; more than three in a cycle."""
    found: dict[int, int] = {}
    for _ in range(4):
        for child, parent, _ in links:
            found[child] = max(found.get(child, 0), found.get(parent, 0) + 1)
    return found


def check_registers(*registers: int) -> None:
    require(all(0 <= register <= MAX_REGISTER for register in registers), 122)


def check_energy(meter: Any, energy: int) -> None:
    check_registers(energy)
    require(energy <= largest_rise(meter, 1), 304)


class LedgerPart:
    """A mixin that also uses the attributes of the ledger's other parts."""

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...


class Billing(LedgerPart):
    """Meter attributes, readings and corrections."""

    def is_billed(self, interval: int = LATEST) -> bool:
        row = self.state.get(f.T_BILLING)
        return row is not None and row.start <= interval

    def first_unfixed(self) -> Any:
        return self.state.get(f.T_BILLING).open

    def month_of(self, at: int) -> Any:
        return month_number(at, self.genesis.utc_offset)

    def owner(self, point: Any) -> Any:
        return None if point is None else self.state.get(f.T_POINTS, point).participant

    def is_active(self, point: int, at: int) -> bool:
        return self.state.get(f.T_POINTS, point).start <= at and not self.ended(point, at)

    def rows_of(
        self, table: int, number: int, first: int = 0, last: int = LATEST, part: slice = ALL
    ) -> list[tuple[int, Any]]:
        """A meter's rows as pairs of interval and value."""
        starts = self.state.starts.get((table, (number,)), [])
        places = range(bisect_left(starts, first), bisect_right(starts, last))[part]
        return [(starts[i], self.state.get(table, number, starts[i])) for i in places]

    def before(self, number: int, at: int, count: int = 1) -> list[tuple[int, Any]]:
        return self.rows_of(f.T_READINGS, number, 0, at - 1, slice(-count, None))

    def since(self, number: int, at: int) -> list[tuple[int, Any]]:
        return self.rows_of(f.T_READINGS, number, at, part=slice(1))

    def breaks_of(self, number: int) -> dict[int, Any]:
        return dict(self.rows_of(f.T_BREAKS, number))

    def check_chain(self, meter: Any, breaks: Any, chain: Any) -> None:
        segments = [Segment(-1, 0, (1, 1))]
        for at, row in sorted(breaks.items()):
            segments[-1].last = row.last
            segments.append(Segment(at, row.start, row.ratio))
        require(all(segment_at(segments, at).holds(register) for at, register in chain), 303)

        sums = [cumulative(segments, *read) for read in chain]
        starts = [at - self.possible_lead(meter.id, at) for at, _ in chain]
        steps = [(chain[i][0] - starts[i - 1], sums[i] - sums[i - 1]) for i in range(1, len(chain))]
        require(all(rise >= 0 for _, rise in steps), 303)
        require(all(rise <= largest_rise(meter, distance) for distance, rise in steps), 304)

    def known_meter(self, number: int) -> Any:
        require(self.meter(number) is not None, 109)
        return self.meter(number)

    def is_periodic(self, number: int, at: int) -> Any:
        setup = self.state.in_force(f.T_SETUPS, number, at)
        return setup is not None and setup.periodic

    def import_sign(self, meter: Any, point: int) -> int:
        row = self.state.get(f.T_POINTS, point)
        behind = row and row.metering == f.CONNECTION_METER and meter.kind < f.IMPORT
        return 0 if behind else direction(meter)

    def parent_meter(self, meter: Any, at: int) -> Any:
        setup = self.state.in_force(f.T_SETUPS, meter.id, at)
        if setup and self.import_sign(meter, self.measured_point(meter, at)):
            return self.state.get(f.T_METERS, setup.parent)
        return None

    def links(self) -> Any:
        return [
            (number, setup.parent, start)
            for (number, start), setup in sorted(self.state.rows[f.T_SETUPS].items())
            if setup.parent is not None
            and not self.rows_of(f.T_SETUPS, number, start + 1, self.first_unfixed())
        ]

    def check_setup(self, meter: Any, start: int, setup: Any) -> None:
        names = (setup.asset, setup.plant_code, setup.profile and setup.profile.name)
        require(all(name is None or name_valid(name) for name in names), 312)
        require(len(setup.windows) <= 64, 312)
        for band, months, days, begin, end in setup.windows:
            require(band < 5 and 0 < months < 4096 and 0 < days < 16 and begin < end <= 96, 312)
        if setup.parent is None:
            return
        parent = self.state.get(f.T_METERS, setup.parent)
        require(parent and parent.start <= start, 313)
        require(not self.state.get(f.T_BOUNDARY, meter.id), 313)
        require(parent.kind == f.IMPORT or (parent.kind == f.LOAD and direction(meter) > 0), 313)
        require(self.import_sign(meter, self.measured_point(meter, start)), 313)
        unfixed = self.first_unfixed()
        links = [it for it in self.links() if it[0] != meter.id or max(it[2], unfixed) < start]
        require(max(depths([*links, (meter.id, parent.id, start)]).values()) <= 3, 313)

    def check_room(self, meter: Any, point: int, start: int) -> Any:
        if not self.is_billed(start):
            return require(not self.kind_taken(meter.kind, point, start, besides=meter.id), 123)
        return require(len(self.meters_from(point, start) - {meter.id}) < 16, 314)

    def meters_from(self, point: int, start: int) -> set[int]:
        """The meters that measure a point at or after an interval."""
        found = set()
        for other in self.state.rows[f.T_METERS].values():
            first = max(start, other.start)
            later = [to for _, to in self.rows_of(f.T_ASSIGNMENTS, other.id, first + 1)]
            if point in (self.measured_point(other, first), *later):
                found.add(other.id)
        return found

    def install_meter(self, event: Any, record: Any, index: int, fields: Any) -> None:
        meter, ratio, setup = fields
        require(self.is_billed(meter.start), 310)
        require(all(1 <= part <= MAX_RATIO for part in ratio), 127)
        self.check_setup(meter, meter.start, setup)
        self.register_meter(event, record, index, meter)
        key = (meter.id, meter.start)
        if ratio != (1, 1):
            self.state.put(f.T_BREAKS, key, f.BREAK(meter.register, meter.register, ratio))
        self.state.put(f.T_SETUPS, key, setup)

    def amend_meter(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        number, start, ratio, rated, setup, reason = fields
        require(self.is_billed(start), 310)
        meter, now = self.known_meter(number)._replace(rated=rated), self.interval_now()
        self.check_text(reason)
        require(start >= meter.start, 302)
        require(start <= now + 62 * DAY, 205)
        self.check_open(start)
        require(rated > 0, 121)
        require(all(1 <= part <= MAX_RATIO for part in ratio), 127)
        self.check_setup(meter, start, setup)
        unbilled = self.first_unbilled(number) if start == self.first_unfixed() else start
        [(read_at, register)] = self.before(number, min(start, unbilled))
        breaks, first = self.breaks_of(number), start
        wrong = segment_at(self.segments(number), start).ratio
        if ratio != wrong:
            first = max([read_at + 1, *(at for at in breaks if at <= start)])
            require(self.is_billed(first), 310)
            breaks[first] = f.BREAK(register, register, ratio)
            for at, row in self.rows_of(f.T_BREAKS, number, first):
                if row.ratio != wrong:
                    break
                breaks[at] = row._replace(ratio=ratio)
        self.check_chain(meter, breaks, self.rows_of(f.T_READINGS, number, read_at))
        self.check_unfrozen(number, first)
        period = (first, max(now, start))
        points = self.affected(meter, *period)
        for at, row in breaks.items():
            self.state.put(f.T_BREAKS, (number, at), row)
        self.state.put(f.T_BOUNDARY if None in points else f.T_METERS, (number,), meter)
        self.amend_identifiers(number, start, setup)
        for at, _ in self.rows_of(f.T_SETUPS, number, start):
            self.state.drop(f.T_SETUPS, number, at)
        self.state.put(f.T_SETUPS, (number, start), setup)
        self.state.drop(f.T_RATES, number)
        self.update_rates(number)
        points |= self.affected(meter, *period)
        return self.notices(points, period, (1, (number, wrong, ratio)), index, reason)

    def affected(self, meter: Any, first: int, last: int) -> Any:
        if self.state.get(f.T_BOUNDARY, meter.id):
            return {None}
        return {
            self.measured_point(one, at)
            for at in recent(first, last)
            for one in filter(None, (meter, self.parent_meter(meter, at)))
        }

    def notices(self, points: Any, period: Any, change: Any, index: int, reason: str) -> Any:
        facts = []
        for point in sorted(points):
            bundles = (self.state.get(f.T_CERTIFICATES, at, point) for at in recent(*period))
            fact = (index, point, *period, change, sum(it[0] for it in bundles if it), reason)
            row = self.state.get(f.T_POINTS, point)
            facts.append((row and row.participant, (f.METERING_CORRECTED, fact)))
        return facts

    def set_demand(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        number, month, watts, reason = fields
        require(self.is_billed(self.interval_now()), 310)
        point = self.state.get(f.T_POINTS, number)
        require(point is not None, 108)
        self.check_text(reason)
        self.check_unlocked(month)
        active = [
            at
            for at in recent(max(self.first_unfixed(), point.start), self.interval_now())
            if month_number(at, self.genesis.utc_offset) == month and not self.ended(number, at)
        ]
        require(active and watts <= self.leased(point, active[0]).connection, 317)
        require(self.last_run_ahead(active[0]), 317)
        self.state.put(f.T_ENTERED_DEMANDS, (month, number), watts)
        return self.notices({number}, (active[0], active[-1]), (2, watts), index, reason)

    def detail(self, number: int, at: int) -> Any:
        return self.state.get(f.T_READS, number, at) or f.READ_DETAIL(None, False)

    def revised(self, number: int, at: int) -> Any:
        return self.state.get(f.T_REVISED, number, at) or f.REVISED(False, False)

    def displaceable(self, number: int, at: int) -> Any:
        is_open = self.detail(number, at).manual and self.is_unbilled(number, at)
        is_open = is_open and not self.precedes_closing(number, at)
        return is_open and at + 1 not in self.break_starts(number)

    def remove_register(self, number: int, at: int) -> None:
        self.state.drop(f.T_READINGS, number, at)
        self.state.drop(f.T_READS, number, at)

    def check_ended(self, meter: Any, at: int) -> None:
        require(at < self.interval_now(), 301)
        require(at >= meter.start, 302)

    def check_register_time(self, meter: Any, at: int) -> None:
        self.check_ended(meter, at)
        require(at < self.first_unfixed() or not self.precedes_closing(meter.id, at), 319)
        if not self.is_unbilled(meter.id, at):
            require(self.is_billed(at) and not self.since(meter.id, at), 306)
            later = self.rows_of(f.T_BILLED, meter.id, at + 1)
            require(all(row.peak is None for _, row in later), 306)
            energies = self.rows_of(f.T_ENERGIES, meter.id, at + 1)
            require(not any(self.is_locked(time) for time, _ in energies), 306)
        require(not self.revised(meter.id, at).register, 316)

    def record_register(self, meter: Any, at: int, register: int) -> None:
        number, new = meter.id, (at, register)
        check_registers(register)
        known = self.state.get(f.T_READINGS, number, at)
        if known != register:
            self.check_register_time(meter, at)
            if known is not None and not self.displaceable(number, at):
                require(not self.detail(number, at).manual, 305)
                raise Contradiction(f.FROZEN(number, at, known, register))
            displaced = []
            for beyond in (lambda t: self.before(number, t), lambda t: self.since(number, t + 1)):
                other = beyond(at)
                while other:
                    try:
                        self.check_chain(meter, self.breaks_of(number), sorted([new, *other]))
                        break
                    except Refused:
                        if not self.displaceable(number, other[0][0]):
                            raise
                    displaced.append(other[0][0])
                    other = beyond(other[0][0])
            for time in displaced:
                self.remove_register(number, time)
            self.state.put(f.T_READINGS, (number, at), register)
        if self.detail(number, at).manual:
            self.state.put(f.T_READS, (number, at), self.detail(number, at)._replace(manual=False))

    def record_read(self, number: int, at: int, register: int, bands: Any) -> None:
        require(self.is_billed(), 310)
        meter = self.known_meter(number)
        check_registers(register, *(bands or ()))
        known, manual = self.detail(number, at)
        total = self.state.get(f.T_READINGS, number, at)
        if total is not None:
            entered = manual or at < meter.start or self.revised(number, at).register
            require(total == register or not entered, 305)
            if known is not None:
                require(bands in (None, known), 305)
                return
            require(bands is None or not self.precedes_closing(number, at), 319)
        else:
            self.check_register_time(meter, at)
            self.check_register(meter, at, register)
            self.state.put(f.T_READINGS, (number, at), register)
            manual = self.is_billed(at)
        self.state.put(f.T_READS, (number, at), f.READ_DETAIL(bands, manual))

    def record_energy(self, number: int, at: int, energy: int) -> None:
        require(self.is_billed(at), 310)
        meter, known = self.known_meter(number), self.state.get(f.T_ENERGIES, number, at)
        if known != energy:
            self.check_ended(meter, at)
            self.check_open(at)
            self.check_unfrozen(number, at)
            require(not self.revised(number, at).energy, 316)
            require(known is None, 305)
            check_energy(meter, energy)
            self.state.put(f.T_ENERGIES, (number, at), energy)

    def revise_one(self, index: int, number: int, at: int, register: int, reason: str) -> Any:
        require(self.state.get(f.T_READINGS, number, at) is not None, 308)
        read = self.state.get(f.T_READS, number, at)
        lists = ([], [(at, register, read.bands)]) if read else ([(at, register)], [])
        energies = self.rows_of(f.T_ENERGIES, number, at, at) if self.last_run_ahead(at) else []
        return self.revise_readings(None, None, index, (number, at, at, *lists, energies, reason))

    def is_open(self, meter: Any, at: int) -> Any:
        return at >= meter.start and self.is_unbilled(meter.id, at)

    def check_revision(self, meter: Any, fields: Any) -> Any:
        """Returns the old, new and obsolete registers, and the new breaks."""
        number, first, last, registers, reads, energies, reason = fields
        require(self.is_billed(max(first, meter.start)), 310)
        self.check_text(reason)
        require(last < self.interval_now(), 301)
        self.check_unfrozen(number, first)
        new = sorted(tuple(item[:2]) for item in (*registers, *reads))
        for times in ([at for at, _ in new], [at for at, _ in energies]):
            require(times == sorted(set(times)), 315)
            require(first <= last and all(first <= at <= last for at in times), 315)
        check_registers(*dict(new).values(), *(band for read in reads for band in read[2] or ()))
        for _, energy in energies:
            check_energy(meter, energy)
        old = self.rows_of(f.T_READINGS, number, first, last)
        if not self.is_open(meter, first):
            require(first in dict(old) and first in dict(new), 306)
            require(first < max(self.first_unbilled(number), meter.start), 306)
            others = (*self.since(number, first + 1), *new[1:], *energies)
            require(all(self.is_open(meter, at) for at, _ in others), 306)
        breaks = self.breaks_of(number)
        for at, row in breaks.items():
            if row.last == row.start and (at - 1, row.last) in old:
                require(at - 1 in dict(new), 315)
                breaks[at] = f.BREAK(dict(new)[at - 1], dict(new)[at - 1], row.ratio)
        chain = new + self.since(number, last + 1)
        self.check_chain(meter, breaks, chain)
        try:
            self.check_chain(meter, breaks, self.before(number, first) + chain)
        except Refused:
            if self.is_open(meter, first) or self.rows_of(f.T_BILLED, number, 0, first):
                raise
            return old, new, self.rows_of(f.T_READINGS, number, 0, first - 1), breaks
        return old, new, [], breaks

    def revise_readings(self, event: Any, record: Any, index: int, fields: Any) -> Any:
        number, first, last, _, reads, energies, reason = fields
        meter, put = self.known_meter(number), self.state.put
        old, new, obsolete, breaks = self.check_revision(meter, fields)
        before = self.recorded_energy(number, first, last)
        gone = self.rows_of(f.T_ENERGIES, number, first, last)
        gone = [item for item in gone if self.is_open(meter, item[0])]
        for at, _ in old + obsolete:
            self.remove_register(number, at)
        for at, _ in (*gone, *energies):
            self.state.drop(f.T_ENERGIES, number, at)
            put(f.T_REVISED, (number, at), self.revised(number, at)._replace(energy=True))
        for at, _ in old + new:
            put(f.T_REVISED, (number, at), self.revised(number, at)._replace(register=True))
        for table, rows in (
            (f.T_BREAKS, breaks.items()),
            (f.T_READINGS, new),
            (f.T_READS, [(at, f.READ_DETAIL(bands, False)) for at, _, bands in reads]),
            (f.T_ENERGIES, energies),
        ):
            for at, row in rows:
                put(table, (number, at), row)
        self.state.drop(f.T_RATES, number)
        self.update_rates(number)
        counts = (len(old) + len(gone), len(new) + len(energies))
        change = (0, (number, *counts, before, self.recorded_energy(number, first, last)))
        if old or new:
            first = min([first, *dict(self.before(number, first))]) + 1
            last = max([first, last, *dict(self.since(number, last + 1))])
        return self.notices(self.affected(meter, first, last), (first, last), change, index, reason)

    def recorded_energy(self, number: int, first: int, last: int) -> Any:
        [(low, _)] = self.before(number, first) or self.since(number, first)
        [(high, _)] = self.before(number, last + 1)
        rest = self.rows_of(f.T_ENERGIES, number, max(first, high + 1), last)
        return self.advance_between(number, low, high) + sum(energy for _, energy in rest)
