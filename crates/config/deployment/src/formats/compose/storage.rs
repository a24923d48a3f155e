//! Decides whether the data of a node of Kafka or ZooKeeper outlives its container, and moves it to a volume.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::editor::{Audience, Editor};
use super::member::Member;
use super::mounts::{Mount, Source};
use super::service::Service;
use super::volumes::{Backing, Volumes};
use crate::edit::Operation;
use crate::formats::images::Vendor;
use crate::kafka::{Role, Storage};
use crate::reader::Reader;
use crate::{EditKind, EditSite, Location, Message, Sourced};

/// The last names of the paths at which people mount a volume for data.
const DATA_NAMES: [&str; 7] = ["data", "datalog", "kafka", "zookeeper", "bitnami", "kafka-logs", "kraft-combined-logs"];
const METADATA_DIRECTORY: &str = "metadata.log.dir";

/// A node whose storage is to be decided.
pub(super) struct Disks<'a> {
    member: &'a Member<'a>,
    volumes: Volumes<'a>,
    directories: Vec<PathBuf>,
}

/// The changes that make a node's data persistent.
#[derive(Default)]
struct Plan<'a> {
    /// The directories that need a volume, each with the path at which it is mounted.
    mounts: Vec<(&'a Path, &'a Path)>,
    /// The settings that are to name the image's data directory.
    settings: BTreeSet<&'static str>,
}

