//! Proves that a service finished its input after it had seen the request for the output fail.

use steps::Role;

use super::wording;
use super::work::Work;
use crate::cause::catalogue::{Kind, Proof};
use crate::cause::diagnosis::Diagnosis;
use crate::evidence::Hop;
use crate::history::Change;

pub fn find<'a>(work: &Work<'a>, ack: &Hop<'a>) -> Option<Proof> {
    let attempt = work.attempt?;
    if exits_on_failure(work.diagnosis, attempt) {
        return None;
    }
    skipped_after_failure(work, attempt, ack).or_else(|| acknowledged_after_failure(work, attempt, ack))
}

/// Whether a Kafka consumer began no other output after the failed request, and then exited by itself. Such a service has
/// noticed the failure, and its client has committed the offset on a timer or on closing.
fn exits_on_failure(diagnosis: &Diagnosis<'_>, attempt: &Hop<'_>) -> bool {
    if !diagnosis.input.location.is_record() || diagnosis.is_publish(attempt) {
        return false;
    }
    let Some(end) = diagnosis.process_end(attempt) else { return false };
    let has_exited_by_itself = matches!(end.change, Change::Exited { was_requested: false, .. });
    let mut later = diagnosis.other_steps_of_process(attempt, attempt.index..diagnosis.run.log.steps.len());
    has_exited_by_itself && !later.any(|other| other.step.name == *attempt.name())
}

/// A Kafka consumer that retries, or commits only a later record, has noticed the error.
fn skipped_after_failure<'a>(work: &Work<'a>, attempt: &Hop<'a>, ack: &Hop<'a>) -> Option<Proof> {
    let diagnosis = work.diagnosis;
    // The clients of brokers retry by themselves.
    if !diagnosis.input.location.is_record() || diagnosis.is_publish(attempt) {
        return None;
    }
    if !diagnosis.has_failed_before(attempt, ack) {
        return None;
    }
    let is_attempt = |hop: &&Hop| hop.index > work.input.index && hop.name() == attempt.name();
    let attempts = diagnosis.trail.hops().filter(is_attempt).count();
    let has_retried = attempts > 1;
    if !has_retried && !work.is_overtaken(ack) {
        return None;
    }
    let times = if has_retried { format!(" {attempts} times") } else { String::new() };
    let text = format!("{} although `{}` had failed{times}", wording::finished(diagnosis, work.input), attempt.name());
    Some(Kind::SkippedFailedRecord.with_text(text))
}

fn acknowledged_after_failure<'a>(work: &Work<'a>, attempt: &Hop<'a>, ack: &Hop<'a>) -> Option<Proof> {
    if attempt.index >= ack.index {
        return None;
    }
    let failure = failure_before(work.diagnosis, attempt, ack)?;
    let text = format!("{} although `{}` {failure}", wording::finished(work.diagnosis, work.input), attempt.name());
    Some(Kind::AcknowledgedAfterFailure.with_text(text))
}

/// Says how the attempt had failed before the acknowledgement, if it had.
fn failure_before<'a>(diagnosis: &Diagnosis<'a>, attempt: &Hop<'a>, ack: &Hop<'a>) -> Option<String> {
    let trail = diagnosis.trail;
    if let Some(error) = trail.error(attempt) {
        if error.index > ack.index {
            return None;
        }
        return Some(match error.logged.step.detail.as_str() {
            "" => "had failed".to_owned(),
            detail => format!("had failed ({detail})"),
        });
    }
    if trail.cover(attempt, Role::Rollback).is_some_and(|rollback| rollback.index < ack.index) {
        return Some("had been rolled back".to_owned());
    }
    // A publish is asynchronous, so it may only have been pending.
    if diagnosis.is_publish(attempt) {
        return None;
    }
    let last_request = trail.commit(attempt).filter(|commit| commit.index < ack.index).unwrap_or(attempt);
    if trail.cover(last_request, Role::Response).is_some() {
        return None;
    }
    // The request is still pending, so the service has not ignored a failure.
    if !diagnosis.has_failed_before(attempt, ack) {
        return None;
    }
    Some("had got no response".to_owned())
}
