//! Reports before the run which records of a producer cannot be encoded or judged.

use plan::input::Input;
use plan::{Encoders, InvalidRecord, Plan, Problem, Producer, Size, limits};

use super::varies_by_record;
use crate::syntax::document::{Item, Node};
use crate::syntax::span::Span;
use crate::table::report::Report;

/// Checks the inputs of a plan that is otherwise valid. Returns `None` after an error.
pub(crate) fn check(document: &Item, plan: &Plan, report: &mut Report) -> Option<()> {
    let mut embedded_bytes = 0;
    for (producer, table) in plan.producers.iter().zip(document.elements("producer")) {
        let Some(input) = &producer.input else { continue };
        let texts = input.samples.iter().chain(input.schema.as_ref().map(|schema| &schema.text));
        embedded_bytes += texts.map(|text| text.len() as u64).sum::<u64>();
        let result = if embedded_bytes > limits::INPUT_BYTES {
            let message = format!("all `samples` and schemas together must have at most {}", Size(limits::INPUT_BYTES));
            Err((span_of(table, &["samples", "schema"]), Problem::new(message)))
        } else {
            check_conflicts(plan, producer, input, table)
                .and_then(|()| check_examples(report.encoders, plan, producer, table))
        };
        result.unwrap_or_else(|(span, problem)| report.error(span, problem));
    }
    report.is_empty().then_some(())
}

fn check_conflicts(plan: &Plan, producer: &Producer, input: &Input, table: &Item) -> Result<(), (Span, Problem)> {
    if producer.direct.is_some() {
        let message = "a producer with `direct` sends only `value`, or texts with {n}, {k}, {key} and {client}";
        return Err((span_of(table, &["direct"]), Problem::new(message)));
    }
    let uses_key = input.headers.values().any(|template| template.contains("{k}") || template.contains("{key}"));
    if producer.keys == 0 && (uses_key || table.get("key_format").is_some()) {
        let key = if uses_key { "headers" } else { "key_format" };
        let message = format!("`{key}` needs a key, and records have none with keys = 0");
        return Err((span_of(table, &[key]), Problem::new(message)));
    }
    // The oracles compute a message's route from the number of its key.
    let selectors =
        || plan.consumers.iter().flat_map(|it| &it.receiver).filter_map(|receiver| receiver.selector.as_ref());
    let is_routed_by = |name: &str| {
        plan.queueing().bindings.iter().any(|binding| binding.headers.contains_key(name))
            || selectors().any(|selector| selector.names().contains(name))
    };
    let messages = input.histories.iter().flatten();
    if producer.keys == 0 && messages.clone().any(|message| message.key.is_some()) {
        let message = "a message of `histories` has a key, and records have none with keys = 0";
        return Err((span_of(table, &["histories"]), Problem::new(message)));
    }
    if let Some(name) = messages.flat_map(|message| message.headers.keys()).find(|name| is_routed_by(name)) {
        let message =
            format!("a binding or a selector reads the header `{name}`, so only the producer's `headers` may have it");
        return Err((span_of(table, &["histories"]), Problem::new(message)));
    }
    let mut headers = producer.publisher.iter().flat_map(|publisher| &publisher.headers);
    headers.find(|(name, template)| varies_by_record(template) && is_routed_by(name)).map_or(Ok(()), |(name, _)| {
        let message =
            format!("a binding or a selector reads the header `{name}`, so it may have no placeholder but {{k}}");
        Err((span_of(table, &["headers"]), Problem::new(message)))
    })
}

fn check_examples(
    encoders: Option<&dyn Encoders>,
    plan: &Plan,
    producer: &Producer,
    table: &Item,
) -> Result<(), (Span, Problem)> {
    let Some(encoders) = encoders else { return Ok(()) };
    encoders.check_records(plan, producer).map_err(|invalid| locate(invalid, table))
}

/// Finds the key that causes an error: the innermost one on the path of a field, or else the samples.
fn locate(InvalidRecord { keys, field, sample, message }: InvalidRecord, table: &Item) -> (Span, Problem) {
    let items = field.iter().scan(table.get("fields"), |item, name| {
        *item = match &(*item)?.node {
            Node::Array(items) => items.get(name.parse::<usize>().ok()?),
            _ => (*item)?.get(name),
        };
        *item
    });
    if let Some(field) = items.last() {
        return (field.span, Problem::new(message));
    }
    let message = match sample {
        Some(index) => format!("sample {}: {message}", index + 1),
        None => message,
    };
    (span_of(table, keys), Problem::new(message))
}

/// The span of the value of the first of `keys` that the table has.
fn span_of(table: &Item, keys: &[&str]) -> Span {
    keys.iter().find_map(|key| table.get(key)).unwrap_or(table).span
}
