//! The values of expressions. An item of a collection may be unknown while the others are known.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::edits::Editor;
use super::text::Line;
use crate::{EditKind, EditSite, Location, Message, Origin, Sourced};

/// The maximum number of values and bytes in a value.
pub(super) const MAX_SIZE: usize = 2_000_000;
/// The share of [`MAX_SIZE`] that the origin of a line takes.
pub(super) const LINE_SIZE: usize = 16;
/// The maximum nesting of a value.
const MAX_DEPTH: usize = 64;

pub(super) type Outcome = Result<Value, Failure>;
pub(super) type Entries = BTreeMap<String, Outcome>;

/// The reason why an expression has no value.
#[derive(Clone)]
pub(super) struct Failure {
    pub message: Rc<Message>,
    /// Whether Terraform fails too, so that `try` goes on to its next argument. Otherwise the value is unknown here.
    pub is_error: bool,
}

impl Failure {
    pub fn error(location: &Location, text: impl Into<String>) -> Failure {
        Failure { message: Rc::new(Message::new(location.clone(), text)), is_error: true }
    }

    /// A value that only Terraform can compute.
    pub fn unknown(location: &Location, text: impl Into<String>) -> Failure {
        Message::new(location.clone(), text).help("write the value itself, or use a variable and pass --var").into()
    }
}

impl From<Message> for Failure {
    fn from(message: Message) -> Failure {
        Failure { message: Rc::new(message), is_error: false }
    }
}

impl From<Failure> for Message {
    fn from(failure: Failure) -> Message {
        Rc::unwrap_or_clone(failure.message)
    }
}

/// A value. Cloning it is cheap.
#[derive(Clone)]
pub(super) struct Value {
    pub data: Data,
    /// The entry in which the value is written or computed.
    pub site: Option<Rc<EditSite>>,
    pub editor: Option<Rc<Editor>>,
    /// The number of values and bytes in the value.
    pub size: usize,
    depth: usize,
}

#[derive(Clone)]
pub(super) enum Data {
    Null,
    Bool(bool),
    Number(f64),
    /// A string with the origins of its lines, if they are known.
    Text(Rc<str>, Rc<[Line]>),
    List(Rc<[Outcome]>),
    /// Strings in order, each of which is its own key.
    Set(Rc<[Outcome]>),
    Map(Rc<Entries>),
    /// The arguments of a resource. Terraform computes its other attributes.
    Resource(Rc<Entries>),
}

impl Value {
    pub fn new(data: Data) -> Value {
        let measure = |items: &mut dyn Iterator<Item = &Outcome>| {
            let sizes = items.map(|item| item.as_ref().map_or((1, 1), |item| (item.size, item.depth)));
            sizes.fold((1_usize, 1), |(size, depth), it| (size.saturating_add(it.0), depth.max(it.1 + 1)))
        };
        let (size, depth) = match &data {
            Data::Text(text, lines) => (1 + text.len() + lines.len() * LINE_SIZE, 1),
            Data::List(items) | Data::Set(items) => measure(&mut items.iter()),
            Data::Map(entries) | Data::Resource(entries) => measure(&mut entries.values()),
            _ => (1, 1),
        };
        Value { data, site: None, editor: None, size, depth }
    }

    pub fn bool(value: bool) -> Value {
        Value::new(Data::Bool(value))
    }

    pub fn number(value: f64) -> Value {
        Value::new(Data::Number(value))
    }

    pub fn string(text: &str) -> Value {
        Value::new(Data::Text(text.into(), Rc::new([])))
    }

    pub fn list(items: impl IntoIterator<Item = Outcome>) -> Value {
        Value::new(Data::List(items.into_iter().collect()))
    }

    pub fn map(entries: Entries) -> Value {
        Value::new(Data::Map(Rc::new(entries)))
    }

    /// Fails if the value is too large.
    pub fn checked(self, at: &Location) -> Outcome {
        if self.size > MAX_SIZE || self.depth > MAX_DEPTH {
            let text = format!("this value exceeds the limit of {MAX_SIZE} items and bytes, or of {MAX_DEPTH} levels");
            return Err(Failure::unknown(at, text));
        }
        Ok(self)
    }

    /// Records that the value follows `assignment` in a line, unless it is written in another line.
    pub fn written(mut self, location: Location, assignment: &str) -> Value {
        let quote = if matches!(self.data, Data::Text(..)) { "\"" } else { "" };
        let template = format!("{assignment}{quote}{{value}}{quote}");
        self.site.get_or_insert_with(|| Rc::new(EditSite::new(location, EditKind::Replace, template)));
        self
    }

    /// The same entry with other data, such as a number in place of its digits.
    pub fn with_data(&self, data: Data) -> Value {
        Value { site: self.site.clone(), editor: self.editor.clone(), ..Value::new(data) }
    }

    /// The line of the value, or else `fallback`.
    pub fn location<'a>(&'a self, fallback: &'a Location) -> &'a Location {
        self.site.as_ref().map_or(fallback, |site| &site.location)
    }

