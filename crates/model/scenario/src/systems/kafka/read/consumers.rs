//! Reads the `[[consumer]]` tables of a Kafka scenario.

use plan::diagnostic::unknown;
use plan::tables::consumer::{kafka, kafka_source};
use plan::tables::failures::topics::RETRY_TOPICS;
use plan::tables::kafka::client;
use plan::tables::kafka::groups::has_consumer_protocol;
use plan::tables::kafka::topic::is_internal;
use plan::{ClientLibrary, Commit, CommitOffset, Config, Consumer, Problem, Reaction, Value, limits};

use super::client_config::{apply_version_defaults, group_conflicts, unknown_address};
use super::groups::{membership, protocol_conflicts};
use super::libraries::{apply_library, library};
use super::pattern;
use crate::read::clients::{Client, check_topics, client};
use crate::read::config::setting_span;
use crate::read::failures::{self, Source};
use crate::read::reader::Reader;
use crate::table::Table;

const ACKNOWLEDGEMENT_MODE: &str = "share.acknowledgement.mode";

pub(crate) fn consumers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Consumer> {
    let consumers: Vec<Consumer> =
        root.tables("consumer", &mut reader.report).into_iter().map(|table| consumer(reader, table)).collect();
    for (called, span) in std::mem::take(&mut reader.names.direct_targets) {
        let Some(consumer) = consumers.iter().find(|consumer| consumer.name == called) else {
            let known = consumers.iter().map(|consumer| consumer.name.as_str());
            reader.report.error(span, unknown("consumer", &called, known));
            continue;
        };
        if consumer.program.is_some() {
            let message = format!("`{called}` is a program, which cannot be called directly");
            reader.report.error(span, Problem::with_help(message, "write `topic` instead of `direct`"));
        } else if consumer.failures.can_fail() {
            let message = format!("`{called}` has `fails`, which direct calls do not simulate");
            reader.report.error(span, Problem::with_help(message, "write `topic` instead of `direct`"));
        }
    }
    consumers
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let Client { name, count, program } = client(reader, &mut table);
    let (group, is_share) = membership(reader, &mut table);
    match group {
        Some(_) => reader.names.members.insert(name.clone()),
        None => reader.names.readers.insert(name.clone()),
    };
    let mut consumer = Consumer { name, count, program, group, is_share, ..reader.section(&mut table) };
    complete_subscription(reader, &mut table, &mut consumer);
    complete_commit(reader, &table, &mut consumer);
    let source = if is_share { Source::ShareGroup } else { Source::Topics };
    consumer.failures = failures::of_kafka(reader, &mut table, &consumer.name, source, &consumer.topics);
    let reaction = consumer.failures.can_fail().then(|| consumer.failures.on_failure.clone());
    complete_restart(reader, &table, &mut consumer, reaction == Some(Reaction::Crash));
    complete_settings(reader, &mut table, &mut consumer);
    let is_settled = matches!(reaction, Some(Reaction::Requeue | Reaction::Reject));
    if is_share && (is_settled || consumer.renew_every.is_some()) {
        require_explicit_mode(reader, &table, &mut consumer.config);
    }
    report_conflicts(reader, &table, &consumer);
    table.finish(&mut reader.report);
    consumer
}

/// Adds the defaults of the library and of the cluster's version to the settings, and checks them.
fn complete_settings(reader: &mut Reader, table: &mut Table<'_>, consumer: &mut Consumer) {
    let Consumer { name, group, is_share, config, .. } = consumer;
    let mut library = library(reader, table);
    if *is_share && matches!(library, ClientLibrary::Java3 | ClientLibrary::Librdkafka) {
        let problem = Problem::with_help("only Java's share consumer is simulated", "write client = \"java-4\"");
        reader.report.error(table.value_span(client::keys::CLIENT), problem);
        library = ClientLibrary::Java4;
    }
    apply_library(library, config, false);
    apply_version_defaults(reader, config);
    reader.record_config_locations(&format!("consumer.{name}"), table, kafka::CONFIG, config);
    for (setting, problem) in group_conflicts(config, group.is_some())
        .into_iter()
        .chain(protocol_conflicts(reader, config, group.as_deref()))
        .chain(unknown_address(reader, config))
    {
        reader.report.error(setting_span(table, kafka::CONFIG, setting), problem);
    }
}

