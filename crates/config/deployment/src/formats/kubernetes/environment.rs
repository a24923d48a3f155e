//! Resolves the variables of a container: `envFrom`, `env`, `valueFrom` and `$(NAME)`. Secrets give only their names.

use std::rc::Rc;

use super::objects::{Object, entries_at, items_at, text_at};
use super::workload::Container;
use crate::edit::Operation;
use crate::formats::kubernetes_values::{Syntax, instruction, quote};
pub(super) use crate::shell::Variables;
use crate::shell::text::{Text, UNKNOWN};
use crate::syntax::yaml::{Entry, Node};
use crate::{EditKind, EditSite, Message, Origin, Sourced};

pub(super) const MISSING_HELP: &str = "name its file too; if it is generated, assess the output of `kubectl kustomize`";

#[derive(Default)]
pub(super) struct Environment {
    pub variables: Rc<Variables>,
    /// The ConfigMaps of `envFrom` without which the pod does not start, and that no file has.
    pub missing: Vec<Message>,
    /// The Secrets and optional ConfigMaps of `envFrom` that no file has.
    pub doubts: Vec<Message>,
}

/// The ConfigMap or the Secret that a reference names, if a file has it.
pub(super) fn resolve<'a>(
    kind: &'static str,
    reference: &'a Node,
    container: &Container<'a>,
) -> Result<Result<&'a Object<'a>, Message>, Message> {
    let name = text_at(reference, &["name"]).or(text_at(reference, &["secretName"])).unwrap_or_default();
    let object = container.objects.get("", kind, name, container.workload.namespace)?;
    let text = || format!("the {kind} {} is not among the files", quote(name));
    Ok(object.ok_or_else(|| Message::new(reference.location.clone(), text())))
}

/// The entries of a ConfigMap or a Secret.
pub(super) fn data<'a>(object: &Object<'a>) -> impl Iterator<Item = &'a Entry> + use<'a> {
    entries_at(object.node, &["data"]).iter().chain(entries_at(object.node, &["stringData"]))
}

impl Environment {
    pub fn of(container: &Container<'_>, index: u32) -> Result<Environment, Message> {
        let mut environment = Environment::default();
        let origin = Origin::Line(container.workload.location.clone());
        environment.insert("HOSTNAME".into(), Sourced { value: container.host_name(index), origin, site: None });
        for source in items_at(container.node, &["envFrom"]) {
            environment.add_all(source, container)?;
        }
        for item in items_at(container.node, &["env"]) {
            let Some(name) = text_at(item, &["name"]) else { continue };
            let variable = environment.item(item, container, index)?;
            container.budget.spend(name.len() + variable.value.len())?;
            environment.insert(name.to_owned(), variable);
        }
        Ok(environment)
    }

    fn insert(&mut self, name: String, variable: Sourced<String>) {
        Rc::make_mut(&mut self.variables).insert(name, variable);
    }

