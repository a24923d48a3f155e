//! Reads `rabbitmq.conf`, whose lines have the form `key = value`.

use std::collections::BTreeSet;

use super::{is_template, template_error};
use crate::edit::Operation;
use crate::rabbitmq::{Part, is_read_setting};
use crate::{EditKind, EditSite, Input, Message, Origin, Sourced};

/// The beginnings of keys that only RabbitMQ has.
const OWN_KEYS: [&str; 21] = [
    "cluster_formation.",
    "cluster_partition_handling",
    "consumer_timeout",
    "default_pass",
    "default_queue_type",
    "default_user",
    "default_vhost",
    "definitions.",
    "disk_free_limit.",
    "listeners.ssl",
    "listeners.tcp",
    "load_definitions",
    "log.console",
    "loopback_users",
    "management.listener.",
    "management.load_definitions",
    "management.tcp.",
    "net_ticktime",
    "queue_leader_locator",
    "quorum_queue.",
    "vm_memory_high_watermark",
];
const NODE_PREFIX: &str = "cluster_formation.classic_config.nodes.";
const DEFINITIONS_KEYS: [&str; 4] =
    ["load_definitions", "management.load_definitions", "definitions.local.path", "definitions.https.url"];

/// The key and the value of a line, without a comment and quotes.
fn entry(line: &str) -> Option<(&str, &str)> {
    let (key, value) = line.split('#').next()?.split_once('=')?;
    Some((key.trim(), value.trim().trim_matches(['\'', '"'])))
}

pub(super) fn recognises(text: &str) -> bool {
    // An indented line belongs to a file that embeds the configuration, such as a ConfigMap.
    let mut entries = text.lines().filter(|line| !line.starts_with([' ', '\t'])).filter_map(entry);
    entries.any(|(key, _)| OWN_KEYS.iter().any(|own| key.starts_with(own)))
}

/// The treatment of the lines of a template.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Templates {
    /// A condition or a loop may decide which lines count, so it is an error.
    Refused,
    /// Helm's conditions and loops are an error only around a line that is read.
    Helm,
}

/// Adds the settings to `part`, after those that it has.
pub(super) fn read(input: &Input, templates: Templates, part: &mut Part) -> Result<(), Message> {
    const LINE: &str = "{name} = {value}";
    let (mut nodes, mut first_node, mut last_line, mut depth) = (BTreeSet::new(), None, None, 0usize);
    for (line, number) in input.text.lines().zip(1..) {
        let location = input.at(number);
        let Some((key, value)) = entry(line).filter(|(key, _)| !is_template(key)) else {
            let code = line.split('#').next().unwrap_or_default();
            if is_template(code) && (templates == Templates::Refused || code.split([' ', '}']).any(is_read_setting)) {
                return Err(template_error(location));
            }
            depth = depth.saturating_add_signed(nesting(code));
            continue;
        };
        let origin = Origin::Line(location.clone());
        if DEFINITIONS_KEYS.contains(&key) {
            // The chart's own line is conditional, and its values decide.
            if depth == 0 {
                part.loaded_file = Some(Sourced { value: value.into(), origin, site: None });
            }
        } else if value.contains(".Values.clustering.partitionHandling") && templates == Templates::Helm {
            // The reader of the chart's values gives this setting.
        } else if depth > 0 && (is_read_setting(key) || key.starts_with(NODE_PREFIX)) {
            return Err(template_error(location));
        } else if key.starts_with(NODE_PREFIX) {
            nodes.insert(value);
            first_node.get_or_insert(location.clone());
        } else if is_read_setting(key) {
            let operation = Operation::set_property(&location, "{value}");
            part.settings.insert(key, Sourced::at(value.into(), location.clone(), LINE).edited_by([operation]));
        }
        last_line = Some(location);
    }
    if let Some(location) = last_line {
        let operation = Operation::insert_line(&location, LINE);
        part.settings.site = Some(EditSite::new(location, EditKind::Add, LINE).edited_by([operation]));
    }
    // Only a person knows the names of new nodes, and can start them.
    if let Some(location) = first_node.filter(|_| part.nodes.is_none()) {
        let template = format!("list {{value}} nodes as {NODE_PREFIX}N, and start them");
        let site = Some(EditSite::new(location.clone(), EditKind::Instruction, template));
        let value = u32::try_from(nodes.len()).unwrap_or(u32::MAX);
        part.nodes = Some(Sourced { value, origin: Origin::Line(location), site });
    }
    Ok(())
}

/// The number of Helm's blocks that a line opens, less those that it closes.
fn nesting(line: &str) -> isize {
    let actions = line.split("{{").skip(1).filter_map(|it| it.split([' ', '-', '}']).find(|word| !word.is_empty()));
    actions.map(|action| isize::from(matches!(action, "if" | "range" | "with")) - isize::from(action == "end")).sum()
}
