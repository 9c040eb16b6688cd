//! Keys of rows that are hashed in groups.

use wattle_formats::keys::PublicKey;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

/// A row key that splits into an owner (such as a meter), a group number (such as a day) and a
/// position within the group. The key's `Ord` must match the lexicographic order of these three.
pub trait GroupedKey: Ord + Copy {
    /// The key prefix under which groups are stored. Each owner has only a few groups.
    type Owner: Ord + Copy + bincode::Encode + bincode::Decode<()>;

    /// Splits the key into owner, group number and position within the group.
    fn split(self) -> (Self::Owner, u64, u8);

    /// The inverse of `split`. An out-of-range group or position yields a key that does not
    /// round-trip.
    fn join(owner: Self::Owner, group: u64, place: u8) -> Self;
}

/// The number of point IDs per group.
const POINTS_PER_GROUP: u64 = 64;
/// The number of a key's outcomes per group.
pub(crate) const OUTCOMES_TOGETHER: u64 = 16;

/// Splits a number into a group number and a position, for groups of size `together`.
fn part(number: u64, together: u64) -> (u64, u8) {
    let place = u8::try_from(number % together).expect("a group has fewer than 256 places");
    (number / together, place)
}

/// The inverse of `part`, saturating on overflow.
fn join_parts(group: u64, place: u8, together: u64) -> u64 {
    let first = group.saturating_mul(together);
    first.saturating_add(place.into())
}

/// Groups each interval's rows by blocks of 64 consecutive point IDs.
impl GroupedKey for (DeliveryInterval, PointId) {
    type Owner = DeliveryInterval;

    fn split(self) -> (DeliveryInterval, u64, u8) {
        let (interval, point) = self;
        let (group, place) = part(point.0.into(), POINTS_PER_GROUP);
        (interval, group, place)
    }

    fn join(interval: DeliveryInterval, group: u64, place: u8) -> Self {
        let point = join_parts(group, place, POINTS_PER_GROUP);
        (interval, PointId(u32::try_from(point).unwrap_or(u32::MAX)))
    }
}

/// Groups each meter's rows by UTC day.
impl GroupedKey for (MeterId, DeliveryInterval) {
    type Owner = MeterId;

    fn split(self) -> (MeterId, u64, u8) {
        let (meter, interval) = self;
        let (day, place) = part(interval.0, DeliveryInterval::PER_DAY);
        (meter, day, place)
    }

    fn join(meter: MeterId, day: u64, place: u8) -> Self {
        let interval = join_parts(day, place, DeliveryInterval::PER_DAY);
        (meter, DeliveryInterval(interval))
    }
}

/// Groups each key's events by blocks of `OUTCOMES_TOGETHER` consecutive sequence numbers.
impl GroupedKey for (PublicKey, u64) {
    type Owner = PublicKey;

    fn split(self) -> (PublicKey, u64, u8) {
        let (key, sequence) = self;
        let (group, place) = part(sequence, OUTCOMES_TOGETHER);
        (key, group, place)
    }

    fn join(key: PublicKey, group: u64, place: u8) -> Self {
        (key, join_parts(group, place, OUTCOMES_TOGETHER))
    }
}

/// The UTC day that contains an interval, counted from January 1, 1970.
pub fn day_of(interval: DeliveryInterval) -> u64 {
    interval.0 / DeliveryInterval::PER_DAY
}
