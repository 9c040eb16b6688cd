#!/usr/bin/env python3
"""billing_park.py OUT SEED: writes the export of random billing events over two month closes.

The Python ledger computes every outcome and state root, and Wattle's verifier must reproduce them.
Odd seeds switch to the billing rules at a month's end. Multiples of three resell at the average
price, and multiples of four let a deadline pass.
"""

import sys
from pathlib import Path
from typing import Any

import billing_acts
from exports import write_export
from strange_park import START, TARIFF, Park
from wattle_verify import formats as f
from wattle_verify.certificates import month_number
from wattle_verify.rules import DAY, QUARTER

FIRST = START + 22 * DAY
# Point, kind and parent by meter. Point 4 succeeds point 3.
METERS = {
    1: (1, f.IMPORT, None),
    2: (1, f.EXPORT, None),
    3: (2, f.GENERATION, 1),
    4: (3, f.LOAD, 1),
    5: (2, f.LOAD, 4),
}
STEPS = {1: 30_000, 2: 2_000, 3: 16_000, 4: 12_000, 5: 3_000}


class BillingPark(Park):
    def founding_rules(self) -> tuple[int, ...]:
        return (f.FINAL_RUNS, f.CERTIFICATES, f.FAIRNESS)

    def next_of(self, *choices: Any) -> Any:
        self.counts["turns"] += 1
        return choices[(self.counts["turns"] - 1) % len(choices)]

    def setup_of(self, number: int) -> Any:
        rng = self.rng
        profile = f.PROFILE("any", *(tuple(rng.choices((0, 3, 90), k=24)) for _ in range(2)))
        windows = ((0, 128, 1, 70, 80), (1, 4095, 15, 32, 72), (3, 4095, 7, 0, 24))
        parent = METERS[number][2] if rng.random() < 0.8 else rng.choice((None, 1, 4, 5))
        return f.SETUP(
            f"no. {number}", None, parent, rng.random() < 0.7, rng.choice((None, profile)), windows
        )

    def register(self, action: int, fields: Any) -> None:
        self.say("registrar", action, fields)

    def set_up(self) -> None:
        start = self.ledger.month_first(FIRST) if self.seed % 2 else FIRST
        move = FIRST + self.rng.randrange(80, 400)
        for n in range(1, 5):
            begin = move + 20 if n == 4 else FIRST
            self.register(f.REGISTER_PARTICIPANT, (n, f"tenant {n}"))
            self.register(f.REGISTER_POINT, (n, n, 1, TARIFF, 400_000, 400_000, int(n == 1), begin))
            self.register(f.ADD_KEY, (self.public(f"tenant {n}"), (f.TENANT, n)))
            self.say("treasurer", f.SET_CREDIT_LIMIT, (n, 10**16))
        self.register(f.SET_MONTH_CLOSE, (FIRST, (40_000_000, 0, 1300, 1)))
        self.register(f.SET_GRID_TERMS, (FIRST, ((), 1000)))
        self.register(f.ACTIVATE_RULES, (f.MONTH_CLOSE, FIRST))
        self.register(f.ACTIVATE_RULES, (f.BILLING, start + 7))
        self.register(f.ACTIVATE_RULES, (f.BILLING, start))
        self.register(f.SET_BILLING_TERMS, (start, (400, 600, None)))
        main = (9, f.IMPORT, self.public("main meter"), FIRST + 9, 0, 10**6)
        self.register(f.REGISTER_BOUNDARY_METER, main)
        for n, (point, kind, _) in METERS.items():
            meter = (n, point, kind, self.public(f"meter {n}"), FIRST, 0, 400_000)
            self.register(f.INSTALL_METER, (meter, (n, 3), self.setup_of(n)))
            self.register(f.REGISTER_METER, meter)
            self.register(f.AMEND_METER, (n, start, (1, 1), 400_000, self.setup_of(n), "survey"))
            self.say(f"meter {n}", f.SUBMIT_BILLING_READS, [(FIRST - 1, 0, (0,) * 5)])
        self.register(f.END_POINT, (3, move))
        self.register(f.ASSIGN_METER, (4, 4, move))
        self.batch()

    def registers_of(self, number: int, times: range) -> Any:
        step = STEPS[number]
        return [(t, (t + 1 - FIRST) * step + self.rng.randrange(step + 300)) for t in times]

    def report(self) -> None:
        """All meters report on time, so that certificates are issued."""
        times = range(self.interval() - 8, self.interval())
        for n in METERS:
            self.say(f"meter {n}", f.SUBMIT_READINGS, self.registers_of(n, times))

    def approve(self) -> None:
        month = billing_acts.any_month(self)
        if self.seed % 3 == 0:
            billing_acts.average_price(self)
        for action in (f.APPROVE_MONTH, f.WITHDRAW_APPROVAL):
            if action == f.APPROVE_MONTH or not self.counts["approvals"] or self.is_idle():
                self.say("treasurer", action, month)
        self.counts["approvals"] += self.ledger.state.get(f.T_DEADLINES, month) is not None

    def is_idle(self) -> bool:
        """Whether the office leaves the month to its deadline."""
        return self.seed % 4 == 0 and not self.counts["MonthBalanced"]

    def act(self) -> None:
        rng = self.rng
        n, at = rng.randint(1, 5), self.interval() - rng.randrange(rng.choice((40, 300, 1200)))
        if rng.random() < 0.3 and (read := self.ledger.before(n, self.interval(), 3)):
            at = rng.choice(read)[0]
        times = range(at, max(at + 1, min(at + rng.choice((1, 3, 120)), self.interval())))
        step, registers = STEPS[n], self.registers_of(n, times)
        total = registers[0][1]
        reads = [(at, total, rng.choice((None, tuple(total // d for d in (9, 3, 4, 5, 50)))))]
        energies = [(t, rng.randrange(2 * step)) for t in times if rng.random() < 0.95]
        lists: Any = rng.choice(((registers, [], []), ([], reads, energies), ([], [], [])))
        ratio, rated = (rng.randint(2, 4), 3), rng.choice((5, 40)) * step
        month = month_number(at, self.genesis.utc_offset)
        actions = (
            (f"meter {n}", f.SUBMIT_READINGS, registers),
            (f"meter {n}", f.SUBMIT_BILLING_READS, reads),
            (f"meter {n}", f.SUBMIT_ENERGY, energies),
            ("registrar", f.REVISE_READINGS, (n, at, times[-1], *lists, "file")),
            ("registrar", f.CORRECT_READING, (n, at, total, "typo")),
            ("registrar", f.AMEND_METER, (n, at, ratio, rated, self.setup_of(n), "survey")),
            ("registrar", f.SET_RATIO, (n, at, total, ratio)),
            ("registrar", f.SET_DEMAND, (n, month, rng.randrange(450_000), "register")),
        )
        # Submitting right after a revision repeats its intervals.
        for action in rng.sample(actions, rng.choice((1, 1, 3))):
            self.say(*action)
        if self.ledger.is_frozen(self.public(f"meter {n}")):
            self.register(f.LIFT_FREEZE, self.public(f"meter {n}"))

    def live(self) -> None:
        self.set_up()
        acts: list[Any] = [billing_acts.backdate, billing_acts.accounts, billing_acts.contracts]
        acts += [billing_acts.trades, type(self).report, type(self).approve, type(self).act]
        remaining = 30
        while remaining:
            remaining -= self.counts["MonthBalanced"] >= 2
            if self.ledger.next_settlement + 20 > self.interval():
                is_closing = self.ledger.state.get(f.T_LOCK) and self.ledger.state.rows[f.T_LINES]
                self.time += (1 if is_closing else 4 if self.is_idle() else 14) * QUARTER
            for act in self.rng.choices(acts, (4, 3, 1, 1, 1, 2, 5), k=self.rng.randint(1, 2)):
                act(self)
            self.batch()
        self.time += QUARTER
        self.register(f.LIFT_FREEZE, bytes(32))
        self.batch()

    def unexercised(self) -> Any:
        """The billing actions that were never accepted and the billing facts never derived."""
        wanted = [("action", number) for number in range(f.AMEND_METER, f.RECORD_PARTY + 1)]
        wanted += [("billing", number) for number in range(f.LEASED)]
        return [it for it in (*wanted, "EstimateRepaid") if not self.counts[it]]


def main() -> None:
    out, park = Path(sys.argv[1]), BillingPark(int(sys.argv[2]), 1, False, FIRST)
    park.live()
    write_export(str(out / "export"), park.origin, park.leaves, park.voters(), park.time // 1000)
    (out / "policy").write_text(park.policy(), encoding="utf-8")
    print(dict(park.counts))
    assert not park.unexercised(), f"this seed does not exercise {park.unexercised()}"


if __name__ == "__main__":
    main()
