//! Reads the effect of a failure on a destination from the result of a run.

use judge::Fate;

use super::faults::Script;
use super::{Cause, Subject};
use crate::queues::{Counts, NOTICEABLE_SECONDS, counted, lasts};
use crate::subject::{Observation, Side};
use crate::{Effect, Failure, RunResult};

/// The observation of each row, or the reason why the run proves nothing.
pub(super) fn judge(
    failure: Failure,
    script: &Script,
    subjects: &[Subject],
    result: &RunResult,
) -> Result<Vec<(usize, Observation)>, String> {
    let observe = |subject: &Subject| Ok((subject.row, observe(failure, script, subject, result)?));
    let observed: Vec<(usize, Observation)> = subjects.iter().map(observe).collect::<Result<_, String>>()?;
    if !crate::runner::has_passed(&result.record) && observed.iter().all(|(_, it)| it.effect < Effect::Stops) {
        return Err(result.record.reason.clone());
    }
    Ok(observed)
}

fn observe(failure: Failure, script: &Script, subject: &Subject, result: &RunResult) -> Result<Observation, String> {
    let Subject { name, label, shape, .. } = subject;
    let counts = Counts::new(result, name, script.absence)?;
    let messages = |count: u64| counted(count, "message");
    let (wait_seconds, waiting_side) = counts.wait();
    let (gone, moved) = (counts.of(Fate::Lost) + counts.of(Fate::Dropped), counts.of(Fate::DeadLettered));
    // The simulated broker keeps every dead letter. Only expiry makes more than the one of a poison message.
    let expired = moved.saturating_sub((failure == Failure::PoisonMessage).into());
    let (lost, reason) = match gone {
        0 if shape.discards_dead_letters => (moved, "dead letters are discarded".into()),
        0 if shape.discards_expired => (expired, "expired messages are discarded".into()),
        _ if !script.erasure.is_empty() => {
            (gone, script.erasure.iter().map(Cause::text).collect::<Vec<_>>().join("; "))
        }
        _ if shape.loses_subscription => (gone, "the durable subscription is deleted".into()),
        _ => (gone, "the broker no longer has them".into()),
    };
    let (effect, side, outcome) = if lost > 0 {
        (Effect::Lost, Side::Write, format!("{label} loses {}: {reason}", counted(lost, "acknowledged message")))
    } else if lasts(counts.write_wait, script.outage) || counts.acked == 0 {
        (Effect::Stops, Side::Write, format!("no send to {label} succeeds for as long as that lasts"))
    } else if lasts(counts.read_wait, script.outage) || counts.of(Fate::Unread) > 0 {
        (Effect::Stops, Side::Read, format!("{label} delivers nothing for as long as that lasts"))
    } else if let repeated @ 1.. = counts.of(Fate::ProcessedAgain) {
        (
            Effect::Twice,
            counts.repeating_side,
            format!("the consumer of {label} processes {} twice", messages(repeated)),
        )
    } else if moved > 0 {
        let effect = if wait_seconds < NOTICEABLE_SECONDS { Effect::Fine } else { Effect::Waits };
        (effect, waiting_side, format!("{label} moves {} to its dead-letter queue", messages(moved)))
    } else if wait_seconds < NOTICEABLE_SECONDS {
        (Effect::Fine, waiting_side, format!("all messages of {label} are processed"))
    } else {
        (Effect::Waits, waiting_side, format!("messages of {label} wait for up to {wait_seconds} s"))
    };
    Ok(Observation { effect, side, wait_seconds, detail: format!("{}, and {outcome}.", script.event) })
}
