//! Reads the keys and values of a producer.

use indexmap::IndexMap;
use plan::input::{Field, Fields, Format, Input, Placeholders, Schema};
use plan::tables::producer::{kafka, workload};
use plan::{Payload, Problem, Producer, Size, limits};

use super::content::content;
use super::histories::histories;
use super::{GENERATED, fields, varies_by_record};
use crate::read::placeholders::check_placeholders;
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::Spanned;

/// Reads `key_format`, and checks `key` or gives it its default.
pub(crate) fn complete_key(reader: &mut Reader, table: &mut Table<'_>, producer: &mut Producer) {
    // A broker without `key_format` sends no keys: they only group its messages, by `{k}`.
    let is_sent = table.declaration(reader.report.system, kafka::KEY_FORMAT.name()).is_some();
    let formats: Vec<_> = Format::ALL.iter().copied().filter(|(_, format)| !format.needs_schema()).collect();
    let format = table.one_of(kafka::KEY_FORMAT, &formats, &mut reader.report).unwrap_or_default();
    if table.gives(workload::KEY) {
        let names = if is_sent { [&["k"][..], &Placeholders::NAMES].concat() } else { vec!["k"] };
        check_placeholders(&producer.key, table.value_span(workload::KEY), &names, &mut reader.report);
    } else {
        producer.key = if matches!(format, Format::Int | Format::Long) { "{k}" } else { "key-{k}" }.into();
    }
    if format != Format::Text || varies_by_record(&producer.key) {
        producer.input.get_or_insert_default().key_format = format;
    }
}

/// Reads `value`, `template`, `fields`, `samples`, `histories`, `format` and `schema`.
pub(crate) fn value(reader: &mut Reader, table: &mut Table<'_>, input: &mut Option<Input>) -> Payload {
    let report = &mut reader.report;
    let size = table.spanned(workload::VALUE, report);
    if let Some(size) = size.as_ref().filter(|size| size.value.0 > limits::VALUE_BYTES) {
        report.error(size.span, Problem::new(format!("a value must be at most {}", Size(limits::VALUE_BYTES))));
    }
    let template = table.spanned(workload::TEMPLATE, report).map(|Spanned { value, span }| {
        check_placeholders(&value, span, &Placeholders::NAMES_WITH_KEY, report);
        value
    });
    let fields = fields::fields(table, workload::FIELDS, &Placeholders::NAMES_WITH_KEY, report);
    let samples = samples(table, report).unwrap_or_default();
    let histories = histories(table, report);
    let format = table.choice(workload::FORMAT, report);
    let schema = schema(table, format, report);
    let given: Vec<&str> = [
        workload::VALUE.name(),
        workload::TEMPLATE.name(),
        workload::FIELDS.name(),
        workload::SAMPLES.name(),
        workload::HISTORIES.name(),
    ]
    .into_iter()
    .filter(|key| table.has(*key))
    .collect();
    match given.as_slice() {
        [] | ["value"] if format != Format::Text => {
            let problem = Problem::new("`format` needs `template`, `fields` or `samples`");
            report.error(table.key_span(workload::FORMAT), problem);
        }
        [] | [_] | ["fields", "samples"] => {}
        [first, second, ..] => {
            let problem = Problem::new(format!("`{first}` and `{second}` are mutually exclusive"));
            report.error(table.key_span(*second), problem);
        }
    }
    let is_plain = |template: &str| !GENERATED.iter().any(|placeholder| template.contains(placeholder));
    let texts = fields.as_ref().and_then(texts).filter(|texts| texts.values().all(|text| is_plain(text)));
    let (payload, is_plain) = match (template, texts) {
        (Some(template), _) => (Payload::Template(template.clone()), is_plain(&template)),
        _ if !histories.is_empty() => {
            let values: Vec<String> = histories.iter().flatten().map(|message| message.value.clone()).collect();
            (estimate(None, &values), false)
        }
        (None, Some(texts)) if samples.is_empty() => (Payload::Fields(texts), true),
        _ if fields.is_some() || !samples.is_empty() => (estimate(fields.as_ref(), &samples), false),
        _ => (Payload::Bytes(size.map_or(workload::VALUE.default_value(), |size| size.value)), true),
    };
    if !is_plain || format != Format::Text {
        let input = input.get_or_insert_default();
        (input.fields, input.samples, input.format, input.schema) = (fields, samples, format, schema);
        input.histories = histories;
        // Fields that the payload has are not kept twice.
        input.fields.take_if(|_| matches!(payload, Payload::Fields(_)));
    }
    payload
}

/// The fields, if all are texts.
fn texts(fields: &Fields) -> Option<IndexMap<String, String>> {
    let text = |field: &Field| if let Field::Text(text) = field { Some(text.clone()) } else { None };
    fields.entries.iter().map(|(name, field)| Some((name.clone(), text(field)?))).collect()
}

/// A template that is about as long as the longest value, and has the placeholders of the fields.
fn estimate(fields: Option<&Fields>, samples: &[String]) -> Payload {
    let longest = samples.iter().map(String::len).max().unwrap_or(0);
    Payload::Template(fields.map(Fields::to_toml).unwrap_or_default() + &" ".repeat(longest))
}

fn samples(table: &mut Table<'_>, report: &mut Report) -> Option<Vec<String>> {
    let item = &table.entry(workload::SAMPLES)?.item;
    let text = content(item, "samples", report, |_, _| {})?;
    let lines = (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty());
    let samples = lines.map(|(number, line)| match serde_json::from_str::<serde_json::Value>(line) {
        Ok(_) => Ok(line.to_owned()),
        Err(error) => Err(Problem::with_help(
            format!("line {number} of `samples` is not JSON: {}", error.to_string().replace("line 1 ", "")),
            "write one JSON value on each line; `jq -c '.[]'` does that for an array",
        )),
    });
    let samples = report.check(item.span, samples.collect::<Result<Vec<_>, _>>())?;
    report.check(item.span, Some(samples).filter(|it| !it.is_empty()).ok_or(Problem::new("`samples` has no records")))
}

fn schema(table: &mut Table<'_>, format: Format, report: &mut Report) -> Option<Schema> {
    let Some(entry) = table.entry(workload::SCHEMA) else {
        if format.needs_schema() {
            let help = "name the .avsc or .proto file, as in schema = \"order.avsc\"";
            let problem = Problem::with_help(format!("format = \"{}\" needs `schema`", format.name()), help);
            report.error(table.value_span(workload::FORMAT), problem);
        }
        return None;
    };
    if !format.needs_schema() {
        report.error(entry.span, Problem::new("`schema` needs format = \"avro\" or format = \"protobuf\""));
    }
    let mut message = None;
    let text = content(&entry.item, "schema", report, |table, report| {
        message = (format != Format::Avro).then(|| table.optional("message", report)).flatten();
    })?;
    Some(Schema { text, message })
}
