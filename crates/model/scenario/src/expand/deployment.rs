//! Reads `cluster.from`, and gets the tables that its files describe.

use plan::Problem;
use plan::tables::cluster::machines::{FROM, SYSTEM};

use super::Expansion;
use crate::options::DeploymentFiles;
use crate::syntax::changes::Change;
use crate::syntax::document::{self, Entry, Item, Node};
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, report_wrong_type};

/// Returns the deployment's tables, if the document has `cluster.from` after its changes. The outer `None` follows an error.
pub(super) fn read(
    document: &Item,
    changes: &[Change],
    expansion: &mut Expansion,
    report: &mut Report,
) -> Option<Option<Item>> {
    let is_cluster = |entry: &&Entry| entry.key == "cluster";
    let entries = document.entries().unwrap_or_default().iter().filter(is_cluster).cloned().collect();
    let mut changed = Item { span: document.span, node: Node::Table(entries) };
    changes
        .iter()
        .filter(|change| change.path.starts_with("cluster"))
        .for_each(|change| _ = change.try_on(&mut changed));
    let Some((cluster, from)) = changed.get("cluster").and_then(|it| Some((it, it.get(FROM.name())?))) else {
        return Some(None);
    };
    let files = files(from, report)?;
    let imported = match report.files.deployment(&files) {
        Ok(imported) => imported,
        Err(error) if error.line == 0 => {
            report.error(from.span, Problem { message: error.message, help: error.suggestion });
            return None;
        }
        Err(error) => {
            report.add(from.span, error);
            return None;
        }
    };
    report.imported = Some((imported.clone(), from.span));
    let tables = document::parse(Span::DEPLOYMENT, &imported.text, report)?;
    let described = tables.get("cluster").and_then(|it| it.get(SYSTEM.name())?.text()).unwrap_or_default();
    if let Some(system) = cluster.get(SYSTEM.name()).filter(|system| system.text() != Some(described)) {
        let message = format!("the files of `from` describe {described}");
        report.error(system.span, Problem::with_help(message, "leave `system` out"));
        return None;
    }
    expansion.files.clone_from(&imported.deployment.files);
    expansion.assumed.clone_from(&imported.deployment.assumed);
    expansion.warnings.clone_from(&imported.deployment.warnings);
    Some(Some(tables))
}

/// Reads a path, a list of paths, or a table with the options of `odradek assess`.
fn files(from: &Item, report: &mut Report) -> Option<DeploymentFiles> {
    if from.entries().is_none() {
        return Some(DeploymentFiles { paths: paths(from, report)?, ..DeploymentFiles::default() });
    }
    let mut table = Table::open(from, "`from`", report)?;
    let paths =
        table.require("paths", "a file or a folder, or a list of them", report).and_then(|it| paths(&it.item, report));
    let profiles = table.entry("profile").and_then(|entry| texts(&entry.item, report)).unwrap_or_default();
    let cluster = table.optional("cluster", report);
    let variables = table.table("var", report).map_or(&[][..], |variables| variables.all());
    let variables = crate::syntax::overrides::flatten(variables).into_iter();
    let variables =
        variables.map(|(name, _, item)| (name, item.text().map_or_else(|| document::to_toml(item), str::to_owned)));
    let variables = variables.collect();
    table.finish(report);
    Some(DeploymentFiles { paths: paths?, profiles, variables, cluster })
}

fn paths(item: &Item, report: &mut Report) -> Option<Vec<String>> {
    let paths = texts(item, report)?;
    if paths.is_empty() || paths.iter().any(String::is_empty) {
        report
            .error(item.span, Problem::with_help("`from` needs a file or a folder", "write for example \"../deploy\""));
        return None;
    }
    Some(paths)
}

/// Reads a text, or a list of texts.
fn texts(item: &Item, report: &mut Report) -> Option<Vec<String>> {
    match &item.node {
        Node::Text(text) => Some(vec![text.clone()]),
        Node::Array(items) => items.iter().map(|item| String::read(item, report)).collect(),
        _ => {
            report_wrong_type(item, "this must be a text or a list of texts", report);
            None
        }
    }
}