/// Only explicit acknowledgement can release, reject or renew a record.
fn require_explicit_mode(reader: &mut Reader, table: &Table<'_>, config: &mut Config) {
    let explicit = Value::Text("explicit".into());
    if config.gives(ACKNOWLEDGEMENT_MODE) && config.value(ACKNOWLEDGEMENT_MODE) != explicit {
        let message = "implicit acknowledgement accepts every record, and cannot requeue, reject or renew one";
        let help = "write \"explicit\", or on_failure = \"crash\" and no `renew_every`";
        reader
            .report
            .error(setting_span(table, kafka::CONFIG, ACKNOWLEDGEMENT_MODE), Problem::with_help(message, help));
    }
    config.set(ACKNOWLEDGEMENT_MODE, explicit);
}

/// Reports the keys that the consumer's kind of group does not have.
fn report_conflicts(reader: &mut Reader, table: &Table<'_>, consumer: &Consumer) {
    let mut report =
        |key, message: &str, help| reader.report.error(table.value_span(key), Problem::with_help(message, help));
    if consumer.is_share {
        for key in [kafka_source::PATTERN.name(), kafka_source::REGEX.name()].into_iter().filter(|key| table.has(*key))
        {
            report(key, "a share consumer cannot subscribe by pattern", "list its `topics`");
        }
        if matches!(consumer.commit, Commit::None | Commit::BeforeProcessing) {
            report(
                kafka::COMMIT.name(),
                "a share consumer acknowledges after processing",
                "write \"after-processing\" or \"auto\"",
            );
        }
    } else if consumer.regex.is_some() && !has_consumer_protocol(&consumer.config) && !table.is_program() {
        let help = "write group.protocol = \"consumer\" in `config`, or `pattern`, which the client matches";
        report(kafka_source::REGEX.name(), "`regex` requires the consumer protocol", help);
    }
    if consumer.group.is_none() && table.has(RETRY_TOPICS) {
        report(RETRY_TOPICS.name(), "only a consumer with a `group` can use retry topics", "give it a `group`");
    }
    if (consumer.pattern.is_some() || consumer.regex.is_some()) && table.has(RETRY_TOPICS) {
        report(
            RETRY_TOPICS.name(),
            "a consumer that subscribes by pattern cannot use retry topics",
            "list its `topics`",
        );
    }
    match consumer.renew_every {
        Some(_) if !consumer.is_share => {
            report(kafka::RENEW_EVERY.name(), "`renew_every` requires `share_group`", "leave it out")
        }
        Some(interval) if interval.millis() < 100 => {
            report(
                kafka::RENEW_EVERY.name(),
                "`renew_every` must be at least 100ms",
                "a third of the lock's duration is usual",
            );
        }
        _ => {}
    }
    let commits_offsets =
        !consumer.is_share && matches!(consumer.commit, Commit::AfterProcessing | Commit::BeforeProcessing);
    if consumer.commit_offset != CommitOffset::Position && !commits_offsets {
        let help = "write a `group`, and commit = \"after-processing\" or \"before-processing\"";
        report(kafka::COMMIT_OFFSET.name(), "the service does not commit offsets itself", help);
    }
}

