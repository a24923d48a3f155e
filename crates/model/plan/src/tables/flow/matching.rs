//! Models the parts by which a flow matches its items, the filters that select them, and the values that its outputs must have.

use std::fmt;

use crate::keys::{Choice, ToToml};
use crate::values::toml::{inline_table, key, quoted, string_array, table_unless_empty, text};
use crate::{Flow, FlowEnd, FlowKey};

/// The place of a text in an item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Field {
    /// The key, the value, or a field of a JSON value.
    Content(FlowKey),
    /// The header with this name, in any letter case.
    Header(String),
    /// A segment of a request's path: 1 is the first, and -1 the last.
    Segment(i32),
    /// The whole of an output, in which the ids of the inputs are searched. Only `by` has it.
    Anywhere,
}

/// The id of the items at one end of a flow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// The text that is the id, or contains it.
    pub field: Field,
    /// A regular expression whose first group finds the id in that text.
    pub pattern: Option<String>,
}

/// The tests of one field in `where`. An input must pass all.
#[derive(Clone, Debug, PartialEq)]
pub struct Filter {
    /// The field that is tested.
    pub field: Field,
    /// The permitted values. Empty if any is permitted.
    pub one_of: Vec<String>,
    /// The excluded values.
    pub not: Vec<String>,
    /// The values of `one_of` and `not` that TOML has as numbers.
    pub numbers: Vec<String>,
    /// A regular expression that occurs in the value.
    pub pattern: Option<String>,
    /// The lowest permitted number.
    pub min: Option<f64>,
    /// The highest permitted number.
    pub max: Option<f64>,
}

/// An entry of `values`, `same_in_repeats` or `aggregates`: a condition on one field of each output.
#[derive(Clone, Debug, PartialEq)]
pub enum ValueCheck {
    /// The field passes tests as in `where`.
    Passes(Filter),
    /// The field exists, and is not null.
    Present(Field),
    /// The first field, of the output, equals the second, of the input.
    Copy(Field, Field),
    /// The first field, of the output, has the text of the second, of the input.
    Contains(Field, Field),
    /// The field of a row differs by this amount from that of the row with the same id before the run.
    Change(Field, f64),
    /// All outputs of one input have the value of the first.
    Same(Field),
    /// The field's final value follows from all inputs with the output's id.
    Aggregate(Field, Aggregate),
}

/// The way in which many inputs give one value.
#[derive(Clone, Debug, PartialEq)]
pub enum Aggregate {
    /// Each input adds its field, multiplied by the factor.
    Sum(Field, f64),
    /// Each input adds this amount.
    Count(f64),
    /// The field of the latest input.
    Last(Field),
}

/// The value at which a sum or a count begins if the server's `init` leaves no row for it.
#[derive(Clone, Debug, PartialEq)]
pub enum Initial {
    /// One value for all ids.
    Same(f64),
    /// The value of each id. Any other begins at 0.
    ById(Vec<(String, f64)>),
}

impl Initial {
    /// The value of `initial` in TOML.
    pub fn to_toml(&self) -> String {
        // `Display` writes a large number without an exponent or a fraction, which is no integer of TOML.
        let number = |value: f64| if value.abs() < 1e15 { value.to_string() } else { format!("{value:?}") };
        match self {
            Initial::Same(value) => number(*value),
            Initial::ById(values) => {
                let entries: Vec<String> =
                    values.iter().map(|(id, value)| format!("{} = {}", key(id), number(*value))).collect();
                inline_table(&entries)
            }
        }
    }

    /// The value of this id.
    pub fn of(&self, id: &[u8]) -> f64 {
        match self {
            Initial::Same(value) => *value,
            Initial::ById(values) => {
                values.iter().find(|(own, _)| own.as_bytes() == id).map_or(0.0, |(_, value)| *value)
            }
        }
    }
}

/// A value in `where`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Literal {
    /// The value without quotes.
    pub text: String,
    /// Whether TOML has the value as a number, so that zeros at the end of a fraction make no difference.
    pub is_number: bool,
}

/// The unit of input to which a flow's `times` applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Per {
    /// Each input. The same request of several callers is one input.
    Input,
    /// Each id, however many inputs have it.
    Id,
    /// Each request, also if another caller sends the same.
    Request,
}

impl Per {
    /// Every unit with its name.
    pub const NAMES: [(&'static str, Per); 3] = [("input", Per::Input), ("id", Per::Id), ("request", Per::Request)];
}

impl fmt::Display for Per {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Per::NAMES[*self as usize].0)
    }
}

