//! Gives variables their values, and converts those to the declared types.

use std::rc::Rc;

use hcl::edit::expr::{Expression, ObjectKey};
use hcl::edit::structure::Block;

use super::edits::{self, Editor};
use super::evaluator::{Budget, Evaluator};
use super::functions::to_set;
use super::module::{Folder, Module};
use super::source::Source;
use super::value::{Data, Entries, Failure, Outcome, Value};
use crate::paths::clean;
use crate::reader::Reader;
use crate::{EditKind, EditSite, Input, Location, Message, environment_names};

const DEFAULT_FILE: &str = "terraform.tfvars";

/// Whether Terraform reads a file of a root module's folder without `-var-file`.
pub(super) fn is_automatic(input: &Input) -> bool {
    input.path.ends_with(DEFAULT_FILE) || input.path.to_string_lossy().ends_with(".auto.tfvars")
}

/// A root module with the values of its variables. In rising precedence: `TF_VAR_`, terraform.tfvars, *.auto.tfvars,
/// the other files that the user named, and `--var`.
pub(super) fn root_module(
    folder: &Rc<Folder>,
    cause: &Input,
    value_files: &[&Input],
    budget: &Budget,
    reader: &mut Reader<'_>,
) -> Result<Module, Message> {
    let (mut default, mut automatic, mut named) = (Vec::new(), Vec::new(), Vec::new());
    for &input in value_files {
        match is_automatic(input) && clean(input.path.parent().unwrap_or(&input.path)) == folder.path {
            true if input.path.ends_with(DEFAULT_FILE) => default.push(input),
            true => automatic.push(input),
            false => named.push(input),
        }
    }
    let own_file = file_of_environment(&named, folder)?;
    let overrides = own_file.map(|input| {
        let line = "{name} = {value}";
        EditSite::new(input.at(1), EditKind::Add, line).edited_by([edits::last_line(input, line)])
    });
    automatic.sort_by_key(|input| &input.path);
    let mut sources = Vec::new();
    if default.is_empty() {
        sources.extend(Source::load(folder.path.join(DEFAULT_FILE), cause, reader)?);
    }
    for input in [default, automatic, named].concat() {
        sources.push(Source::parse(input)?);
    }
    let module = Module::new(folder.clone(), folder.path.clone(), Entries::new(), true);
    let from_text = |name: &str, text: &str| {
        if !text.starts_with(['[', '{']) {
            return (name.to_owned(), Ok(Value::string(text)));
        }
        let input = Input { path: format!("--var {name}").into(), text: format!("v = {text}"), is_from_folder: false };
        let value = Source::parse(&input).map_err(Failure::from).and_then(|mut source| {
            source.is_file = false;
            let attribute = source.body.get_attribute("v").expect("the text begins with this attribute");
            Evaluator::new(&module, &source, budget, reader.files).evaluate(&attribute.value)
        });
        (name.to_owned(), value)
    };
    let environment = reader.options.environment.iter();
    let mut arguments: Entries =
        environment.filter_map(|(name, text)| Some(from_text(name.strip_prefix("TF_VAR_")?, text))).collect();
    for source in &sources {
        let evaluator = Evaluator::new(&module, source, budget, reader.files);
        arguments.extend(source.body.attributes().map(|it| (it.key.as_str().to_owned(), evaluator.attribute(it))));
    }
    arguments.extend(reader.options.variables.iter().map(|(name, text)| from_text(name, text)));
    Ok(Module { arguments, overrides, ..module })
}

/// The named file that has an environment in its path, or else the last.
///
/// # Errors
/// If the files are of several environments, since the last would override the others.
fn file_of_environment<'a>(named: &[&'a Input], folder: &Folder) -> Result<Option<&'a Input>, Message> {
    let environment = |input: &'a Input| {
        let path = clean(&input.path);
        let common = folder.path.ancestors().find(|folder| path.starts_with(folder))?;
        Some((input, environment_names::canonical(&environment_names::find(&path, common, &Default::default())?.name)))
    };
    let mut files = named.iter().copied().filter_map(environment);
    let Some((first, name)) = files.next() else { return Ok(named.last().copied()) };
    match files.find(|(_, other)| *other != name) {
        Some((other, _)) => {
            let text = format!("these values and those of {} are for different environments", first.path.display());
            Err(Message::new(other.at(1), text).help("name the .tfvars files of one environment"))
        }
        None => Ok(Some(first)),
    }
}

