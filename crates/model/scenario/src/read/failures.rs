//! Reads the keys for records that a consumer cannot process, on any kind of broker.

pub(crate) use plan::tables::failures::Source;

use plan::tables::failures::keys;
use plan::tables::kafka::topic::is_internal;
use plan::{Duration, FailurePolicy, Problem, Reaction, RetryStage, limits};

use super::reader::Reader;
use crate::table::Table;
use crate::table::key::Delay;
use crate::table::values::Spanned;

/// The attempts after the first that Spring Kafka's `DefaultErrorHandler` makes, without a pause.
const SPRING_RETRIES: u32 = 9;

/// Reads the policy of a Kafka consumer or processor. Without a record to fail on, that is the default one.
pub(crate) fn of_kafka(
    reader: &mut Reader,
    table: &mut Table<'_>,
    name: &str,
    source: Source,
    inputs: &[String],
) -> FailurePolicy {
    let policy = policy(reader, table, source, inputs);
    if !policy.can_fail() {
        return FailurePolicy::default();
    }
    reader.record_location(format!("consumer.{name}.fails"), table.value_span(keys::FAILS));
    policy
}

/// Reads the policy of a queue's consumer. Without a message to fail on, only the reactions "reject" and "crash" are kept.
pub(crate) fn of_queues(reader: &mut Reader, table: &mut Table<'_>, inputs: &[String]) -> FailurePolicy {
    let policy = policy(reader, table, Source::Queues, inputs);
    match policy.on_failure {
        _ if policy.can_fail() => policy,
        on_failure @ (Reaction::Reject | Reaction::Crash) => FailurePolicy { on_failure, ..FailurePolicy::default() },
        _ => FailurePolicy::of_queues(),
    }
}

fn policy(reader: &mut Reader, table: &mut Table<'_>, source: Source, inputs: &[String]) -> FailurePolicy {
    let mut policy: FailurePolicy = reader.section(table);
    if table.text(keys::ON_FAILURE) == Some("spring") && !table.gives(keys::RETRIES) {
        policy.retries = SPRING_RETRIES;
    }
    if policy.retries > limits::RETRIES {
        let message = format!("`retries` must be at most {}", limits::RETRIES);
        reader
            .report
            .error(table.value_span(keys::RETRIES), Problem::with_help(message, "on_failure = \"retry\" has no limit"));
    }
    // Each destination is used once, and is no input: a record would otherwise circle for ever.
    let mut used = inputs.to_vec();
    policy.retry_stages = retry_stages(reader, table, source, &mut used);
    policy.on_failure = reaction(reader, table, source, &mut used);
    // Without a pause, endless retries of a record that takes no time would stop the clock.
    let is_endless = policy.on_failure == Reaction::Retry;
    if is_endless && !table.gives(keys::BACKOFF) {
        policy.backoff = Duration::from_secs(1);
    }
    if is_endless && policy.backoff.millis() == 0 {
        let problem = Problem::new("with on_failure = \"retry\", `backoff` must be at least 1ms");
        reader.report.error(table.value_span(keys::BACKOFF), problem);
    }
    // A queue's consumer has `on_failure` in every plan, with or without `fails`.
    let mut dependent = vec![
        keys::FAILS_FOR.name(),
        keys::RETRIES.name(),
        keys::BACKOFF.name(),
        source.stage_keys().0.name(),
        keys::DEAD_LETTER.name(),
    ];
    if source != Source::Queues {
        dependent.push(keys::ON_FAILURE.name());
    }
    if !table.has(keys::FAILS)
        && let Some(key) = dependent.into_iter().find(|key| table.has(*key))
    {
        let problem =
            Problem::with_help(format!("`{key}` requires `fails`"), "write fails = \"5%\" or fails = [17, 40]");
        reader.report.error(table.key_span(key), problem);
    }
    policy
}

fn retry_stages(reader: &mut Reader, table: &mut Table<'_>, source: Source, used: &mut Vec<String>) -> Vec<RetryStage> {
    let (key, destination_key) = source.stage_keys();
    let mut stages = Vec::new();
    for mut stage in table.tables(key, &mut reader.report) {
        let to = stage.required(destination_key, &mut reader.report).map(|to| destination(reader, source, to, used));
        let delay = stage.required(Delay("delay"), &mut reader.report);
        stage.finish(&mut reader.report);
        stages.extend(to.zip(delay).map(|(to, delay)| RetryStage { to, delay }));
    }
    stages
}

fn reaction(reader: &mut Reader, table: &mut Table<'_>, source: Source, used: &mut Vec<String>) -> Reaction {
    let dead_letter =
        table.spanned(keys::DEAD_LETTER, &mut reader.report).map(|to| destination(reader, source, to, used));
    let copy = Reaction::DeadLetter(dead_letter.clone().unwrap_or_default());
    let all = [Reaction::Requeue, Reaction::Reject, Reaction::Crash, Reaction::Skip, Reaction::Retry, copy.clone()];
    let names: Vec<_> = all.iter().map(|it| (it.name(), it)).chain([("spring", &Reaction::Skip)]).collect();
    let given = table.one_of(keys::ON_FAILURE, &names, &mut reader.report);
    let reaction = match (given, source) {
        (Some(given), _) => given.clone(),
        (None, _) if dead_letter.is_some() => copy,
        (None, Source::Topics) => Reaction::Crash,
        (None, Source::ShareGroup | Source::Queues) => Reaction::Requeue,
    };
    let problem = match reaction {
        Reaction::DeadLetter(_) if !table.has(keys::DEAD_LETTER) => Problem::with_help(
            "on_failure = \"dead-letter\" requires `dead_letter`",
            format!("declare a {}, and name it in `dead_letter`", source.stage_keys().1),
        ),
        Reaction::Requeue | Reaction::Reject if source == Source::Topics => Problem::with_help(
            format!("only a member of a share group can {} a record", reaction.name()),
            "write \"retry\", \"skip\" or \"dead-letter\", or `share_group` instead of `group`",
        ),
        _ => return reaction,
    };
    reader.report.error(table.value_span(keys::ON_FAILURE), problem);
    reaction
}

/// Checks a topic or queue to which the consumer copies records, and adds it to `used`.
fn destination(reader: &mut Reader, source: Source, to: Spanned<String>, used: &mut Vec<String>) -> String {
    let Spanned { value: name, span } = to;
    let result = match source {
        _ if used.contains(&name) => Err(Problem::with_help(
            format!("the service already uses `{name}`"),
            format!("declare another {}", source.stage_keys().1),
        )),
        Source::Queues => reader.names.check_declared_queue(&name, "name a queue"),
        Source::ShareGroup => Err(Problem::with_help(
            "retry and dead-letter topics are not simulated for a share consumer",
            "write on_failure = \"requeue\" or \"reject\"",
        )),
        Source::Topics if is_internal(&name) => Err(Problem::new(format!("`{name}` is an internal topic"))),
        Source::Topics => reader.names.check_topic(&name),
    };
    reader.report.check(span, result);
    used.push(name.clone());
    name
}
