"""What gates and auctions of fair intervals do otherwise (rules.md, section 23)."""

from hashlib import sha256

from . import formats as f


class Fairness:
    """The part of the ledger that pins and draws lots in fair intervals."""

    def one_connection(self, interval):
        """Whether the park has one connection, behind which its points trade."""
        return any(meter.start <= interval for meter in self.state.rows[f.T_BOUNDARY].values())

    def unsaid(self, number, interval):
        """What holds for a point in the pool whose tenant has said nothing."""
        is_default = self.is_fair(interval) and self.one_connection(interval)
        return f.STANDING(is_default and not self.is_landlords_plant(number, interval), 0, None)

    def prices_to_pin(self, interval, retail):
        """The park's prices as the gate of an interval pins them, given its points' retail prices."""
        terms = self.terms_at(interval)
        return self.limited(interval, terms, retail) if self.is_fair(interval) else terms

    def limited(self, interval, terms, retail):
        """The park's prices, limited by the lowest retail price."""
        least = min(retail)
        if self.one_connection(interval) and not self.is_leased(interval):
            terms = terms._replace(feed_in=min(terms.feed_in, least))
        return terms._replace(export=min(terms.export, least))

    def lot(self, interval, participant):
        """What decides between equal orders; the smallest id stands for all affiliates."""
        first = min(self.affiliates_of(participant) | {participant})
        return sha256(interval.to_bytes(8, "big") + first.to_bytes(8, "big")).digest()


def next_out(short, minimums, to_share, lots):
    """The order that leaves an auction with minimums, of those that missed theirs at one limit."""
    beyond = [minimums[one] for one in short if minimums[one] > to_share]
    if beyond:
        short = [one for one in short if minimums[one] == max(beyond)]
    return max(short, key=lambda one: (lots[one], one))
