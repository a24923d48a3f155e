//! The functions that read and decode other files.

use std::path::Path;

use super::evaluator::Evaluator;
use super::source::{Source, normalise};
use super::text::TextBuilder;
use super::value::{Data, Failure, Outcome, Value};
use crate::syntax::yaml::{self, Node};
use crate::{Input, Location, Message};

/// The value of `path.module`, which a path to a file replaces with the module's folder.
pub(super) const MODULE_PATH: &str = "<module>";

impl Evaluator<'_> {
    pub fn file(&self, path: &Value, at: &Location) -> Outcome {
        let input = self.load(path, at)?;
        let mut text = TextBuilder::new();
        text.push_literal(&input.text, Some(&input.at(1)));
        Ok(text.finish())
    }

    pub fn template_file(&self, path: &Value, variables: &Value, at: &Location) -> Outcome {
        let (source, template) = Source::parse_template(&self.load(path, at)?)?;
        let mut evaluator = Evaluator::new(self.module, &source, self.budget, self.files);
        evaluator.template_variables = variables.entries();
        evaluator.template(&template, true)
    }

    fn load(&self, path: &Value, at: &Location) -> Result<Input, Failure> {
        let path = path.text(at)?;
        let path = normalise(&match path.strip_prefix(MODULE_PATH) {
            Some(rest) => self.module.folder.path.join(rest.trim_start_matches('/')),
            None => self.module.root.join(Path::new(&*path)),
        });
        let unreadable = |reason: &str| Message::new(at.clone(), format!("cannot read {}: {reason}", path.display()));
        let text = self.files.read(&path).map_err(|it| unreadable(&it))?.ok_or_else(|| unreadable("no such file"))?;
        self.budget.spend(100 + text.len() / 16, at)?;
        Ok(Input { path, text, is_from_folder: true })
    }
}

/// Decodes YAML or JSON. If the text is a file, each value keeps its line in that file.
pub(super) fn decode(text: &Value, at: &Location) -> Outcome {
    let first =
        if let Data::Text(_, lines) = &text.data { lines.iter().find_map(|it| it.location.clone()) } else { None };
    let file = first.map(|location| location.file).filter(|file| *file != at.file);
    let path = file.as_deref().unwrap_or(&at.file).into();
    let documents = yaml::parse(&Input { path, text: text.text(at)?.to_string(), is_from_folder: true })?;
    let is_json = text.text(at)?.trim_start().starts_with(['{', '[']);
    documents.first().map_or(Ok(Value::new(Data::Null)), |root| convert(root, file.is_some(), is_json).checked(at))
}

fn convert(node: &Node, is_file: bool, is_json: bool) -> Value {
    match &node.value {
        yaml::Value::Null => Value::new(Data::Null),
        yaml::Value::Text(text) => match (text.parse::<bool>(), text.parse::<f64>()) {
            (Ok(value), _) => Value::bool(value),
            (_, Ok(number)) if number.is_finite() && number.to_string() == **text => Value::number(number),
            _ => Value::string(text),
        },
        yaml::Value::List(items) => Value::list(items.iter().map(|item| Ok(convert(item, is_file, is_json)))),
        yaml::Value::Map(entries) => {
            let entries = entries.iter().map(|yaml::Entry { key, location, node, .. }| {
                let value = convert(node, is_file, is_json);
                let assignment = if is_json { format!("\"{key}\": ") } else { format!("{key}: ") };
                (key.to_string(), Ok(if is_file { value.written(location.clone(), &assignment) } else { value }))
            });
            Value::map(entries.collect())
        }
    }
}
