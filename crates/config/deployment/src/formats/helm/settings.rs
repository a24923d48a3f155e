//! Builds the `server.properties` of one group of pods, in the order of the chart's templates.

use plan::Scope;

use super::chart::{Chart, Generation};
use super::environment;
use super::values::Values;
use crate::edit::Operation;
use crate::formats::kubernetes_values::{self, Syntax, instruction};
use crate::reader::Reader;
use crate::syntax::yaml::Entry;
use crate::{EditKind, EditSite, Location, Message, Settings, Sourced};

const PROPERTY: &str = "{name}={value}";
/// An entry of YAML. See [`Syntax::QuotedYaml`].
const QUOTED: &str = "{name}: \"{value}\"";

/// The settings of the pods below the key `role`. Before version 24 there is no such key.
pub(super) fn read(
    values: &Values,
    chart: &Chart,
    role: Option<&str>,
    reader: &mut Reader<'_>,
) -> Result<Settings, Message> {
    // The common entry, and then the role's.
    let entries = |key| [values.find(&[key]), role.and_then(|role| values.find(&[role, key]))].into_iter().flatten();
    let generation = chart.generation();
    let (additions, unreadable): (&[&str], &[&str]) = match generation {
        Generation::Environment => (&[], &["existingConfigmap", "extraEnvVarsCM", "extraEnvVarsSecret"]),
        Generation::ExtraConfig if chart.major < 29 => {
            (&["extraConfig"], &["existingConfigmap", "existingSecretConfig"])
        }
        Generation::ExtraConfig => {
            (&["extraConfig", "extraConfigYaml"], &["existingConfigmap", "existingSecretConfig"])
        }
        Generation::Overrides => (&["overrideConfiguration"], &["existingConfigmap", "existingSecretConfig"]),
    };
    for entry in unreadable.iter().flat_map(|key| entries(key)) {
        let text = format!("`{}` names a resource that cannot be read, so its settings are not simulated", entry.key);
        let help = "put its settings below `config` in a copy of the file, or add the output of `kafka-configs --describe --all`";
        reader.warnings.push(Message::new(entry.location.clone(), text).help(help).ignoring(&entry.key));
    }
    let config_map = entries("existingConfigmap").last();
    let config = entries("config").last().filter(|_| config_map.is_none());
    let replacement = config_map.or(config.filter(|_| generation != Generation::Overrides));
    let mut settings = match (config_map, config) {
        (Some(entry), _) => with_site(instruction(&entry.location, "add `{name}={value}` to this ConfigMap")),
        (None, Some(entry)) => parse(entry, generation)?,
        (None, None) if generation == Generation::Environment => environment::read(values, &mut reader.ineffective)?,
        (None, None) => Settings::default(),
    };
    let mut layers: Vec<&Entry> = additions.iter().flat_map(|key| entries(key)).collect();
    if let Some(replacement) = replacement {
        if generation == Generation::Environment {
            layers.extend(environment::CHART_SETTINGS.iter().filter_map(|setting| values.find(&[setting.key])));
            layers.extend(entries("extraEnvVars").flat_map(environment::variables).map(|variable| variable.entry));
        }
        for entry in layers.drain(..) {
            let text = format!(
                "this has no effect, because `{}` ({}) replaces the whole configuration",
                replacement.key, replacement.location
            );
            reader.ineffective.push(
                Message::new(entry.location.clone(), text).about(&replacement.key).help("move the settings there"),
            );
        }
    }
    if generation != Generation::Environment {
        layers.extend(entries("secretConfig"));
    }
    for entry in layers {
        let layer = parse(entry, generation)?;
        settings.entries.extend(layer.entries);
        settings.site = settings.site.or(layer.site.filter(|_| &*entry.key != "secretConfig"));
    }
    if let (None, Some(key)) = (&settings.site, additions.first()) {
        let path = [*key];
        let (line, operation) = match generation {
            Generation::Overrides => (QUOTED, values.set(&[key, "{name}"], "\"{value}\"")),
            _ => (PROPERTY, values.extensible(&path).map(|(node, path)| Operation::append_line(node, path, PROPERTY))),
        };
        let template = format!("add `{line}` to `{}`", values.name(&path));
        settings.site = Some(instruction(values.nearest_line(&path), template).edited_by(operation));
    }
    Ok(settings)
}

fn with_site(site: EditSite) -> Settings {
    Settings { site: Some(site), ..Settings::default() }
}

/// Reads a map, or a text of properties. The chart renders a map as `name: value`, which is a valid property too.
fn parse(entry: &Entry, generation: Generation) -> Result<Settings, Message> {
    let Some(text) = entry.node.text() else { return Syntax::QuotedYaml.settings(entry, Scope::Cluster) };
    // The text of a block begins below the line of its `|`.
    let start = &entry.node.location;
    let at = |line: usize| Location { line: start.line + if entry.node.is_block { line } else { 0 }, ..start.clone() };
    // Version 32 parses these texts as YAML, and so drops or refuses properties.
    let is_yaml = generation == Generation::Overrides && &*entry.key != "secretConfig";
    let template = if is_yaml { QUOTED } else { PROPERTY };
    let properties =
        scenario::parse_properties(text).map_err(|line| Message::new(at(line), "invalid escape sequence"))?;
    // Only the lines of a `|` scalar can be changed. In any other text of properties, a new line overrides an old one.
    let (is_literal, is_own) = (entry.node.is_literal, !entry.node.is_shared && !entry.node.is_alias);
    let appended = (is_own && !is_yaml).then(|| Operation::append_line(&entry.node, &[], PROPERTY));
    let inserted =
        properties.last().filter(|_| is_literal).map(|last| Operation::insert_line(&at(last.line), template));
    let site = EditSite::new(entry.location.clone(), EditKind::Add, template);
    let mut settings = with_site(site.edited_by(inserted.or(appended.clone())));
    let lines: Vec<&str> = text.lines().collect();
    for property in properties {
        let is_property =
            lines.get(property.line - 1).is_some_and(|line| line.split(':').next().is_some_and(|it| it.contains('=')));
        if is_yaml && is_property {
            let text = format!(
                "from version 32 of the chart, `{}` must be a map, and Kafka does not get this line",
                entry.key
            );
            return Err(Message::new(at(property.line), text).help("write each setting as `name: value`"));
        }
        let value = if is_yaml { property.value.trim().trim_matches(['"', '\'']).to_owned() } else { property.value };
        let is_quoted = lines.get(property.line - 1).is_some_and(|line| line.contains(['"', '\'']));
        let new = if is_yaml && !is_quoted { "\"{value}\"" } else { "{value}" };
        let operation = is_literal.then(|| Operation::set_property(&at(property.line), new)).or(appended.clone());
        let value = Sourced::at(value, at(property.line), template).edited_by(operation);
        kubernetes_values::insert(&mut settings, Scope::Cluster, &property.name, value)?;
    }
    Ok(settings)
}