impl<'a> Disks<'a> {
    pub fn new(member: &'a Member<'a>, editor: &'a Editor<'a>) -> Disks<'a> {
        let volumes = Volumes { service: member.service(), of_image: member.image.volumes, editor };
        Disks { member, volumes, directories: member.directories() }
    }

    pub fn is_persistent(&self) -> bool {
        self.directories.iter().all(|directory| self.backing(directory).0 == Backing::Volume)
    }

    /// The node's storage. The audience is the nodes that get volumes together.
    pub fn storage(&self, audience: Audience<'_>, reader: &mut Reader<'_>) -> Sourced<Storage> {
        let backings = self.directories.iter().map(|directory| (self.backing(directory), directory));
        let Some((backing, directory)) = backings.min_by_key(|((backing, _), _)| *backing) else {
            return self.guess();
        };
        let storage = self.volumes.storage(backing, self.member.image.owner());
        if storage.value == Storage::Persistent {
            return storage;
        }
        let plan = self.plan();
        let site = self.site(&plan, backing).edited_by(self.operations(&plan, audience).unwrap_or_default());
        reader.warnings.extend(self.volumes.service.mounts.unknown.iter().cloned());
        reader.ineffective.extend(self.unused_volumes().map(|mount| {
            let text = format!("this volume does not keep the data, which is written to {}", directory.display());
            Message::new(mount.location.clone(), text).about(Message::UNUSED_VOLUME).help(&site.template)
        }));
        storage.with_site(Some(site))
    }

    fn backing(&self, directory: &Path) -> (Backing, Option<&'a Mount>) {
        // A new container has a new host name, and so a new directory.
        if directory.to_string_lossy().ends_with("$HOSTNAME") && !self.volumes.service.has_hostname {
            return (Backing::Container, None);
        }
        self.volumes.backing(directory)
    }

    /// The volumes that are meant for data, and back none of the directories.
    fn unused_volumes(&self) -> impl Iterator<Item = &'a Mount> {
        let used: BTreeSet<&Location> =
            self.directories.iter().filter_map(|it| Some(&self.backing(it).1?.location)).collect();
        self.volumes.service.mounts.by_target.iter().filter_map(move |(target, mount)| {
            let is_for_data = DATA_NAMES.iter().any(|name| target.ends_with(name)) && !target.starts_with("/etc");
            let is_volume = matches!(mount.source, Source::Named(_) | Source::Bind(_));
            let is_unused = !target.starts_with("/var/log") && !used.contains(&mount.location);
            (is_for_data && is_volume && is_unused).then_some(mount)
        })
    }

    /// A new volume belongs to root unless the image has its directory, so Kafka's data may have to move.
    fn plan(&self) -> Plan<'_> {
        let Member { image, role, settings, .. } = self.member;
        // Without any variable, Apache's image uses a file of its own, and a first variable would switch that off.
        let points = if self.member.is_unconfigured() { &["/tmp"] } else { image.mount_points };
        let point_of = |directory: &Path| points.iter().map(Path::new).find(|point| directory.starts_with(point));
        let mut plan = Plan::default();
        for directory in self.directories.iter().filter(|it| self.backing(it).0 < Backing::Volume) {
            let point = point_of(directory).filter(|_| !directory.to_string_lossy().contains('$'));
            let mount = if point.is_some() || *role == Role::ZooKeeper || points.is_empty() {
                (directory.as_path(), point.unwrap_or(directory))
            } else {
                let is_metadata = settings.value(METADATA_DIRECTORY).is_some_and(|it| directory == Path::new(it));
                let is_log = settings.value("log.dirs").is_some_and(|it| directory == Path::new(it));
                plan.settings.extend(is_metadata.then_some(METADATA_DIRECTORY));
                plan.settings.extend((is_log || !is_metadata).then_some("log.dirs"));
                let data = Path::new(image.data_directory);
                (data, point_of(data).unwrap_or(data))
            };
            if plan.mounts.iter().all(|(_, point)| *point != mount.1) {
                plan.mounts.push(mount);
            }
        }
        plan
    }

    fn site(&self, plan: &Plan<'_>, backing: (Backing, Option<&Mount>)) -> EditSite {
        let is_missing = |(directory, _): &&(&Path, &Path)| self.backing(directory).0 < Backing::Volume;
        let points: Vec<String> = plan.mounts.iter().filter(is_missing).map(|it| it.1.display().to_string()).collect();
        let data = self.member.image.data_directory;
        let edits: Vec<_> = plan.settings.iter().filter_map(|name| self.member.settings.edit(name, data)).collect();
        if let ([], [edit]) = (&points[..], &edits[..]) {
            return EditSite::new(edit.location.clone(), edit.kind, &edit.text);
        }
        let mounts = points.iter().map(|point| format!("mount a named volume of the node's own at {point}"));
        let steps: Vec<String> = mounts.chain(edits.iter().map(|edit| format!("write `{}`", edit.text))).collect();
        let location = backing.1.map_or(&self.volumes.service.location, |mount| &mount.location);
        EditSite::new(location.clone(), EditKind::Instruction, steps.join(", and "))
    }

    fn operations(&self, plan: &Plan<'_>, audience: Audience<'_>) -> Option<Vec<Operation>> {
        let (member, Volumes { service, editor, .. }) = (self.member, self.volumes);
        let is_writable = |point: &Path| member.image.mount_points.iter().any(|it| point == Path::new(it));
        let is_known = member.has_known_image() && plan.mounts.iter().all(|(_, point)| is_writable(point));
        // Several log directories cannot become one, and a command may format the old directory.
        let data = Path::new(member.image.data_directory);
        let can_move = member.is_configured_by_variables()
            && (service.command.is_none() && service.entrypoint.is_none()
                || member.image.vendor == Vendor::Wurstmeister)
            && member.settings.value("log.dirs").is_none_or(|list| !list.contains(','))
            && self.directories.iter().all(|it| it == data || !it.starts_with(data));
        if !(is_known || member.is_unconfigured()) || !(plan.settings.is_empty() || can_move) {
            return None;
        }
        let mounts = plan.mounts.iter().map(|(directory, point)| self.volumes.persist(directory, point, audience));
        let settings = plan.settings.iter().map(|name| {
            editor.set_variable(service, &member.variable_name(name), member.image.data_directory, audience)
        });
        Some(settings.chain(mounts).collect::<Option<Vec<_>>>()?.concat())
    }

    /// The storage of an image whose directories are not known.
    fn guess(&self) -> Sourced<Storage> {
        let Service { location, .. } = self.volumes.service;
        if self.unused_volumes().next().is_some() {
            return Sourced::assumed(Storage::Persistent, "the image is not known, and the service has a volume");
        }
        let template = "mount a named volume of the node's own at the image's data directory";
        let site = EditSite::new(location.clone(), EditKind::Instruction, template);
        Sourced::assumed(Storage::Container, "the image is not known, and the service has no volume")
            .with_site(Some(site))
    }
}
