//! Reads the `[[producer]]` tables of a Kafka scenario.

use plan::tables::producer::{kafka, kafka_destination, workload};
use plan::{Duration, Payload, Problem, Producer, Scope, Transactions, limits};

use super::client_config::{apply_version_defaults, producer_conflicts, transaction_conflicts, unknown_address};
use super::libraries::{apply_library, library};
use crate::read::clients::{check_topic, client, workload};
use crate::read::config::{self, config};
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::report::Report;

pub(crate) fn producers(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Producer> {
    root.tables("producer", &mut reader.report).into_iter().filter_map(|table| producer(reader, table)).collect()
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Option<Producer> {
    let client = client(reader, &mut table);
    let name = client.name.clone();
    reader.record_location(format!("producer.{name}"), config::setting_span(&table, kafka::CONFIG, "acks"));
    let direct = table.spanned(kafka_destination::DIRECT, &mut reader.report);
    // A variant may add `direct` to a producer that has a topic, so both keys are allowed together.
    let is_program = table.is_program();
    let target = match direct.is_some() || is_program {
        true => table.spanned(kafka_destination::TOPIC, &mut reader.report),
        false => table.required_spanned(kafka_destination::TOPIC, &mut reader.report),
    };
    if let Some(target) = &target {
        check_topic(reader, target);
    }
    if let Some(direct) = &direct {
        reader.names.direct_targets.insert(direct.value.clone(), direct.span);
    }
    let mut producer = workload(reader, &mut table, client);
    crate::read::input::kafka_headers(reader, &mut table, &mut producer.input);
    producer.tombstones.take_if(|share| share.0 == 0);
    if producer.tombstones.is_some() && direct.is_some() {
        let problem = Problem::new("`direct` and `tombstones` are mutually exclusive");
        reader.report.error(table.key_span(kafka::TOMBSTONES), problem);
    }
    if let Some(age) = producer.timestamp_age {
        check_timestamp_age(reader, &table, age);
    }
    let transactions = transactions(&mut table, direct.is_some(), &mut reader.report);
    let resends = table.spanned(kafka::RESENDS, &mut reader.report);
    if let Some(resends) = resends.as_ref().filter(|it| it.value && (direct.is_some() || transactions.is_some())) {
        let other = if direct.is_some() { "direct" } else { "transaction" };
        reader.report.error(resends.span, Problem::new(format!("`{other}` and `resends` are mutually exclusive")));
    }
    let resends = resends.map_or(kafka::RESENDS.default_value(), |resends| resends.value);
    let mut config = config(&mut table, kafka::CONFIG, Scope::Producer, &mut reader.report);
    apply_library(library(reader, &mut table), &mut config, transactions.is_some());
    reader.record_setting_locations(&format!("producer.{name}"), &table, kafka::CONFIG, &config);
    if direct.is_none() {
        apply_version_defaults(reader, &mut config);
    }
    for (setting, problem) in producer_conflicts(&config)
        .into_iter()
        .chain(transaction_conflicts(&config, transactions.is_some()))
        .chain(unknown_address(reader, &config))
    {
        reader.report.error(config::setting_span(&table, kafka::CONFIG, setting), problem);
    }
    table.finish(&mut reader.report);
    let direct = direct.map(|direct| direct.value);
    let topic = direct.clone().or(target.map(|target| target.value)).or(is_program.then(String::new))?;
    Some(Producer { topic, direct, transactions, resends, config, ..producer })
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

fn transactions(table: &mut Table<'_>, is_direct: bool, report: &mut Report) -> Option<Transactions> {
    let records = table.spanned(kafka::TRANSACTION, report);
    let aborted = table.spanned(kafka::ABORTS, report);
    let Some(records) = records else {
        if let Some(aborted) = aborted {
            let problem =
                Problem::with_help("the producer has no transactions to abort", "write transaction = 10 as well");
            report.error(aborted.span, problem);
        }
        return None;
    };
    if records.value == 0 {
        report.error(records.span, Problem::new("`transaction` must be at least 1 record"));
    }
    if is_direct {
        report.error(records.span, Problem::new("`direct` and `transaction` are mutually exclusive"));
    }
    Some(Transactions {
        records: records.value,
        aborted: aborted.map_or(kafka::ABORTS.default_value(), |aborted| aborted.value),
    })
}
