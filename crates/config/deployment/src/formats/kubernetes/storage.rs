//! Decides whether the data of a node outlives its pod, and how to move it to a claim.

use std::path::{Path, PathBuf};

use super::Remarks;
use super::files::Mount;
use super::objects::{items_at, text_at};
use super::workload::{Container, Process};
use crate::edit::Operation;
use crate::formats::kubernetes_values::instruction;
use crate::kafka::Storage;
use crate::shell::text::UNKNOWN;
use crate::syntax::yaml::Node;
use crate::{EditSite, Message, Origin, Sourced};

/// The name of a claim that an edit adds.
const NEW_CLAIM: &str = "broker-data";
/// The kinds of volumes that are deleted with their pod.
const TRANSIENT: [&str; 6] = ["emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"];

/// A pod whose storage is to be decided.
pub(super) struct Disks<'a> {
    pub container: &'a Container<'a>,
    pub process: &'a Process,
    /// The directories that receive the data; empty if they are not known.
    pub directories: Vec<PathBuf>,
    /// Whether the server runs as a user who cannot write to a new volume without an `fsGroup`.
    pub needs_group: bool,
}

impl Disks<'_> {
    pub fn storage(&self, remarks: &mut Remarks) -> Result<Sourced<Storage>, Message> {
        let location = &self.container.node.location;
        if self.directories.iter().any(|it| it.iter().nth(1).is_some_and(|top| top.to_string_lossy().contains(UNKNOWN)))
        {
            return Err(Message::new(location.clone(), "the directory of its data is known only in the running pod"));
        }
        let weakest = self.directories.iter().min_by_key(|it| (self.mount(it).is_some(), self.is_kept(it)));
        let Some(directory) = weakest else { return Ok(self.guess()) };
        let mount = self.mount(directory);
        let volume = mount.and_then(|mount| self.volume(mount));
        let line = volume.or(mount.map(|mount| &mount.node)).map_or(location, |node| &node.location);
        let origin = Origin::Line(line.clone());
        if !self.is_kept(directory) {
            let site = self.site(directory);
            // Kubernetes restarts a process in a new container.
            if mount.is_none() {
                let text = format!(
                    "no volume covers {}, so a crash loses the data too; only its loss with the pod is simulated",
                    shown(directory)
                );
                remarks.warnings.push(Message::new(location.clone(), text).help(&site.template));
            }
            let is_used = |mount: &&Mount| self.directories.iter().any(|it| it.starts_with(&mount.target));
            for mount in self.process.files.mounts().filter(|it| self.is_claim(it) && !is_used(it)) {
                let text = format!("this volume does not keep the data, which is written to {}", shown(directory));
                remarks.ineffective.push(
                    Message::new(mount.node.location.clone(), text).about(Message::UNUSED_VOLUME).help(&site.template),
                );
            }
            return Ok(Sourced { value: Storage::Pod, origin, site: Some(site) });
        }
        let is_pinned = self.container.pod.get("nodeName").is_some()
            || self.container.pod.path(&["nodeSelector", "kubernetes.io/hostname"]).is_some();
        if volume.is_some_and(|volume| volume.get("hostPath").is_some()) && !is_pinned {
            let text = "a hostPath keeps the data only if the pod returns to the same machine, which is assumed";
            remarks.warnings.push(Message::new(line.clone(), text).help("use a claim for each pod"));
        }
        Ok(Sourced { value: Storage::Persistent, origin, site: None })
    }

    /// The size that the claim with the data requests, if one claim has all of it.
    pub fn size(&self) -> Option<Sourced<u64>> {
        let claim_of = |directory: &PathBuf| text_at(&self.mount(directory)?.node, &["name"]);
        let name = claim_of(self.directories.first()?)?;
        if self.directories.iter().any(|directory| claim_of(directory) != Some(name)) {
            return None;
        }
        let templates = items_at(self.container.workload.node, &["spec", "volumeClaimTemplates"]);
        let template = templates.iter().find(|template| text_at(template, &["metadata", "name"]) == Some(name))?;
        crate::formats::kubernetes_values::quantity(template.path(&["spec", "resources", "requests", "storage"])?)
    }

    /// The places of the data on volumes that all pods of the workload share.
    pub fn shared_places(&self) -> Vec<PathBuf> {
        let is_shared = |directory: &&PathBuf| {
            let volume = self.mount(directory).and_then(|mount| self.volume(mount));
            volume.is_some_and(|it| it.get("persistentVolumeClaim").is_some() || it.get("nfs").is_some())
        };
        let places = self.directories.iter().filter(is_shared).map(|it| self.process.files.key(&it.to_string_lossy()));
        places.filter(|place| !place.to_string_lossy().contains(UNKNOWN)).collect()
    }

    fn mount(&self, directory: &Path) -> Option<&Mount> {
        self.process.files.covering(directory)
    }

    fn claims(&self) -> impl Iterator<Item = &str> {
        let templates = items_at(self.container.workload.node, &["spec", "volumeClaimTemplates"]);
        templates.iter().filter_map(|template| text_at(template, &["metadata", "name"]))
    }

    /// The item of `volumes` behind a mount. A template of claims with the same name replaces it.
    fn volume(&self, mount: &Mount) -> Option<&Node> {
        let name = text_at(&mount.node, &["name"]).filter(|name| self.claims().all(|claim| claim != *name))?;
        items_at(self.container.pod, &["volumes"]).iter().find(|volume| text_at(volume, &["name"]) == Some(name))
    }

    fn is_claim(&self, mount: &Mount) -> bool {
        self.claims().any(|claim| Some(claim) == text_at(&mount.node, &["name"]))
            || self.volume(mount).is_some_and(|volume| volume.get("persistentVolumeClaim").is_some())
    }

    /// A volume without a kind is an `emptyDir`.
    fn is_persistent(&self, mount: &Mount) -> bool {
        let is_lasting =
            |volume: &Node| volume.entries().len() > 1 && TRANSIENT.iter().all(|it| volume.get(it).is_none());
        self.is_claim(mount) || self.volume(mount).is_some_and(is_lasting)
    }

    /// Whether a pod's replacement has another name or address, and so another directory.
    fn is_renamed(&self, directory: &Path) -> bool {
        let name = &self.process.pod_name;
        let place = self.process.files.key(&directory.to_string_lossy()).to_string_lossy().into_owned();
        name.contains(UNKNOWN) && place.contains(name) || place.ends_with(&format!("@{UNKNOWN}"))
    }

    /// Whether a directory outlives the pod.
    fn is_kept(&self, directory: &Path) -> bool {
        self.mount(directory).is_some_and(|mount| self.is_persistent(mount)) && !self.is_renamed(directory)
    }

    fn site(&self, directory: &Path) -> EditSite {
        let Container { workload, node, pod, .. } = self.container;
        let place = shown(&self.shared_part(directory));
        if !self.container.is_stateful() {
            let reason = if self.is_renamed(directory) { ", whose pods keep their names," } else { "" };
            return instruction(
                &workload.location,
                format!("run a StatefulSet{reason} with a claim that is mounted at {place}"),
            );
        }
        if self.is_renamed(directory) {
            return instruction(&node.location, format!("name the node after its pod, and mount a claim at {place}"));
        }
        let lost = self.directories.iter().filter(|it| !self.is_kept(it));
        let steps: Option<Vec<Vec<Operation>>> = lost.map(|directory| self.move_to_claim(directory)).collect();
        let mut operations = steps.filter(|_| !node.is_shared).unwrap_or_default().concat();
        if self.needs_group && !operations.is_empty() && pod.path(&["securityContext", "fsGroup"]).is_none() {
            operations.push(Operation::set(pod, &["securityContext", "fsGroup"], "1000"));
        }
        let template = format!("mount a claim of `volumeClaimTemplates` at {place}");
        instruction(&node.location, template).edited_by(operations)
    }

    /// The beginning of a directory that is the same in every pod.
    fn shared_part(&self, directory: &Path) -> PathBuf {
        let is_own = |name: &str| name.contains(UNKNOWN) || name.contains(&self.process.pod_name);
        directory.iter().take_while(|name| !is_own(&name.to_string_lossy())).collect()
    }

    /// The data goes to a subdirectory of the claim, because Kafka refuses the `lost+found` of a new file system.
    fn move_to_claim(&self, directory: &Path) -> Option<Vec<Operation>> {
        let Container { workload, node, pod, .. } = self.container;
        let add_claim = |name: &str| {
            let request = r#""accessModes": [ReadWriteOnce], "resources": {"requests": {"storage": 10Gi}}"#;
            let template = format!(r#"{{"metadata": {{"name": {name}}}, "spec": {{{request}}}}}"#);
            is_plain(name).then(|| Operation::append(workload.node, &["spec", "volumeClaimTemplates"], &template))
        };
        let Some(mount) = self.mount(directory) else {
            // A mount above the data's own directory could hide files of the image.
            let is_for_data = |it: &PathBuf| {
                it == directory || it == Path::new("/kafka") || ["data", "mnesia"].iter().any(|name| it.ends_with(name))
            };
            let target = Some(self.shared_part(directory)).filter(is_for_data)?;
            let (target, name) =
                (target.to_str().filter(|it| is_plain(it))?, self.claims().next().unwrap_or(NEW_CLAIM));
            let below = target.trim_start_matches('/').replace('/', "-");
            let item = format!(r#"{{"name": {name}, "mountPath": {target}, "subPath": {below}}}"#);
            let claim = add_claim(name).map(|add| self.claims().next().is_none().then_some(add))?;
            return Some(claim.into_iter().chain([Operation::append(node, &["volumeMounts"], &item)]).collect());
        };
        let (name, volume) = (text_at(&mount.node, &["name"])?, self.volume(mount).filter(|it| !it.is_shared)?);
        volume.get("emptyDir")?;
        let mut operations = vec![Operation::remove(volume, &[]), add_claim(name)?];
        if mount.target == directory && ["subPath", "subPathExpr"].iter().all(|key| mount.node.get(key).is_none()) {
            let containers = items_at(pod, &["initContainers"]).iter().chain(items_at(pod, &["containers"]));
            let mounts = containers.flat_map(|container| items_at(container, &["volumeMounts"]));
            for other in mounts.filter(|it| text_at(it, &["name"]) == Some(name)) {
                other.get("subPath").is_none().then_some(())?;
                operations.push(Operation::set_unshared(other, &["subPath"], "data")?);
            }
        }
        Some(operations)
    }

    /// The storage of an image whose directories are not known.
    fn guess(&self) -> Sourced<Storage> {
        if self.process.files.mounts().any(|mount| self.is_persistent(mount)) {
            return Sourced::assumed(Storage::Persistent, "the image is not known, and the pod has a lasting volume");
        }
        let site =
            instruction(&self.container.node.location, "mount a claim of the pod's own at the image's data directory");
        Sourced::assumed(Storage::Pod, "the image is not known, and the pod has no lasting volume")
            .with_site(Some(site))
    }
}

/// Whether a name or a path needs no quotes.
fn is_plain(text: &str) -> bool {
    text.chars().all(|it| it.is_ascii_alphanumeric() || "/._-".contains(it))
}

fn shown(directory: &Path) -> String {
    directory.to_string_lossy().replace(UNKNOWN, "*").escape_debug().to_string()
}
