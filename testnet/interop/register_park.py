#!/usr/bin/env python3
"""register_park.py OUT SEED: one short month of hand-read two-way meters under edition 8.

Even seeds read every meter by hand. In odd seeds, the connection also has some interval data. After
the close, an office browser tries the limits of that edition.
"""

import sys
from pathlib import Path
from typing import Any

from billing_park import FIRST, METERS, STEPS
from exports import write_export
from lease_park import LeasePark
from wattle_verify import formats as f
from wattle_verify.bills import Line
from wattle_verify.browsers import proof_message
from wattle_verify.market import FEN
from wattle_verify.rules import DAY, QUARTER

# It has the export meter, and its consumption is forecast in the open month.
SELLER = 1


class RegisterPark(LeasePark):
    def advance(self, interval: int) -> None:
        while self.ledger.next_settlement < interval:
            if self.ledger.next_settlement + 20 > self.interval():
                self.time += 14 * QUARTER
            self.say("treasurer", f.DEPOSIT, (1, FEN, ""))
            self.batch()

    def read(self, number: int, at: int) -> None:
        """No hours belong to the deep valley's register, and none to the sharp one's in July."""
        total = (at + 1 - FIRST) * STEPS[number] + self.rng.randrange(1000)
        bands = tuple(total // part for part in (9, 3, 4, 5, 50)) if number % 3 == 1 else None
        self.say(f"meter {number}", f.SUBMIT_BILLING_READS, [(at, total, bands)])

    def pay_out(self) -> None:
        """Tries just over and exactly what the seller may be paid."""
        payable = self.ledger.payable(SELLER) // FEN * FEN
        account = self.ledger.state.get(f.T_ACCOUNTS, (f.A_PARTICIPANT, SELLER))
        assert payable > account.balance, "the open month holds nothing back"
        for amount in (payable + FEN, payable):
            self.say("treasurer", f.WITHDRAW, (SELLER, amount, "proceeds"))
        self.batch()

    def invite(self) -> None:
        """Grants every permission to an office browser, with 50 CNY per note and 80 per day."""
        key = self.public("browser")
        proof = self.key("browser").sign(proof_message(self.ledger.park, key, None))
        for signer, permissions in (("registrar", [5, 6, 11]), ("treasurer", [8, 9, 10])):
            limits = (permissions, 5000 * FEN, 8000 * FEN, 0, 2_000_000)
            terms = (self.time + 30 * DAY * QUARTER, limits, None)
            self.say(signer, f.GRANT_BROWSER_KEY, (key, None, "office", terms, proof))
        self.batch()

    def sign_in_browser(self) -> None:
        """Tries each limit of edition 8 from both sides."""
        month, start = self.ledger.month_of(FIRST), self.ledger.first_unfixed()
        for fen in (-5001, -5000, 3001, 3000, -1):
            note = (2, month, [(Line.OTHER, 0, fen * FEN, 1300)], "agreed", bytes(32))
            self.say("browser", f.ISSUE_NOTE, note)
            self.batch()
            for (entry,) in list(self.ledger.state.rows[f.T_NOTES]):
                self.say("browser", f.COUNTERSIGN_NOTES, [entry])
                self.say("browser", f.CANCEL_NOTE, entry)
            self.batch()
        old = self.ledger.billing_terms(start)
        actions: list[Any] = [(f.SET_TARIFF, (77, start, self.tariff()))]
        for terms in (old._replace(loss_rate=2000), old._replace(loss_rate=2001), (0, 1, None)):
            actions.append((f.SET_BILLING_TERMS, (start, terms)))
        for more in ((1, 0, 0), (0, FEN, 0), (0, 0, 1), (0, 0, 0)):
            own = map(sum, zip((10**8, 5000 * FEN, 2000), more, strict=True))
            actions.append((f.SET_LEASE, (2, start, (77, 9000, *own))))
        for action in actions:
            self.say("browser", f.BACKDATE, (f.ACTION.write(action), "late"))
        for kind in range(20):
            self.say("browser", f.RECORD, ((2, None), kind, b"x"))
        self.batch()
        for row in list(self.ledger.state.rows[f.T_UNCONFIRMED_NOTES].values()):
            self.say("treasurer", f.DEPOSIT, (2, 10**7 * FEN, "advance"))
            self.batch()
            self.say("treasurer", f.WITHDRAW, (2, self.ledger.payable(2) // FEN * FEN, "refund"))
            self.say("treasurer", f.CONFIRM_DEPOSITS, [row[:3]])
        self.batch()

    def live(self, *, has_curves: bool = False) -> None:
        self.set_up()
        self.invite()
        self.register(f.SET_EDITION, 8)
        end = self.ledger.month_first(FIRST)
        self.advance(end + 1)
        for number in METERS:
            self.read(number, end - 1)
        for number in (1, 2) if has_curves else ():
            times = range(FIRST + 60 * number, FIRST + 2 * DAY)
            values = [(at, 2 * STEPS[number] * (at % 2 == number % 2)) for at in times]
            self.say(f"meter {number}", f.SUBMIT_ENERGY, values)
        self.say("treasurer", f.APPROVE_MONTH, self.ledger.month_of(FIRST))
        self.batch()
        while not self.counts["MonthBalanced"]:
            self.advance(self.ledger.next_settlement + 1)
        self.say("treasurer", f.DEPOSIT, (SELLER, 10**7 * FEN, "advance"))
        self.advance(self.ledger.next_settlement + 20)
        self.pay_out()
        # The first grants are older than the edition, and gain nothing from it.
        for _ in range(2):
            self.sign_in_browser()
            self.invite()
        missing = [it for it in (703, 704, 705, 707) if not self.counts[it]]
        assert not missing, f"this seed does not exercise {missing}"
        # A later batch ends the log with a seal.
        self.time += QUARTER
        self.register(f.LIFT_FREEZE, bytes(32))
        self.batch()


def main() -> None:
    # Even seeds of the lease park are founded with the billing rules.
    out, seed = Path(sys.argv[1]), int(sys.argv[2])
    park = RegisterPark(2 * seed, 1, False, FIRST)
    park.live(has_curves=seed % 2 == 1)
    write_export(str(out / "export"), park.origin, park.leaves, park.voters(), park.time // 1000)
    (out / "policy").write_text(park.policy(), encoding="utf-8")


if __name__ == "__main__":
    main()