impl Evaluator<'_> {
    /// The value of a variable, whose declaration may be in a file that was not passed.
    pub fn variable(&self, name: &str, declaration: Option<&Block>, used_at: &Location) -> Outcome {
        let attribute = |key| declaration.and_then(|block| block.body.get_attribute(key));
        let at = declaration.map_or_else(|| used_at.clone(), |block| self.source.location(block));
        let rejects_null = attribute("nullable").is_some_and(|it| it.value.as_bool() == Some(false));
        let given =
            self.module.arguments.get(name).filter(|it| !(rejects_null && it.as_ref().is_ok_and(Value::is_null)));
        let value = match (given, attribute("default")) {
            (Some(given), _) => given.clone()?,
            (None, Some(default)) => {
                // Other environments and other calls of the module keep the default.
                let value = self.attribute(default)?;
                let text = if matches!(value.data, Data::Text(..)) { "\"{value}\"" } else { "{value}" };
                let is_scalar = matches!(value.editor.as_deref(), Some(Editor::Scalar(_)));
                let site =
                    self.module.overrides.as_ref().filter(|_| is_scalar && !self.module.arguments.contains_key(name));
                value.with_editor(site.map(|site| Editor::Override(site.filled(name, text))))
            }
            (None, None) => {
                let help = if self.module.is_root {
                    format!("pass --var {name}=VALUE, or a .tfvars file that sets it")
                } else {
                    "set it in the `module` block, or pass the module's whole folder".to_owned()
                };
                return Err(Message::new(at, format!("the variable `{name}` has no value")).help(help).into());
            }
        };
        match attribute("type") {
            Some(kind) => self.convert(value, &kind.value, &at),
            None => Ok(value),
        }
    }

    /// Converts a value to a type, and fills in the defaults of `optional`.
    fn convert(&self, value: Value, kind: &Expression, at: &Location) -> Outcome {
        self.budget.spend(1, at)?;
        let (name, inner) = match kind {
            Expression::Variable(name) => (name.as_str(), None),
            Expression::FuncCall(call) => (call.name.name.as_str(), call.args.get(0)),
            _ => ("any", None),
        };
        let convert = |item: &Outcome, kind| self.convert(item.clone()?, kind, at);
        let data = match (name, inner, &value.data) {
            ("optional", Some(inner), Data::Null) => {
                let default = kind.as_func_call().and_then(|call| call.args.get(1));
                let Some(default) = default else { return Ok(value) };
                return convert(&self.evaluate(default), inner);
            }
            (.., Data::Null) => return Ok(value),
            ("optional", Some(inner), _) => return self.convert(value, inner, at),
            ("number", ..) => Data::Number(value.to_number(at)?),
            ("bool", ..) => Data::Bool(value.to_bool(at)?),
            ("string", _, Data::Number(_) | Data::Bool(_)) => Value::string(&value.text(at)?).data,
            ("list" | "set", Some(inner), _) => {
                let list = Value::list(value.items(at)?.iter().map(|item| convert(item, inner)));
                if name == "set" { to_set(&list, at)?.data } else { list.data }
            }
            ("map", Some(inner), Data::Map(entries)) => {
                Value::map(entries.iter().map(|(key, item)| (key.clone(), convert(item, inner))).collect()).data
            }
            ("object", Some(Expression::Object(fields)), Data::Map(entries)) => {
                let null = Ok(Value::new(Data::Null));
                let fields = fields.iter().filter_map(|(key, kind)| {
                    let name = match key {
                        ObjectKey::Ident(name) => name.as_str(),
                        ObjectKey::Expression(name) => name.as_str()?,
                    };
                    Some((name.to_owned(), convert(entries.get(name).unwrap_or(&null), kind.expr())))
                });
                Value::map(fields.collect()).data
            }
            _ => return Ok(value),
        };
        Ok(value.with_data(data))
    }
}
