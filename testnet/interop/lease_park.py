#!/usr/bin/env python3
"""lease_park.py OUT SEED: a park of billing_park.py under the lease rules.

Even seeds are founded with billing, and odd seeds activate both rule sets at a month's end.
"""

import sys
from pathlib import Path
from typing import Any

import billing_acts
from billing_park import FIRST, BillingPark
from exports import write_export
from strange_park import TARIFF
from wattle_verify import formats as f
from wattle_verify.bills import Line
from wattle_verify.market import FEN
from wattle_verify.rules import DAY

RARE_TABLES = (f.T_RESOLD_ENERGIES, f.T_REVISIONS, f.T_SUPERSEDED)


class LeasePark(BillingPark):
    def make_genesis(self) -> Any:
        # The retail price is often below this feed-in price.
        genesis = super().make_genesis()._replace(terms=f.TERMS(600_000, 300_000, 50_000))
        if self.seed % 2:
            return genesis
        rules = tuple(sorted((*genesis.rules, f.MONTH_CLOSE, f.BILLING, f.LEASES)))
        return genesis._replace(version=2, rules=rules, billing=((0, "landlord"), (0, FEN, 1300)))

    def set_up(self) -> None:
        super().set_up()
        start = self.ledger.state.get(f.T_BILLING).start
        self.register(f.BACKDATE, (f.ACTION.write((f.SET_LEASE, (1, start, None))), "too early"))
        self.register(f.ACTIVATE_RULES, (f.LEASES, start + 7))
        self.register(f.ACTIVATE_RULES, (f.LEASES, start))
        self.register(
            f.ACTIVATE_RULES, (f.JOINT_AUCTION, self.ledger.first_of_day(FIRST + 3 * DAY))
        )
        self.batch()

    def lease(self) -> None:
        rng, ledger = self.rng, self.ledger
        terms = (rng.choice((None, rng.randrange(limit))) for limit in (10**8, 10**11, 900))
        demand, *others = terms
        tariff, rating = rng.choice((TARIFF, TARIFF + 1, TARIFF + 1, 9)), rng.randrange(8) * 70_000
        lease = (tariff, rating, 0 if demand and demand % 2 else demand, *others)
        first = ledger.first_unfixed()
        start = rng.choice((first, first, ledger.month_first(self.interval()), self.interval() + 5))
        action = (f.SET_LEASE, (rng.randint(1, 5), start, rng.choice((None, lease, lease, lease))))
        self.register(*action)
        self.register(f.BACKDATE, (f.ACTION.write(action), "signed lease"))

    def deposit(self) -> None:
        rng = self.rng
        transfer = (rng.randint(1, 2), FEN, rng.choice(("no. 1", "no. 1 @2026-07-01", "no. 2")))
        for _ in range(2):
            self.say("treasurer", f.DEPOSIT, transfer)
        entry = rng.choice([key[1] for key in self.ledger.state.rows[f.T_RECENT_DEPOSITS]] or [0])
        reference = rng.choice((transfer[2], f"reversal of entry {entry} @2026-07-01"))
        self.say("treasurer", f.REVERSE_PAYMENT, (rng.randint(1, 2), FEN, reference))

    def revise(self) -> None:
        rng, start = self.rng, self.interval() + self.rng.randrange(-60, 10)
        buyers = [(point, 1) for point in (1, 3, 4) if rng.random() < 0.6]
        terms = (0, rng.randrange(2), (0, self.price()), rng.choice((None, None, 10_000)))
        self.say("tenant 2", f.OFFER_SUPPLY, (2, buyers, start, start + rng.randrange(DAY), *terms))
        self.batch()
        latest = max(self.ledger.state.rows[f.T_SUPPLIES], default=(0,))[0]
        for signer in rng.sample(("registrar", "tenant 1", "tenant 3", "tenant 4"), 4):
            self.say(signer, f.ACCEPT_SUPPLY, latest)
        for (number,) in self.ledger.state.rows[f.T_REVISIONS]:
            self.say("tenant 2", f.END_SUPPLY, (number, 2))

    def compete(self) -> None:
        """Books that are only partly filled, at the gate or a day ahead."""
        rng, at = self.rng, self.interval() + self.rng.choice((3, 20, 170))
        for point in range(1, 5):
            side = rng.randrange(2)
            limit = rng.randrange(400_000, 700_000) + (200_000 if side == f.BUY else 0)
            order = (point, at, side, rng.randint(1, 9_000), limit)
            if rng.random() < 0.25:
                self.say(f"tenant {point}", f.PLACE_ORDERS_WITH, [(order, order[3])])
            else:
                self.say(f"tenant {point}", f.PLACE_ORDERS, [order])

    def act(self) -> None:
        self.rng.choice((self.lease, self.deposit, self.revise, self.compete, self.compete))()
        super().act()
        rows = self.ledger.state.rows
        self.counts.update(("table", table) for table in RARE_TABLES if rows[table])
        self.counts["valley"] += any(key[1] == Line.VALLEY_DEDUCTION for key in rows[f.T_LINES])

    def approve(self) -> None:
        # The first approval leaves a month under edition 6, and the second follows edition 7.
        if self.counts["approvals"]:
            self.register(f.SET_EDITION, 7)
        self.counts["approvals"] += 1
        self.say("treasurer", f.APPROVE_MONTH, billing_acts.any_month(self))

    def unexercised(self) -> Any:
        wanted = [("action", f.SET_LEASE), ("billing", f.LEASED), "valley"]
        return [
            it for it in (*wanted, *(("table", it) for it in RARE_TABLES)) if not self.counts[it]
        ]


def main() -> None:
    out, park = Path(sys.argv[1]), LeasePark(int(sys.argv[2]), 1, False, FIRST)
    park.live()
    write_export(str(out / "export"), park.origin, park.leaves, park.voters(), park.time // 1000)
    (out / "policy").write_text(park.policy(), encoding="utf-8")
    print(dict(park.counts))
    assert not park.unexercised(), f"this seed does not exercise {park.unexercised()}"


if __name__ == "__main__":
    main()
