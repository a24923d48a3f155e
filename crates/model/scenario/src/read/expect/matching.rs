//! Reads a flow's `by`, `where`, `where_output` and `values`.

use plan::matching::{Aggregate, Field, Filter, Initial, Literal, Part, ValueCheck};
use plan::{FlowKey, Problem, limits};

use crate::syntax::document::{Entry, Item, Node};
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, report_wrong_type};

pub(super) const BY_HELP: &str =
    "name the part that an input and its output share: by = \"key\", \"value\" or a JSON field such as \"order.id\"";
/// The keys of a table in `where` that tests a field. Any other table continues the field's path.
const TESTS: [&str; 4] = ["not", "pattern", "min", "max"];
/// The further keys that test a field in `values`.
const VALUE_TESTS: [&str; 4] = ["copy", "contains", "change", "present"];
/// The keys of which each field of `aggregates` has one.
const AGGREGATES: [&str; 3] = ["sum", "count", "last"];

/// Reads `by` as the part of the input, followed by one for each destination.
pub(super) fn parts(by: &Item, destinations: usize, report: &mut Report) -> Option<Vec<Part>> {
    if by.get("from").is_none() && by.get("to").is_none() {
        return Some(vec![Part::read(by, report)?; 1 + destinations]);
    }
    let mut table = Table::open(by, "`by`", report)?;
    let from = table.required::<Part>("from", report);
    let to = match by.get("to").map(|to| &to.node) {
        Some(Node::Array(_)) => table.required::<Vec<Part>>("to", report),
        None => table.entry("to").is_none().then(|| vec![Part::ANYWHERE; destinations]),
        _ => table.required::<Part>("to", report).map(|part| vec![part; destinations]),
    };
    let span = table.value_span("to");
    table.finish(report);
    let (from, to) = (from?, to?);
    if to.len() != destinations {
        let message = format!("this list must have as many entries as the flow's `to`, which has {destinations}");
        return report.check(span, Err(Problem::with_help(message, "or write one part for all of them")));
    }
    Some([vec![from], to].concat())
}

impl Read for Part {
    const EXPECTED: &'static str = "a field such as \"id\"";
    fn read(item: &Item, report: &mut Report) -> Option<Part> {
        if item.entries().is_none() {
            return Some(Part { field: Field::read(item, report)?, pattern: None });
        }
        let mut table = Table::open(item, "`by`", report)?;
        let field = table.optional::<Field>("field", report).unwrap_or(Field::Content(FlowKey::Value));
        let pattern = table.required::<String>("pattern", report);
        let span = table.value_span("pattern");
        table.finish(report);
        let pattern = pattern?;
        if report.check(span, compile(&pattern))?.captures_len() == 1 {
            let help = "put parentheses around the id, as in 'Order (\\S+)'";
            report.error(span, Problem::with_help("the pattern has no group", help));
        }
        Some(Part { field, pattern: Some(pattern) })
    }
}

impl Read for Field {
    const EXPECTED: &'static str = Part::EXPECTED;
    fn read(item: &Item, report: &mut Report) -> Option<Field> {
        let text = String::read(item, report)?;
        report.check(item.span, field(&text))
    }
}

fn field(text: &str) -> Result<Field, Problem> {
    let argument = |function| Some(text.strip_prefix(function)?.strip_suffix(')')?.trim());
    match (text, argument("header("), argument("segment(")) {
        ("key", ..) => Ok(Field::Content(FlowKey::Key)),
        ("value", ..) => Ok(Field::Content(FlowKey::Value)),
        (_, Some(""), _) => Err(Problem::with_help("the header has no name", "write for example header(order-id)")),
        (_, Some(name), _) => Ok(Field::Header(name.to_owned())),
        (.., Some(position)) => position.parse().ok().filter(|it| *it != 0).map(Field::Segment).ok_or_else(|| {
            let help = "segment(1) is the first segment of the path, and segment(-1) the last";
            Problem::with_help(format!("`{position}` is not the position of a segment"), help)
        }),
        _ => path(text).map(|names| Field::Content(FlowKey::Field(names))),
    }
}

fn path(text: &str) -> Result<Vec<String>, Problem> {
    // A leading dot, as in jq and JSONPath, distinguishes the fields `key` and `value` from those words.
    let path = text.strip_prefix("$.").or_else(|| text.strip_prefix('.')).unwrap_or(text);
    let names: Vec<String> = path.split('.').map(str::to_owned).collect();
    let help = match names.iter().any(|name| name != Field::EACH && name.contains(['[', ']', '*'])) {
        true => "write \"items.0.id\" for the first element of an array, and \"items.*.id\" for each",
        false if names.iter().any(String::is_empty) => BY_HELP,
        false => return Ok(names),
    };
    Err(Problem::with_help(format!("`{text}` is not the path of a JSON field"), help))
}

