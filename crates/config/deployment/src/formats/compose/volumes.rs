//! Decides whether a directory of a container outlives it, for any broker.

use std::path::Path;

use super::editor::{Audience, Editor};
use super::mounts::{Mount, Source};
use super::service::Service;
use crate::edit::Operation;
use crate::kafka::Storage;
use crate::{Origin, Sourced};

/// The kind of file system that a directory is on, from the least durable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Backing {
    Memory,
    Container,
    AnonymousVolume,
    Volume,
}

/// The file systems of a container.
#[derive(Clone, Copy)]
pub(super) struct Volumes<'a> {
    pub service: &'a Service,
    /// The anonymous volumes that the image declares.
    pub of_image: &'a [&'a str],
    pub editor: &'a Editor<'a>,
}

impl<'a> Volumes<'a> {
    /// The file system of a directory, and the line that mounts it.
    pub fn backing(self, directory: &Path) -> (Backing, Option<&'a Mount>) {
        let covering = self.service.mounts.covering(directory);
        // A volume that the image declares hides a mount of a directory above it.
        let is_innermost = |volume: &&str| {
            directory.starts_with(volume) && covering.is_none_or(|(target, _)| !target.starts_with(volume))
        };
        if self.of_image.iter().any(is_innermost) {
            return (Backing::AnonymousVolume, None);
        }
        let Some((_, mount)) = covering else { return (Backing::Container, None) };
        let backing = match &mount.source {
            Source::Memory => Backing::Memory,
            Source::Named(name) if self.editor.project.memory_volumes.contains(name) => Backing::Memory,
            Source::Anonymous => Backing::AnonymousVolume,
            Source::Named(_) | Source::Bind(_) => Backing::Volume,
        };
        (backing, Some(mount))
    }

    /// The storage that a result of [`Volumes::backing`] means. `owner` names the image.
    pub fn storage(self, (backing, mount): (Backing, Option<&Mount>), owner: String) -> Sourced<Storage> {
        let value = match backing {
            Backing::Memory => Storage::Memory,
            Backing::Container => Storage::Container,
            Backing::AnonymousVolume => Storage::AnonymousVolume,
            Backing::Volume => Storage::Persistent,
        };
        let origin = match (mount, backing) {
            (Some(mount), _) => Origin::Line(mount.location.clone()),
            (None, Backing::AnonymousVolume) => Origin::Default(owner),
            (None, _) => Origin::Line(self.service.location.clone()),
        };
        Sourced { value, origin, site: None }
    }

    /// The operations that put a directory on a volume of the service's own, which a new one is mounted at `point` for.
    pub fn persist(self, directory: &Path, point: &Path, audience: Audience<'_>) -> Option<Vec<Operation>> {
        match self.backing(directory) {
            (Backing::Volume, Some(mount)) => {
                let has_source =
                    |other: &&&Service| other.mounts.by_target.values().any(|it| it.source == mount.source);
                (audience.iter().filter(has_source).count() <= 1).then(Vec::new)
            }
            _ => {
                let inner = self.service.mounts.covering(directory).map(|(target, _)| target);
                let is_hidden = inner.is_some_and(|target| target != point && target.starts_with(point));
                self.editor.mount_volume(self.service, point, audience).filter(|_| !is_hidden)
            }
        }
    }
}