    fn add_all<'a>(&mut self, source: &'a Node, container: &Container<'a>) -> Result<(), Message> {
        let kinds = [("ConfigMap", "configMapRef"), ("Secret", "secretRef")];
        let Some((kind, reference)) = kinds.into_iter().find_map(|(kind, key)| Some((kind, source.get(key)?))) else {
            return Ok(());
        };
        match resolve(kind, reference, container)? {
            Ok(object) => {
                for entry in data(object) {
                    let name = format!("{}{}", text_at(source, &["prefix"]).unwrap_or_default(), entry.key);
                    let value = entry.node.text().unwrap_or_default();
                    container.budget.spend(name.len() + value.len())?;
                    let variable = match kind {
                        "Secret" => unknown(reference),
                        _ => Syntax::QuotedYaml.sourced(value.to_owned(), entry, false),
                    };
                    self.insert(name, variable);
                }
            }
            Err(missing) if kind == "Secret" || text_at(reference, &["optional"]) == Some("true") => {
                let text = format!("{}, and is assumed to set nothing that is simulated", missing.text);
                self.doubts.push(Message { text, ..missing });
            }
            Err(missing) => self.missing.push(missing.help(MISSING_HELP)),
        }
        Ok(())
    }

    fn item<'a>(&self, item: &'a Node, container: &Container<'a>, index: u32) -> Result<Sourced<String>, Message> {
        let Some(source) = item.get("valueFrom").filter(|source| !source.entries().is_empty()) else {
            let value = item.get("value").map(|node| self.expand(node, container)).transpose()?.unwrap_or_default();
            let location = item.entry("value").map_or(&item.location, |entry| &entry.location).clone();
            let variable = Sourced::at(value.as_str().to_owned(), location, "value: \"{value}\"");
            return Ok(variable.edited_by(Operation::set_unshared(item, &["value"], "\"{value}\"")));
        };
        if let Some(reference) = source.get("configMapKeyRef") {
            let key = text_at(reference, &["key"]).unwrap_or_default();
            let object = resolve("ConfigMap", reference, container)?.ok();
            let Some(entry) = object.and_then(|it| it.node.get("data")?.entry(key)) else { return Ok(unknown(source)) };
            // Other variables may use the same key, so the value replaces the reference.
            let operations = Operation::set_unshared(item, &["value"], "\"{value}\"")
                .map(|set| [set, Operation::remove(item, &["valueFrom"])]);
            let site = instruction(&item.location, "replace `valueFrom` with `value: \"{value}\"`");
            let (value, origin) = (entry.node.text().unwrap_or_default().into(), Origin::Line(entry.location.clone()));
            return Ok(Sourced { value, origin, site: Some(site.edited_by(operations.into_iter().flatten())) });
        }
        let value = match text_at(source, &["fieldRef", "fieldPath"]) {
            Some("metadata.name") => Some(container.pod_name(index)),
            Some("metadata.namespace") => container.workload.namespace.map(str::to_owned),
            Some("metadata.labels['apps.kubernetes.io/pod-index']") => Some(container.ordinal(index).to_string()),
            _ => None,
        };
        Ok(unknown(source).map(|unknown| value.unwrap_or(unknown)))
    }

    /// Expands `$(NAME)` as Kubernetes does: `$$` is a dollar sign, and a name that is not set stays as it is.
    pub fn expand(&self, node: &Node, container: &Container<'_>) -> Result<Text, Message> {
        let mut result = container.budget.spend(node.text().map_or(0, str::len));
        let text = Text::of_scalar(node, &container.workload.source).map_parts(|part| {
            let (mut expanded, mut rest) = (String::new(), part);
            while let Some((before, after)) = rest.split_once('$') {
                let name =
                    after.strip_prefix('(').and_then(|it| it.split_inclusive([')', '$']).next()?.strip_suffix(')'));
                let (value, length) = match name.and_then(|name| Some((name, self.variables.get(name)?))) {
                    Some((name, variable)) if result.is_ok() => (variable.value.as_str(), name.len() + 2),
                    _ => ("$", usize::from(after.starts_with('$'))),
                };
                result = container.budget.spend(value.len());
                expanded.extend([before, value]);
                rest = &after[length..];
            }
            expanded + rest
        });
        result.map(|()| text)
    }
}

fn unknown(reference: &Node) -> Sourced<String> {
    Sourced { value: UNKNOWN.to_string(), origin: Origin::Line(reference.location.clone()), site: None }
}

/// The place to add a variable whose name is `prefix` and the name of a setting.
pub(super) fn addition(container: &Container<'_>, prefix: &str) -> EditSite {
    let node = container.node;
    let item = format!("{{ name: {prefix}{{NAME}}, value: \"{{value}}\" }}");
    let site = match node.entry("env") {
        Some(list) => EditSite::new(list.location.clone(), EditKind::Add, format!("- {item}")),
        None => EditSite::new(node.location.clone(), EditKind::Add, format!("env: [{item}]")),
    };
    let fragment = format!("{{\"name\": {prefix}{{NAME}}, \"value\": \"{{value}}\"}}");
    let is_shared = node.is_shared || node.get("env").is_some_and(|list| list.is_shared);
    site.edited_by((!is_shared).then(|| Operation::append(node, &["env"], &fragment)))
}