impl Literal {
    fn to_toml(&self) -> String {
        match self.is_number {
            false => text(&self.text),
            true if self.text.contains('.') || self.text.parse::<i64>().is_ok() => self.text.clone(),
            // An integer of TOML has 64 bits.
            true => format!("{}.0", self.text),
        }
    }
}

impl Field {
    /// The name in a path that selects each element of an array.
    pub const EACH: &str = "*";
}

impl Part {
    /// The part of the outputs if `by` has only `from`.
    pub const ANYWHERE: Part = Part { field: Field::Anywhere, pattern: None };

    /// The part that gives all items one id, so that an aggregate covers them all.
    pub fn of_all() -> Part {
        Part { field: Field::Content(FlowKey::Value), pattern: Some("^()".to_owned()) }
    }

    fn to_toml(&self) -> String {
        match &self.pattern {
            Some(pattern) => format!("{{ field = {}, pattern = {} }}", quoted(&self.field), text(pattern)),
            None => quoted(&self.field),
        }
    }
}

impl From<FlowKey> for Part {
    fn from(key: FlowKey) -> Part {
        Part { field: Field::Content(key), pattern: None }
    }
}

impl Flow {
    /// The entries of `aggregates`.
    pub fn aggregates(&self) -> impl Iterator<Item = (&Field, &Aggregate)> {
        self.values.iter().filter_map(|check| match check {
            ValueCheck::Aggregate(field, aggregate) => Some((field, aggregate)),
            _ => None,
        })
    }

    /// Whether the outputs hold sums, counts or last values, so that an input has no output of its own.
    pub fn is_aggregate(&self) -> bool {
        self.aggregates().next().is_some()
    }

    /// The places at which an output may appear: `to`, and its alternatives.
    pub fn destinations(&self) -> impl Iterator<Item = &FlowEnd> + Clone {
        std::iter::once(&self.to).chain(&self.alternatives)
    }

    /// `from` and the destinations.
    pub fn ends(&self) -> impl Iterator<Item = &FlowEnd> + Clone {
        std::iter::once(&self.from).chain(self.destinations())
    }

    /// The id at each of [`Flow::ends`].
    pub fn part(&self, end: usize) -> Part {
        self.parts.get(end).cloned().unwrap_or_else(|| self.by.clone().into())
    }

    /// The flow's name, such as `orders to invoices or rejected`, followed by the values of `where_output`.
    pub fn name(&self) -> String {
        let values = self.output_filters.iter().flat_map(|filter| &filter.one_of).cloned().collect::<Vec<_>>();
        let kind = if values.is_empty() { String::new() } else { format!(" ({})", values.join(", ")) };
        format!("{} to {}{kind}", self.from, self.join_destinations(" or "))
    }

    /// The end of the signatures of the flow's violations, such as `orders/invoices+rejected`.
    pub fn signature_suffix(&self) -> String {
        format!("{}/{}", self.from, self.join_destinations("+"))
    }

    /// The flow's destinations as one text.
    pub fn join_destinations(&self, separator: &str) -> String {
        self.destinations().map(FlowEnd::to_string).collect::<Vec<_>>().join(separator)
    }

    /// The value of `by` in TOML.
    pub fn by_to_toml(&self) -> String {
        if self.part(1) == Part::ANYWHERE {
            return format!("{{ from = {} }}", self.part(0).to_toml());
        }
        let parts: Vec<String> = (0..self.ends().count()).map(|end| self.part(end).to_toml()).collect();
        match parts.iter().rposition(|part| *part != parts[parts.len() - 1]) {
            None => parts[0].clone(),
            Some(0) => format!("{{ from = {}, to = {} }}", parts[0], parts[1]),
            Some(_) => format!("{{ from = {}, to = [{}] }}", parts[0], parts[1..].join(", ")),
        }
    }

    /// The value of `where` in TOML, if the flow has one.
    pub fn where_to_toml(&self) -> Option<String> {
        table_unless_empty(self.filters.iter().map(Filter::to_toml))
    }

    /// The value of `values` in TOML, if the flow has one.
    pub(crate) fn values_to_toml(&self) -> Option<String> {
        let is_value = |check: &&ValueCheck| !matches!(check, ValueCheck::Same(_) | ValueCheck::Aggregate(..));
        table_unless_empty(self.values.iter().filter(is_value).map(ValueCheck::to_toml))
    }

