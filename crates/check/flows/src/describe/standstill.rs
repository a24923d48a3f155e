//! Describes a program that has stopped working: its last request, its last attempt to connect, and the error that it repeats.

use state::printed::{ErrorLevel, PrintedError};
use steps::labels::Mode;
use steps::{LoggedStep, Role, StepName};
use trace::ConnectFailure;

use crate::evidence::{Evidence, Standstill, covers};
use crate::history::{ConnectAttempt, ConnectState, Line};
use crate::item::Stamp;

/// The time without a finished input or an output from which a program is not merely slow, in nanoseconds.
const MIN_STANDSTILL: u64 = 30_000_000_000;
/// The number of equal requests that count as a repetition.
const MIN_REPEATS: usize = 3;

/// `None` if the flow's programs were still at work at the end.
pub fn standstill(run: &Evidence<'_>) -> Option<Standstill> {
    let steps: Vec<&LoggedStep> =
        run.log.steps.iter().filter(|step| step.at < run.verify.at && run.is_reader(step.node)).collect();
    let last_work = last_work(&steps);
    let since = last_work.map_or(0, |index| steps[index].at);
    if run.log.is_full() || since + MIN_STANDSTILL > run.verify.at {
        return None;
    }
    let healed = run.healed().max(since);
    let steps = &steps[last_work.unwrap_or(0)..];
    let request = last_request(run, steps);
    let connection = last_refusal(run, healed).or_else(|| last_attempt_to_connect(run, steps, since));
    let error = printed_error(run, since, healed);
    let join =
        |sentences: &[&Option<String>]| Vec::from_iter(sentences.iter().filter_map(|it| it.as_deref())).join(". ");
    let text = join(&[&request, &connection, &error]);
    if text.is_empty() {
        return None;
    }
    let failure = last_failure(steps);
    let mut last_sign = failure.map(describe_failure).or(connection);
    // Beside an error, a request that did not fail says nothing.
    if last_sign.is_none() && error.is_none() {
        last_sign = request;
    }
    let failed_request = failure.map(|error| StepName::parse(error.step.name.request_text()));
    Some(Standstill { text, diagnosis: join(&[&error, &last_sign]), failed_request })
}

/// The last error after which no request of the same kind has succeeded.
fn last_failure<'a>(steps: &[&'a LoggedStep]) -> Option<&'a LoggedStep> {
    let mut succeeded = sorted::Set::new();
    for logged in steps.iter().rev() {
        let request = logged.step.name.request_text();
        match logged.step.role {
            Role::Response => _ = succeeded.insert(request),
            Role::Error if !succeeded.contains(request) => return Some(logged),
            _ => {}
        }
    }
    None
}

fn describe_failure(error: &LoggedStep) -> String {
    let detail = if error.step.detail.is_empty() { String::new() } else { format!(" ({})", error.step.detail) };
    let request = error.step.name.request_text();
    format!("{} has finished no input since `{request}` failed{detail} at {}", error.node, Stamp::from(error))
}

/// The index of the last step that has finished an input. An acknowledgement that got an error has finished none.
fn last_work(steps: &[&LoggedStep]) -> Option<usize> {
    let mut last: Option<usize> = None;
    let mut previous = None;
    for (index, logged) in steps.iter().enumerate() {
        let step = &logged.step;
        if matches!(step.role, Role::Acknowledge | Role::Fact) || step.mode == Mode::AutomaticallyAcknowledged {
            previous = last;
            last = Some(index);
        } else if last.is_some_and(|last| is_error_of(logged, steps[last])) {
            last = previous;
        }
    }
    last
}

/// Whether a step is an error for a request of this kind and process.
fn is_error_of(later: &LoggedStep, request: &LoggedStep) -> bool {
    later.step.role == Role::Error
        && later.process == request.process
        && later.step.name.responds_to(&request.step.name)
}

fn responds_to(later: &LoggedStep, request: &LoggedStep) -> bool {
    // OffsetCommit has no items that a response could cover.
    if request.step.items.is_empty() {
        return is_error_of(later, request);
    }
    later.step.role.is_response() && request.step.items.iter().any(|item| covers(later, request, item))
}

