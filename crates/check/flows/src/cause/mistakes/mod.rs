//! Names the known mistake that the order of a message's steps proves.
//!
//! A service may drop a message on purpose, and its steps then look like those of an early acknowledgement. So a rule for a lost
//! message also needs a failed request, a fault or the end of a process.

mod consumer;
mod deduplication;
mod duplicate;
mod ignored_failure;
mod lost_work;
mod order;
mod publisher;
mod wording;
mod work;

pub use self::duplicate::overwritten_result;
pub use self::lost_work::acknowledged_before_aggregate;
use super::catalogue::Proof;
use super::diagnosis::Diagnosis;
use crate::evidence::Target;
use crate::fate::Anomaly;

pub fn find(diagnosis: &Diagnosis<'_>, anomaly: Anomaly) -> Option<Proof> {
    match anomaly {
        Anomaly::Missing | Anomaly::Stuck => publisher::without_confirms(diagnosis)
            .or_else(|| publisher::outbox_marked_before_confirm(diagnosis))
            .or_else(|| consumer::reject_without_requeue(diagnosis))
            .or_else(|| publisher::commit_without_outbox(diagnosis))
            .or_else(|| publisher::publish_before_commit(diagnosis, anomaly))
            .or_else(|| lost_work::find(diagnosis)),
        Anomaly::Dropped => consumer::reject_without_requeue(diagnosis),
        Anomaly::Unfinished => {
            consumer::no_resubscription(diagnosis).or_else(|| consumer::unacknowledged_duplicate(diagnosis))
        }
        Anomaly::Reordered => order::overtaken_retry(diagnosis),
        Anomaly::Duplicate => duplicate::find(diagnosis),
        // Only a row shows a repeated write as a wrong value.
        Anomaly::Wrong if matches!(diagnosis.run.targets[..], [Target::Rows { .. }]) => duplicate::find(diagnosis),
        Anomaly::Unexpected => publisher::publish_before_commit(diagnosis, anomaly),
        Anomaly::Wrong | Anomaly::Skipped | Anomaly::Lost => None,
        // The service has taken another path on purpose.
        Anomaly::DeadLettered | Anomaly::Parked | Anomaly::EndedOtherwise | Anomaly::Waiting => None,
    }
}
