//! Finds why a sum or a count lacks inputs. Its id belongs to many inputs, so the steps of a single one cannot be followed.

use outcome::causes::Cause;
use steps::Role;
use steps::labels::Mode;

use super::diagnosis::Diagnosis;
use super::example::{Example, FollowedInput};
use super::explain::{Inquiry, explain_with};
use super::mistakes;
use crate::evidence::{Hop, Trail};
use crate::fate::{Anomaly, Case};

/// Finds an input that a process acknowledged, and whose aggregate it never wrote again before it ended.
pub fn explain_uncounted<'a>(inquiry: Inquiry<'a>, case: &'a Case<'a>) -> Option<(Example<'a>, Cause)> {
    let Inquiry { run, comparison, .. } = inquiry;
    let whole = run.follow(comparison, &case.id, 0..u64::MAX);
    if case.anomaly != Anomaly::Missing || whole.is_cut_off() || run.log.is_full() {
        return None;
    }
    let diagnosis = Diagnosis { run, comparison, input: case.item, trail: &whole, usual: &Trail::default() };
    let delivery = whole.hops().rfind(|hop| is_acknowledged_and_unwritten(&diagnosis, hop))?.logged;
    let group = &comparison.groups[&case.id];
    let item = *group.inputs.iter().rfind(|input| input.stored.event <= delivery.event)?;
    if !group.required().any(|input| std::ptr::eq(input, item)) {
        return None;
    }
    let until = delivery.at + 1;
    let trail = run.follow(comparison, &case.id, delivery.at..until);
    let failed = FollowedInput { id: &case.id, group, item, trail, is_unique: false, is_cut_off: false, until };
    let example = Example { anomaly: case.anomaly, overwrite: None, failed, succeeded: None };
    let cause = explain_with(inquiry, &example, mistakes::acknowledged_before_aggregate);
    cause.mistake.as_ref()?;
    Some((example, cause))
}

fn is_acknowledged_and_unwritten<'a>(diagnosis: &Diagnosis<'a>, delivery: &Hop<'a>) -> bool {
    let trail = diagnosis.trail;
    let is_of_worker = diagnosis.is_delivery(delivery) && diagnosis.run.workers.contains(&delivery.service());
    if !is_of_worker || diagnosis.process_end(delivery).is_none() {
        return false;
    }
    let is_of_process = |hop: &Hop<'_>| hop.logged.process == delivery.logged.process;
    let Some(ack) = trail.cover(delivery, Role::Acknowledge) else { return false };
    // A transaction commits the offset together with the output.
    if !is_of_process(ack) || ack.has_mode(Mode::InTransaction) {
        return false;
    }
    // A service may also keep its sums in a store or a changelog of its own.
    let mut later = trail.hops().filter(|hop| hop.index > delivery.index && is_of_process(hop));
    !later.any(|hop| hop.role() == Role::Write && diagnosis.has_succeeded(hop))
}