/// Checks the consumer's topics, or finds those that its pattern or regular expression selects.
fn complete_subscription(reader: &mut Reader, table: &mut Table<'_>, consumer: &mut Consumer) {
    let (key, text) = match (&consumer.pattern, &consumer.regex) {
        (Some(pattern), _) => (kafka_source::PATTERN.name(), pattern),
        (None, Some(regex)) => (kafka_source::REGEX.name(), regex),
        (None, None) => {
            if !reader.names.direct_targets.contains_key(&consumer.name) && !table.is_program() {
                table.require_key(kafka_source::TOPICS, &mut reader.report);
            }
            return check_topics(reader, table, kafka_source::TOPICS, &consumer.topics);
        }
    };
    let span = table.value_span(key);
    for other in [kafka_source::TOPICS.name(), kafka_source::REGEX.name()] {
        if other != key && table.has(other) {
            let problem = Problem::new(format!("`{key}` and `{other}` are mutually exclusive"));
            reader.report.error(table.key_span(other), problem);
        }
    }
    if consumer.group.is_none() {
        let problem =
            Problem::with_help("only a consumer with a `group` can subscribe by pattern", "list its `topics`");
        reader.report.error(span, problem);
    }
    let declared = reader.names.topics.keys();
    if key == kafka_source::REGEX.name() {
        consumer.topics = reader.report.check(span, matching_topics(text, declared)).unwrap_or_default();
        return;
    }
    consumer.topics = declared.filter(|topic| pattern::matches(text, topic)).cloned().collect();
    if consumer.topics.is_empty() {
        let help = "in a pattern `.*` matches any text, and everything else is literal";
        reader.report.error(span, Problem::with_help(format!("no topic matches `{text}`"), help));
    }
}

/// The topics whose whole name matches a regular expression.
fn matching_topics<'a>(regex: &str, topics: impl Iterator<Item = &'a String>) -> Result<Vec<String>, Problem> {
    if regex.len() > limits::PATTERN_BYTES {
        return Err(Problem::new(format!("a regular expression must have at most {} bytes", limits::PATTERN_BYTES)));
    }
    // Compiled alone first, because `a)(b` is valid inside parentheses.
    let whole = regex_lite::Regex::new(regex).and_then(|_| regex_lite::Regex::new(&format!("^(?:{regex})$")));
    let whole = whole.map_err(|error| Problem::new(format!("the regular expression is invalid: {error}")))?;
    let topics: Vec<String> = topics.filter(|topic| whole.is_match(topic)).cloned().collect();
    match topics.iter().find(|topic| is_internal(topic)) {
        Some(topic) => Err(Problem::new(format!("`{regex}` matches the internal topic `{topic}`"))),
        None if topics.is_empty() => {
            Err(Problem::with_help(format!("no topic matches `{regex}`"), "the expression must match a whole name"))
        }
        None => Ok(topics),
    }
}

/// Checks `commit`, whose default depends on the group.
fn complete_commit(reader: &mut Reader, table: &Table<'_>, consumer: &mut Consumer) {
    let in_group = consumer.group.is_some();
    if !table.gives(kafka::COMMIT) {
        consumer.commit = if in_group { Commit::AfterProcessing } else { Commit::None };
    } else if consumer.commit != Commit::None && !in_group {
        let help = "give it a `group`, or leave `commit` out";
        let problem = Problem::with_help("only a consumer with a `group` can commit offsets", help);
        reader.report.error(table.value_span(kafka::COMMIT), problem);
    }
}

/// Checks `restart`, which has a default for a consumer that crashes on a record.
fn complete_restart(reader: &mut Reader, table: &Table<'_>, consumer: &mut Consumer, crashes: bool) {
    if let Some(program) = &consumer.program {
        consumer.restart = Some(program.restart);
    } else if crashes {
        consumer.restart.get_or_insert(Consumer::RESTART);
    } else if consumer.restart.is_some() && consumer.group.is_none() {
        let problem = Problem::with_help(
            "a consumer without a `group` never exits, so it is never restarted",
            "leave `restart` out",
        );
        reader.report.error(table.value_span(kafka::RESTART), problem);
    }
}
