//! Recognises compose files, and chooses those to merge.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::container::{Container, Program};
use super::{activemq, rabbitmq};
use crate::Message;
use crate::formats::File;
use crate::syntax::yaml::{Entry, Node, Value};

/// The keys by which a service is recognised.
const SERVICE_KEYS: [&str; 9] =
    ["image", "build", "extends", "environment", "env_file", "volumes", "command", "deploy", "profiles"];
/// The top-level keys whose values are maps.
const SECTIONS: [&str; 5] = ["services", "networks", "volumes", "configs", "secrets"];
/// Usual keys of Helm values that no compose service has.
const CHART_KEYS: [&str; 8] = ["enabled", "env", "name", "persistence", "replicas", "resources", "service", "tag"];
/// The number of files that an error lists.
const MAX_LISTED: usize = 20;

/// The map of services. The first version of the format has them at the top level.
pub(super) fn services_of(root: &Node) -> Option<&Node> {
    root.get("services").or(is_first_version(root).then_some(root))
}

pub(super) fn recognises(file: &File<'_>) -> bool {
    let Ok(roots) = file.yaml() else { return file.input.text.lines().any(|line| line.trim_end() == "services:") };
    // In a folder, a file without services may as well belong to another tool.
    let may_be_fragment = !file.input.is_from_folder || stem(file).starts_with("compose");
    let has_networks = |root: &Node| root.get("version").is_some() && root.get("networks").is_some();
    roots.iter().any(|root| has_services(root) || (may_be_fragment || has_networks(root)) && is_fragment(root))
}

fn has_services(root: &Node) -> bool {
    let mut services = root.get("services").map_or(&[][..], Node::entries).iter();
    let mut includes = root.get("include").map_or(&[][..], Node::items).iter();
    services.any(|service| SERVICE_KEYS.iter().any(|key| service.node.get(key).is_some()))
        || includes.any(|include| include.text().is_some() || include.get("path").is_some())
        || is_first_version(root)
}

/// Whether a document has only compose's top-level keys, as a base file with `networks` or an override of `ports` has.
fn is_fragment(root: &Node) -> bool {
    let is_section = |Entry { key, node, .. }: &Entry| match &node.value {
        _ if key.starts_with("x-") => true,
        Value::List(_) => &**key == "include",
        Value::Map(_) | Value::Null => SECTIONS.contains(&&**key),
        Value::Text(_) => false,
    };
    let sections = || root.entries().iter().filter(|entry| !matches!(&*entry.key, "version" | "name"));
    sections().next().is_some() && sections().all(is_section)
}

/// Whether every top-level entry is a service. Helm values can have an `image` in each entry too, but beside keys that
/// compose rejects.
fn is_first_version(root: &Node) -> bool {
    let is_service = |node: &Node| {
        ["image", "build"].iter().any(|key| node.get(key).and_then(Node::text).is_some())
            || node.get("extends").is_some()
    };
    let is_of_chart = |Entry { key, .. }: &Entry| CHART_KEYS.contains(&&**key) || key.contains(char::is_uppercase);
    let is_compose = |node: &Node| is_service(node) && !node.entries().iter().any(is_of_chart);
    !root.entries().is_empty() && root.entries().iter().all(|entry| is_compose(&entry.node))
}

/// A file's name without `docker-` and its extension.
fn stem<'a>(file: &File<'a>) -> &'a str {
    file.input.path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default().trim_start_matches("docker-")
}

fn folder<'a>(file: &File<'a>) -> &'a Path {
    file.input.path.parent().unwrap_or(Path::new(""))
}

/// The files to merge.
pub(super) struct Choice<'a, 'b> {
    pub files: Vec<&'a File<'b>>,
    /// The error if the files, of which none is the main one, turn out to be alternatives.
    pub doubt: Option<Message>,
}

/// Chooses the files to merge. The compose files of a folder are often alternatives, so only those count that compose would use.
pub(super) fn choose<'a, 'b>(files: &'a [File<'b>]) -> Result<Choice<'a, 'b>, Message> {
    let (found, named): (Vec<_>, Vec<_>) = files.iter().partition(|file| file.input.is_from_folder);
    if !named.is_empty() {
        return Ok(Choice { files: named, doubt: None });
    }
    let select = |is_wanted: &dyn Fn(&File<'_>) -> bool| -> Vec<&'a File<'b>> {
        found.iter().copied().filter(|file| is_wanted(file)).collect()
    };
    let whole = select(&|file| file.yaml().map_or(true, |roots| roots.iter().any(has_services)));
    let is_at_root = |file: &File<'_>| found.iter().all(|other| folder(other).starts_with(folder(file)));
    let preferences = [
        select(&|file| stem(file) == "compose" && is_at_root(file)),
        select(&|file| stem(file) == "compose"),
        whole.iter().copied().filter(|file| is_at_root(file)).collect(),
        whole,
        found.clone(),
    ];
    let Some(main) = preferences.iter().find_map(|files| if let [only] = files[..] { Some(only) } else { None }) else {
        let paths: Vec<String> = found.iter().take(MAX_LISTED).map(|it| it.input.path.display().to_string()).collect();
        let rest = if found.len() > MAX_LISTED { format!(" and {} more", found.len() - MAX_LISTED) } else { "".into() };
        let text = format!("the folder has several compose files: {}{rest}", paths.join(", "));
        let help = "name the ones to assess, in the order of docker compose's -f";
        let (error, parts) = (Message::new(files[0].input.at(1), text).help(help), select(&is_at_root));
        let may_be_parts = preferences[0].is_empty() && preferences[2].len() > 1 && are_disjoint(&parts);
        return if may_be_parts { Ok(Choice { files: parts, doubt: Some(error) }) } else { Err(error) };
    };
    let is_override = |file: &File<'_>| stem(file) == "compose.override" && folder(file) == folder(main);
    Ok(Choice {
        files: [vec![main], select(&|file| stem(main) == "compose" && is_override(file))].concat(),
        doubt: None,
    })
}

/// Whether the files are valid, and no two declare the same service.
fn are_disjoint(files: &[&File<'_>]) -> bool {
    let roots = files.iter().flat_map(|file| file.yaml().unwrap_or_default());
    let (mut services, mut names) = (roots.filter_map(services_of).flat_map(Node::entries), BTreeSet::new());
    files.iter().all(|file| file.yaml().is_ok()) && services.all(|service| names.insert(&service.key))
}

/// Whether several files have brokers, or several have the nodes for the metadata.
pub(super) fn are_alternatives(containers: &[Container]) -> bool {
    let mut files = BTreeMap::new();
    containers.iter().any(|Container { service, program, .. }| {
        let mut roles = service.environment.iter().filter(|(name, _)| name.ends_with("_PROCESS_ROLES"));
        let is_for_metadata = match program {
            Program::ZooKeeper(_) => true,
            Program::Kafka(_) => roles.any(|(_, roles)| roles.text.value.trim() == "controller"),
            Program::Other if rabbitmq::is_node(service) || activemq::is_broker(service) => false,
            Program::Other => return false,
        };
        *files.entry(is_for_metadata).or_insert(&service.location.file) != &service.location.file
    })
}
