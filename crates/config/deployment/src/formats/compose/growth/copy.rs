//! Copies a service with a name, published ports and volumes of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;

use crate::edit::Operation;
use crate::formats::compose::declaration::{Declaration, children, quoted};
use crate::formats::compose::editor::Editor;
use crate::formats::compose::member::Member;
use crate::formats::compose::mounts::Source;
use crate::formats::compose::service::Service;

/// The distance between a published port and that of a copy.
const PORT_STEP: u16 = 100;
/// The maximum number of published ports among which free ones are searched.
const MAX_PORTS: usize = 500;

/// A new service.
pub(super) struct ServiceCopy<'a> {
    pub name: String,
    model: &'a Service,
    declaration: &'a Declaration,
    /// The port on the host that stands for each of the model's.
    pub host_ports: BTreeMap<u16, u16>,
    changes: Vec<(Vec<String>, String)>,
    /// The declarations of the new volumes.
    volumes: Vec<Operation>,
}

/// Returns `count` copies of a member's service.
pub(super) fn of<'a>(member: &'a Member<'a>, count: usize, editor: &Editor<'_>) -> Option<Vec<ServiceCopy<'a>>> {
    let model = member.service();
    let [declaration] = &model.declarations[..] else { return None };
    let mut networks = model.attributes("networks").flat_map(|(networks, _)| children(networks));
    let has_address = networks.any(|network| !network.entries().is_empty())
        || ["network_mode", "mac_address", "volumes_from"].iter().any(|key| model.attributes(key).next().is_some());
    if has_address || declaration.root.get("services").is_none() {
        return None;
    }
    let hosts: BTreeSet<&String> = editor.services.iter().flat_map(|service| &service.hosts).collect();
    let all_ports = editor.services.iter().flat_map(|service| service.ports());
    let mut taken: Vec<RangeInclusive<u16>> = all_ports.filter_map(|port| range(&port.published)).collect();
    if taken.len() > MAX_PORTS {
        return None;
    }
    let copy = |index| {
        let (name, host_ports, changes, volumes) = Default::default();
        let mut copy = ServiceCopy { name, model, declaration, host_ports, changes, volumes };
        copy.name = successor(&model.name, index, &hosts)?;
        for key in ["hostname", "container_name"] {
            if let Some(text) = model.attribute(key) {
                copy.changes.push((vec![key.to_owned()], quoted(&successor(&text.raw, index, &hosts)?)));
            }
        }
        copy.publish_ports(&mut taken)?;
        copy.mount_volumes(member, editor)?;
        Some(copy)
    };
    (0..count).map(copy).collect()
}

/// The free name with this index after `name`: `kafka-2` after `kafka`, and `kafka2` after `kafka1`.
fn successor(name: &str, index: usize, taken: &BTreeSet<&String>) -> Option<String> {
    let (stem, digits) = name.split_at(name.trim_end_matches(|it: char| it.is_ascii_digit()).len());
    let (stem, number) = digits.parse::<u16>().map_or((format!("{name}-"), 1), |number| (stem.to_owned(), number));
    let names = (u32::from(number) + 1..).map(|number| format!("{stem}{number:0width$}", width = digits.len()));
    names.filter(|name| !taken.contains(&name.to_lowercase())).nth(index)
}

/// The ports of `9092` or `9092-9094`.
fn range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?)
}

impl ServiceCopy<'_> {
    pub fn quoted_name(&self) -> String {
        quoted(&self.name)
    }

    pub fn set_variable(&mut self, name: &str, value: &str) -> Option<()> {
        self.changes.push(self.declaration.variable_change(name, value)?);
        Some(())
    }

    fn publish_ports(&mut self, taken: &mut Vec<RangeInclusive<u16>>) -> Option<()> {
        let model = self.model;
        for port in model.ports().filter(|port| !port.published.is_empty()) {
            let old: u16 = port.published.parse().ok()?;
            let mut candidates = std::iter::successors(Some(old), |port| port.checked_add(PORT_STEP));
            let new = candidates.find(|port| taken.iter().all(|range| !range.contains(port)))?;
            taken.push(new..=new);
            self.host_ports.insert(old, new);
            // RMI tells its clients the port in the container, so the host must have the same.
            let jmx =
                model.environment.iter().find(|(name, it)| name.ends_with("JMX_PORT") && it.text.value == port.target);
            let mut path = self.declaration.path_of("ports", port.item)?;
            if port.item.text().is_none() {
                path.push("published".to_owned());
                self.changes.push((path, quoted(&new.to_string())));
            } else if let Some((name, _)) = jmx {
                self.set_variable(name, &new.to_string())?;
                self.changes.push((path, quoted(&format!("{}{new}:{new}", port.address))));
            } else {
                self.changes.push((path, quoted(&format!("{}{new}:{}", port.address, port.target))));
            }
        }
        Some(())
    }

    /// Replaces each volume that has the data, or would have it after a move to the image's data directory.
    fn mount_volumes(&mut self, member: &Member<'_>, editor: &Editor<'_>) -> Option<()> {
        let points = || member.image.mount_points.iter().map(Path::new);
        let data_directory = Path::new(member.image.data_directory);
        let (directories, mut items) = (member.directories(), BTreeSet::new());
        for (target, mount) in &self.model.mounts.by_target {
            let is_standard = points().chain([data_directory]).any(|point| point.starts_with(target));
            let is_for_data = is_standard || directories.iter().any(|directory| directory.starts_with(target));
            match mount.source {
                // A new volume, like a new folder of the host, belongs to root unless the image has its directory.
                Source::Bind(_) if is_for_data && !is_standard => return None,
                Source::Named(_) | Source::Bind(_) if is_for_data => {
                    let (item, declare) = editor.new_volume(self.model, self.declaration, &self.name, target)?;
                    items.insert(item.split(':').next()?.to_owned()).then_some(())?;
                    self.changes.push((self.declaration.path_of("volumes", &mount.item)?, item));
                    self.volumes.push(declare);
                }
                _ => {}
            }
        }
        self.model.mounts.unknown.is_empty().then_some(())
    }

    pub fn into_operations(self) -> impl Iterator<Item = Operation> + use<> {
        let services = self.declaration.root.get("services");
        let copy = services.map(|map| Operation::copy_entry(map, &self.model.name, &self.name, &self.changes));
        copy.into_iter().chain(self.volumes)
    }
}
