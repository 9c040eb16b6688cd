#!/usr/bin/env python3
"""period_park.py OUT SEED: two months of a hand-read park under the newest edition.

The seed selects the reading day and the pool's setting. The round is spread over several days, a
meter is replaced, and a closing reading is corrected after the close. From seed 6 on, the meters
also get random values and amendments.
"""

import sys
from pathlib import Path
from typing import Any

from billing_park import FIRST, METERS, STEPS
from exports import write_export
from register_park import RegisterPark
from wattle_verify import formats as f
from wattle_verify.hand_read_pool import BOUNDED, EXCLUDED, UNBOUNDED
from wattle_verify.market import FEN
from wattle_verify.periods import EVERYONE, READING_RULE
from wattle_verify.recovery import EDITION
from wattle_verify.rules import DAY, QUARTER
from wattle_verify.solar_sharing import FEED_IN_PRICE

MAIN_EXPORT = 10
# The fact of a delivery under a solar contract.
SUPPLIED = ("billing", 11)
# The reading day, and the pool's setting in each month.
RULES = ((26, EXCLUDED, BOUNDED), (1, BOUNDED, EXCLUDED), (25, UNBOUNDED, EXCLUDED))


class PeriodPark(RegisterPark):
    def setup_of(self, number: int) -> Any:
        """Only the first month has sharp hours."""
        setup = super().setup_of(number)
        sharp = (0, 1 << self.ledger.month_of(FIRST) % 12, 15, 50, 58)
        return setup._replace(periodic=True, windows=(sharp, *setup.windows[1:]))

    def set_rule(self, signer: str, start: int, day: int, pool: int) -> None:
        content = f.READING_RULE.write((start, day, pool))
        self.say(signer, f.RECORD, ((EVERYONE, None), READING_RULE, content))

    def set_rules(self, day: int, first_pool: int, second_pool: int) -> None:
        second = self.ledger.month_first(FIRST)
        self.set_rule("registrar", FIRST, 3, UNBOUNDED)
        self.register(f.SET_EDITION, EDITION)
        self.set_rule("registrar", FIRST, day, first_pool)
        self.set_rule("registrar", second, day, second_pool)

        self.set_rule("treasurer", FIRST, 3, UNBOUNDED)
        for start, wrong_day in ((FIRST, 29), (FIRST - 1, 3), (second + 1, 3), (2 * FIRST, 3)):
            self.set_rule("registrar", start, wrong_day, UNBOUNDED)
        self.batch()

    def set_feed_in(self, signer: str, point: int, start: int, price: int | None) -> None:
        content = f.FEED_IN_PRICE.write((point, start, price, "the utility's price"))
        self.say(signer, f.RECORD, ((EVERYONE, None), FEED_IN_PRICE, content))

    def set_feed_in_prices(self) -> None:
        """The plant gets a backdated price for the oldest open month. The others are refused."""
        first = self.ledger.first_unfixed()
        self.set_feed_in("registrar", 2, first, self.rng.randrange(250_000, 400_000))
        self.set_feed_in("treasurer", 2, first, None)
        for point, start, price in ((9, first, 1), (2, first + 1, 1), (2, first, -1), (2, 0, 1)):
            self.set_feed_in("registrar", point, start, price)
        self.batch()

    def add_main_export(self) -> None:
        meter = (MAIN_EXPORT, f.EXPORT, self.public("main export"), FIRST, 0, 10**6)
        self.register(f.BACKDATE, (f.ACTION.write((f.REGISTER_BOUNDARY_METER, meter)), "survey"))
        setup = f.SETUP(None, None, None, True, None, ())
        self.register(f.AMEND_METER, (MAIN_EXPORT, FIRST, (1, 1), 10**6, setup, "survey"))

    def read_round(self, day: int) -> None:
        for number in METERS:
            self.read(number, day + self.rng.randrange(-DAY, DAY))
        self.say("main export", f.SUBMIT_BILLING_READS, [(day, (day - FIRST) * 9000, None)])
        self.batch()

    def close(self, month: int) -> None:
        for action in (f.APPROVE_MONTH, f.WITHDRAW_APPROVAL, f.APPROVE_MONTH):
            self.say("treasurer", action, month)
        self.batch()
        self.advance(self.interval() + 3 * DAY)
        while self.ledger.state.get(f.T_LOCK):
            self.say("treasurer", f.DEPOSIT, (1, FEN, ""))
            self.time += 1000
            self.batch()
            for table in (f.T_REPRICED, f.T_POOL_BOUND, f.T_FIRST_UNBILLED, f.T_FEED_IN_PRICES):
                self.counts["table", table] += bool(self.ledger.state.rows[table])

    def outwait_old_deadline(self) -> None:
        """Before edition 11, the month would lock during these hours of running time."""
        for _ in range(28 * 24):
            self.time += 4 * QUARTER
            self.say("treasurer", f.DEPOSIT, (1, FEN, ""))
            self.batch()
        assert not self.ledger.state.get(f.T_LOCK)

    def amend_after_close(self) -> None:
        [(at, register)] = self.ledger.before(5, self.ledger.first_unbilled(5))
        self.register(f.RESET_REGISTER, (5, at + 50, register + 49 * STEPS[5], register))
        self.register(f.CORRECT_READING, (5, at, register - 700, "typo"))
        self.read(5, at - 9)
        self.batch()

    def live_by_periods(self, seed: int) -> None:
        self.set_up()
        self.add_main_export()
        self.set_rules(*RULES[seed % len(RULES)])

        for place in range(2):
            last = self.ledger.month_first(self.ledger.first_unfixed()) - 1
            self.advance(last + 2 * DAY)
            self.set_feed_in_prices()
            day = self.ledger.closing_day(self.ledger.reading_rule(last), last)
            self.read_round(max(day, FIRST + DAY))
            for _ in range(20 if seed >= 6 else 0):
                self.act()
                self.batch()
            if place == 0 and seed == 0:
                self.outwait_old_deadline()
            self.close(self.ledger.month_of(last))
            self.amend_after_close()

        # A later batch ends the log with a seal.
        self.time += QUARTER
        self.register(f.LIFT_FREEZE, bytes(32))
        self.batch()


def main() -> None:
    out = Path(sys.argv[1])
    seed = int(sys.argv[2])
    park = PeriodPark(2 * seed, 1, False, FIRST)
    park.live_by_periods(seed)
    write_export(str(out / "export"), park.origin, park.leaves, park.voters(), park.time // 1000)
    (out / "policy").write_text(park.policy(), encoding="utf-8")

    tables = (f.T_REPRICED, f.T_POOL_BOUND, f.T_FIRST_UNBILLED, f.T_FEED_IN_PRICES)
    unused = [it for it in tables if not park.counts["table", it]]
    assert seed or not unused, f"seed 0 no longer exercises the tables {unused}"
    missing = [it for it in ("OrderClosed", "JointFilled", SUPPLIED) if not park.counts[it]]
    assert seed != 8 or not missing, f"seed 8 no longer has {missing}"


if __name__ == "__main__":
    main()
