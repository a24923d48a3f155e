//! Estimates compression ratios, like Java's `CompressionRatioEstimator`. `batch.size` applies to a batch's estimated
//! compressed size, so that more records fit.

use sorted::Map;
use trace::Name;

const IMPROVING_STEP: f32 = 0.005;
const DETERIORATE_STEP: f32 = 0.05;
/// The safety margin applied to the estimated ratio.
const ESTIMATION_FACTOR: f32 = 1.05;

/// The estimated ratio of compressed to uncompressed size, by topic.
#[derive(Default)]
pub(super) struct CompressionRatioEstimator(Map<Name, f32>);

impl CompressionRatioEstimator {
    /// The factor that estimates the compressed size of the topic's next batch.
    pub(super) fn factor(&self, topic: Name) -> f32 {
        self.0.get(&topic).copied().unwrap_or(1.0) * ESTIMATION_FACTOR
    }

    /// Updates the estimate with the ratio observed for a batch.
    pub(super) fn update(&mut self, topic: Name, observed: f32) {
        let ratio = self.0.entry(topic).or_insert(1.0);
        *ratio = match observed > *ratio {
            true => observed.max(*ratio + DETERIORATE_STEP),
            false => observed.max(*ratio - IMPROVING_STEP),
        };
    }

    /// Resets the estimate to 1 after a batch was too large, so that the next batches hold no more than they would
    /// uncompressed.
    pub(super) fn reset(&mut self, topic: Name) {
        self.0.insert(topic, 1.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_improves_slowly_and_worsens_immediately() {
        let (mut ratios, topic) = (CompressionRatioEstimator::default(), Name::new("t"));
        (0..10).for_each(|_| ratios.update(topic, 0.5));
        assert!((ratios.factor(topic) - 0.95 * ESTIMATION_FACTOR).abs() < 1e-4);
        (0..200).for_each(|_| ratios.update(topic, 0.5));
        assert!((ratios.factor(topic) - 0.5 * ESTIMATION_FACTOR).abs() < 1e-4);
        ratios.update(topic, 0.52);
        assert!(
            (ratios.factor(topic) - 0.55 * ESTIMATION_FACTOR).abs() < 1e-4,
            "the estimate worsens by at least one step"
        );
        ratios.update(topic, 0.9);
        assert!((ratios.factor(topic) - 0.9 * ESTIMATION_FACTOR).abs() < 1e-4);
    }
}
