//! The functions of Terraform that commonly compute counts, names and settings. Any other gives an unknown value.

use std::collections::BTreeMap;

use hcl::edit::expr::FuncCall;

use super::evaluator::Evaluator;
use super::text::TextBuilder;
use super::value::{Data, Entries, Failure, Outcome, Value};
use crate::Location;

/// The maximum length of `range`, as in Terraform.
const MAX_RANGE: u32 = 1024;

impl Evaluator<'_> {
    pub fn call(&self, call: &FuncCall, at: &Location) -> Outcome {
        let name = call.name.name.as_str();
        let mut outcomes = call.args.iter().map(|argument| self.evaluate(argument));
        let is_error = |outcome: &Outcome| outcome.as_ref().is_err_and(|failure| failure.is_error);
        match name {
            "try" => {
                return outcomes
                    .find(|it| !is_error(it))
                    .unwrap_or_else(|| Err(Failure::error(at, "`try` has no value")));
            }
            "can" => return outcomes.next().filter(|it| !is_error(it)).transpose().map(|it| Value::bool(it.is_some())),
            _ => {}
        }
        let mut outcomes: Vec<Outcome> = outcomes.collect();
        if let Some(last) = outcomes.pop_if(|_| call.args.expand_final()) {
            outcomes.extend(last?.items(at)?.iter().cloned());
        }
        if name == "coalesce" {
            let is_empty = |it: &Value| it.is_null() || it.text(at).is_ok_and(|text| text.is_empty());
            let first = outcomes.into_iter().find(|outcome| !outcome.as_ref().is_ok_and(is_empty));
            return first.unwrap_or_else(|| Err(Failure::error(at, "`coalesce` has no value")));
        }
        let arguments = outcomes.into_iter().collect::<Result<Vec<Value>, _>>()?;
        if !matches!(name, "lookup" | "length" | "element") {
            self.budget.spend(arguments.iter().map(|argument| 1 + argument.size / 16).sum(), at)?;
        }
        let result = match (name, &*arguments) {
            ("file", [path]) => self.file(path, at),
            ("templatefile", [path, variables]) => self.template_file(path, variables, at),
            ("yamldecode" | "jsondecode", [text]) => super::files::decode(text, at),
            _ => scalar(name, &arguments, at).transpose().unwrap_or_else(|| collection(name, &arguments, at)),
        }?;
        if matches!(name, "range" | "split" | "file" | "join" | "replace") {
            self.budget.spend(result.size / 4, at)?;
        }
        Ok(result)
    }
}

/// The functions of numbers and strings; `None` for any other.
fn scalar(name: &str, arguments: &[Value], at: &Location) -> Result<Option<Value>, Failure> {
    Ok(Some(match (name, arguments) {
        ("tostring" | "tonumber" | "tobool", [value]) if value.is_null() => value.clone(),
        // Only the settings of a topic are read as JSON, and the value itself has their lines.
        ("sensitive" | "nonsensitive" | "tomap" | "jsonencode", [value]) => value.clone(),
        ("tostring", [value]) => value.with_data(Value::string(&value.text(at)?).data),
        ("tonumber", [value]) => value.with_data(Data::Number(value.to_number(at)?)),
        ("tobool", [value]) => value.with_data(Data::Bool(value.to_bool(at)?)),
        ("min" | "max", [first, others @ ..]) => {
            let choose = if name == "min" { f64::min } else { f64::max };
            let numbers = others.iter().map(|it| it.to_number(at)).collect::<Result<Vec<_>, _>>()?;
            Value::number(numbers.into_iter().fold(first.to_number(at)?, choose))
        }
        ("ceil", [value]) => Value::number(value.to_number(at)?.ceil()),
        ("floor", [value]) => Value::number(value.to_number(at)?.floor()),
        ("lower", [value]) => Value::string(&value.text(at)?.to_lowercase()),
        ("upper", [value]) => Value::string(&value.text(at)?.to_uppercase()),
        ("trimspace", [value]) => Value::string(value.text(at)?.trim()),
        ("chomp", [value]) => Value::string(value.text(at)?.trim_end_matches('\n')),
        ("startswith", [value, start]) => Value::bool(value.text(at)?.starts_with(&*start.text(at)?)),
        ("endswith", [value, end]) => Value::bool(value.text(at)?.ends_with(&*end.text(at)?)),
        // A pattern between slashes is a regular expression.
        ("replace", [value, from, to]) if !from.text(at)?.starts_with('/') => {
            join(to, value.text(at)?.split(&*from.text(at)?).map(|part| Ok(Value::string(part))), at)?
        }
        ("split", [separator, value]) => {
            Value::list(value.text(at)?.split(&*separator.text(at)?).map(|part| Ok(Value::string(part))))
        }
        ("join", [separator, list]) => match list.items(at)? {
            // `join("", resource.*.arn)` is the customary reference to a resource with `count`.
            [Ok(only)] if matches!(only.data, Data::Resource(_)) => only.clone(),
            items => join(separator, items.iter().cloned(), at)?,
        },
        ("format", [pattern, values @ ..]) => format(&pattern.text(at)?, values, at)?,
        _ => return Ok(None),
    }))
}

