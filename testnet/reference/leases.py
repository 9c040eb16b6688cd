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

    def add(self, kind: str, energy: int, price: int, is_band: bool = False) -> None:
        if energy:
            line = (kind, price if is_band else None)
            self.energies[line] += energy
            self.amounts[line] += energy * price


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

    def utility_bill(self, month: str) -> tuple[int, int, int, int]:
        """Imported and exported energy, charges and export credit. The park gets 12% off."""
        imports = {at: max(0, self.main_meter[at]) for at in self.months[month]}
        exported = sum(max(0, -self.main_meter[at]) for at in imports)
        prices = [price + 80_000 for price in self.spot] if self.spot else RETAIL
        charges = sum(energy * prices[at] for at, energy in imports.items()) * 88 // 100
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
        for at in period:
            retail = RETAIL[at] if uplift is None else charges * (100 + uplift) // (100 * imported)
            prices = retail, min(FEED_IN, retail), min(EXPORT, retail)
            if self.spot:
                prices = self.spot[at] + 80_000, self.spot[at] - 10_000, self.spot[at] - 20_000
            self.settle(bills, at, *prices)
        if uplift is not None:
            return bills
        for name, lease in self.leases.items():
            occupied, length = sum(at in lease.term for at in period), len(MONTHS[month])
            demand = self.demand_w(name, month) * DEMAND_PRICE * occupied // length
            bills[name].amounts["demand", None] = demand
            bills[name].amounts["fee", None] = FEE * occupied // length
            bills[name].paid += demand
        if self.cap_percent is not None:
            resold = sum(bill.resold for bill in bills.values())
            allowed = charges * resold * (100 + self.cap_percent) // (100 * imported)
            paid = {name: bill.paid for name, bill in bills.items()}
            assert sum(paid.values()) > allowed, "the case needs a binding cap"
            for name, refund in divide(sum(paid.values()) - allowed, paid).items():
                bills[name].amounts["cap_refund", None] = -refund
        return bills

    def deliveries(self, net: dict[str, int], bought: Counter[str]) -> Counter[str]:
        needs = {name: max(0, net[name] - max(0, bought[name])) for name in self.contract}
        parts = divide(-net["investor"], needs if self.shares_by_use else self.contract)
        return Counter({name: min(parts[name], need) for name, need in needs.items()})

    def settle(
        self, bills: dict[str, Bill], at: int, retail: int, feed_in: int, export: int
    ) -> None:
        """One quarter-hour: the solar contract, forward trades, the pool and then the grid."""
        net = self.net(at)
        bought: Counter[str] = Counter()
        for seller, buyer, period, energy, price in self.trades:
            if at in period:
                bought.update({buyer: energy, seller: -energy})
                bills[buyer].add("forward_bought", energy, price)
                bills[seller].add("forward_sold", energy, -price)
        if self.contract and feed_in <= retail - WHEELING:
            price = max(feed_in, min(retail * 85 // 100, retail - WHEELING))
            for buyer, energy in self.deliveries(net, bought).items():
                net[buyer], net["investor"] = net[buyer] - energy, net["investor"] + energy
                bills["investor"].add("supply_sold", energy, -price)
                bills["investor"].issued += energy
                bills[buyer].add("supply_bought", energy, price)
                bills[buyer].add("wheeling", energy, WHEELING)
                bills[buyer].retired += energy

        # What each tenant still has to buy or sell, by the line on which the grid would bill it.
        rest: dict[str, Counter[str]] = defaultdict(Counter)
        for name, energy in net.items():
            need, output = max(0, energy), max(0, -energy)
            purchased, sold = max(0, bought[name]), max(0, -bought[name])
            rest["grid_energy"][name] = max(0, need - purchased)
            rest["excess"][name] = max(0, purchased - need)
            rest["shortfall"][name] = max(0, sold - output)
            rest["feed_in" if self.leases[name].is_solar else "export"][name] = max(
                0, output - sold
            )
        supply = {"export": export, "excess": export, "feed_in": feed_in}
        if self.has_pool:
            pool(bills, rest, supply, {"shortfall": retail, "grid_energy": retail - WHEELING})
        received = {name: max(0, net[name]) - rest["grid_energy"][name] for name in net}
        for name in net:
            bills[name].add("grid_energy", rest["grid_energy"][name], retail, not self.spot)
            bills[name].add("shortfall", rest["shortfall"][name], retail)
            bills[name].add("wheeling", received[name], WHEELING)
            for kind, price in supply.items():
                bills[name].add(kind, rest[kind][name], -price)

        # The resale cap covers only what came through the park's connection.
        replaced = max(0, rest["shortfall"].total() - rest["excess"].total())
        purchases = rest["grid_energy"] + divide(replaced, rest["shortfall"])
        for name, energy in divide(max(0, sum(net.values())), purchases).items():
            bills[name].resold += energy
            bills[name].paid += energy * retail

        # Metered solar energy that stays in the park certifies forward purchases first.
        green, metered = 0, [name for name in net if not self.leases[name].is_hand_read]
        for name in (name for name in metered if self.leases[name].is_solar):
            bills[name].issued -= net[name]
            green -= net[name] + rest["feed_in"][name]
        forward = {name: min(received[name], max(0, bought[name])) for name in metered}
        for intake in (forward, {name: received[name] - forward[name] for name in metered}):
            for name, energy in divide(min(green, sum(intake.values())), intake).items():
                bills[name].retired += energy
                green -= energy


def pool(
    bills: dict[str, Bill],
    rest: dict[str, Counter[str]],
    supply: dict[str, int],
    demand: dict[str, int],
) -> None:
    """Matches in merit order, midway between what the last seller and buyer get from the grid."""
    left = {kind: rest[kind].total() for kind in (*supply, *demand)}
    price = 0
    for sale, ask in supply.items():
        for purchase, bid in demand.items():
            if ask <= bid and (energy := min(left[sale], left[purchase])):
                left[sale], left[purchase] = left[sale] - energy, left[purchase] - energy
                price = (ask + bid) // 2
    for kind in left:
        line, sign = ("pool_sold", -1) if kind in supply else ("pool_bought", 1)
        for name, energy in divide(rest[kind].total() - left[kind], rest[kind]).items():
            rest[kind][name] -= energy
            bills[name].add(line, energy, sign * price)
