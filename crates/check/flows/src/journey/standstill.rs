//! Describes a program that has stopped working: its last request, what it waits for or repeats, and its first error.

use judge::service_of;
use steps::labels::Mode;
use steps::{LoggedStep, Role};

use super::Evidence;
use super::trail::covers;
use crate::Stamp;

/// The time without a finished input or an output from which a program is not merely slow, in nanoseconds.
const MIN_STANDSTILL: u64 = 30_000_000_000;
/// The number of equal requests that count as a repetition.
const MIN_REPEATS: usize = 3;

impl Evidence<'_> {
    /// Returns sentences without the last full stop. `None` if the flow's programs were still at work at the end.
    pub fn describe_standstill(&self) -> Option<String> {
        let is_own = |it: &&LoggedStep| it.at < self.verify.at && self.workers.contains(&service_of(it.node));
        let steps: Vec<&LoggedStep> = self.log.steps.iter().filter(is_own).collect();
        let finishes = |it: &&LoggedStep| {
            matches!(it.step.role, Role::Acknowledge | Role::Fact) || it.step.mode == Mode::AutomaticallyAcknowledged
        };
        let last_work = steps.iter().rposition(finishes);
        let since = last_work.map_or(0, |index| steps[index].at);
        if self.log.is_full() || since + MIN_STANDSTILL > self.verify.at {
            return None;
        }
        let is_error = |it: &&super::activity::Line| {
            (since..self.verify.at).contains(&it.stamp.at)
                && self.workers.contains(&service_of(it.node))
                && state::is_error_line(&it.text)
        };
        let error = self.activity.lines.iter().find(is_error);
        let error = error
            .map(|line| format!("The first error since its last finished input, at {}: \"{}\"", line.stamp, line.text));
        let sentences: Vec<String> =
            self.describe_last_request(&steps[last_work.unwrap_or(0)..]).into_iter().chain(error).collect();
        (!sentences.is_empty()).then(|| sentences.join(". "))
    }

    fn describe_last_request(&self, steps: &[&LoggedStep]) -> Option<String> {
        let index = steps
            .iter()
            .rposition(|it| !it.is_received && it.connection.is_some_and(|(_, peer)| !self.calls.is_caller(peer)))?;
        let (request, later) = (steps[index], &steps[index + 1..]);
        let responds = |it: &&&LoggedStep| {
            it.step.role.is_response() && request.step.items.iter().any(|item| covers(it, request, item))
        };
        // Brokers may respond only to the commit of a transaction.
        let is_to_broker = request.connection.is_some_and(|(_, peer)| self.brokers.contains(&peer));
        let expects_response = request.step.mode == Mode::Plain || !is_to_broker;
        let result = match later.iter().find(responds).map(|it| &it.step) {
            Some(error) if error.role == Role::Error && error.detail.is_empty() => ", which failed".into(),
            Some(error) if error.role == Role::Error => format!(", which failed ({})", error.detail),
            Some(_) => ", which succeeded".into(),
            None if request.step.items.is_empty() || !expects_response => String::new(),
            None => ", which got no response".into(),
        };
        let repeats = steps.iter().filter(|it| it.step.name == request.step.name).count();
        let (node, name, at) = (request.node, &request.step.name, Stamp { event: request.event, at: request.at });
        let text = match repeats {
            ..MIN_REPEATS => format!("The last request of {node} was `{name}` at {at}{result}"),
            _ => format!("{node} sent `{name}` {repeats} times without finishing an input, last at {at}{result}"),
        };
        let input = later.iter().rfind(|it| it.step.role == Role::Input && it.node == node);
        Some(input.map_or(text.clone(), |input| format!("{text}; it got `{}` after that", input.step.name)))
    }
}
