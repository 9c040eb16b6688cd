//! Multiplies points from their stored powers, so that a signature check needs no doubling.
//!
//! This is the fixed-base method of Brickell, Gordon, McCurley and Wilson. Its time depends on the
//! scalars, which are public in a signature check.

use std::sync::LazyLock;

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::{EdwardsPoint, Scalar};

const DIGIT_BITS: usize = 5;
/// A reduced scalar has 253 bits, so the last digit absorbs any carry.
const DIGITS: usize = 51;
const DIGIT_MAX: usize = 1 << (DIGIT_BITS - 1);

static BASE: LazyLock<Powers> = LazyLock::new(|| Powers::of(ED25519_BASEPOINT_POINT));

/// A point times each power of 32, in 8 kB.
#[derive(Debug)]
pub(super) struct Powers([EdwardsPoint; DIGITS]);

impl Powers {
    pub(super) fn of(point: EdwardsPoint) -> Powers {
        let mut powers = [point; DIGITS];
        for index in 1..DIGITS {
            let times_8 = powers[index - 1].mul_by_cofactor();
            let times_16 = times_8 + times_8;
            powers[index] = times_16 + times_16;
        }
        Powers(powers)
    }

    /// This point times `own`, plus the base point times `base`.
    pub(super) fn mul_with_base(&self, own: &Scalar, base: &Scalar) -> EdwardsPoint {
        let mut buckets = [None; DIGIT_MAX];
        self.distribute(own, &mut buckets);
        BASE.distribute(base, &mut buckets);

        // The bucket of the digit d is part of d suffixes.
        let mut suffix = None;
        let mut product = None;
        for bucket in buckets.iter().rev() {
            if let Some(bucket) = bucket {
                accumulate(&mut suffix, bucket);
            }
            if let Some(suffix) = &suffix {
                accumulate(&mut product, suffix);
            }
        }
        product.unwrap_or_default()
    }

    /// Adds each power to the bucket of its digit. A digit above 16 becomes negative, and carries.
    fn distribute(&self, scalar: &Scalar, buckets: &mut [Option<EdwardsPoint>; DIGIT_MAX]) {
        let mut bytes = scalar.as_bytes().iter();
        let mut window: usize = 0;
        let mut window_bits = 0;
        for power in &self.0 {
            if window_bits < DIGIT_BITS {
                window += bytes.next().map_or(0, |byte| usize::from(*byte)) << window_bits;
                window_bits += 8;
            }
            let digit = window % (2 * DIGIT_MAX);
            window >>= DIGIT_BITS;
            window_bits -= DIGIT_BITS;

            if digit > DIGIT_MAX {
                window += 1;
                accumulate(&mut buckets[2 * DIGIT_MAX - digit - 1], &-power);
            } else if digit > 0 {
                accumulate(&mut buckets[digit - 1], power);
            }
        }
    }
}

/// An empty sum is `None`, which saves an addition of the identity.
fn accumulate(sum: &mut Option<EdwardsPoint>, point: &EdwardsPoint) {
    match sum {
        Some(sum) => *sum += point,
        None => *sum = Some(*point),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use curve25519_dalek::constants::EIGHT_TORSION;

    #[test]
    fn products_equal_those_of_the_library_at_every_carry() {
        let point = ED25519_BASEPOINT_POINT * Scalar::from(77_u8) + EIGHT_TORSION[1];
        let powers = Powers::of(point);
        let mut power = Scalar::ONE;
        for _ in 0..256 {
            let below = power - Scalar::ONE;
            for (own, base) in [(power, below), (below, below), (-power, power)] {
                let expected =
                    EdwardsPoint::vartime_double_scalar_mul_basepoint(&own, &point, &base);
                assert_eq!(powers.mul_with_base(&own, &base), expected);
            }
            power += power;
        }
    }
}
