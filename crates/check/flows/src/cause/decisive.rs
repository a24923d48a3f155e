//! Finds the step that a failed input lacks or repeats.

use outcome::causes::Mark;
use steps::Role;

use super::diagnosis::{Diagnosis, has_effect};
use crate::evidence::Hop;
use crate::fate::{Anomaly, Overwrite};
use crate::history::Change;

/// The step at which a failed input first differs from one that succeeded.
pub struct Decisive<'a> {
    /// A step of the failed input, or of the other one if the failed input has no such step.
    pub hop: &'a Hop<'a>,
    pub is_repeated: bool,
    /// For example `killed here`.
    pub result: String,
}

pub fn find<'a>(diagnosis: &Diagnosis<'a>, anomaly: Anomaly) -> Option<Decisive<'a>> {
    if matches!(anomaly, Anomaly::Duplicate | Anomaly::Wrong)
        && let Some(hop) = repeated_step(diagnosis)
    {
        return Some(Decisive { hop, is_repeated: true, result: Mark::REPEATED.to_owned() });
    }
    if anomaly == Anomaly::Reordered {
        return late_output(diagnosis);
    }
    // The last step of an input that waits depends on the moment at which its service has stopped.
    if matches!(anomaly, Anomaly::Duplicate | Anomaly::Unfinished) {
        return None;
    }
    let missing = always_failed_read(diagnosis).or_else(|| missing_write(diagnosis))?;
    let last_attempt = diagnosis.trail.hops_like(missing).next_back();
    Some(match last_attempt {
        Some(attempt) if !diagnosis.has_succeeded(attempt) => {
            Decisive { hop: attempt, is_repeated: false, result: result_of_attempt(diagnosis, attempt) }
        }
        _ => {
            Decisive { hop: missing, is_repeated: false, result: result_without_attempt(diagnosis, missing).to_owned() }
        }
    })
}

/// The write with which a later delivery has changed the input's row.
pub fn overwriting<'a>(diagnosis: &Diagnosis<'a>, overwrite: &Overwrite) -> Option<Decisive<'a>> {
    let hop = diagnosis.trail.hops().find(|hop| hop.index == overwrite.index)?;
    Some(Decisive { hop, is_repeated: true, result: "overwrites the result".to_owned() })
}

/// The last output that the failed input has more often than once, and more often than the input that succeeded.
fn repeated_step<'a>(diagnosis: &Diagnosis<'a>) -> Option<&'a Hop<'a>> {
    let Diagnosis { trail, usual, .. } = *diagnosis;
    let is_repeated = |output: &Hop| {
        let count = trail.hops_like(output).filter(|hop| diagnosis.is_lasting_output(hop)).count();
        count > usual.hops_like(output).count().max(1)
    };
    trail.hops().rfind(|hop| diagnosis.is_lasting_output(hop) && is_repeated(hop))
}

/// The first attempt at the output of an input that was overtaken.
fn late_output<'a>(diagnosis: &Diagnosis<'a>) -> Option<Decisive<'a>> {
    let hop = diagnosis.trail.hops().find(|hop| diagnosis.is_output(hop))?;
    let result = diagnosis.failure_of(hop).unwrap_or_else(|| "came after that of a later input".to_owned());
    Some(Decisive { hop, is_repeated: false, result })
}

/// A read of the input that succeeded which has failed each time for the failed one. Such a read explains all missing writes.
fn always_failed_read<'a>(diagnosis: &Diagnosis<'a>) -> Option<&'a Hop<'a>> {
    let Diagnosis { trail, usual, .. } = *diagnosis;
    let has_always_failed = |read: &Hop| {
        let was_tried = trail.hops_like(read).next().is_some();
        was_tried && trail.hops_like(read).all(|attempt| trail.cover(attempt, Role::Error).is_some())
    };
    usual.hops().find(|hop| hop.role() == Role::Read && has_always_failed(hop))
}

/// The first write of the input that succeeded, or else of the failed one, that has not succeeded for the failed one. A write that
/// leads to the flow's output is preferred.
fn missing_write<'a>(diagnosis: &Diagnosis<'a>) -> Option<&'a Hop<'a>> {
    let Diagnosis { trail, usual, .. } = *diagnosis;
    let successes = |write: &Hop| trail.hops_like(write).filter(|hop| diagnosis.has_succeeded(hop)).count();
    let usual_successes_before = |write: &Hop| {
        usual.hops_like(write).filter(|hop| hop.index < write.index && usual.success(hop).is_some()).count()
    };
    let lacking = usual.hops().filter(|hop| has_effect(hop) && successes(hop) <= usual_successes_before(hop));
    let unsuccessful = trail.hops().filter(|hop| has_effect(hop) && successes(hop) == 0);
    let mut missing = lacking.chain(unsuccessful);
    missing.clone().find(|hop| diagnosis.is_effect(hop)).or_else(|| missing.next())
}

fn result_of_attempt<'a>(diagnosis: &Diagnosis<'a>, attempt: &Hop<'a>) -> String {
    let has_error = diagnosis.trail.cover(attempt, Role::Error).is_some();
    if !has_error && let Some(end) = diagnosis.end_during(attempt) {
        let has_exited = matches!(end.change, Change::Exited { .. });
        let has_gone_on = diagnosis.trail.hops_of(attempt.service()).any(|hop| {
            hop.index > attempt.index && hop.logged.process == attempt.logged.process && !hop.logged.is_received
        });
        let result = match (has_gone_on, has_exited) {
            (true, true) => "still pending at the exit",
            (true, false) => "still pending at the kill",
            (false, true) => "exited here",
            (false, false) => "killed here",
        };
        return result.to_owned();
    }
    diagnosis.failure_of(attempt).unwrap_or_else(|| "took no effect".to_owned())
}

fn result_without_attempt(diagnosis: &Diagnosis<'_>, missing: &Hop<'_>) -> &'static str {
    let last_step = diagnosis.trail.hops_of(missing.service()).next_back();
    let end = last_step.and_then(|hop| diagnosis.end_during(hop));
    match end.map(|end| end.change) {
        Some(Change::Exited { .. }) => "exited before this",
        Some(_) => "killed before this",
        None => "never sent",
    }
}
