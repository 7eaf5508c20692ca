//! Pages for Prometheus.

use anyhow::Result;
use prometheus::{Counter, Gauge, Registry, TextEncoder};

/// A name, a description and a value. It is a counter if the name ends with `_total`.
pub(crate) type Metric = (&'static str, &'static str, f64);

pub(crate) fn exposition(metrics: &[Metric]) -> Result<String> {
    let registry = Registry::new();
    for (name, help, value) in metrics.iter().copied() {
        if name.ends_with("_total") {
            let counter = Counter::new(name, help)?;
            counter.inc_by(value.max(0.0));
            registry.register(Box::new(counter))?;
        } else {
            let gauge = Gauge::new(name, help)?;
            gauge.set(value);
            registry.register(Box::new(gauge))?;
        }
    }
    Ok(TextEncoder::new().encode_to_string(&registry.gather())?)
}
