//! Proves the mistakes of a service that stores a message and publishes it.

use steps::StepName;
use steps::labels::Mode;

use super::wording;
use crate::cause::catalogue::{Kind, Proof};
use crate::cause::diagnosis::Diagnosis;
use crate::evidence::{Hop, Statement, Target, names_outbox};
use crate::fate::Anomaly;
use crate::ids::has_word;

/// The service published without confirms, and the message was lost in a fault.
pub fn without_confirms(diagnosis: &Diagnosis<'_>) -> Option<Proof> {
    let publish = diagnosis.trail.hops().rfind(|hop| diagnosis.is_publish(hop))?;
    if !publish.has_mode(Mode::WithoutConfirms) || !lacks_publish(diagnosis, publish.service()) {
        return None;
    }
    if !diagnosis.is_soon_disturbed(publish) {
        return None;
    }
    Some(unconfirmed(diagnosis, publish.service(), Some(publish.name())))
}

/// The proof for a service whose publish, if its step is known, has no confirms.
pub fn unconfirmed(diagnosis: &Diagnosis<'_>, service: &str, step: Option<&StepName>) -> Proof {
    let output = wording::output(diagnosis, step);
    Kind::PublishWithoutConfirms
        .with_text(format!("{service} sent {output} without confirms, so it did not notice the loss"))
}

/// A relay finished the message's row in the outbox, and no publish of the message succeeded.
pub fn outbox_marked_before_confirm(diagnosis: &Diagnosis<'_>) -> Option<Proof> {
    let trail = diagnosis.trail;
    let mark = outbox_mark(diagnosis)?;
    let service = mark.service();
    // A relay that has stopped may have left the row in the table.
    if !is_used_after(diagnosis, mark, &mark.statement()?.table) {
        return None;
    }
    let publishes = || trail.hops().filter(|hop| diagnosis.is_publish(hop));
    if publishes().any(|publish| diagnosis.has_succeeded(publish)) {
        return None;
    }
    let needs_publish = diagnosis.knows_publish() || lacks_publish(diagnosis, service);
    if !needs_publish {
        return None;
    }
    let has_error = publishes().any(|publish| trail.error(publish).is_some());
    if !has_error && !diagnosis.is_soon_disturbed(mark) {
        return None;
    }
    let text = format!("{service} finished the row with `{}` before the broker had confirmed its message", mark.name());
    Some(Kind::OutboxMarkedBeforeConfirm.with_text(text))
}

/// The first lasting step that changes or removes the message's row in an outbox.
fn outbox_mark<'a>(diagnosis: &Diagnosis<'a>) -> Option<&'a Hop<'a>> {
    let trail = diagnosis.trail;
    let poll = trail.hops().find(|hop| hop.is_of_relay).and_then(Hop::statement);
    let is_outbox = |table: &str| names_outbox(table) || poll.as_ref().is_some_and(|poll| poll.table == table);
    trail.hops().find(|hop| {
        let changes_outbox =
            hop.statement().is_some_and(|statement| statement.changes_rows && is_outbox(&statement.table));
        changes_outbox && trail.may_be_permanent(hop)
    })
}

/// Whether any program has a statement on the table after this step.
fn is_used_after(diagnosis: &Diagnosis<'_>, step: &Hop<'_>, table: &str) -> bool {
    diagnosis.run.log.steps[step.index + 1..].iter().any(|later| Statement::is_on_table(&later.step.name, table))
}

/// The service committed a row, and failed to publish its message.
pub fn commit_without_outbox<'a>(diagnosis: &Diagnosis<'a>) -> Option<Proof> {
    let trail = diagnosis.trail;
    let is_stored = |write: &Hop<'a>| {
        let is_found_as_row = diagnosis.input.location.is_row() && trail.may_be_permanent(write);
        is_found_as_row || trail.success(write).is_some()
    };
    let write = trail.hops().find(|hop| diagnosis.is_server_write(hop) && is_stored(hop))?;
    let service = write.service();
    // A consumer needs no outbox, since the broker repeats an input that it has not finished.
    if is_consumer(diagnosis, service) || has_outbox(diagnosis, service) || !lacks_publish(diagnosis, service) {
        return None;
    }
    let has_error = trail.hops_of(service).any(|hop| diagnosis.is_publish(hop) && trail.error(hop).is_some());
    if !has_error && !diagnosis.is_soon_disturbed(write) {
        return None;
    }
    let server = write.peer()?;
    let text = format!("{service} committed to {server}, and its publish to the broker never succeeded");
    Some(Kind::CommitWithoutOutbox.with_text(text))
}

/// The service published a message, and failed to commit its row.
pub fn publish_before_commit(diagnosis: &Diagnosis<'_>, anomaly: Anomaly) -> Option<Proof> {
    let publish = diagnosis.trail.hops().find(|hop| diagnosis.is_publish(hop))?;
    let service = publish.service();
    let write = diagnosis.known_hops().find(|hop| hop.service() == service && diagnosis.is_server_write(hop))?;
    // An output without an input proves that the broker got the message.
    let has_message_without_row =
        anomaly == Anomaly::Unexpected || (diagnosis.is_output(write) && diagnosis.has_succeeded(publish));
    if !has_message_without_row || is_consumer(diagnosis, service) || has_stored(diagnosis, service) {
        return None;
    }
    if !diagnosis.is_soon_disturbed(publish) {
        return None;
    }
    let server = write.peer()?;
    let text = format!("{service} published the message, and its commit to {server} never succeeded");
    Some(Kind::PublishBeforeCommit.with_text(text))
}

/// Whether the service got the message from a broker.
fn is_consumer(diagnosis: &Diagnosis<'_>, service: &str) -> bool {
    diagnosis.trail.hops_of(service).any(|hop| diagnosis.is_delivery(hop))
}

/// Whether the service may have stored the message on a server.
pub fn has_stored(diagnosis: &Diagnosis<'_>, service: &str) -> bool {
    diagnosis.trail.hops_of(service).any(|hop| diagnosis.is_lasting_server_write(hop))
}

/// Whether the service stores messages that a relay reads.
pub fn has_outbox(diagnosis: &Diagnosis<'_>, service: &str) -> bool {
    diagnosis.known_hops().any(|hop| hop.is_of_relay || (hop.service() == service && shows_outbox(diagnosis, hop)))
}

fn shows_outbox(diagnosis: &Diagnosis<'_>, hop: &Hop<'_>) -> bool {
    let name = hop.name();
    // A request of any protocol counts once it has a response, as `POST /outbox` does.
    if name.is_response() {
        return name.destination().is_some() && (names_outbox(name.verb()) || name.object().is_some_and(names_outbox));
    }
    let is_in_script =
        diagnosis.is_server_write(hop) && hop.items.iter().any(|item| has_word(&item.content, b"outbox"));
    is_in_script || hop.statement().is_some_and(|statement| names_outbox(&statement.table))
}

/// Whether the service should have published the message, and no broker is known to have it.
pub fn lacks_publish(diagnosis: &Diagnosis<'_>, service: &str) -> bool {
    let run = diagnosis.run;
    let is_known_to_publish = diagnosis.known_hops().any(|hop| hop.service() == service && diagnosis.is_publish(hop));
    let must_write_messages = run.workers == [service] && matches!(run.targets[..], [Target::Messages(_)]);
    let has_published =
        diagnosis.trail.hops_of(service).any(|hop| diagnosis.is_publish(hop) && diagnosis.has_succeeded(hop));
    (is_known_to_publish || must_write_messages) && !has_published
}
