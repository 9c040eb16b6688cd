"""Offers that replace a solar contract or start in the past (rules.md, section 34)."""

from typing import Any

from . import formats as f
from .billing import LedgerPart
from .rules import require
from .supply import MAX_CONTRACTS, overlap, shares_of, term_of


class SupplyRevisions(LedgerPart):
    """Collects acceptances, and keeps the contracts that initial settlement used."""

    def replaced_by(self, offer: Any) -> Any:
        return [
            it
            for it in self.contracts()
            if it.offer.plant == offer.plant
            and overlap(term_of(it), (offer.start, offer.until))
            and self.state.get(f.T_REVISIONS, it.id) is None
        ]

    def supply_buyers(self, offer: Any) -> set[int]:
        """The offer's own buyers, and those whose supply it would end."""
        return set(dict(offer.buyers)) | {
            point
            for contract in self.replaced_by(offer)
            for point, (start, until) in shares_of(contract).items()
            if start is not None and offer.start < until and not self.ended(point, offer.start)
        }

    def accept_revision(self, role: Any, contract: Any) -> Any:
        is_backdated, has_registrar, accepted = self.state.get(f.T_REVISIONS, contract.id)
        offer, is_registrar = contract.offer, role[0] == f.REGISTRAR
        buyers = self.supply_buyers(offer)
        awaits_registrar = (is_backdated or offer.wheeling is not None) and not has_registrar
        waiting = sorted(buyers - set(accepted))
        own = [] if is_registrar else [point for point in waiting if self.owner(point) == role[1]]
        start = offer.start if is_backdated else max(self.first_open_gate(), offer.start)
        require((awaits_registrar if is_registrar else own) and start < offer.until, 325)
        self.check_open(start)
        changed = {
            point: (start, it[1]) for point, it in shares_of(contract).items() if point in own
        }
        for point in changed:
            count = self.supplier_count(point, (start, offer.until), offer.plant)
            require(count < MAX_CONTRACTS, 324)
        if own != waiting or (awaits_registrar and not is_registrar):
            row = (is_backdated, has_registrar or is_registrar, (*accepted, *own))
            self.state.put(f.T_REVISIONS, (contract.id,), row)
            return self.change_contract(contract, changed, buyers)
        facts = self.end_replaced(offer, start)
        self.state.drop(f.T_REVISIONS, contract.id)
        return facts + self.change_contract(contract._replace(start=start), changed, buyers)

    def end_replaced(self, offer: Any, start: int) -> Any:
        key, facts = (offer.plant, self.next_settlement), []
        if start < self.next_settlement and key not in self.state.rows[f.T_SUPERSEDED]:
            own = (it for it in self.contracts() if it.offer.plant == offer.plant)
            self.state.put(f.T_SUPERSEDED, key, tuple(it for it in own if it.start is not None))
        for contract in self.replaced_by(offer):
            ended = {point: (it[0], min(it[1], start)) for point, it in shares_of(contract).items()}
            facts += self.change_contract(contract, ended)
        return facts

    def initial_contracts(self, at: int) -> Any:
        """The contracts as an interval's initial settlement saw them."""
        kept: dict[int, Any] = {}
        for (plant, until), contracts in sorted(self.state.rows[f.T_SUPERSEDED].items()):
            if at < until:
                kept.setdefault(plant, contracts)
        others = [it for it in self.contracts() if it.offer.plant not in kept]
        return sorted([*others, *(it for contracts in kept.values() for it in contracts)])

    def forget_revisions(self, last: int) -> None:
        for key in list(self.state.rows[f.T_REVISIONS]):
            if key not in self.state.rows[f.T_SUPPLIES]:
                self.state.remove(f.T_REVISIONS, key)
        for key in list(self.state.rows[f.T_SUPERSEDED]):
            if key[1] <= last + 1:
                self.state.remove(f.T_SUPERSEDED, key)