    /// Gives `value` the origin of this value.
    pub fn source<T>(&self, value: T, fallback: &Location) -> Sourced<T> {
        let site = self.site.as_deref().cloned();
        let site = match self.editor.as_deref() {
            Some(Editor::Scalar(operation)) => site.map(|site| site.edited_by([operation.clone()])),
            Some(Editor::Override(site)) => Some(site.clone()),
            _ => site,
        };
        Sourced { value, origin: Origin::Line(self.location(fallback).clone()), site }
    }

    /// Sets the way to change the value, if there is one.
    pub fn with_editor(self, editor: Option<Editor>) -> Value {
        Value { editor: editor.map(Rc::new).or(self.editor), ..self }
    }

    pub fn is_null(&self) -> bool {
        matches!(self.data, Data::Null)
    }

    /// The value as a string, converted as Terraform converts it.
    pub fn text(&self, at: &Location) -> Result<Rc<str>, Failure> {
        match &self.data {
            Data::Text(text, _) => Ok(text.clone()),
            Data::Number(number) => Ok(number.to_string().into()),
            Data::Bool(value) => Ok(value.to_string().into()),
            _ => Err(Failure::error(at, "expected a string")),
        }
    }

    pub fn to_number(&self, at: &Location) -> Result<f64, Failure> {
        let number = match &self.data {
            Data::Number(number) => Some(*number),
            Data::Text(text, _) => text.parse().ok(),
            _ => None,
        };
        number.filter(|number| number.is_finite()).ok_or_else(|| Failure::error(at, "expected a number"))
    }

    pub fn to_count(&self, at: &Location) -> Result<u32, Failure> {
        self.to_number(at)?.to_string().parse().map_err(|_| Failure::error(at, "expected a whole number from 0"))
    }

    pub fn to_bool(&self, at: &Location) -> Result<bool, Failure> {
        self.text(at).ok().and_then(|it| it.parse().ok()).ok_or_else(|| Failure::error(at, "expected true or false"))
    }

    pub fn items(&self, at: &Location) -> Result<&[Outcome], Failure> {
        let (Data::List(items) | Data::Set(items)) = &self.data else {
            return Err(Failure::error(at, "expected a list"));
        };
        Ok(items)
    }

    pub fn entries(&self) -> Option<&Entries> {
        if let Data::Map(entries) | Data::Resource(entries) = &self.data { Some(entries) } else { None }
    }

    /// An argument of a block, unless it is absent or null.
    pub fn argument(&self, name: &str) -> Result<Option<Value>, Failure> {
        let argument = self.entries().and_then(|entries| entries.get(name)).cloned().transpose()?;
        Ok(argument.filter(|value| !value.is_null()))
    }

    /// An argument that a block must have.
    pub fn required(&self, name: &str, at: &Location) -> Outcome {
        let missing = || {
            Message::new(at.clone(), format!("`{name}` has no value"))
                .help("set it, or pass --var NAME=VALUE for its variable")
        };
        self.argument(name)?.ok_or_else(|| missing().into())
    }

    /// The item with a key or an index.
    pub fn index(&self, key: &Value, at: &Location) -> Outcome {
        let missing = || Failure::error(at, "the collection has no such key or index");
        match &self.data {
            Data::List(items) => items.get(key.to_count(at)? as usize).ok_or_else(missing)?.clone(),
            Data::Map(entries) => entries.get(&*key.text(at)?).ok_or_else(missing)?.clone(),
            Data::Resource(entries) => {
                let unknown = || Failure::unknown(at, "this attribute is known only when Terraform runs");
                entries.get(&*key.text(at)?).ok_or_else(unknown)?.clone()
            }
            _ => Err(missing()),
        }
    }

    /// The keys and items, as `for` visits them.
    pub fn pairs(&self, at: &Location) -> Result<Vec<(Outcome, Outcome)>, Failure> {
        let items = match (&self.data, self.entries()) {
            (_, Some(entries)) => {
                return Ok(entries.iter().map(|(key, item)| (Ok(Value::string(key)), item.clone())).collect());
            }
            (Data::Set(items), _) => return Ok(items.iter().map(|item| (item.clone(), item.clone())).collect()),
            _ => self.items(at)?,
        };
        Ok((0..).zip(items).map(|(index, item)| (Ok(Value::number(index.into())), item.clone())).collect())
    }

    pub fn equals(&self, other: &Value) -> Result<bool, Failure> {
        let all = |pairs: &mut dyn Iterator<Item = (&Outcome, &Outcome)>| {
            for (left, right) in pairs {
                if !left.clone()?.equals(&right.clone()?)? {
                    return Ok(false);
                }
            }
            Ok::<_, Failure>(true)
        };
        Ok(match (&self.data, &other.data) {
            (Data::Null, Data::Null) => true,
            (Data::Bool(left), Data::Bool(right)) => left == right,
            (Data::Number(left), Data::Number(right)) => left == right,
            (Data::Text(left, _), Data::Text(right, _)) => left == right,
            (Data::List(left), Data::List(right)) | (Data::Set(left), Data::Set(right)) => {
                left.len() == right.len() && all(&mut left.iter().zip(right.iter()))?
            }
            (Data::Map(left), Data::Map(right)) => {
                left.keys().eq(right.keys()) && all(&mut left.values().zip(right.values()))?
            }
            _ => false,
        })
    }
}
