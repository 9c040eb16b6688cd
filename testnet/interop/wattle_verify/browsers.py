"""Browser keys and unconfirmed deposits (rules.md, section 31)."""

import hashlib
import re
from typing import Any

from . import formats as f
from .billing import LedgerPart
from .codec import Malformed, Option, decode
from .ed25519 import key_accepted, signature_holds
from .note_limits import needed_permission
from .rules import (
    DAY,
    MAX_DELEGATES,
    MAX_PRICE,
    QUARTER,
    REGISTRY_LIMIT,
    name_valid,
    require,
    text_valid,
)
from .supply import offer_valid

DAY_MS = DAY * QUARTER
PLACING = (f.PLACE_ORDERS, f.PLACE_ORDERS_WITH, f.PLACE_IMMEDIATE, f.CHANGE_ORDERS, f.PLACE_BUNDLE)
UTILITY_BILLS = (f.RECORD_UTILITY_BILL, f.REVERSE_UTILITY_BILL, f.SET_GRID_LINES)
MOVES = (f.REGISTER_POINT, f.REGISTER_METER, f.INSTALL_METER, f.END_POINT, f.ASSIGN_METER)
# The actions of each permission.
ALLOWED = (
    (*PLACING, f.CANCEL_ORDERS, f.CANCEL_ALL, f.CANCEL_BUNDLE),
    (f.SET_STANDING, f.SET_SCHEDULE),
    (f.OFFER_SUPPLY, f.ACCEPT_SUPPLY, f.END_SUPPLY),
    (f.DISPUTE,),
    (f.REVOKE_DELEGATE,),
    (f.ENTER_READINGS, f.REVISE_READINGS, f.CORRECT_READING, f.SET_DEMAND),
    (f.SET_TARIFF, f.SET_CALENDAR_TARIFF),
    (f.GRANT_BROWSER_KEY, f.REVOKE_DELEGATE),
    (f.DEPOSIT, f.REVERSE_PAYMENT),
    UTILITY_BILLS,
    (f.APPROVE_MONTH, f.WITHDRAW_APPROVAL),
    (*MOVES, f.REGISTER_PARTICIPANT, f.REPLACE_METER, f.AMEND_METER, f.SET_LEASE),
)
INVITATIONS, APPROVAL, TENANCIES = 7, 10, 11
GRANTABLE = {f.TENANT: {0, 1, 2, 3, 4}, f.REGISTRAR: {5, 6, 7, 11}, f.TREASURER: {8, 9, 10}}


def proof_message(park: bytes, key: bytes, holder: Any) -> Any:
    return b"wattle/browser-key/v0\n" + park + key + Option(f.PARTICIPANT_ID).write(holder)


def registered_role(holder: Any) -> Any:
    return (f.CLERK if holder is None else f.DELEGATE_ROLE, holder)


def unwrapped(action: Any) -> Any:
    """The action inside a Backdate, or any other action itself."""
    try:
        return decode(f.ACTION, action[1][0]) if action[0] == f.BACKDATE else action
    except Malformed:
        return action


def unowned_prefix(meter: int, replaced: int | None) -> bytes:
    subject = f.METER_ID.write(meter) + Option(f.INTERVAL).write(replaced)
    return hashlib.sha256(b"wattle/unowned-key/v0\n" + subject).digest()[:30]


def covers(terms: Any, author: bytes, action: Any, edition: int) -> Any:
    listed = any(action[0] in ALLOWED[it] for it in terms.limits.permissions)
    if action[0] == f.RECORD:
        tariffs = any(f.SET_TARIFF in ALLOWED[it] for it in terms.limits.permissions)
        approval = APPROVAL in terms.limits.permissions
        requests = approval or TENANCIES in terms.limits.permissions
        kinds = {0: approval, 1: tariffs, 4: approval, 5: requests, 6: requests}
        kinds[27] = approval and edition >= 11
        return kinds.get(action[1].kind, False)
    if action[0] == f.BACKDATE:
        return TENANCIES in terms.limits.permissions and unwrapped(action)[0] in MOVES
    return listed or action == (f.REVOKE_DELEGATE, author)


def check_limits(limits: Any) -> None:
    require(list(limits.permissions) == sorted(set(limits.permissions)), 700)
    require(0 <= limits.event_amount <= limits.day_amount <= 10**18, 700)
    require(0 <= limits.min_price <= limits.max_price <= MAX_PRICE, 700)


def check_price(limits: Any, side: int, price: int) -> None:
    require(price <= limits.max_price if side == f.BUY else max(price, 0) >= limits.min_price, 703)


def order_value(limits: Any, order: Any) -> Any:
    check_price(limits, order.side, order.limit)
    price = order.limit if order.side == f.BUY else limits.max_price
    return max(order.quantity, 0) * max(price, 0)


