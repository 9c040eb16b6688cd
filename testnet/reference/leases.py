"""The correct bills, from true consumption and the leases. No Wattle code is used.

Money is in nano-yuan (Wh times micro-yuan per kWh) and positive if the tenant pays.
"""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from truth import MONTHS, RETAIL

YUAN, FEN = 10**9, 10**7
FEED_IN, EXPORT, WHEELING = 415_500, 300_000, 50_000
DEMAND_PRICE, FEE = 44_800_000, 50 * YUAN
ALWAYS = range(-(10**6), 10**6)
Line = tuple[str, int | None]  # kind and time-of-use price


@dataclass
class Lease:
    net_import: list[int]
    term: range = ALWAYS
    is_solar: bool = False
    is_hand_read: bool = False
    buys_from_pool: bool = True
    # Its own terms.
    fixed_price: int | None = None
    average_uplift_percent: int | None = None  # on the utility's energy charge
    demand_price: int = DEMAND_PRICE
    fee: int = FEE
    loss_percent: int = 0


class Trade(NamedTuple):
    seller: str
    buyer: str
    period: range
    energy: int
    price: int


@dataclass
class Bill:
    amounts: Counter[Line] = field(default_factory=Counter)
    energies: Counter[Line] = field(default_factory=Counter)
    issued: int = 0  # certificates, in Wh
    retired: int = 0
    resold: int = 0  # energy that the utility supplied
    paid: int = 0  # its cost, with the demand charge

    def add(self, kind: str, energy: int, price: int, is_band: bool = False, sign: int = 1) -> None:
        if energy:
            line = (kind, price if is_band else None)
            self.energies[line] += energy
            self.amounts[line] += sign * energy * price


