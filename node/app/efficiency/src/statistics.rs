//! Sample statistics and ridge regression.

/// The mean, or zero if there are no values.
pub(crate) fn mean(values: impl IntoIterator<Item = f64>) -> f64 {
    let add = |(sum, count): (f64, f64), value| (sum + value, count + 1.0);
    let (sum, count) = values.into_iter().fold((0.0, 0.0), add);
    sum / count.max(1.0)
}

pub(crate) fn rms(values: impl IntoIterator<Item = f64>) -> f64 {
    mean(values.into_iter().map(|value| value * value)).sqrt()
}

/// The interpolated quantile, or zero if there are no values.
pub(crate) fn quantile(mut values: Vec<f64>, share: f64) -> f64 {
    values.sort_by(f64::total_cmp);
    let place = values.len().saturating_sub(1) as f64 * share;
    let at = |place: f64| values.get(place as usize).copied().unwrap_or(0.0);
    at(place) + (at(place.ceil()) - at(place)) * place.fract()
}

/// Hourly values in which no single hour stands above or below both of its neighbors.
pub(crate) fn without_spikes(values: [f64; 24]) -> [f64; 24] {
    std::array::from_fn(|hour| {
        let middle = hour.clamp(1, 22);
        let [a, b, c] = [middle - 1, middle, middle + 1].map(|hour| values[hour]);
        b.max(a.min(c)).min(a.max(c))
    })
}

pub(crate) fn dot(left: &[f64], right: &[f64]) -> f64 {
    left.iter()
        .zip(right)
        .map(|(left, right)| left * right)
        .sum()
}

/// Solves `(XᵀX + I) b = Xᵀy` for each output by Cholesky decomposition. Each of the rows, of
/// which there must be one, holds features and outputs.
pub(crate) fn ridge(rows: &[(Vec<f64>, &[f64])]) -> Vec<Vec<f64>> {
    let size = rows[0].0.len();
    let mut lower = vec![vec![0.0; size]; size];
    let mut solutions = vec![vec![0.0; size]; rows[0].1.len()];
    for (features, outputs) in rows {
        for (i, feature) in features
            .iter()
            .enumerate()
            .filter(|(_, value)| **value != 0.0)
        {
            for (sum, other) in lower[i].iter_mut().zip(&features[..=i]) {
                *sum += feature * other;
            }
            for (sums, output) in solutions.iter_mut().zip(*outputs) {
                sums[i] += feature * output;
            }
        }
    }
    for i in 0..size {
        for j in 0..=i {
            let rest = lower[i][j] - dot(&lower[i][..j], &lower[j][..j]);
            lower[i][j] = if i == j {
                (rest + 1.0).sqrt()
            } else {
                rest / lower[j][j]
            };
        }
    }
    for b in &mut solutions {
        for i in 0..size {
            b[i] = (b[i] - dot(&lower[i][..i], &b[..i])) / lower[i][i];
        }
        for i in (0..size).rev() {
            let known: f64 = (i + 1..size).map(|j| lower[j][i] * b[j]).sum();
            b[i] = (b[i] - known) / lower[i][i];
        }
    }
    solutions
}
