//! Reads `[[secret]]`, and replaces each `{secret:NAME}` of a document by its value.

use std::borrow::Cow;
use std::collections::BTreeMap;

use plan::keys::Section;
use plan::secrets::{expand, is_valid_name, references};
use plan::tables::secret::keys;
use plan::{Problem, Secret};

use super::reader::Reader;
use crate::syntax::document::{Item, Node};
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::files::Files;

/// The key of the tables.
pub(super) const TABLE: &str = "secret";

/// Gives the plan its secrets, and returns the document with their values. `None` if one that the document refers to is missing.
pub(super) fn resolve<'d>(reader: &mut Reader, document: &'d Item) -> Option<Cow<'d, Item>> {
    let mut secrets = declared(reader, document)?;
    let report = &mut reader.report;
    let mut referenced = BTreeMap::new();
    add_references(&mut referenced, document);
    for (name, span) in &referenced {
        if !secrets.iter().any(|(secret, _)| secret.name == *name) {
            secrets.push((Secret { name: name.clone(), ..Secret::blank() }, *span));
        }
    }
    let mut is_complete = true;
    for (secret, span) in &mut secrets {
        match value_of(secret, &report.files) {
            Ok(value) => secret.value = Some(value),
            Err(problem) if referenced.contains_key(&secret.name) => {
                report.error(*span, problem);
                is_complete = false;
            }
            // A secret without a reference is only masked, and a program cannot print one that is not there.
            Err(_) => {}
        }
    }
    reader.plan.secrets = secrets.into_iter().map(|(secret, _)| secret).collect();
    if referenced.is_empty() {
        return Some(Cow::Borrowed(document));
    }
    let mut expanded = document.clone();
    insert_values(&mut expanded, &reader.plan.secrets);
    is_complete.then_some(Cow::Owned(expanded))
}

/// The entries of `[[secret]]`, each with the span of its name.
fn declared(reader: &mut Reader, document: &Item) -> Option<Vec<(Secret, Span)>> {
    let mut secrets: Vec<(Secret, Span)> = Vec::new();
    for mut table in Table::root(document, &mut reader.report)?.tables(TABLE, &mut reader.report) {
        let secret: Secret = reader.section(&mut table);
        let name = table.given(keys::NAME, &secret.name);
        table.finish(&mut reader.report);
        let Some(name) = name else { continue };
        let problem = if !is_valid_name(&name.value) {
            Some("a secret's name may have letters, digits and `_`".to_owned())
        } else if secrets.iter().any(|(other, _)| other.name == name.value) {
            Some(format!("duplicate secret `{}`", name.value))
        } else if secret.file.is_none() && (secret.key.is_some() || secret.pattern.is_some()) {
            Some("`key` and `pattern` need `file`".to_owned())
        } else if secret.pattern.as_ref().is_some_and(|pattern| !pattern.contains('*')) {
            Some("`pattern` needs a `*` in the place of the secret".to_owned())
        } else {
            None
        };
        match problem {
            Some(message) => reader.report.error(name.span, Problem::new(message)),
            None => secrets.push((secret, name.span)),
        }
    }
    Some(secrets)
}

fn value_of(secret: &Secret, files: &Files) -> Result<String, Problem> {
    if let Some(value) = &secret.value {
        return Ok(value.clone());
    }
    let name = &secret.name;
    let reason = match secret.file.as_ref().map(|file| files.secret(file, secret)) {
        Some(Ok(value)) => return Ok(value),
        Some(Err(reason)) => format!("{reason}, and "),
        None => String::new(),
    };
    // A CI service gives an empty variable for a secret that it does not have.
    match std::env::var(name) {
        Ok(value) if !value.is_empty() => Ok(value),
        _ => Err(Problem::with_help(
            format!("the secret {name} is missing: {reason}the environment has no such variable"),
            format!("set the environment variable {name}"),
        )),
    }
}

/// Adds the name in each reference, with the first place that has it.
fn add_references(found: &mut BTreeMap<String, Span>, item: &Item) {
    let mut add = |text: &str| references(text).for_each(|(_, name)| _ = found.entry(name.into()).or_insert(item.span));
    match &item.node {
        Node::Text(text) => add(text),
        Node::Array(items) => items.iter().for_each(|item| add_references(found, item)),
        Node::Table(entries) => {
            entries.iter().for_each(|entry| add(&entry.key));
            entries.iter().for_each(|entry| add_references(found, &entry.item));
        }
        _ => {}
    }
}

fn insert_values(item: &mut Item, secrets: &[Secret]) {
    let value_of = &mut |name: &str| secrets.iter().find(|secret| secret.name == name)?.value.clone();
    match &mut item.node {
        Node::Text(text) => *text = expand(text, value_of),
        Node::Array(items) => items.iter_mut().for_each(|item| insert_values(item, secrets)),
        Node::Table(entries) => {
            for entry in entries {
                entry.key = expand(&entry.key, value_of);
                insert_values(&mut entry.item, secrets);
            }
        }
        _ => {}
    }
}