class Browsers(LedgerPart):
    """Grants, limits and the hold on payouts."""

    def browsers(self) -> Any:
        return list(self.state.rows[f.T_BROWSERS].values())

    def current_grants(self, key: bytes) -> Any:
        row = self.state.get(f.T_BROWSERS, key)
        return [it for it in row.grants if self.time < it.terms.expires] if row else []

    def has_expired(self, key: bytes, role: Any) -> Any:
        is_browser = role[0] in (f.CLERK, f.DELEGATE_ROLE) and not self.is_delegate(key)
        return is_browser and not self.current_grants(key)

    def forget_expired(self) -> None:
        for row in self.browsers():
            if not self.current_grants(row.key):
                self.state.drop(f.T_BROWSERS, row.key)

    def day_total(self, holder: Any) -> Any:
        day = self.first_of_day(self.interval_now())
        row = self.state.get(f.T_BROWSER_TOTALS, holder)
        return row if row and row[0] == day else (day, 0, 0)

    def grant_browser_key(self, event: Any, record: Any, index: int, fields: Any) -> None:
        key, holder, label, terms, proof = fields
        role, limits = record.role if holder is None else (f.TENANT, holder), terms.limits
        require(role[1] == holder and record.role in (role, (f.REGISTRAR, None)), 100)
        require(holder is None or self.state.get(f.T_PARTICIPANTS, holder), 107)
        require(0 < terms.expires - self.time <= (92 if holder is None else 400) * DAY_MS, 700)
        check_limits(limits)
        require((terms.ceiling is not None) == (INVITATIONS in limits.permissions), 700)
        if terms.ceiling:
            widest, days = terms.ceiling
            check_limits(widest)
            require(set(widest.permissions) <= GRANTABLE[f.TENANT] and 1 <= days <= 400, 700)
        require(set(limits.permissions) <= GRANTABLE[role[0]], 701)
        by, via = event.author, None
        for own in self.current_grants(event.author):
            if own.terms.ceiling:
                (widest, days), by, via = own.terms.ceiling, own.by, event.author
                require(holder is not None and terms.expires <= self.time + days * DAY_MS, 701)
                require(set(limits.permissions) <= set(widest.permissions), 701)
                require(limits.event_amount <= widest.event_amount, 701)
                require(limits.day_amount <= widest.day_amount, 701)
                require(widest.min_price <= limits.min_price, 701)
                require(limits.max_price <= widest.max_price, 701)
        require(name_valid(label) and text_valid(label), 103)
        require(key_accepted(key), 111)
        require(signature_holds(key, proof_message(self.park, key, holder), proof), 141)
        kept = [it for it in self.register_browser(key, holder, via, index) if it.role != role]
        grants = (*kept, f.AUTHORITY(role, by, via, self.time, terms))
        self.state.put(f.T_BROWSERS, (key,), f.BROWSER(key, holder, label, grants))

    def register_browser(self, key: bytes, holder: Any, via: Any, index: int) -> Any:
        """Registers the key unless it is an active one of the holder, and returns its grants."""
        own = [it for it in self.browsers() if it.holder == holder]
        active = {it.key: it.grants for it in own if self.current_grants(it.key)}
        if key in active:
            return active[key]
        require(self.key_unused(key), 112)
        day, amount, invited = self.day_total(holder)
        require(len(active) < 16 and (via is None or invited < 16), 702)
        roles = [row.role for row in self.state.rows[f.T_KEYS].values()]
        require(len(roles) < 30_000, 106)
        require(roles.count((f.DELEGATE_ROLE, holder)) < MAX_DELEGATES, 142)
        self.put_key(key, registered_role(holder), index)
        if via:
            self.state.put(f.T_BROWSER_TOTALS, (holder,), (day, amount, invited + 1))
        return ()

    def revoke_browser_key(self, event: Any, record: Any, index: int, key: bytes) -> None:
        holder = self.state.get(f.T_BROWSERS, key).holder
        require(record.role[0] == f.REGISTRAR or record.role[1] == holder, 100)
        self.end_key(key, index)

    def permit(self, event: Any) -> Any:
        """The role on whose behalf a browser signs, and the value of each item."""
        note_limits, inner = self.note_limits(event.author), unwrapped(event.action)
        needed = needed_permission(event.action, inner) if note_limits else None
        grants = [
            it
            for it in self.current_grants(event.author)
            if covers(it.terms, event.author, event.action, self.state.get(f.T_EDITION) or 0)
            or (needed in it.terms.limits.permissions and self.is_recent(it))
        ]
        require(grants, 100)
        role, limits = grants[0].role, grants[0].terms.limits
        self.check_tenant_terms(limits, role[1], *event.action)
        self.check_office_terms(limits, *inner, adds_tariffs=bool(note_limits))
        self.check_tenancy_terms(*inner)
        if note_limits:
            self.check_note_limits(note_limits, *inner)
        values = list(self.item_values(limits, role[1], *event.action))
        total = sum(values)
        require(total <= limits.event_amount, 704)
        require(total == 0 or self.day_total(role[1])[1] + total <= limits.day_amount, 705)
        return role, values

    def item_values(self, limits: Any, holder: Any, number: int, fields: Any) -> Any:
        if number == f.DEPOSIT:
            yield max(fields.amount, 0)
        elif number == f.PLACE_BUNDLE:
            energy = [0, 0]
            for leg in fields.legs:
                energy[leg.side] += max(leg.quantity, 0)
            worst = energy[f.SELL] * limits.min_price - energy[f.BUY] * limits.max_price
            require(fields.limit >= worst, 703)
            yield sum(energy) * limits.max_price
        elif number == f.CHANGE_ORDERS:
            for name, quantity, limit in fields:
                row = self.state.get(f.T_ORDERS, self.state.order_intervals.get(name), name)
                if row is None or row.participant != holder:
                    yield 0
                    continue
                old = row.item
                value = order_value(limits, old._replace(quantity=quantity, limit=limit))
                concedes = limit > old.limit if old.side == f.BUY else limit < old.limit
                yield value if concedes or quantity > old.quantity else 0
        elif number in PLACING:
            for item in fields:
                yield order_value(limits, item if number == f.PLACE_ORDERS else item[0])

    def grid_prices(self, number: int) -> Any:
        if point := self.state.get(f.T_POINTS, number):
            first = max(self.next_gate, point.start)
            for at in range(first, first + DAY):
                yield self.terms_at(at).feed_in, self.retail(point, at)

    def check_tenant_terms(self, limits: Any, holder: Any, number: int, fields: Any) -> None:
        if number in (f.SET_STANDING, f.SET_SCHEDULE):
            entries = [fields[1]] if number == f.SET_STANDING else fields[1]
            for entry in [it for it in entries if it.enrolled][:32]:
                for feed_in, retail in self.grid_prices(fields[0]):
                    check_price(limits, f.SELL, entry.ask or feed_in)
                    check_price(limits, f.BUY, retail if entry.bid is None else entry.bid)
        elif number == f.OFFER_SUPPLY and offer_valid(fields):
            self.check_supply_terms(limits, fields, f.SELL, dict(fields.buyers))
        elif number == f.ACCEPT_SUPPLY and (row := self.state.get(f.T_SUPPLIES, fields)):
            own = [point for point, _ in row.offer.buyers if self.owner(point) == holder]
            self.check_supply_terms(limits, row.offer, f.BUY, own)
        elif number == f.REVOKE_DELEGATE:
            require(self.state.get(f.T_BROWSERS, fields), 113)

    def check_supply_terms(self, limits: Any, offer: Any, side: int, buyers: Any) -> None:
        require(offer.notice_days <= 92, 706)
        is_share, price = offer.price
        if not is_share:
            check_price(limits, side, price)
            return
        for point in buyers:
            for feed_in, retail in self.grid_prices(point):
                check_price(limits, side, max(feed_in, retail * price // 10_000))

    def check_office_terms(
        self, limits: Any, number: int, fields: Any, *, adds_tariffs: bool
    ) -> None:
        if number in (f.SET_TARIFF, f.SET_CALENDAR_TARIFF):
            (tariff, start, rates), latest = fields, self.interval_now() + 62 * DAY
            require(start <= latest, 706)
            tables = (f.T_TARIFFS, f.T_CALENDAR_TARIFFS)
            if not any(self.state.in_force(table, tariff, latest) for table in tables):
                require(adds_tariffs, 110)
                require(sum(len(self.state.rows[it]) for it in tables) < REGISTRY_LIMIT // 2, 706)
            lists = [it.prices for it in rates.seasons] if number == f.SET_TARIFF else rates.days
            for part in (part for parts in lists for part in parts):
                require(limits.min_price <= part.price <= limits.max_price, 703)
        elif number == f.DEPOSIT:
            require(text_valid(fields.reference), 103)
            require(len(self.state.rows[f.T_UNCONFIRMED]) < 10_000, 710)
        elif number == f.REVERSE_PAYMENT:
            require(self.reversed_deposit(fields), 708)
            require(not self.reversed_deposit(fields).traded, 709)
        elif number in UTILITY_BILLS:
            month, detail = fields[:2]
            if self.is_billing_month(month):
                require(month >= self.month_of(self.first_unfixed()), 706)
            if number != f.REVERSE_UTILITY_BILL:
                amounts = detail if number == f.SET_GRID_LINES else [detail.amount]
                require(max(map(abs, amounts)) <= limits.day_amount, 704)

    def check_tenancy_terms(self, number: int, fields: Any) -> None:
        if number == f.INSTALL_METER:
            number, fields = f.REGISTER_METER, fields[0]
        place_of_start = {
            f.REGISTER_POINT: 7,
            f.REGISTER_METER: 4,
            f.END_POINT: 1,
            f.ASSIGN_METER: 2,
            f.SET_LEASE: 1,
            f.SET_BILLING_TERMS: 0,
        }
        if number in place_of_start:
            require(fields[place_of_start[number]] <= self.interval_now() + 62 * DAY, 706)
        tables = {
            f.REGISTER_PARTICIPANT: f.T_PARTICIPANTS,
            f.REGISTER_POINT: f.T_POINTS,
            f.REGISTER_METER: f.T_METERS,
        }
        if number in tables:
            require(len(self.state.rows[tables[number]]) < REGISTRY_LIMIT // 2, 706)
        credit = (f.GENERATION, f.DISCHARGE, f.EXPORT)
        if number == f.REGISTER_METER:
            require(fields.kind not in credit, 711)
            require(fields.key[:30] == unowned_prefix(fields.id, None), 711)
        elif number in (f.REPLACE_METER, f.ASSIGN_METER, f.AMEND_METER):
            meter = self.state.get(f.T_METERS, fields[0])
            require(not self.state.get(f.T_BOUNDARY, fields[0]), 711)
            require(meter is None or meter.kind not in credit, 711)
        if number == f.REPLACE_METER:
            require(fields.key[:30] == unowned_prefix(fields.meter, fields.interval), 711)

    def unconfirmed(self, entry: int, participant: int, amount: int) -> Any:
        row = self.state.get(f.T_UNCONFIRMED, participant, entry)
        return row if row and row.amount == amount else None

    def reversed_deposit(self, payment: Any) -> Any:
        found = re.match(r"reversal of entry 0*([0-9]{1,20})( @|\Z)", payment.reference)
        return found and self.unconfirmed(int(found[1]), payment.participant, payment.amount)

    def confirm_deposit(self, entry: int, participant: int, amount: int) -> None:
        rows = {it[:3]: table for table, it in self.credits()}
        require((entry, participant, amount) in rows, 708)
        self.state.drop(rows[entry, participant, amount], participant, entry)

    def credits(self) -> list[tuple[int, Any]]:
        """The unconfirmed deposits and credit notes with their tables, oldest first."""
        tables = (f.T_UNCONFIRMED, f.T_UNCONFIRMED_NOTES)
        rows = [(table, it) for table in tables for it in self.state.rows[table].values()]
        return sorted(rows, key=lambda it: it[1].entry)

    def withheld(self, participant: int) -> Any:
        rows = [it for _, it in self.credits()]
        return sum(it.amount for it in rows if it.traded or it.participant == participant)

    def follow_browsers(self, event: Any, role: Any, index: int, value: int) -> None:
        """The effects of any key's accepted action on browser keys and their deposits."""
        (number, fields), holder = event.action, role[1]
        if value:
            day, amount, invited = self.day_total(holder)
            self.state.put(f.T_BROWSER_TOTALS, (holder,), (day, amount + value, invited))
        if number == f.DEPOSIT and self.state.get(f.T_BROWSERS, event.author):
            row = f.UNCONFIRMED(index + 1, *fields, event.author, self.time, False)
            self.state.put(f.T_UNCONFIRMED, (row.participant, row.entry), row)
        elif number == f.REVERSE_PAYMENT and (row := self.reversed_deposit(fields)):
            self.state.drop(f.T_UNCONFIRMED, row.participant, row.entry)
        elif number in PLACING:
            account = self.state.get(f.T_ACCOUNTS, (f.A_PARTICIPANT, holder))
            available = account.balance + account.credit - account.reserved
            rows = [it for it in self.credits() if it[1].participant == holder and not it[1].traded]
            while rows and sum(it.amount for _, it in rows) > available:
                table, row = rows.pop(0)
                self.state.put(table, (holder, row.entry), row._replace(traded=True))
        elif number == f.ROTATE_KEY:
            successor = {event.author: fields[0]}
            for row in self.browsers():
                grants = tuple(it._replace(by=successor.get(it.by, it.by)) for it in row.grants)
                self.state.put(f.T_BROWSERS, (row.key,), row._replace(grants=grants))
        elif number in (f.REVOKE_KEY, f.RECOVERY):
            for row in self.browsers():
                if any(self.state.get(f.T_KEYS, it.by).revoked for it in row.grants):
                    self.end_key(row.key, index)
