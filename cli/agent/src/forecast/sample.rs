//! Weighted samples, with their means and quantiles.

/// Values with weights.
#[derive(Clone, Debug, Default)]
pub(super) struct Sample {
    values: Vec<(f64, f64)>,
}

impl Sample {
    pub(super) fn clear(&mut self) {
        self.values.clear();
    }

    /// Adds a value, unless it is NaN or infinite.
    pub(super) fn add(&mut self, value: f64, weight: f64) {
        if value.is_finite() {
            self.values.push((value, weight));
        }
    }

    /// The weighted mean, if there is any value.
    pub(super) fn mean(&self) -> Option<f64> {
        let weight: f64 = self.values.iter().map(|(_, weight)| weight).sum();
        let sum: f64 = self
            .values
            .iter()
            .map(|(value, weight)| value * weight)
            .sum();
        (weight > 0.0).then(|| sum / weight)
    }

    /// The quantiles at `shares`, which must be ascending, by linear interpolation.
    pub(super) fn quantiles<const N: usize>(&mut self, shares: [f64; N]) -> Option<[f64; N]> {
        self.values.sort_unstable_by(|a, b| a.0.total_cmp(&b.0));
        let total: f64 = self.values.iter().map(|(_, weight)| weight).sum();
        let last = self.values.last()?.0;
        let mut found = [last; N];
        let mut next = 0;
        let mut below = 0.0;
        let mut before = None;
        for (value, weight) in &self.values {
            // Each value sits at the midpoint of its weight.
            let place = (below + weight / 2.0) / total;
            while next < N && shares[next] <= place {
                found[next] = match before {
                    Some((place_before, value_before)) => {
                        let part = (shares[next] - place_before) / (place - place_before);
                        value_before + part * (value - value_before)
                    }
                    None => *value,
                };
                next += 1;
            }
            below += weight;
            before = Some((place, *value));
        }
        Some(found)
    }
}
