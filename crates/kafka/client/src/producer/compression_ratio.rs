//! How much a producer's batches shrink when they are compressed, after Kafka's `CompressionRatioEstimator`. `batch.size` counts what a batch
//! will probably take, so that more records fit.

use sorted::Map;
use trace::Name;

const IMPROVES_BY: f32 = 0.005;
const WORSENS_BY: f32 = 0.05;
/// A batch is expected to take this much more than the ratio says.
const MARGIN: f32 = 1.05;

/// The expected ratio of each topic: its records' bytes compressed, by those uncompressed.
#[derive(Default)]
pub(super) struct Ratios(Map<Name, f32>);

impl Ratios {
    /// What the bytes of a topic's next batch are multiplied with.
    pub(super) fn factor(&self, topic: Name) -> f32 {
        self.0.get(&topic).copied().unwrap_or(1.0) * MARGIN
    }

    /// A batch was compressed with this ratio.
    pub(super) fn learn(&mut self, topic: Name, observed: f32) {
        let ratio = self.0.entry(topic).or_insert(1.0);
        *ratio = match observed > *ratio {
            true => observed.max(*ratio + WORSENS_BY),
            false => observed.max(*ratio - IMPROVES_BY),
        };
    }

    /// A batch was too large for its broker: the next ones hold no more than they would uncompressed.
    pub(super) fn forget(&mut self, topic: Name) {
        self.0.insert(topic, 1.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ratio_improves_slowly_and_worsens_at_once() {
        let (mut ratios, topic) = (Ratios::default(), Name::new("t"));
        (0..10).for_each(|_| ratios.learn(topic, 0.5));
        assert!((ratios.factor(topic) - 0.95 * MARGIN).abs() < 1e-4);
        (0..200).for_each(|_| ratios.learn(topic, 0.5));
        assert!((ratios.factor(topic) - 0.5 * MARGIN).abs() < 1e-4);
        ratios.learn(topic, 0.52);
        assert!((ratios.factor(topic) - 0.55 * MARGIN).abs() < 1e-4, "by a step at least");
        ratios.learn(topic, 0.9);
        assert!((ratios.factor(topic) - 0.9 * MARGIN).abs() < 1e-4);
    }
}
