//! Proves the mistakes through which a service writes an output twice.

use steps::Role;
use steps::labels::Mode;

use super::wording;
use crate::cause::catalogue::{Kind, Proof};
use crate::cause::diagnosis::Diagnosis;
use crate::evidence::{Evidence, Hop, Trail, takes_lock};
use crate::fate::Overwrite;
use crate::history::Change;

pub fn find(diagnosis: &Diagnosis<'_>) -> Option<Proof> {
    let mut outputs = diagnosis.trail.hops().filter(|hop| diagnosis.is_lasting_output(hop));
    let second = outputs.next_back()?;
    let earlier: Vec<&Hop<'_>> = outputs.filter(|hop| hop.key() == second.key()).collect();
    // An instance can have several steps of one name, such as a Redis script that writes and one that releases its lock.
    let of_other_instance = earlier.iter().rfind(|hop| hop.logged.node != second.logged.node);
    let paused = of_other_instance.and_then(|first| paused_instance(diagnosis, first, second));
    paused.or_else(|| repeated_effect(diagnosis, earlier.last()?, second))
}

/// The service got a finished input again, and changed its row.
pub fn overwritten_result(Overwrite { service, step, .. }: &Overwrite) -> Proof {
    Kind::OverwrittenResult.with_text(format!(
        "{service} is not idempotent: it had finished the input, got it again, and overwrote the result with `{step}`"
    ))
}

/// An instance held a lock, was paused while another wrote the first output, and then wrote the second.
fn paused_instance(diagnosis: &Diagnosis<'_>, first: &Hop<'_>, second: &Hop<'_>) -> Option<Proof> {
    let run = diagnosis.run;
    let paused = second.logged.node;
    let other = first.logged.node;
    if !had_lock_before(run, second, first) || !was_paused_at(run, second, first) {
        return None;
    }
    let output = wording::output(diagnosis, Some(second.name()));
    let text = format!("{paused} went on after a pause, and repeated {output} after {other} had taken over");
    Some(Kind::PausedInstance.with_text(text))
}

/// Whether the process of `output` had taken a lock before the other step. The lock of a leader lacks the message's id, so it is not
/// in the trail.
fn had_lock_before(run: &Evidence<'_>, output: &Hop<'_>, other: &Hop<'_>) -> bool {
    let mut earlier = run.log.steps[..other.index].iter().filter(|logged| logged.process == output.logged.process);
    earlier.any(|logged| logged.step.name != *output.name() && takes_lock(&logged.step))
}

/// Whether the process of `output` was paused at the time of the other step.
fn was_paused_at(run: &Evidence<'_>, output: &Hop<'_>, other: &Hop<'_>) -> bool {
    let mut of_node = run.activity.changes.iter().filter(|change| change.node == output.logged.node);
    let Some(latest) = of_node.rfind(|change| change.stamp.event <= other.logged.event) else { return false };
    latest.change == Change::Paused && latest.stamp.event >= output.logged.process
}

/// The service got the message twice, and wrote an output each time.
fn repeated_effect<'a>(diagnosis: &Diagnosis<'a>, first: &Hop<'a>, second: &Hop<'a>) -> Option<Proof> {
    let first_input = input_of(diagnosis.trail, first)?;
    let second_input = input_of(diagnosis.trail, second)?;
    // Each output needs an input of its own, or else it is the retry of a request.
    if first_input.index == second_input.index {
        return None;
    }
    // The remedy is in place if the input was finished in the transaction of its output.
    if is_finished_with(diagnosis.trail, first_input, first) {
        return None;
    }
    let noun = if diagnosis.run.is_with_broker(second_input) { "message" } else { "request" };
    let output = wording::output(diagnosis, Some(second.name()));
    let text = format!("{} got the {noun} a second time, and repeated {output}", second.service());
    Some(Kind::RepeatedEffect.with_text(text))
}

/// The last input of the output's process before it.
fn input_of<'a>(trail: &'a Trail<'a>, output: &Hop<'_>) -> Option<&'a Hop<'a>> {
    let mut of_process = trail.hops().filter(|hop| hop.logged.process == output.logged.process);
    of_process.rfind(|hop| hop.role() == Role::Input && hop.index < output.index)
}

/// Whether one transaction has the output and the acknowledgement of the input.
fn is_finished_with<'a>(trail: &Trail<'a>, input: &Hop<'a>, output: &Hop<'a>) -> bool {
    let Some(ack) = trail.cover(input, Role::Acknowledge) else { return false };
    let commit_of = |hop| trail.commit(hop).map(|commit| commit.index);
    ack.has_mode(Mode::InTransaction) && commit_of(ack) == commit_of(output)
}
