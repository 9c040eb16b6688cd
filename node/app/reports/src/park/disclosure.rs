//! Decides which park totals can be published together without revealing a tenant's meter.

/// With fewer contributors, one of them could subtract their own share and learn the other's.
pub const CONTRIBUTORS_MIN: usize = 3;

/// Selects the publishable columns of a table with one row per tenant; earlier columns come first.
///
/// Readers can add and subtract totals, so every such combination of the selected columns must have
/// either no contributor or at least [`CONTRIBUTORS_MIN`].
pub fn publishable<const N: usize>(tenants: &[[i64; N]]) -> [bool; N] {
    let mut derivable = vec![[0; N]];
    std::array::from_fn(|column| {
        if tenants.iter().all(|row| row[column] == 0) {
            return true;
        }
        let with = |sign| {
            derivable.iter().copied().map(move |mut signs| {
                signs[column] = sign;
                signs
            })
        };
        let added: Vec<[i64; N]> = with(1).chain(with(-1)).collect();
        let is_safe = added.iter().all(|signs| {
            let share = |row: &[i64; N]| row.iter().zip(signs).map(|(a, b)| a * b).sum::<i64>();
            let contributors = tenants.iter().filter(|row| share(row) != 0);
            matches!(
                contributors.take(CONTRIBUTORS_MIN).count(),
                0 | CONTRIBUTORS_MIN
            )
        });
        if is_safe {
            derivable.extend(added);
        }
        is_safe
    })
}
