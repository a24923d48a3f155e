//! Finds the first difference between two traces, as `odradek diff` does.

use state::{divergence, story_divergence};
use trace::Event;

use super::Model;

/// The first difference of two traces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Divergence {
    /// The subject that differs: a partition, a node, `faults` or `violations`. `None` if the stories are equal and
    /// only other events differ.
    pub subject: Option<String>,
    /// The time of the difference, in ns.
    pub at: u64,
    /// The index of the differing event in the left and the right trace. `None` if that trace has no further event on
    /// the subject.
    pub events: [Option<usize>; 2],
}

/// Returns the first difference between two traces, or `None` if they are equal.
pub fn first_divergence(left: &Model, right: &Model) -> Option<Divergence> {
    let divergence_at = |subject: Option<String>, one: Option<&Event>, other: Option<&Event>| {
        let events = [index_of(left, one), index_of(right, other)];
        let times = [left, right].into_iter().zip(events).filter_map(|(model, event)| Some(model.at(event?)));
        Some(Divergence { subject, at: times.min()?, events })
    };
    // Frame timing differs immediately between two configurations, so prefer the first difference in the stories.
    if let Some(story) = story_divergence(left.events(), right.events()) {
        return divergence_at(Some(story.subject), story.left, story.right);
    }
    let first = divergence(left.events(), right.events())?;
    divergence_at(None, first.left.event, first.right.event)
}

/// The index of an event, or for a violation's report, of the event that committed the violation.
fn index_of(model: &Model, event: Option<&Event>) -> Option<usize> {
    let index = model.index_of(event?.id)?;
    let violation = model.outline().violations.iter().find(|item| item.index == index);
    Some(violation.and_then(|item| item.commits).unwrap_or(index))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::TraceBuilder;

    fn led_by(leader: i32) -> Model {
        let mut builder = TraceBuilder::new();
        builder.decide(1, 0, &[1, 2]);
        builder.frame("broker-1", "broker-2", leader, 0);
        builder.decide(leader, 1, &[1, 2]);
        builder.model()
    }

    #[test]
    fn traces_diverge_at_the_first_story_difference_not_at_an_earlier_frame() {
        let found = first_divergence(&led_by(1), &led_by(2)).unwrap();
        assert_eq!((found.subject.as_deref(), found.events), (Some("orders/0"), [Some(2), Some(2)]));
        assert_eq!(found.at, 3_000_000_000);
    }

    #[test]
    fn equal_traces_have_no_divergence() {
        assert_eq!(first_divergence(&led_by(1), &led_by(1)), None);
    }
}