fn compile(pattern: &str) -> Result<regex_lite::Regex, Problem> {
    if pattern.len() > limits::PATTERN_BYTES {
        return Err(Problem::new(format!("the pattern is longer than {} bytes", limits::PATTERN_BYTES)));
    }
    regex_lite::Regex::new(pattern).map_err(|error| Problem::new(format!("the pattern is invalid: {error}")))
}

/// Reads `where` or `where_output`, as `key` says.
pub(super) fn filters(item: &Item, key: &str, report: &mut Report) -> Vec<Filter> {
    let mut fields = Vec::new();
    add_fields(item, key, &TESTS, "", &mut fields, report);
    fields.into_iter().filter_map(|(field, test)| filter(field, test, report)).collect()
}

/// Reads `values`.
pub(super) fn value_checks(item: &Item, report: &mut Report) -> Vec<ValueCheck> {
    let mut fields = Vec::new();
    add_fields(item, "values", &[TESTS, VALUE_TESTS].concat(), "", &mut fields, report);
    fields.into_iter().filter_map(|(field, test)| value_check(field, test, report)).collect()
}

/// The entries of `same_in_repeats` or `aggregates`.
#[derive(Default)]
pub(super) struct Formulas {
    pub checks: Vec<ValueCheck>,
    pub initial_values: Vec<(Field, Initial)>,
}

/// Reads `aggregates`.
pub(super) fn aggregates(item: &Item, report: &mut Report) -> Formulas {
    let mut formulas = Formulas::default();
    let Some(entries) = item.entries().filter(|entries| !entries.is_empty()) else {
        let help = "write for example aggregates = { balance = { sum = \"amount\" } }";
        report.error(item.span, Problem::with_help("`aggregates` needs a table of fields", help));
        return formulas;
    };
    for Entry { key, span, item } in entries {
        let field = report.check(*span, field(key));
        if let (Some(field), Some((aggregate, initial))) = (field, aggregate(key, item, report)) {
            formulas.initial_values.extend(initial.map(|initial| (field.clone(), initial)));
            formulas.checks.push(ValueCheck::Aggregate(field, aggregate));
        }
    }
    formulas
}

fn aggregate(name: &str, item: &Item, report: &mut Report) -> Option<(Aggregate, Option<Initial>)> {
    let given: Vec<&str> = AGGREGATES.into_iter().filter(|key| item.get(key).is_some()).collect();
    let [kind] = given[..] else {
        let help =
            "write { sum = \"amount\" }, { count = 1 } or { last = \"price\" }, and put a path with dots in quotes";
        let problem = Problem::with_help(format!("`{name}` needs one of `sum`, `count` and `last`"), help);
        return report.check(item.span, Err(problem));
    };
    let mut table = Table::open(item, "an entry of `aggregates`", report)?;
    let operand = &table.entry(kind)?.item;
    let aggregate = match kind {
        "sum" => {
            let factor = table.entry("factor").map_or(Some(1.0), |entry| nonzero_number(&entry.item, report));
            Field::read(operand, report).zip(factor).map(|(source, factor)| Aggregate::Sum(source, factor))
        }
        "count" => nonzero_number(operand, report).map(Aggregate::Count),
        _ => Field::read(operand, report).map(Aggregate::Last),
    };
    let entry = if kind == "last" { None } else { table.entry("initial") };
    let initial = entry.and_then(|entry| initial(&entry.item, report));
    table.finish(report);
    Some((aggregate?, initial))
}

fn initial(item: &Item, report: &mut Report) -> Option<Initial> {
    let Some(entries) = item.entries() else { return number(item, report).map(Initial::Same) };
    let values = entries.iter().filter_map(|entry| Some((entry.key.clone(), number(&entry.item, report)?)));
    Some(Initial::ById(values.collect()))
}

fn nonzero_number(item: &Item, report: &mut Report) -> Option<f64> {
    let number = number(item, report)?;
    if number == 0.0 {
        return report.check(item.span, Err(Problem::new("with 0, no input would change the field")));
    }
    Some(number)
}

