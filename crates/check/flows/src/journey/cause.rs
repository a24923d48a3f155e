//! Finds the step that a failed input lacks or repeats, and the steps around it whose lines of code explain that.

use outcome::causes::{Action, Cause, Mark};
use steps::Role;

use super::AFTERMATH;
use super::activity::{Change, ProcessChange};
use super::catalogue::Proof;
use super::diagnosis::Diagnosis;
use super::trail::Hop;
use crate::anomaly::Anomaly;

fn has_effect(hop: &&Hop<'_>) -> bool {
    matches!(hop.role(), Role::Write | Role::Fact)
}

fn finishes_input(hop: &&Hop<'_>) -> bool {
    matches!(hop.role(), Role::Acknowledge | Role::Reject)
}

impl<'a> Diagnosis<'a> {
    /// The cause without its mistake and the ids of its inputs.
    pub fn cause(&self, anomaly: Anomaly, proof: Option<&Proof>) -> Cause {
        let repeated = self.repeated_step().filter(|_| matches!(anomaly, Anomaly::Duplicate | Anomaly::Wrong));
        // The last step of an input that waits depends on the moment at which its service has stopped.
        let missing = || self.missing_step().filter(|_| !matches!(anomaly, Anomaly::Duplicate | Anomaly::Unfinished));
        let decisive =
            repeated.map(|hop| (hop, Mark::REPEATED.to_owned())).or_else(|| missing().map(|it| self.attempt_of(it)));
        let last = || self.trail.hops().next_back().map(Hop::service);
        let service = decisive.as_ref().map(|(hop, _)| hop.service());
        let service = service.or(self.run.readers.first().copied()).or_else(last).unwrap_or_default();

        let mut cause = Cause::default();
        (cause.service, cause.step) = (service.into(), decisive.as_ref().map_or("", |(hop, _)| hop.name()).into());
        let input = self.trail.hops().rfind(|hop| hop.service() == service && hop.role() == Role::Input);
        let subject = match proof {
            _ if anomaly == Anomaly::Unfinished => "",
            Some(proof) if proof.is_about_input() => input.map_or("", Hop::name),
            _ => &cause.step,
        };
        cause.name = Cause::name_of(&[service, proof.map_or(anomaly.slug(), Proof::family), subject]);
        let name_at_input = |family| Cause::name_of(&[service, family, input.map_or("", Hop::name)]);
        cause.explained_by = proof.and_then(Proof::explained_by).map(name_at_input);
        cause.marks = match &decisive {
            Some((hop, result)) if repeated.is_some() => vec![self.mark(hop, result)],
            Some((hop, result)) => self.marks_around(hop, result),
            None if anomaly == Anomaly::Unfinished && !service.is_empty() => vec![Mark::of_wait(service)],
            None => {
                self.trail.hops().rfind(finishes_input).map(|it| self.mark(it, "took effect")).into_iter().collect()
            }
        };
        let shown: Vec<usize> = cause.marks.iter().map(|mark| mark.position.0).collect();
        // An input that was never delivered lacks all steps, which explains nothing.
        if decisive.is_some() || last().is_some() {
            cause.difference.rows =
                self.difference(decisive.as_ref().map(|(hop, result)| (*hop, result.as_str())), &shown);
        }
        cause
    }

    /// The last output that an earlier one of the same name precedes.
    fn repeated_step(&self) -> Option<&'a Hop<'a>> {
        let outputs = self.trail.hops().filter(|hop| self.is_output(hop) && self.trail.may_be_permanent(hop));
        let count =
            |hops: &mut dyn Iterator<Item = &'a Hop<'a>>, hop: &Hop| hops.filter(|it| it.key() == hop.key()).count();
        outputs.clone().rfind(|hop| count(&mut outputs.clone(), hop) > count(&mut self.usual.hops(), hop).max(1))
    }

    /// The first write of the input that succeeded, or else of the failed one, that has not succeeded for the failed one. A write that
    /// leads to the flow's output is preferred, and a read that has always failed explains all missing writes.
    fn missing_step(&self) -> Option<&'a Hop<'a>> {
        let successes =
            |hop: &Hop| self.trail.hops().filter(|it| it.key() == hop.key() && self.has_succeeded(it)).count();
        let is_missing = |hop: &&Hop| {
            let earlier = self.usual.hops().filter(|it| it.key() == hop.key() && it.index < hop.index);
            successes(hop) <= earlier.filter(|it| self.usual.success(it).is_some()).count()
        };
        let unsuccessful = self.trail.hops().filter(has_effect).filter(|hop| successes(hop) == 0);
        let mut missing = self.usual.hops().filter(has_effect).filter(is_missing).chain(unsuccessful);
        let has_always_failed = |hop: &&Hop| {
            let mut attempts = self.trail.hops().filter(|it| it.key() == hop.key());
            hop.role() == Role::Read && attempts.all(|it| self.trail.cover(it, Role::Error).is_some())
        };
        let read =
            self.usual.hops().filter(|hop| self.trail.hops().any(|it| it.key() == hop.key())).find(has_always_failed);
        read.or_else(|| missing.clone().find(|hop| self.is_effect(hop))).or_else(|| missing.next())
    }

