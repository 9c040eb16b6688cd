#!/usr/bin/env python3
"""browser_park.py OUT SEED: writes the export of a billing park in which browsers sign.

Grants have random limits and short lives. Odd seeds begin without the billing rules.
"""

import sys
from pathlib import Path
from typing import Any

import billing_acts
from billing_park import FIRST, BillingPark
from exports import write_export
from strange_park import TARIFF
from wattle_verify import formats as f
from wattle_verify.browsers import GRANTABLE, INVITATIONS, proof_message, unowned_prefix
from wattle_verify.ed25519 import key_accepted
from wattle_verify.rules import DAY, QUARTER

YUAN = 10**9
READINGS = (f.SUBMIT_READINGS, f.SUBMIT_BILLING_READS, f.SUBMIT_ENERGY)


class BrowserPark(BillingPark):
    def device(self, holder: Any) -> str:
        return f"browser {holder} {self.counts['devices', holder]}"

    def say(self, label: str, *action: Any) -> None:
        """Lets a browser sign most events, including those that it may not."""
        kind, _, number = label.partition(" ")
        device = self.device(int(number) if kind == "tenant" else None)
        if self.ledger.current_grants(self.public(device)) and self.rng.random() < 0.7:
            label = device
            if kind == "meter":
                action = (f.ENTER_READINGS, (int(number), (READINGS.index(action[0]), action[1])))
        super().say(label, *action)

    def limits(self, role: int) -> Any:
        rng = self.rng
        odds = [0.9 if it in GRANTABLE[role] else 0.01 for it in range(12)]
        return (
            [it for it in range(12) if rng.random() < odds[it]],
            rng.choice((60, 200)) * YUAN,
            rng.choice((150, 300, 300, 9000)) * YUAN,
            rng.choice((0, 0, 450_000)),
            rng.choice((700_000, 1_300_000, 1_300_000)),
        )

    def grant(self) -> None:
        rng = self.rng
        role = rng.choice((f.TENANT, f.TENANT, f.REGISTRAR, f.TREASURER))
        holder = rng.randint(1, 3) if role == f.TENANT else None
        if not self.ledger.current_grants(self.public(self.device(holder))):
            self.counts["devices", holder] += rng.random() < 0.9
        key, limits = self.public(self.device(holder)), self.limits(role)
        ceiling = (self.limits(f.TENANT), 1) if INVITATIONS in limits[0] else None
        terms = (self.time + rng.randrange(110) * QUARTER, limits, ceiling)
        proof = self.key(self.device(holder)).sign(proof_message(self.ledger.park, key, holder))
        signer = "treasurer" if role == f.TREASURER else "registrar"
        anyone = rng.choice(("registrar", "treasurer", "tenant 1", "tenant 2"))
        grant = (key, holder, "手机", terms, proof)
        self.say(anyone, f.GRANT_BROWSER_KEY, grant)
        super().say(signer, f.GRANT_BROWSER_KEY, grant)
        self.say(signer, f.GRANT_BROWSER_KEY, grant)
        if rng.random() < 0.15:
            self.say(anyone, rng.choice((f.REVOKE_DELEGATE, f.REVOKE_KEY)), key)

    def pay(self) -> None:
        rng = self.rng
        who, amount = rng.randint(1, 3), rng.randrange(90) * YUAN
        self.batch()
        self.say("treasurer", f.DEPOSIT, (who, amount, "bank"))
        # Settlement drains the accounts, so cover their debts.
        account = self.ledger.state.get(f.T_ACCOUNTS, (f.A_PARTICIPANT, who))
        super().say("treasurer", f.DEPOSIT, (who, account.reserved - account.balance, "bank"))
        super().say("treasurer", f.SET_CREDIT_LIMIT, (who, 0))
        super().say("treasurer", f.WITHDRAW, (who, YUAN, "refund"))
        self.say(f"tenant {who}", f.PLACE_ORDERS, [(who, self.interval() + 9, 0, 9, self.price())])
        super().say("treasurer", f.SET_CREDIT_LIMIT, (who, 10**16))
        if rows := list(self.ledger.state.rows[f.T_UNCONFIRMED].values()):
            entry, who, amount = rng.choice(rows)[:3]
            reference = f"reversal of entry {entry}" + rng.choice(("", " @2026-07-01", "x"))
            self.say("treasurer", f.CONFIRM_DEPOSITS, [(entry, who, amount + rng.randrange(2))])
            self.say("treasurer", f.REVERSE_PAYMENT, (who, amount, reference))

    def adjust(self) -> None:
        rng, who, at = self.rng, self.rng.randint(1, 3), self.interval() + 3
        tenant, wh = f"tenant {who}", rng.randrange(50_000)
        pool = (rng.random() < 0.8, rng.choice((0, self.price())), rng.choice((None, self.price())))
        self.say(tenant, f.SET_STANDING, (who, pool))
        self.say(tenant, f.SET_SCHEDULE, (who, [(31, 8, 70, *pool)]))
        self.say(tenant, f.PLACE_BUNDLE, (who, [(at, 0, wh), (at + 1, 1, wh)], -wh * self.price()))
        if orders := list(self.ledger.state.rows[f.T_ORDERS].items()):
            (_, name), row = rng.choice(orders)
            self.say(f"tenant {row.participant}", f.CHANGE_ORDERS, [(name, wh, self.price())])
        tariff = (TARIFF + rng.choice((0, 0, 7)), at + rng.choice((0, 0, 62 * DAY)))
        self.register(f.SET_TARIFF, (*tariff, self.tariff()))
        self.register(f.SET_CALENDAR_TARIFF, (*tariff, self.calendar_tariff()))
        periods = [("A", FIRST, rng.choice((None, at - 9))), ("B", at - rng.randrange(12), None)]
        self.register(f.SET_IDENTIFIERS, (who, rng.randrange(2), periods[: wh % 3], "survey"))
        audience = rng.choice(((0, None), (1, who), (2, None)))
        self.say("treasurer", f.RECORD, (audience, rng.choice((0, 1, 4, 5, 6)), bytes(wh % 3)))
        setup = self.setup_of(who)._replace(asset=rng.choice(("A", "B", None)))
        self.register(f.AMEND_METER, (who, at - wh % 20, (1, 1), 400_000, setup, "survey"))

    def meter_key(self, meter: int, replaced: int | None) -> Any:
        if self.rng.random() < 0.3:
            return self.public(f"device {meter} {replaced}")
        keys = (unowned_prefix(meter, replaced) + end.to_bytes(2) for end in range(2**16))
        return next(key for key in keys if key_accepted(key))

    def move(self) -> None:
        """A tenant moves in and out, now, in the past or too far ahead."""
        rng = self.rng
        self.counts["moves"] += 1
        n, now = 20 + self.counts["moves"], self.interval()
        at = now + rng.choice((-5, 3, 3, 63 * DAY))
        kind = rng.choice((f.LOAD, f.LOAD, f.GENERATION))
        meter = (n, n, kind, self.meter_key(n, None), at, 0, 9_000)
        other = rng.choice((n, n, 3, 9))
        self.register(f.REGISTER_PARTICIPANT, (n, f"tenant {n}"))
        for action in (
            (f.REGISTER_POINT, (n, n, 1, TARIFF, 9_000, 9_000, 0, at)),
            rng.choice(
                ((f.REGISTER_METER, meter), (f.INSTALL_METER, (meter, (2, 1), self.setup_of(1))))
            ),
            (f.SET_LEASE, (n, at, None)),
            (f.END_POINT, (n, at + 2)),
            (f.ASSIGN_METER, (rng.choice((n, 9)), 1, at + 2)),
        ):
            self.register(*(action if at > now else (f.BACKDATE, (f.ACTION.write(action), "late"))))
        self.register(f.REPLACE_METER, (other, at, -1, 0, (1, 1), self.meter_key(other, at)))

    def live(self) -> None:
        self.set_up()
        acts: list[Any] = [BrowserPark.grant, BrowserPark.pay, BrowserPark.adjust, BrowserPark.act]
        acts += [billing_acts.trades, billing_acts.contracts, billing_acts.accounts]
        for step in range(400):
            self.time += self.rng.randrange(3) * QUARTER
            for act in self.rng.choices(acts, (3, 3, 2, 2, 2, 1, 1), k=2):
                act(self)
            if step % 25 == 24:
                self.move()
            self.batch()
        self.time += QUARTER
        super().say("registrar", f.REVOKE_KEY, self.public("treasurer"))
        self.batch()


def main() -> None:
    out, park = Path(sys.argv[1]), BrowserPark(int(sys.argv[2]), 1, False, FIRST)
    park.live()
    write_export(str(out / "export"), park.origin, park.leaves, park.voters(), park.time // 1000)
    (out / "policy").write_text(park.policy(), encoding="utf-8")
    actions = [("action", it) for it in range(f.GRANT_BROWSER_KEY, f.RECORD + 1)]
    missing = [it for it in (*actions, 700, 701, *range(703, 710), 711) if not park.counts[it]]
    assert not missing, f"this seed does not exercise {missing}"


if __name__ == "__main__":
    main()