fn last_request(run: &Evidence<'_>, steps: &[&LoggedStep]) -> Option<String> {
    let is_request =
        |step: &LoggedStep| !step.is_received && step.connection.is_some_and(|(_, peer)| !run.calls.is_caller(peer));
    let index = steps.iter().rposition(|step| is_request(step))?;
    let request = steps[index];
    let later = &steps[index + 1..];
    let node = request.node;
    let name = &request.step.name;
    let at = Stamp::from(request);
    let result = result_of(run, request, later);
    let repeats = steps.iter().filter(|other| other.step.name == *name).count();
    let mut text = if repeats < MIN_REPEATS {
        format!("The last request of {node} was `{name}` at {at}{result}")
    } else {
        format!("{node} sent `{name}` {repeats} times without finishing an input, last at {at}{result}")
    };
    if let Some(input) = later.iter().rfind(|other| other.step.role == Role::Input && other.node == node) {
        text.push_str(&format!("; it got `{}` after that", input.step.name));
    }
    Some(text)
}

/// For example `, which failed`. Empty if the request needs no response.
fn result_of(run: &Evidence<'_>, request: &LoggedStep, later: &[&LoggedStep]) -> String {
    if let Some(response) = later.iter().find(|step| responds_to(step, request)) {
        return match (response.step.role, response.step.detail.as_str()) {
            (Role::Error, "") => ", which failed".into(),
            (Role::Error, detail) => format!(", which failed ({detail})"),
            _ => ", which succeeded".into(),
        };
    }
    // Brokers may respond only to the commit of a transaction.
    let is_to_broker = request.connection.is_some_and(|(_, peer)| run.brokers.contains(&peer));
    let expects_response = !request.step.items.is_empty() && (request.step.mode == Mode::Plain || !is_to_broker);
    if expects_response { ", which got no response".into() } else { String::new() }
}

/// Describes the last request that a broker has refused since the healing.
fn last_refusal(run: &Evidence<'_>, healed: u64) -> Option<String> {
    let refusals =
        run.connections.refusals.iter().filter(|(node, refusal)| run.is_reader(**node) && refusal.stamp.at >= healed);
    let (node, last) = refusals.max_by_key(|(_, refusal)| refusal.stamp)?;
    Some(format!("A broker last refused a request of {node} at {}: {}", last.stamp, last.reason))
}

/// Describes an attempt to connect that no step has followed.
fn last_attempt_to_connect(run: &Evidence<'_>, steps: &[&LoggedStep], since: u64) -> Option<String> {
    let (node, peer, ConnectAttempt { stamp, state }) = run.last_attempt(&run.readers)?;
    if stamp.at <= since || steps.last().is_some_and(|step| step.at >= stamp.at) {
        return None;
    }
    let result = match state {
        ConnectState::Failed(ConnectFailure::Refused) => "was refused",
        ConnectState::Failed(ConnectFailure::TimedOut) => "timed out",
        ConnectState::Failed(ConnectFailure::Unknown) => "found no such host",
        ConnectState::Closed => "gave a connection that was closed before any step",
        ConnectState::Open(_) => "gave a connection that is still open, and no step has followed",
    };
    Some(format!("The last attempt of {node} to connect to {peer}, at {stamp}, {result}"))
}

/// Quotes the error that is repeated after the healing, since the first after a fault is usually the fault itself. Without one, quotes the
/// first of the highest level. A warning counts only if it is repeated, and the program has printed no error.
fn printed_error(run: &Evidence<'_>, since: u64, healed: u64) -> Option<String> {
    let mut errors =
        run.activity.errors(|line| (since..run.verify.at).contains(&line.stamp.at) && run.is_reader(line.node));
    let highest = errors.iter().map(|(_, error)| error.level).max()?;
    errors.retain(|(_, error)| error.level >= highest.min(ErrorLevel::Error));
    let mut counts: sorted::Map<String, (usize, &(&Line, PrintedError))> = sorted::Map::new();
    for printed in errors.iter().filter(|(line, _)| line.stamp.at >= healed) {
        let (count, last) = counts.entry(steps::without_ids(&printed.1.text)).or_insert((0, printed));
        *count += 1;
        *last = printed;
    }
    let repeated = counts.values().filter(|(count, _)| *count >= MIN_REPEATS);
    if let Some((count, (line, error))) =
        repeated.max_by_key(|(count, (line, error))| (error.level, *count, line.stamp))
    {
        return Some(format!("{} printed {error} {count} times, last at {}", line.node, line.stamp));
    }
    let (line, error) = errors.iter().find(|(_, error)| error.level == highest && highest > ErrorLevel::Warning)?;
    Some(format!("{} printed {error} at {}", line.node, line.stamp))
}
