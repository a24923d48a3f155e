//! Reads `[[processor]]`: services that consume, transform and produce records.

use plan::tables::consumer::processor;
use plan::{ClientLibrary, Commit, Consumer, Output, Problem, Value};

use super::client_config::{
    apply_version_defaults, group_conflicts, producer_conflicts, transaction_conflicts, unknown_address,
};
use super::groups::{declare_group, protocol_conflicts};
use super::libraries::{apply_library, library};
use crate::read::clients::{Client, check_topic, check_topics, client};
use crate::read::config;
use crate::read::failures::{self, Source};
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::values::Spanned;

pub(crate) fn processors(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Consumer> {
    root.tables("processor", &mut reader.report).into_iter().map(|table| processor(reader, table)).collect()
}

fn processor(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let Client { name, count, program } = client(reader, &mut table);
    let mut consumer = Consumer { name, count, program, ..reader.section(&mut table) };
    let mut output: Output = reader.section(&mut table);
    match &consumer.program {
        Some(program) => consumer.restart = Some(program.restart),
        None => table.require_key(processor::GROUP, &mut reader.report),
    }
    if let Some(group) = &consumer.group {
        declare_group(reader, Spanned { value: group.clone(), span: table.value_span(processor::GROUP) }, false);
        // With `exactly_once`, the offsets are committed in the transaction of the output.
        consumer.commit = Commit::AfterProcessing;
    }
    match consumer.group.is_none() && consumer.program.is_some() {
        true => reader.names.readers.insert(consumer.name.clone()),
        false => reader.names.members.insert(consumer.name.clone()),
    };
    check_topics(reader, &table, processor::FROM, &consumer.topics);
    let mut used = consumer.topics.clone();
    if let Some(to) = table.given(processor::TO, &output.to) {
        check_topic(reader, &to);
        if consumer.topics.contains(&to.value) && consumer.program.is_none() {
            let problem = Problem::with_help(
                "the processor would read its own output in an endless loop",
                "write to another topic",
            );
            reader.report.error(to.span, problem);
        }
        used.push(to.value);
    }
    consumer.failures = failures::of_kafka(reader, &mut table, &consumer.name, Source::Topics, &used);
    let library = library(reader, &mut table);
    complete_input_config(reader, &table, &mut consumer, library, output.exactly_once);
    complete_output_config(reader, &table, &consumer.name, &mut output, library);
    table.finish(&mut reader.report);
    Consumer { output: Some(output), ..consumer }
}

/// Adds the defaults to the settings of the processor's consumer, and checks them.
fn complete_input_config(
    reader: &mut Reader,
    table: &Table<'_>,
    consumer: &mut Consumer,
    library: ClientLibrary,
    exactly_once: bool,
) {
    let Consumer { name, group, config, .. } = consumer;
    if exactly_once && !config.gives("isolation.level") {
        config.set("isolation.level", Value::Text("read_committed".into()));
    }
    apply_library(library, config, false);
    apply_version_defaults(reader, config);
    reader.record_config_locations(&format!("consumer.{name}"), table, processor::CONSUMER, config);
    for (setting, problem) in group_conflicts(config, true)
        .into_iter()
        .chain(protocol_conflicts(reader, config, group.as_deref()))
        .chain(unknown_address(reader, config))
    {
        reader.report.error(config::setting_span(table, processor::CONSUMER, setting), problem);
    }
}

/// Adds the defaults to the settings of the processor's producer, and checks them.
fn complete_output_config(
    reader: &mut Reader,
    table: &Table<'_>,
    name: &str,
    output: &mut Output,
    library: ClientLibrary,
) {
    let exactly_once = output.exactly_once;
    let config = &mut output.config;
    apply_library(library, config, exactly_once);
    apply_version_defaults(reader, config);
    reader.record_setting_locations(&format!("producer.{name}"), table, processor::PRODUCER, config);
    for (setting, problem) in producer_conflicts(config)
        .into_iter()
        .chain(transaction_conflicts(config, exactly_once))
        .chain(unknown_address(reader, config))
    {
        reader.report.error(config::setting_span(table, processor::PRODUCER, setting), problem);
    }
}
