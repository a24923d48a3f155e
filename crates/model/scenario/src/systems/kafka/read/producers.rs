//! Reads the `[[producer]]` tables of a Kafka scenario.

use plan::tables::producer::{kafka, kafka_destination, workload};
use plan::{Duration, Payload, Problem, Producer, Transactions, limits};

use super::client_config::{apply_version_defaults, producer_conflicts, transaction_conflicts, unknown_address};
use super::libraries::{apply_library, library};
use crate::read::clients::{check_topic, client, workload};
use crate::read::config;
use crate::read::reader::Reader;
use crate::table::Table;

pub(crate) fn producers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Producer> {
    root.tables("producer", &mut reader.report).into_iter().filter_map(|table| producer(reader, table)).collect()
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Option<Producer> {
    let client = client(reader, &mut table);
    let name = client.name.clone();
    reader.record_location(format!("producer.{name}"), config::setting_span(&table, kafka::CONFIG, "acks"));
    let mut producer = workload(reader, &mut table, client);
    let is_direct = producer.direct.is_some();
    // A variant may add `direct` to a producer that has a topic, so both keys are allowed together.
    if !is_direct && !table.is_program() {
        table.require_key(kafka_destination::TOPIC, &mut reader.report);
    }
    if let Some(topic) = table.given(kafka_destination::TOPIC, &producer.topic) {
        check_topic(reader, &topic);
    }
    if let Some(called) = &producer.direct {
        reader.names.direct_targets.insert(called.clone(), table.value_span(kafka_destination::DIRECT));
        producer.topic = called.clone();
    }
    crate::read::input::kafka_headers(reader, &mut table, &mut producer.input);
    producer.tombstones.take_if(|share| share.0 == 0);
    if producer.tombstones.is_some() && is_direct {
        let problem = Problem::new("`direct` and `tombstones` are mutually exclusive");
        reader.report.error(table.key_span(kafka::TOMBSTONES), problem);
    }
    if let Some(age) = producer.timestamp_age {
        check_timestamp_age(reader, &table, age);
    }
    producer.transactions = transactions(reader, &mut table, is_direct);
    let is_transactional = producer.transactions.is_some();
    if producer.resends && (is_direct || is_transactional) {
        let other = if is_direct { "direct" } else { "transaction" };
        let problem = Problem::new(format!("`{other}` and `resends` are mutually exclusive"));
        reader.report.error(table.value_span(kafka::RESENDS), problem);
    }
    let config = &mut producer.config;
    apply_library(library(reader, &mut table), config, is_transactional);
    reader.record_setting_locations(&format!("producer.{name}"), &table, kafka::CONFIG, config);
    if !is_direct {
        apply_version_defaults(reader, config);
    }
    for (setting, problem) in producer_conflicts(config)
        .into_iter()
        .chain(transaction_conflicts(config, is_transactional))
        .chain(unknown_address(reader, config))
    {
        reader.report.error(config::setting_span(&table, kafka::CONFIG, setting), problem);
    }
    let has_destination = is_direct || table.is_program() || table.gives(kafka_destination::TOPIC);
    table.finish(&mut reader.report);
    has_destination.then_some(producer)
}

/// Checks that nothing else in the table of a producer with `keys = 0` needs a key.
pub(crate) fn check_keyless(table: &Table<'_>, payload: &Payload) -> Result<(), Problem> {
    let uses = |placeholder: &&str| match payload {
        Payload::Template(text) => text.contains(placeholder),
        Payload::Fields(fields) => fields.values().any(|text| text.contains(placeholder)),
        Payload::Bytes(_) => false,
    };
    let conflict = [workload::KEY.name(), kafka::TOMBSTONES.name(), kafka_destination::DIRECT.name()]
        .into_iter()
        .find(|key| table.has(*key));
    conflict.or_else(|| ["{key}", "{k}"].into_iter().find(uses)).map_or(Ok(()), |other| {
        let message = format!("`{other}` needs a key, and records have none with keys = 0");
        Err(Problem::with_help(message, format!("remove `{other}`, or raise `keys`")))
    })
}

fn check_timestamp_age(reader: &mut Reader, table: &Table<'_>, age: Duration) {
    let span = table.value_span(kafka::TIMESTAMP_AGE);
    if table.has(kafka_destination::DIRECT) {
        reader.report.error(span, Problem::new("`direct` and `timestamp_age` are mutually exclusive"));
    } else if age > limits::TIME_TO_LIVE {
        reader.report.error(span, Problem::new("`timestamp_age` must be at most 3650d"));
    }
}

fn transactions(reader: &mut Reader, table: &mut Table<'_>, is_direct: bool) -> Option<Transactions> {
    let transactions: Transactions = reader.section(table);
    let report = &mut reader.report;
    let Some(records) = table.given(kafka::TRANSACTION, &transactions.records) else {
        let problem = Problem::with_help("the producer has no transactions to abort", "write transaction = 10 as well");
        table.check(kafka::ABORTS, Err(problem), report);
        return None;
    };
    if records.value == 0 {
        report.error(records.span, Problem::new("`transaction` must be at least 1 record"));
    }
    if is_direct {
        report.error(records.span, Problem::new("`direct` and `transaction` are mutually exclusive"));
    }
    Some(transactions)
}
