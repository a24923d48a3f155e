//! Marks the steps whose lines of code explain a cause.

use outcome::causes::{Action, Mark};
use steps::Role;

use super::decisive::Decisive;
use super::diagnosis::Diagnosis;
use crate::evidence::Hop;
use crate::fate::Anomaly;

const TOOK_EFFECT: &str = "took effect";

/// `service` is that of the cause, and empty if none is known.
pub fn find<'a>(
    diagnosis: &Diagnosis<'a>,
    anomaly: Anomaly,
    decisive: Option<&Decisive<'a>>,
    service: &str,
) -> Vec<Mark> {
    match decisive {
        Some(only) if only.is_repeated || anomaly == Anomaly::Reordered => {
            vec![mark(diagnosis, only.hop, &only.result)]
        }
        Some(missing) => around(diagnosis, missing),
        None if anomaly == Anomaly::Unfinished && !service.is_empty() => vec![Mark::of_wait(service)],
        None => {
            let finish = diagnosis.trail.hops().rfind(|hop| finishes_input(hop));
            Vec::from_iter(finish.map(|finish| mark(diagnosis, finish, TOOK_EFFECT)))
        }
    }
}

/// The missing step, the service's last lasting step before it, and the step with which it finished the input.
fn around<'a>(diagnosis: &Diagnosis<'a>, missing: &Decisive<'a>) -> Vec<Mark> {
    let took_effect = |hop| mark(diagnosis, hop, TOOK_EFFECT);
    let write = last_write_before(diagnosis, missing.hop);
    let finish = diagnosis.trail.hops_of(missing.hop.service()).rfind(|hop| finishes_input(hop));
    let mut marks = Vec::new();
    if let Some(finish) = finish
        && comes_before(diagnosis, finish, missing.hop)
    {
        marks.push(took_effect(finish));
        // A write before an early acknowledgement has no part in the loss.
        marks.extend(write.filter(|write| write.index >= finish.index).map(took_effect));
        marks.push(mark(diagnosis, missing.hop, &missing.result));
    } else {
        marks.extend(write.map(took_effect));
        marks.push(mark(diagnosis, missing.hop, &missing.result));
        marks.extend(finish.map(took_effect));
    }
    marks
}

/// The service's last lasting write before the missing step. For a write to a server, its commit.
fn last_write_before<'a>(diagnosis: &Diagnosis<'a>, missing: &Hop<'a>) -> Option<&'a Hop<'a>> {
    let trail = diagnosis.trail;
    let is_lasting_write = |hop: &Hop<'a>| hop.role() == Role::Write && trail.may_be_permanent(hop);
    let write =
        trail.hops_of(missing.service()).rfind(|hop| is_lasting_write(hop) && comes_before(diagnosis, hop, missing))?;
    if diagnosis.is_server_write(write) { trail.commit(write) } else { Some(write) }
}

/// Whether a step like this one precedes the missing one. Without an attempt at that, the input that succeeded shows the order.
fn comes_before<'a>(diagnosis: &Diagnosis<'a>, step: &Hop<'a>, missing: &Hop<'a>) -> bool {
    let is_attempt = diagnosis.trail.hops().any(|hop| std::ptr::eq(hop, missing));
    let trail = if is_attempt { diagnosis.trail } else { diagnosis.usual };
    let mut earlier = trail.hops().take_while(|hop| hop.key() != missing.key());
    earlier.any(|hop| hop.key() == step.key())
}

fn finishes_input(hop: &Hop<'_>) -> bool {
    matches!(hop.role(), Role::Acknowledge | Role::Reject)
}

fn mark(diagnosis: &Diagnosis<'_>, hop: &Hop<'_>, result: &str) -> Mark {
    let is_with_broker = diagnosis.run.is_with_broker(hop);
    let mut mark = Mark {
        service: hop.service().into(),
        step: hop.name().to_string(),
        result: result.into(),
        position: (hop.index, hop.logged.at),
        ..Mark::default()
    };
    let is_similar = |other: &Hop<'_>| {
        let has_same_kind = other.role() == hop.role() && diagnosis.run.is_with_broker(other) == is_with_broker;
        other.service() == hop.service() && has_same_kind && other.name() != hop.name()
    };
    mark.has_similar_steps = is_with_broker && diagnosis.known_hops().any(is_similar);
    mark.action = match hop.role() {
        Role::Acknowledge | Role::Reject if is_with_broker => Action::Acknowledge,
        Role::Write if is_with_broker => Action::Publish,
        Role::Read | Role::Write | Role::Commit if diagnosis.run.is_with_server(hop) => Action::Statement,
        Role::Read | Role::Write if !is_with_broker => Action::Request,
        _ => Action::Other,
    };
    mark
}
