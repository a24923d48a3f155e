//! The functions that read and decode other files.

use std::path::Path;

use super::edits::{self, Editor};
use super::evaluator::Evaluator;
use super::source::Source;
use super::text::TextBuilder;
use super::value::{Data, Failure, Outcome, Value};
use crate::edit::Operation;
use crate::paths::clean;
use crate::syntax::yaml::{self, Node};
use crate::{Input, Location, Message};

/// The value of `path.module`, which a path to a file replaces with the module's folder.
pub(super) const MODULE_PATH: &str = "<module>";

impl Evaluator<'_> {
    pub fn file(&self, path: &Value, at: &Location) -> Outcome {
        let input = self.load(path, at)?;
        let mut text = TextBuilder::new();
        text.push_literal(&input.text, Some(&input.at(1)));
        Ok(text.finish().with_editor(Some(line_addition(&input, true))))
    }

    pub fn template_file(&self, path: &Value, variables: &Value, at: &Location) -> Outcome {
        let input = self.load(path, at)?;
        let (source, template) = Source::parse_template(&input)?;
        let mut evaluator = Evaluator::new(self.module, &source, self.budget, self.files);
        evaluator.template_variables = variables.entries();
        Ok(evaluator.template(&template, true)?.with_editor(Some(line_addition(&input, false))))
    }

    fn load(&self, path: &Value, at: &Location) -> Result<Input, Failure> {
        let path = path.text(at)?;
        let path = clean(&match path.strip_prefix(MODULE_PATH) {
            Some(rest) => self.module.folder.path.join(rest.trim_start_matches('/')),
            None => self.module.root.join(Path::new(&*path)),
        });
        let unreadable = |reason: &str| Message::new(at.clone(), format!("cannot read {}: {reason}", path.display()));
        let text = self.files.read(&path).map_err(|it| unreadable(&it))?.ok_or_else(|| unreadable("no such file"))?;
        self.budget.spend(100 + text.len() / 16, at)?;
        Ok(Input { path, text, is_from_folder: true })
    }
}

fn line_addition(input: &Input, is_verbatim: bool) -> Editor {
    Editor::Lines { operation: edits::last_line(input, "{name} = {value}"), is_verbatim }
}

/// Decodes YAML or JSON. If the text is a file, each value keeps its line in that file.
pub(super) fn decode(text: &Value, at: &Location) -> Outcome {
    let first =
        if let Data::Text(_, lines) = &text.data { lines.iter().find_map(|it| it.location.clone()) } else { None };
    let file = first.map(|location| location.file).filter(|file| *file != at.file);
    let path = file.as_deref().unwrap_or(&at.file).into();
    let documents = yaml::parse(&Input { path, text: text.text(at)?.to_string(), is_from_folder: true })?;
    let is_json = text.text(at)?.trim_start().starts_with(['{', '[']);
    let is_editable = matches!(text.editor.as_deref(), Some(Editor::Lines { is_verbatim: true, .. }));
    let decoder = Decoder { is_file: file.is_some(), is_json, is_editable };
    documents.first().map_or(Ok(Value::new(Data::Null)), |root| decoder.convert(root).checked(at))
}

struct Decoder {
    is_file: bool,
    is_json: bool,
    /// Whether the nodes are those of the file, and not of a rendered template.
    is_editable: bool,
}

impl Decoder {
    fn convert(&self, node: &Node) -> Value {
        let value = match &node.value {
            yaml::Value::Null => Value::new(Data::Null),
            yaml::Value::Text(text) => match (text.parse::<bool>(), text.parse::<f64>()) {
                (Ok(value), _) => Value::bool(value),
                (_, Ok(number)) if number.is_finite() && number.to_string() == **text => Value::number(number),
                _ => Value::string(text),
            },
            yaml::Value::List(items) => Value::list(items.iter().map(|item| Ok(self.convert(item)))),
            yaml::Value::Map(entries) => Value::map(entries.iter().map(|entry| self.entry(node, entry)).collect()),
        };
        let is_own_map = self.is_editable && !node.is_shared && value.entries().is_some();
        value.with_editor(is_own_map.then(|| Editor::Map(Operation::set(node, &["{name}"], "\"{value}\""))))
    }

    fn entry(&self, map: &Node, yaml::Entry { key, location, node, .. }: &yaml::Entry) -> (String, Outcome) {
        let mut value = self.convert(node);
        if self.is_editable && !map.is_shared && !node.is_shared && node.text().is_some() {
            let is_text = self.is_json && matches!(value.data, Data::Text(..));
            let operation = Operation::set(map, &[key], if is_text { "\"{value}\"" } else { "{value}" });
            value = value.with_editor(Some(Editor::Scalar(operation)));
        }
        let assignment = if self.is_json { format!("\"{key}\": ") } else { format!("{key}: ") };
        (key.to_string(), Ok(if self.is_file { value.written(location.clone(), &assignment) } else { value }))
    }
}
