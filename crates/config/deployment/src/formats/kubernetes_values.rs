//! Reads the values that Strimzi's manifests and Helm's values have in common: counts, maps of settings, and pods.

use std::collections::BTreeMap;

use plan::Scope;

use crate::edit::Operation;
use crate::kafka::{Node, Role, Storage};
use crate::syntax::template::{has_placeholder, unrendered};
use crate::syntax::yaml::{self, Entry, Value};
use crate::{EditKind, EditSite, Location, Message, Origin, Settings, Sourced};

/// The number of zones of a usual cloud region.
pub(super) const ASSUMED_ZONES: usize = 3;

/// The text of an entry whose value decides a result.
pub(crate) fn text(entry: &Entry) -> Result<&str, Message> {
    let not_scalar = || Message::new(entry.location.clone(), format!("{} must be a single value", quote(&entry.key)));
    let text = entry.node.text().ok_or_else(not_scalar)?;
    if has_placeholder(text) { Err(unrendered(entry.node.location.clone())) } else { Ok(text.trim()) }
}

/// The entry below a sequence of keys. Kubernetes and Helm both remove an entry whose value is null.
pub(crate) fn find<'a>(node: &'a yaml::Node, path: &[&str]) -> Option<&'a Entry> {
    let (key, parents) = path.split_last()?;
    node.path(parents)?.entry(key).filter(|entry| entry.node.value != Value::Null)
}

/// A name for a message.
pub(crate) fn quote(name: &str) -> String {
    format!("`{}`", name.escape_debug())
}

/// A site whose change is described in words.
pub(crate) fn instruction(location: &Location, template: impl Into<String>) -> EditSite {
    EditSite::new(location.clone(), EditKind::Instruction, template)
}

/// The syntax in which edits are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    Yaml,
    /// YAML whose settings are strings. Helm's templates write a number of a million or more with an exponent.
    QuotedYaml,
    Json,
}

impl Syntax {
    /// The template of an entry.
    fn template(self, key: &str, is_number: bool) -> String {
        match self {
            Syntax::QuotedYaml if !is_number => format!("{key}: \"{{value}}\""),
            Syntax::Yaml | Syntax::QuotedYaml => format!("{key}: {{value}}"),
            Syntax::Json if is_number => format!("\"{key}\": {{value}}"),
            Syntax::Json => format!("\"{key}\": \"{{value}}\""),
        }
    }

