//! Reads `[[processor]]`: services that consume, transform and produce records.

use plan::settings::Scope;
use plan::tables::consumer::processor;
use plan::{ClientLibrary, Commit, Config, Consumer, Output, Problem, Value};

use super::client_config::{
    apply_version_defaults, group_conflicts, producer_conflicts, transaction_conflicts, unknown_address,
};
use super::groups::{declare_group, protocol_conflicts};
use super::libraries::{apply_library, library};
use crate::read::clients::{Client, check_topic, client, topics};
use crate::read::config::{self, config};
use crate::read::failures::{self, Source};
use crate::read::reader::Reader;
use crate::table::Table;

pub(crate) fn processors(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Consumer> {
    root.tables("processor", &mut reader.report).into_iter().map(|table| processor(reader, table)).collect()
}

fn processor(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let Client { name, count, program } = client(reader, &mut table);
    let program_restart = program.as_ref().map(|program| program.restart);
    let group = match program_restart {
        Some(_) => table.spanned(processor::GROUP, &mut reader.report),
        None => table.required_spanned(processor::GROUP, &mut reader.report),
    };
    let group = group.map(|group| declare_group(reader, group, false));
    match group.is_none() && program_restart.is_some() {
        true => reader.names.readers.insert(name.clone()),
        false => reader.names.members.insert(name.clone()),
    };
    let topics = topics(reader, &mut table, processor::FROM);
    let to = table.required_spanned(processor::TO, &mut reader.report);
    if let Some(to) = &to {
        check_topic(reader, to);
        if topics.contains(&to.value) && program_restart.is_none() {
            let problem = Problem::with_help(
                "the processor would read its own output in an endless loop",
                "write to another topic",
            );
            reader.report.error(to.span, problem);
        }
    }
    let output: Output = table.section(&mut reader.report);
    let exactly_once = output.exactly_once;
    let fields: Consumer = table.section(&mut reader.report);
    let restart = program_restart.unwrap_or_else(|| table.value(processor::RESTART, &mut reader.report));
    let used: Vec<String> = topics.iter().cloned().chain(to.iter().map(|to| to.value.clone())).collect();
    let failures = failures::of_kafka(reader, &mut table, &name, Source::Topics, &used);
    let library = library(reader, &mut table);
    let input = input_config(reader, &mut table, &name, group.as_deref(), library, exactly_once);
    let output_config = output_config(reader, &mut table, &name, library, exactly_once);
    table.finish(&mut reader.report);
    Consumer {
        name,
        count,
        program,
        // With `exactly_once`, the offsets are committed in the transaction of the output.
        commit: if group.is_some() { Commit::AfterProcessing } else { Commit::None },
        group,
        topics,
        failures,
        restart: Some(restart),
        output: Some(Output { to: to.map(|to| to.value).unwrap_or_default(), config: output_config, ..output }),
        config: input,
        ..fields
    }
}

/// Reads the settings of the processor's consumer.
fn input_config(
    reader: &mut Reader,
    table: &mut Table<'_>,
    name: &str,
    group: Option<&str>,
    library: ClientLibrary,
    exactly_once: bool,
) -> Config {
    let mut config = config(table, processor::CONSUMER, Scope::Consumer, &mut reader.report);
    if exactly_once && !config.gives("isolation.level") {
        config.set("isolation.level", Value::Text("read_committed".into()));
    }
    apply_library(library, &mut config, false);
    apply_version_defaults(reader, &mut config);
    reader.record_config_locations(&format!("consumer.{name}"), table, processor::CONSUMER, &config);
    for (setting, problem) in group_conflicts(&config, true)
        .into_iter()
        .chain(protocol_conflicts(reader, &config, group))
        .chain(unknown_address(reader, &config))
    {
        reader.report.error(config::setting_span(table, processor::CONSUMER, setting), problem);
    }
    config
}

/// Reads the settings of the processor's producer.
fn output_config(
    reader: &mut Reader,
    table: &mut Table<'_>,
    name: &str,
    library: ClientLibrary,
    exactly_once: bool,
) -> Config {
    let mut config = config(table, processor::PRODUCER, Scope::Producer, &mut reader.report);
    apply_library(library, &mut config, exactly_once);
    apply_version_defaults(reader, &mut config);
    reader.record_setting_locations(&format!("producer.{name}"), table, processor::PRODUCER, &config);
    for (setting, problem) in producer_conflicts(&config)
        .into_iter()
        .chain(transaction_conflicts(&config, exactly_once))
        .chain(unknown_address(reader, &config))
    {
        reader.report.error(config::setting_span(table, processor::PRODUCER, setting), problem);
    }
    config
}
