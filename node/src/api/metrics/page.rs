//! The metrics of one scrape. Most are read from the node's state at that moment.

use prometheus::core::Collector;
use prometheus::{Counter, GaugeVec, Opts, TextEncoder};

const VALID: &str = "metric names and labels are valid constants";

#[derive(Default)]
pub(super) struct Page(Vec<Box<dyn Collector>>);

impl Page {
    pub(super) fn add(&mut self, metric: &(impl Collector + Clone + 'static)) {
        self.0.push(Box::new(metric.clone()));
    }

    /// A gauge with an integer or Boolean value.
    pub(super) fn gauge(&mut self, name: &str, help: &str, value: impl TryInto<u64>) {
        self.float(name, help, value.try_into().ok().map(|value| value as f64));
    }

    /// A gauge that has no sample while its value is unknown.
    pub(super) fn float(&mut self, name: &str, help: &str, value: impl Into<Option<f64>>) {
        let gauge = self.labeled(name, help, &[]);
        if let Some(value) = value.into() {
            gauge.with_label_values::<&str>(&[]).set(value);
        }
    }

    pub(super) fn labeled(&mut self, name: &str, help: &str, labels: &[&str]) -> GaugeVec {
        let gauge = GaugeVec::new(Opts::new(name, help), labels).expect(VALID);
        self.add(&gauge);
        gauge
    }

    pub(super) fn counter(&mut self, name: &str, help: &str, value: f64) {
        let counter = Counter::new(name, help).expect(VALID);
        counter.inc_by(value);
        self.add(&counter);
    }

    pub(super) fn into_text(self) -> String {
        let families = self.0.iter().flat_map(|metric| metric.collect());
        let encoded = families.map(|family| {
            if !family.get_metric().is_empty() {
                return TextEncoder.encode_to_string(&[family]).expect(VALID);
            }
            // The encoder rejects a metric without samples, but a scrape lists every metric.
            let name = family.name();
            let help = family.help();
            let kind = format!("{:?}", family.get_field_type()).to_lowercase();
            format!("# HELP {name} {help}\n# TYPE {name} {kind}\n")
        });
        encoded.collect()
    }
}