    /// The fragment of a value.
    fn fragment(self, is_number: bool) -> &'static str {
        if self == Syntax::Yaml || is_number { "{value}" } else { "\"{value}\"" }
    }

    /// The value of an entry, with its line. The line of an alias is that of its anchor, but an edit replaces the alias.
    pub fn sourced<T>(self, value: T, entry: &Entry, is_number: bool) -> Sourced<T> {
        let site = EditSite::new(entry.location.clone(), EditKind::Replace, self.template(&entry.key, is_number));
        let site = site.edited_by(Operation::set_unshared(&entry.node, &[], self.fragment(is_number)));
        let line = if entry.node.is_alias { &entry.node.location } else { &entry.location };
        Sourced { value, origin: Origin::Line(line.clone()), site: Some(site) }
    }

    /// As [`Syntax::sourced`] for an entry of `map`. If the entry comes from an anchor, an edit adds one to the map.
    pub fn sourced_in<T>(self, value: T, map: &yaml::Node, entry: &Entry, is_number: bool) -> Sourced<T> {
        let sourced = self.sourced(value, entry, is_number);
        match Operation::set_unshared(map, &[&entry.key], self.fragment(is_number)).filter(|_| entry.node.is_shared) {
            Some(operation) => {
                let site = EditSite::new(map.location.clone(), EditKind::Add, self.template(&entry.key, is_number));
                sourced.with_site(Some(site.edited_by([operation])))
            }
            None => sourced,
        }
    }

    /// The whole number of a key of `map`, if it has one.
    pub fn count_in(self, map: &yaml::Node, key: &str) -> Result<Option<Sourced<u32>>, Message> {
        find(map, &[key]).map(|entry| Ok(self.sourced_in(self.count(entry)?.value, map, entry, true))).transpose()
    }

    /// The whole number of an entry.
    pub fn count(self, entry: &Entry) -> Result<Sourced<u32>, Message> {
        let invalid = |_| Message::new(entry.location.clone(), format!("{} must be a whole number", quote(&entry.key)));
        Ok(self.sourced(text(entry)?.parse().map_err(invalid)?, entry, true))
    }

    /// The place to add a setting to a map.
    pub fn addition(self, map: &Entry) -> EditSite {
        let template = self.template("{name}", false);
        let site = match map.node.entries() {
            [] => instruction(&map.location, format!("add `{template}` to `{}`", map.key)),
            _ => EditSite::new(map.location.clone(), EditKind::Add, template),
        };
        site.edited_by(Operation::set_unshared(&map.node, &["{name}"], self.fragment(false)))
    }

    /// No settings, for a map below `path` that is missing or null. An edit adds the map.
    pub fn no_settings(self, parent: &yaml::Node, path: &[&str], site: EditSite) -> Settings {
        let operation = Operation::set_unshared(parent, &[path, &["{name}"]].concat(), self.fragment(false));
        Settings { site: Some(site.edited_by(operation)), ..Settings::default() }
    }

    /// The settings of a map. The items of a list are joined with commas.
    pub fn settings(self, map: &Entry, scope: Scope) -> Result<Settings, Message> {
        if matches!(map.node.value, Value::Text(_) | Value::List(_)) {
            map.node.text().map(|_| text(map)).transpose()?;
            let help = "write each setting in its own line, as `name: value`";
            return Err(Message::new(map.location.clone(), format!("{} must be a map", quote(&map.key))).help(help));
        }
        let mut settings = Settings { site: Some(self.addition(map)), ..Settings::default() };
        for entry in map.node.entries() {
            let value = match &entry.node.value {
                Value::Null => continue,
                Value::Text(text) => text.to_string(),
                Value::List(items) => items.iter().filter_map(yaml::Node::text).collect::<Vec<_>>().join(","),
                Value::Map(_) => {
                    let text = format!("the setting {} has a map as its value", quote(&entry.key));
                    let help = "write the whole name with dots, as in `min.insync.replicas: 2`";
                    return Err(Message::new(entry.location.clone(), text).help(help));
                }
            };
            insert(&mut settings, scope, &entry.key, self.sourced_in(value, &map.node, entry, false))?;
        }
        Ok(settings)
    }
}

/// Sets a value from a line. A template is an error only if the setting is simulated.
pub(crate) fn insert(settings: &mut Settings, scope: Scope, name: &str, value: Sourced<String>) -> Result<(), Message> {
    let is_simulated = plan::kafka::setting(scope, name).is_some();
    let is_template = has_placeholder(name) || (is_simulated && has_placeholder(&value.value));
    if let Some(location) = value.origin.location().filter(|_| is_template) {
        return Err(unrendered(location.clone()));
    }
    settings.insert(name, value);
    Ok(())
}

/// Reports the entries of a map that a later one with the same key and another value replaces.
pub(crate) fn report_duplicates(map: &yaml::Node, ineffective: &mut Vec<Message>) {
    let last: BTreeMap<&str, &Entry> = map.entries().iter().map(|entry| (&*entry.key, entry)).collect();
    for entry in map.entries() {
        let last = last[&*entry.key];
        if !std::ptr::eq(entry, last) && (entry.node.text().is_none() || entry.node.text() != last.node.text()) {
            let text =
                format!("{} has no effect here, because line {} replaces it", quote(&entry.key), last.location.line);
            ineffective.push(
                Message::new(entry.location.clone(), text)
                    .about(entry.key.escape_debug())
                    .help("merge the two entries into one"),
            );
        }
    }
}

