//! Proves that a service stored a deduplication key before its output, and skipped the message because of that key.

use steps::Role;

use super::publisher::lacks_publish;
use super::wording;
use super::work::Work;
use crate::cause::catalogue::{Kind, Proof};
use crate::evidence::Hop;

pub fn key_before_work(work: &Work<'_>) -> Option<Proof> {
    let Work { diagnosis, service, .. } = *work;
    let first_input = diagnosis.trail.hops_of(service).find(|hop| hop.role() == Role::Input)?;
    let later = diagnosis.trail.hops_of(service).filter(|hop| hop.index > first_input.index);
    let key = later.filter(|hop| diagnosis.is_lasting_server_write(hop)).find(|write| is_found_again(work, write))?;
    if Some(key.name()) == work.output {
        return None;
    }
    // A row may be the service's data and no mere key, and no transaction of its database can include a publish.
    let is_dual_write = key.statement().is_some() && lacks_publish(diagnosis, service);
    let kind = if is_dual_write { Kind::CommitWithoutOutbox } else { Kind::KeyBeforeWork };
    let noun = if is_dual_write { "row" } else { "key" };
    let occasion = if is_of_earlier_delivery(work, key) { "it came again" } else { "it repeated that request" };
    let before = wording::before_output(diagnosis, work.output);
    let step = key.name();
    let text = format!("{service} stored a {noun} with `{step}` {before}, and so skipped the message when {occasion}");
    Some(kind.with_text(text))
}

fn is_of_earlier_delivery(work: &Work<'_>, key: &Hop<'_>) -> bool {
    key.index < work.input.index
}

/// A retry within the process finds the key just as a second delivery does.
fn is_found_again(work: &Work<'_>, key: &Hop<'_>) -> bool {
    if is_of_earlier_delivery(work, key) { is_looked_up(work, key) } else { is_retried(work, key) }
}

/// Whether the service turned to the key's server after the last delivery, and made no attempt at the output.
fn is_looked_up(work: &Work<'_>, key: &Hop<'_>) -> bool {
    let mut later = work.diagnosis.trail.hops_of(work.service).filter(|hop| hop.index > work.input.index);
    work.attempt.is_none() && later.any(|hop| hop.peer() == key.peer())
}

/// Whether the service repeated the write, which it usually makes once, and made no attempt at the output afterwards.
fn is_retried(work: &Work<'_>, key: &Hop<'_>) -> bool {
    if work.diagnosis.usual.hops_like(key).count() > 1 {
        return false;
    }
    let mut repeats = work.diagnosis.trail.hops_like(key).filter(|hop| hop.index > key.index);
    repeats.any(|repeat| work.attempt.is_none_or(|attempt| attempt.index < repeat.index))
}