fn collection(name: &str, arguments: &[Value], at: &Location) -> Outcome {
    let entries = |value: &Value| value.entries().cloned().ok_or_else(|| Failure::error(at, "expected a map"));
    let known = |list: &Value| list.items(at)?.iter().cloned().collect::<Result<Vec<Value>, _>>();
    Ok(match (name, arguments) {
        ("length", [value]) => Value::number(match (&value.data, value.entries()) {
            (Data::Text(text, _), _) => text.chars().count(),
            (_, Some(entries)) => entries.len(),
            _ => value.items(at)?.len(),
        } as f64),
        ("lookup", [map, key, default]) if map.entries().is_some() => {
            let is_missing = !map.entries().is_some_and(|it| key.text(at).is_ok_and(|key| it.contains_key(&*key)));
            if is_missing && matches!(map.data, Data::Map(_)) { default.clone() } else { map.index(key, at)? }
        }
        ("lookup", [map, key, ..]) => map.index(key, at)?,
        ("element", [list, index]) => {
            let items = list.items(at)?;
            let index = (index.to_count(at)? as usize).checked_rem(items.len());
            items[index.ok_or_else(|| Failure::error(at, "the list is empty"))?].clone()?
        }
        ("one", [list]) => list.items(at)?.first().cloned().unwrap_or(Ok(Value::new(Data::Null)))?,
        ("merge", maps) => {
            // A new key may go into any of the maps. The last is usually the most specific.
            let editor = maps.iter().filter(|map| !map.is_null()).filter_map(|map| map.editor.clone()).next_back();
            let maps = maps.iter().filter(|map| !map.is_null()).map(entries).collect::<Result<Vec<Entries>, _>>()?;
            let mut merged = Value::map(maps.into_iter().flatten().collect());
            merged.editor = editor;
            merged
        }
        ("keys", [map]) => Value::list(entries(map)?.keys().map(|key| Ok(Value::string(key)))),
        ("values", [map]) => Value::list(entries(map)?.into_values()),
        ("zipmap", [keys, values]) => {
            let keys =
                known(keys)?.iter().map(|key| Ok(key.text(at)?.to_string())).collect::<Result<Vec<_>, Failure>>();
            Value::map(keys?.into_iter().zip(values.items(at)?.iter().cloned()).collect())
        }
        ("tolist", [list]) => Value::list(list.items(at)?.iter().cloned()),
        ("toset", [list]) => to_set(list, at)?,
        ("concat", lists) => Value::list(lists.iter().map(|it| it.items(at)).collect::<Result<Vec<_>, _>>()?.concat()),
        ("flatten", [list]) => Value::list(flatten(list, at)?.into_iter().map(Ok)),
        ("compact", [list]) => {
            Value::list(known(list)?.into_iter().filter(|it| it.text(at).is_ok_and(|text| !text.is_empty())).map(Ok))
        }
        ("contains", [list, wanted]) => {
            let matches = known(list)?.iter().map(|item| item.equals(wanted)).collect::<Result<Vec<_>, _>>()?;
            Value::bool(matches.contains(&true))
        }
        ("slice", [list, start, end]) => {
            let range = start.to_count(at)? as usize..end.to_count(at)? as usize;
            let items = list.items(at)?.get(range).ok_or_else(|| Failure::error(at, "the slice exceeds the list"))?;
            Value::list(items.iter().cloned())
        }
        ("range", [start @ .., end]) if start.len() < 2 && end.to_count(at)? <= MAX_RANGE => {
            let start = start.first().map_or(Ok(0), |start| start.to_count(at))?;
            Value::list((start..end.to_count(at)?).map(|number| Ok(Value::number(number.into()))))
        }
        _ => return Err(Failure::unknown(at, format!("this call of `{name}` is not evaluated"))),
    })
}

/// Sorts strings and removes duplicates. Items that are unknown or no strings are taken to be distinct.
pub(super) fn to_set(list: &Value, at: &Location) -> Outcome {
    let items = list.items(at)?;
    let keyed = items.iter().map(|item| Ok((item.clone()?.text(at)?, item.clone())));
    let sorted: Result<BTreeMap<_, _>, Failure> = keyed.collect();
    Ok(Value::new(Data::Set(sorted.map_or_else(|_| items.into(), |sorted| sorted.into_values().collect()))))
}

fn flatten(list: &Value, at: &Location) -> Result<Vec<Value>, Failure> {
    let mut flat = Vec::new();
    for item in list.items(at)? {
        let item = item.clone()?;
        flat.extend(if item.items(at).is_ok() { flatten(&item, at)? } else { vec![item] });
    }
    Ok(flat)
}

fn join(separator: &Value, items: impl Iterator<Item = Outcome>, at: &Location) -> Outcome {
    let (mut text, separator) = (TextBuilder::new(), separator.text(at)?);
    for (index, item) in items.enumerate() {
        text.push_literal(if index == 0 { "" } else { &separator }, None);
        text.push_value(&item?, at)?;
    }
    Ok(text.finish())
}

/// Formats with `%s`, `%d`, `%v` and `%t`.
fn format(mut pattern: &str, values: &[Value], at: &Location) -> Outcome {
    let (mut text, mut values) = (TextBuilder::new(), values.iter());
    while let Some((literal, rest)) = pattern.split_once('%') {
        text.push_literal(literal, None);
        match rest.chars().next() {
            Some('%') => text.push_literal("%", None),
            Some('s' | 'd' | 'v' | 't') => {
                text.push_value(values.next().ok_or_else(|| Failure::error(at, "`format` lacks a value"))?, at)?;
            }
            _ => return Err(Failure::unknown(at, "this pattern of `format` is not evaluated")),
        }
        pattern = &rest[1..];
    }
    text.push_literal(pattern, None);
    Ok(text.finish())
}