    /// The failed input's last attempt at a missing step, or else the step of the other input; with the result.
    fn attempt_of(&self, step: &'a Hop<'a>) -> (&'a Hop<'a>, String) {
        let attempt = self.trail.hops().rfind(|hop| hop.key() == step.key()).filter(|hop| !self.has_succeeded(hop));
        let last = attempt.or_else(|| self.trail.hops().rfind(|hop| hop.service() == step.service()));
        let end = last.and_then(|hop| self.end_during(hop));
        let failure = attempt.and_then(|hop| self.failure_of(hop));
        let result = match (attempt, end.map(|end| end.change)) {
            (Some(hop), _) if self.trail.cover(hop, Role::Error).is_some() => None,
            (Some(_), Some(Change::Exited { .. })) => Some("exited here"),
            (Some(_), Some(_)) => Some("killed here"),
            (None, Some(Change::Exited { .. })) => Some("exited before this"),
            (None, Some(_)) => Some("killed before this"),
            (None, None) => Some("never sent"),
            (Some(_), None) => None,
        };
        (attempt.unwrap_or(step), result.map(str::to_owned).or(failure).unwrap_or_else(|| "took no effect".to_owned()))
    }

    /// The end of a step's process, if that came soon after the step or while the step lacked its response.
    pub fn end_during(&self, hop: &Hop<'a>) -> Option<&'a ProcessChange> {
        let is_pending =
            has_effect(&hop) && self.trail.is_unanswered(hop) && !self.run.log.is_closed_before(hop.logged, usize::MAX);
        self.process_end(hop).filter(|end| is_pending || end.stamp.at <= hop.logged.at + AFTERMATH)
    }

    /// The missing step, the service's last lasting step before it, and the step with which it finished the input.
    fn marks_around(&self, missing: &'a Hop<'a>, result: &str) -> Vec<Mark> {
        let own = || self.trail.hops().filter(|hop| hop.service() == missing.service());
        // Without an attempt, the input that succeeded shows which steps come first.
        let trail = if own().any(|hop| std::ptr::eq(hop, missing)) { self.trail } else { self.usual };
        let comes_first = |hop: &&Hop| {
            let mut earlier = trail.hops().take_while(|it| it.key() != missing.key());
            earlier.any(|it| it.key() == hop.key())
        };
        let write =
            own().filter(comes_first).rfind(|hop| hop.role() == Role::Write && self.trail.may_be_permanent(hop));
        let write = write.map(|hop| self.trail.commit(hop).filter(|_| self.is_server_write(hop)).unwrap_or(hop));
        let finish = own().rfind(finishes_input);
        let (early, late) = if finish.as_ref().is_some_and(comes_first) { (finish, None) } else { (None, finish) };
        let took_effect = |hop| self.mark(hop, "took effect");
        let mut before = Vec::from_iter(early.into_iter().chain(write));
        before.sort_by_key(|hop| hop.index);
        // A write before an early acknowledgement has no part in the loss.
        let before = before.into_iter().skip_while(|hop| early.is_some_and(|early| hop.index < early.index));
        before.map(took_effect).chain([self.mark(missing, result)]).chain(late.map(took_effect)).collect()
    }

    fn mark(&self, hop: &Hop<'_>, result: &str) -> Mark {
        let mut mark = Mark::default();
        (mark.service, mark.step, mark.result) = (hop.service().into(), hop.name().into(), result.into());
        mark.position = (hop.index, hop.logged.at);
        mark.action = match hop.role() {
            Role::Acknowledge | Role::Reject if self.is_with_broker(hop) => Action::Acknowledge,
            _ if self.is_publish(hop) => Action::Publish,
            Role::Read | Role::Write | Role::Commit if hop.peer().is_some_and(|it| self.run.servers.contains(&it)) => {
                Action::Statement
            }
            Role::Read | Role::Write if !self.is_with_broker(hop) => Action::Request,
            _ => Action::Other,
        };
        mark
    }
}