/// Reads a quantity of Kubernetes, such as `1.5Ti` or `100G`, in bytes. `None` for any other text, such as a template's.
pub(crate) fn quantity(node: &yaml::Node) -> Option<Sourced<u64>> {
    let text = node.text()?.trim();
    let (number, suffix) = text.split_at(text.find(|it: char| it.is_ascii_alphabetic()).unwrap_or(text.len()));
    let (prefix, base) = suffix.strip_suffix('i').map_or((suffix, 1000_u64), |prefix| (prefix, 1024));
    let exponent = ["", "K", "M", "G", "T", "P"].iter().position(|it| it.eq_ignore_ascii_case(prefix))?;
    let bytes = number.parse::<f64>().ok()? * base.pow(exponent as u32) as f64;
    Some(Sourced { value: bytes as u64, origin: crate::Origin::Line(node.location.clone()), site: None })
}

/// Pods with the same role, storage and settings.
pub(crate) struct Pods {
    /// The name of each pod, without its number.
    pub name: String,
    pub role: Role,
    pub count: Sourced<u32>,
    /// The node ids, as far as they are known.
    pub ids: Vec<u32>,
    pub storage: Sourced<Storage>,
    pub volume_bytes: Option<Sourced<u64>>,
    /// `None` for nodes outside the release.
    pub timing: Option<crate::PodTiming>,
    pub settings: Settings,
}

impl Pods {
    /// Leaves a change of the number of pods to a person, who also has to take `step`.
    pub fn grow_by_hand(&mut self, step: &str) {
        let template = format!("run {{value}} of these pods, and {step}");
        self.count.site = self.count.site.take().map(|site| instruction(&site.location, template));
    }
}

/// The consecutive ids of the pods of a StatefulSet.
pub(crate) fn ids_from(first: u32) -> Vec<u32> {
    (first..=first.saturating_add(plan::limits::NODES)).collect()
}

/// Returns a node for each pod, up to one more than the limit that [`combine`](crate::kafka::combine) enforces.
pub(crate) fn nodes(groups: &[Pods]) -> Vec<Node> {
    let groups_with =
        |has_role: fn(Role) -> bool| groups.iter().filter(|it| it.count.value > 0 && has_role(it.role)).count();
    let (broker_groups, metadata_groups) = (groups_with(Role::is_broker), groups_with(Role::stores_metadata));
    let pods = groups.iter().flat_map(|pods| (0..pods.count.value as usize).map(move |index| (pods, index)));
    let node = |(pods, index): (&Pods, usize)| {
        let id = pods.ids.get(index).copied();
        let count_site = pods.count.site.clone().map(|site| {
            let (is_shared, noun) = match pods.role {
                Role::Broker => (broker_groups > 1, "brokers"),
                _ => (metadata_groups > 1, "controllers"),
            };
            let total = format!("change this number so that the cluster has {{value}} {noun} in all");
            if is_shared { instruction(&site.location, total) } else { site }
        });
        Node {
            name: format!("{}-{index}", pods.name),
            origin: pods.count.origin.clone(),
            id,
            role: pods.role,
            rack: None,
            storage: pods.storage.clone(),
            volume_bytes: pods.volume_bytes.clone(),
            pod: pods.timing,
            settings: pods.settings.clone(),
            count_site,
        }
    };
    pods.take(2 * plan::limits::NODES as usize + 1).map(node).collect()
}

/// Spreads the brokers, and then the other nodes, evenly over zones. `line` switches rack awareness on.
pub(crate) fn assume_zones(nodes: &mut [Node], line: &Location) {
    let reason = format!("{line} does not say how many zones there are, so the nodes are spread over {ASSUMED_ZONES}");
    let (brokers, others): (Vec<_>, Vec<_>) = nodes.iter_mut().partition(|node| node.role.is_broker());
    for (index, node) in brokers.into_iter().enumerate().chain(others.into_iter().enumerate()) {
        node.rack = Some(Sourced::assumed(super::zones::name(index % ASSUMED_ZONES), &reason));
    }
}

/// The version at the start of an image's tag, such as `3.7.0` for `3.7.0-debian-12-r4`.
pub(crate) fn version_of_tag(tag: &str) -> Option<&str> {
    let version = tag.split(|it: char| !it.is_ascii_digit() && it != '.').next()?;
    let is_version = version.contains('.') && version.split('.').all(|number| number.parse::<u32>().is_ok());
    is_version.then_some(version)
}