/// Adds each field with its test. A table without one of the keys `tests` continues the field's path.
fn add_fields<'a>(
    table: &'a Item,
    key: &str,
    tests: &[&str],
    prefix: &str,
    fields: &mut Vec<(Field, &'a Item)>,
    report: &mut Report,
) {
    let Some(entries) = table.entries().filter(|entries| !entries.is_empty()) else {
        let help = format!("write for example {key} = {{ type = \"order\", total = {{ min = 100 }} }}");
        let problem = Problem::with_help(format!("`{key}` needs a table of fields and their values"), help);
        return report.error(table.span, problem);
    };
    for Entry { key: last_name, span, item } in entries {
        let name = format!("{prefix}{last_name}");
        let is_test = |entries: &[Entry]| entries.iter().any(|entry| tests.contains(&entry.key.as_str()));
        if item.entries().is_some_and(|entries| !is_test(entries)) {
            add_fields(item, key, tests, &format!("{name}."), fields, report);
        } else if let Some(field) = report.check(*span, field(&name)) {
            if fields.iter().any(|(known, _)| *known == field) {
                report.error(*span, Problem::new(format!("`{key}` tests `{field}` twice")));
            }
            fields.push((field, item));
        }
    }
}

fn value_check(field: Field, item: &Item, report: &mut Report) -> Option<ValueCheck> {
    let Some((name, test)) = VALUE_TESTS.into_iter().find_map(|name| Some((name, item.get(name)?))) else {
        return filter(field, item, report).map(ValueCheck::Passes);
    };
    if item.entries().is_some_and(|entries| entries.len() > 1) {
        let problem = Problem::with_help(format!("`{name}` must be the only test of `{field}`"), "remove the others");
        return report.check(item.span, Err(problem));
    }
    match (name, &test.node) {
        ("copy", _) => Some(ValueCheck::Copy(field, Field::read(test, report)?)),
        ("contains", _) => Some(ValueCheck::Contains(field, Field::read(test, report)?)),
        ("change", _) => Some(ValueCheck::Change(field, number(test, report)?)),
        (_, Node::Boolean(true)) => Some(ValueCheck::Present(field)),
        _ => report.check(test.span, Err(Problem::with_help("`present` must be true", "or remove this field"))),
    }
}

fn filter(field: Field, item: &Item, report: &mut Report) -> Option<Filter> {
    let (one_of, not, numbers, pattern, min, max) = Default::default();
    let mut filter = Filter { field, one_of, not, numbers, pattern, min, max };
    if item.entries().is_none() {
        (filter.one_of, filter.numbers) = values(item, report)?;
        return Some(filter);
    }
    let mut table = Table::open(item, "a test of `where`", report)?;
    (filter.not, filter.numbers) = table.entry("not").and_then(|entry| values(&entry.item, report)).unwrap_or_default();
    filter.pattern = table.optional("pattern", report);
    if let Some(pattern) = &filter.pattern {
        report.check(table.value_span("pattern"), compile(pattern));
    }
    [filter.min, filter.max] = ["min", "max"].map(|key| number(&table.entry(key)?.item, report));
    table.finish(report);
    Some(filter)
}

/// Reads a value or a list of values. Returns all of them, and those that are numbers.
fn values(item: &Item, report: &mut Report) -> Option<(Vec<String>, Vec<String>)> {
    let items = if let Node::Array(items) = &item.node { items.as_slice() } else { std::slice::from_ref(item) };
    if items.is_empty() {
        report.error(item.span, Problem::new("this list has no value"));
    }
    let literal = |item: &Item| match &item.node {
        Node::Text(text) => Some(Literal { text: text.clone(), is_number: false }),
        Node::Integer(number) => Some(Literal { text: number.to_string(), is_number: true }),
        Node::Decimal(number) => Some(Literal { text: number.to_string(), is_number: number.is_finite() }),
        Node::Boolean(truth) => Some(Literal { text: truth.to_string(), is_number: false }),
        _ => {
            report_wrong_type(item, "expected a text, a number, true or false", report);
            None
        }
    };
    let literals: Vec<Literal> = items.iter().map(literal).collect::<Option<_>>()?;
    let numbers = literals.iter().filter(|it| it.is_number).map(|it| it.text.clone()).collect();
    Some((literals.into_iter().map(|it| it.text).collect(), numbers))
}

fn number(item: &Item, report: &mut Report) -> Option<f64> {
    match item.node {
        Node::Integer(number) => Some(number as f64),
        Node::Decimal(number) if number.is_finite() => Some(number),
        _ => report.check(item.span, Err(Problem::new("expected a finite number"))),
    }
}
