//! Proves the mistakes in a consumer's subscription and in its rejections.

use steps::Role;
use steps::labels::Mode;

use crate::cause::catalogue::{Kind, Proof};
use crate::cause::diagnosis::Diagnosis;
use crate::evidence::Evidence;
use crate::item::{Progress, Stamp};

/// The service's subscription ended, and it made no attempt to get another.
pub fn no_resubscription(diagnosis: &Diagnosis<'_>) -> Option<Proof> {
    let run = diagnosis.run;
    let Progress::Unsubscribed(reason, ended) = diagnosis.input.progress else { return None };
    let [service] = run.readers[..] else { return None };
    // A service that has begun to connect or to subscribe again has the code for it.
    if run.fails_to_connect(service, ended) || has_sent_control_request(run, service, ended) {
        return None;
    }
    let text = format!("{service} did not subscribe again after its subscription had ended ({reason})");
    Some(Kind::NoResubscription.with_text(text))
}

fn has_sent_control_request(run: &Evidence<'_>, service: &str, since: Stamp) -> bool {
    let mut later = run.log.steps.iter().filter(|logged| (since.at..run.verify.at).contains(&logged.at));
    later.any(|logged| {
        logged.step.role == Role::Control && !logged.is_received && judge::service_of(logged.node) == service
    })
}

/// The service rejected the message for good, after a failure that was temporary.
pub fn reject_without_requeue(diagnosis: &Diagnosis<'_>) -> Option<Proof> {
    let trail = diagnosis.trail;
    let delivery = trail.hops().rfind(|hop| diagnosis.is_delivery(hop))?;
    let rejection = trail.cover(delivery, Role::Reject)?;
    if !rejection.has_mode(Mode::NoRequeue) {
        return None;
    }
    // A rejection is right for a message that can never succeed.
    let has_error = trail.hops().any(|hop| hop.role() == Role::Error && hop.index > delivery.index);
    if !has_error && !diagnosis.is_disturbed(delivery, rejection.logged.at) {
        return None;
    }
    let text = format!("{} rejected the message without requeue after a failure", delivery.service());
    Some(Kind::RejectWithoutRequeue.with_text(text))
}