    /// The value of `same_in_repeats` in TOML, if the flow has one.
    pub(crate) fn same_in_repeats_to_toml(&self) -> Option<String> {
        let checks = self.values.iter().filter(|check| matches!(check, ValueCheck::Same(_)));
        let fields: Vec<String> = checks.map(|check| check.field().to_string()).collect();
        if fields.is_empty() { None } else { Some(string_array(&fields)) }
    }

    /// The value of `aggregates` in TOML, if the flow has one.
    pub(crate) fn aggregates_to_toml(&self) -> Option<String> {
        table_unless_empty(self.aggregates().map(|(field, aggregate)| {
            let initial = self
                .initial_value(field)
                .map(|initial| format!(", initial = {}", initial.to_toml()))
                .unwrap_or_default();
            format!("{} = {{ {}{initial} }}", key(&field.to_string()), aggregate.to_toml())
        }))
    }

    /// The value of `initial` for a field of `aggregates`.
    pub fn initial_value(&self, field: &Field) -> Option<&Initial> {
        self.initial_values.iter().find(|(own, _)| own == field).map(|(_, initial)| initial)
    }
}

impl ValueCheck {
    /// The output's field.
    pub fn field(&self) -> &Field {
        match self {
            ValueCheck::Passes(Filter { field, .. })
            | ValueCheck::Present(field)
            | ValueCheck::Copy(field, _)
            | ValueCheck::Contains(field, _)
            | ValueCheck::Change(field, _)
            | ValueCheck::Same(field)
            | ValueCheck::Aggregate(field, _) => field,
        }
    }

    /// The entry in TOML, as in `total = { copy = "amount" }`.
    pub fn to_toml(&self) -> String {
        let test = match self {
            ValueCheck::Passes(filter) => return filter.to_toml(),
            ValueCheck::Present(_) => "present = true".to_owned(),
            ValueCheck::Copy(_, source) => format!("copy = {}", text(&source.to_string())),
            ValueCheck::Contains(_, source) => format!("contains = {}", text(&source.to_string())),
            ValueCheck::Change(_, amount) => format!("change = {amount:?}"),
            ValueCheck::Same(field) => return format!("same_in_repeats = [{}]", quoted(field)),
            ValueCheck::Aggregate(_, aggregate) => aggregate.to_toml(),
        };
        format!("{} = {{ {test} }}", key(&self.field().to_string()))
    }
}

impl Aggregate {
    /// The keys in TOML, as in `sum = "amount"`.
    pub fn to_toml(&self) -> String {
        match self {
            Aggregate::Sum(source, 1.0) => format!("sum = {}", quoted(source)),
            Aggregate::Sum(source, factor) => format!("sum = {}, factor = {factor:?}", quoted(source)),
            Aggregate::Count(amount) => format!("count = {amount:?}"),
            Aggregate::Last(source) => format!("last = {}", quoted(source)),
        }
    }
}

impl Filter {
    /// A value of `one_of` or `not` with its type.
    pub fn literal(&self, text: &str) -> Literal {
        Literal { text: text.to_owned(), is_number: self.numbers.iter().any(|number| number == text) }
    }

    fn to_toml(&self) -> String {
        let list = |values: &[String]| {
            let values: Vec<String> = values.iter().map(|value| self.literal(value).to_toml()).collect();
            (!values.is_empty()).then(|| format!("[{}]", values.join(", ")))
        };
        let tests = [
            ("not", list(&self.not)),
            ("pattern", self.pattern.as_deref().map(text)),
            ("min", self.min.map(|min| format!("{min:?}"))),
            ("max", self.max.map(|max| format!("{max:?}"))),
        ];
        let tests: Vec<_> = tests.into_iter().filter_map(|(name, test)| Some(format!("{name} = {}", test?))).collect();
        format!("{} = {}", key(&self.field.to_string()), list(&self.one_of).unwrap_or_else(|| inline_table(&tests)))
    }
}

/// Prints the field as `by` and `where` name it.
impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Field::Content(key) => key.fmt(f),
            Field::Header(name) => write!(f, "header({name})"),
            Field::Segment(position) => write!(f, "segment({position})"),
            Field::Anywhere => f.write_str("id"),
        }
    }
}

impl Choice for Per {
    fn choices() -> Vec<(&'static str, Per)> {
        Per::NAMES.to_vec()
    }
}

impl ToToml for Field {
    fn to_toml(&self) -> String {
        quoted(self)
    }
}

impl ToToml for Vec<Filter> {
    fn to_toml(&self) -> String {
        crate::values::toml::inline_table(&Vec::from_iter(self.iter().map(Filter::to_toml)))
    }
}
