//! Reads the effect of a failure on a queue from the result of a run.

use judge::Fate;

use super::Subject;
use super::faults::Script;
use crate::queues::{Counts, NOTICEABLE_SECONDS, counted, lasts};
use crate::subject::{Observation, Side};
use crate::{Effect, Failure, RunResult};

pub(super) fn observe(
    failure: Failure,
    script: &Script,
    subject: &Subject,
    result: &RunResult,
) -> Result<Observation, String> {
    let Subject { name, label, .. } = subject;
    let counts = Counts::new(result, name, script.absence)?;
    let (count, (wait_seconds, waiting_side)) = (|fate| counts.of(fate), counts.wait());
    let lost = count(Fate::Lost) + count(Fate::Dropped);
    let (unprocessed, repeated) = (count(Fate::AckedOnly), count(Fate::ProcessedAgain));
    let messages = |count: u64| counted(count, "message");

    let (effect, side, outcome) = if lost > 0 {
        let mut fates = result.record.fates.iter().filter(|it| it.topic == *name);
        let reason = fates.find_map(|it| it.loss_reason.as_deref());
        let reason = if subject.is_erased { Some("no volume keeps the data of its nodes") } else { reason };
        let reason = reason.map(|reason| format!(": {}", reason.replace(name, label))).unwrap_or_default();
        let noun = if subject.clients.confirms { "confirmed message" } else { "message" };
        (Effect::Lost, Side::Write, format!("{label} loses {}{reason}", counted(lost, noun)))
    } else if unprocessed > 0 {
        let lost = messages(unprocessed);
        (Effect::Lost, Side::Read, format!("the consumer of {label} loses {lost} that counted as acknowledged"))
    } else if lasts(counts.write_wait, script.outage) || counts.acked == 0 {
        (Effect::Stops, Side::Write, format!("publishers to {label} get no confirm for as long as that lasts"))
    } else if lasts(counts.read_wait, script.outage) {
        (Effect::Stops, Side::Read, format!("{label} delivers nothing for as long as that lasts"))
    } else if repeated > 0 {
        (
            Effect::Twice,
            counts.repeating_side,
            format!("the consumer of {label} processes {} twice", messages(repeated)),
        )
    } else {
        let effect = if wait_seconds < NOTICEABLE_SECONDS { Effect::Fine } else { Effect::Waits };
        let outcome = match count(Fate::DeadLettered) {
            0 if failure == Failure::PoisonMessage && count(Fate::Unread) > 0 => {
                format!("{label} redelivers it without end, while the other messages are processed")
            }
            0 if effect == Effect::Fine => format!("all messages of {label} are processed"),
            0 => format!("messages of {label} wait for up to {wait_seconds} s"),
            moved => format!("{label} moves {} to its dead-letter queue", messages(moved)),
        };
        (effect, waiting_side, outcome)
    };
    Ok(Observation { effect, side, wait_seconds, detail: format!("{}, and {outcome}.", script.event) })
}
