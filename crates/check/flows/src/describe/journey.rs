//! Describes the journey of a violation's example, beside that of an input that succeeded.

use trace::{Journey, Mistake};

use super::rows;
use crate::cause::Example;
use crate::evidence::Evidence;
use crate::item::Stamp;
use crate::matching::Comparison;

const SHARED_ID: &str = "Other inputs have this id too, so some rows may be theirs. Set `by` to an id of its own for each \
                         input, and known mistakes are named.";

/// `proof` has the events of the violation.
pub fn journey(
    run: &Evidence<'_>,
    flow: String,
    comparison: &Comparison<'_>,
    example: &Example<'_>,
    proof: &[Stamp],
    mistake: Option<Mistake>,
) -> Journey {
    let failed = &example.failed;
    let mut journey = Journey { flow, mistake, ..Journey::default() };
    journey.messages.push(rows::of_failure(run, comparison, failed, example.anomaly, proof));
    if let Some(succeeded) = &example.succeeded {
        journey.messages.push(rows::of_success(run, comparison, succeeded));
    }
    if !failed.is_unique {
        journey.caveats.push(SHARED_ID.to_owned());
    }
    if failed.is_cut_off {
        journey.caveats.push("There are too many steps, and the later ones were not kept.".to_owned());
    } else if failed.trail.is_empty() {
        journey.caveats.push("No program sent or received a step with this id.".to_owned());
    }
    journey
}
