"""External identifiers of meters and plants (rules.md, section 32)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart
from .rules import name_valid, require, text_valid


class Identifiers(LedgerPart):
    """Histories that the registrar has replaced."""

    def set_identifiers(self, event: Any, record: Any, index: int, fields: Any) -> None:
        meter, kind, periods, reason = fields
        require(self.meter(meter) is not None, 109)
        self.check_text(reason)
        require(len(periods) <= 64, 326)
        end: Any = 0
        for name, start, until in periods:
            require(name_valid(name) and text_valid(name), 326)
            require(end is not None and end <= start and (until is None or start < until), 326)
            end = until
        self.state.put(f.T_IDENTIFIERS, (meter, kind), periods)

    def amend_identifiers(self, meter: int, start: int, setup: Any) -> None:
        old = self.state.in_force(f.T_SETUPS, meter, start) or (None, None)
        for kind, new in enumerate(setup[:2]):
            periods = self.state.get(f.T_IDENTIFIERS, meter, kind)
            if periods is None or new == old[kind]:
                continue
            kept = [(name, a, min(b or start, start)) for name, a, b in periods if a < start]
            if new is not None:
                continues = kept and (kept[-1][0], kept[-1][2]) == (new, start)
                kept.append((new, kept.pop()[1] if continues else start, None))
            self.state.put(f.T_IDENTIFIERS, (meter, kind), tuple(kept))