def divide(total: int, weights: dict[str, int]) -> Counter[str]:
    """Whole parts in proportion to the weights, by largest remainder."""
    whole = sum(weights.values())
    if not whole or not total:
        return Counter()
    parts = Counter({name: total * weight // whole for name, weight in weights.items()})
    ranked = sorted(weights, key=lambda name: -(total * weights[name] % whole))
    parts.update(ranked[: total - parts.total()])
    return parts


@dataclass
class Park:
    period: range
    leases: dict[str, Lease]
    has_pool: bool = True
    cap_percent: int | None = None
    average_uplift_percent: int | None = None
    spot: list[int] | None = None
    trades: list[Trade] = field(default_factory=list)
    # The investor sells to these tenants at 85% of the tariff, by these keys or by use.
    contract: dict[str, int] = field(default_factory=dict)
    shares_by_use: bool = False

    @cached_property
    def months(self) -> dict[str, range]:
        start, stop = self.period.start, self.period.stop
        parts = {
            name: range(max(it.start, start), min(it.stop, stop)) for name, it in MONTHS.items()
        }
        return {name: part for name, part in parts.items() if part}

    def net(self, at: int) -> dict[str, int]:
        return {name: it.net_import[at] * (at in it.term) for name, it in self.leases.items()}

    @cached_property
    def main_meter(self) -> list[int]:
        """Net import, with distribution losses of 4%."""
        energy = [0] * len(RETAIL)
        for at in self.period:
            net = sum(self.net(at).values())
            energy[at] = net + abs(net) * 4 // 100
        return energy

    def demand_w(self, name: str, month: str) -> int:
        lease = self.leases[name]
        return 4 * max(
            [0, *(lease.net_import[at] for at in self.months[month] if at in lease.term)]
        )

    def energy_charge(self, month: str) -> int:
        """The utility's charge for energy. The park gets 12% off."""
        prices = [price + 80_000 for price in self.spot] if self.spot else RETAIL
        charge = sum(max(0, self.main_meter[at]) * prices[at] for at in self.months[month])
        return charge * 88 // 100 // FEN * FEN

    def utility_bill(self, month: str) -> tuple[int, int, int, int]:
        """Imported and exported energy, charges and export credit."""
        imports = {at: max(0, self.main_meter[at]) for at in self.months[month]}
        exported = sum(max(0, -self.main_meter[at]) for at in imports)
        charges = self.energy_charge(month)
        charges += 4 * max(imports.values()) * DEMAND_PRICE * len(imports) // len(MONTHS[month])
        return (
            sum(imports.values()),
            exported,
            charges // FEN * FEN,
            exported * FEED_IN // FEN * FEN,
        )

    def bills(self, month: str) -> dict[str, Bill]:
        bills: dict[str, Bill] = defaultdict(Bill)
        imported, _, charges, _ = self.utility_bill(month)
        uplift, period = self.average_uplift_percent, self.months[month]
        own = {name: it.fixed_price for name, it in self.leases.items()}
        for name, lease in self.leases.items():
            if (percent := lease.average_uplift_percent) is not None:
                own[name] = self.energy_charge(month) * (100 + percent) // (100 * imported)
        for at in period:
            retail = RETAIL[at] if uplift is None else charges * (100 + uplift) // (100 * imported)
            feed_in, export = FEED_IN, EXPORT
            if self.spot:
                retail, feed_in, export = (self.spot[at] + it for it in (80_000, -10_000, -20_000))
            prices = {name: price or retail for name, price in own.items()}
            self.settle(bills, at, prices, feed_in, min(export, *prices.values()))
        if uplift is not None:
            return bills
        for name, lease in self.leases.items():
            bill, length = bills[name], len(MONTHS[month])
            occupied = sum(at in lease.term for at in period)
            demand = self.demand_w(name, month) * lease.demand_price * occupied // length
            from_grid = sum(it for (kind, _), it in bill.amounts.items() if kind == "grid_energy")
            losses = from_grid * lease.loss_percent // 100
            bill.amounts.update({("demand", None): demand, ("losses", None): losses})
            bill.amounts["fee", None] = lease.fee * occupied // length
            bill.paid += demand + losses
        if (cap := self.cap_percent) is not None:

            def excess(*group: Bill) -> int:
                allowed = charges * sum(it.resold for it in group) * (100 + cap) // (100 * imported)
                return max(0, sum(it.paid for it in group) - allowed)

            assert excess(*bills.values()), "the case needs a binding cap"
            overpaid = {name: excess(bill) for name, bill in bills.items()}
            for name, refund in divide(excess(*bills.values()), overpaid).items():
                bills[name].amounts["cap_refund", None] = -refund
        return bills

    def deliver(
        self, bills: dict[str, Bill], net: dict[str, int], retail: dict[str, int], feed_in: int
    ) -> None:
        """Bills the solar contract, and takes its energy out of `net`."""
        pays = {name: feed_in <= retail[name] - WHEELING for name in self.contract}
        needs = {name: max(0, net[name]) * pays[name] for name in self.contract}
        parts = divide(-net["investor"], needs if self.shares_by_use else self.contract)
        for buyer, need in needs.items():
            energy = min(parts[buyer], need)
            price = max(feed_in, min(retail[buyer] * 85 // 100, retail[buyer] - WHEELING))
            net[buyer], net["investor"] = net[buyer] - energy, net["investor"] + energy
            bills["investor"].add("supply_sold", energy, price, not self.spot, sign=-1)
            bills["investor"].issued += energy
            bills[buyer].add("supply_bought", energy, price, not self.spot)
            bills[buyer].add("wheeling", energy, WHEELING)
            bills[buyer].retired += energy

    def settle(
        self, bills: dict[str, Bill], at: int, retail: dict[str, int], feed_in: int, export: int
    ) -> None:
        """One quarter-hour: the solar contract, forward trades, the pool and then the grid."""
        net = self.net(at)
        bought: Counter[str] = Counter()
        for seller, buyer, period, energy, price in self.trades:
            if at in period:
                bought.update({buyer: energy, seller: -energy})
                bills[buyer].add("forward_bought", energy, price)
                bills[seller].add("forward_sold", energy, -price)
        if self.contract:
            self.deliver(bills, net, retail, feed_in)

        # What each tenant still has to buy or sell, by the line on which the grid would bill it.
        rest: dict[str, Counter[str]] = defaultdict(Counter)
        offers, bids = [], {}
        for name, energy in net.items():
            need, output = max(0, energy), max(0, -energy)
            purchased, sold = max(0, bought[name]), max(0, -bought[name])
            is_solar = self.leases[name].is_solar
            rest["grid_energy"][name] = max(0, need - purchased)
            rest["excess"][name] = max(0, purchased - need)
            rest["shortfall"][name] = max(0, sold - output)
            rest["feed_in" if is_solar else "export"][name] = max(0, output - sold)
            offers.append((feed_in if is_solar else export, output))
            bids[name] = (retail[name] - WHEELING, need)
        supply = {"export": export, "feed_in": feed_in, "excess": export}
        ordered = {name: max(0, net[name]) - rest["grid_energy"][name] for name in net}
        metered = rest["export"].total() + rest["feed_in"].total()
        if self.has_pool and (pool_price := self.pool_price(offers, bids)) is not None:
            buyers = {name: it for name, it in retail.items() if self.leases[name].buys_from_pool}
            pool(bills, rest, supply, buyers, pool_price)
        metered -= rest["export"].total() + rest["feed_in"].total()
        pooled = {
            name: max(0, net[name]) - rest["grid_energy"][name] - ordered[name] for name in net
        }
        shortfall_price = max(feed_in, *retail.values())
        for name in net:
            bills[name].add("grid_energy", rest["grid_energy"][name], retail[name], not self.spot)
            bills[name].add("shortfall", rest["shortfall"][name], shortfall_price)
            bills[name].add("wheeling", ordered[name] + pooled[name], WHEELING)
            for kind, price in supply.items():
                bills[name].add(kind, rest[kind][name], -price)

        # Solar energy that was fed in but never left the park saves only the retail price.
        stays, loss = max(0, rest["feed_in"].total() + min(0, sum(net.values()))), 0
        for name in sorted(net, key=retail.__getitem__):
            used = min(stays, rest["grid_energy"][name])
            stays, loss = stays - used, loss + used * max(0, feed_in - retail[name])
        for name, amount in divide(loss, rest["feed_in"]).items():
            bills[name].amounts["valley_deduction", None] += amount

        # The resale cap covers only what came through the park's connection.
        replaced = max(0, rest["shortfall"].total() - rest["excess"].total())
        purchases = rest["grid_energy"] + divide(replaced, rest["shortfall"])
        for name, energy in divide(max(0, sum(net.values())), purchases).items():
            bills[name].resold += energy
            bills[name].paid += energy * retail[name]

        # Metered solar energy that stays in the park certifies what the park really supplied.
        unbacked = min(replaced, max(0, sum(pooled.values()) - metered))
        from_grid = divide(unbacked, pooled) + divide(replaced - unbacked, ordered)
        green, actual = 0, [name for name in net if not self.leases[name].is_hand_read]
        for name in (name for name in actual if self.leases[name].is_solar):
            bills[name].issued -= net[name]
            green -= net[name] + rest["feed_in"][name]
        received = {name: ordered[name] + pooled[name] - from_grid[name] for name in actual}
        for name, energy in divide(min(green, sum(received.values())), received).items():
            bills[name].retired += energy

    def pool_price(
        self, offers: list[tuple[int, int]], bids: dict[str, tuple[int, int]]
    ) -> int | None:
        """The estimated demand of hand-read tenants sets the price only if nobody else's does."""
        measured = [it for name, it in bids.items() if not self.leases[name].is_hand_read]
        price = crossing(offers, measured)
        return crossing(offers, [*bids.values()]) if price is None else price


def crossing(offers: list[tuple[int, int]], bids: list[tuple[int, int]]) -> int | None:
    """Midway between what the last seller and buyer in merit order would get from the grid."""
    sellers = sorted([value, energy] for value, energy in offers if energy)
    buyers = sorted(([value, energy] for value, energy in bids if energy), reverse=True)
    price = None
    while sellers and buyers and sellers[0][0] <= buyers[0][0]:
        price, energy = (sellers[0][0] + buyers[0][0]) // 2, min(sellers[0][1], buyers[0][1])
        for side in (sellers, buyers):
            side[0][1] -= energy
            if not side[0][1]:
                side.pop(0)
    return price


def pool(
    bills: dict[str, Bill],
    rest: dict[str, Counter[str]],
    supply: dict[str, int],
    retail: dict[str, int],
    price: int,
) -> None:
    """Trades at one price. Metered energy comes first on both sides, the keenest of it first.

    Only the tenants in `retail` buy their metered energy here.
    """
    sellers = [(kind, dict(rest[kind])) for kind, value in supply.items() if value <= price]
    needs = rest["grid_energy"]
    buyers = [
        ("grid_energy", {name: needs[name] for name in needs if retail.get(name) == level})
        for level in sorted(set(retail.values()), reverse=True)
        if level - WHEELING >= price
    ]
    buyers.append(("shortfall", dict(rest["shortfall"])))
    volume = min(sum(sum(group.values()) for _, group in side) for side in (sellers, buyers))
    for line, sign, side in (("pool_sold", -1, sellers), ("pool_bought", 1, buyers)):
        left = volume
        for kind, group in side:
            for name, energy in divide(min(left, sum(group.values())), group).items():
                left, rest[kind][name] = left - energy, rest[kind][name] - energy
                bills[name].add(line, energy, sign * price)
