//! Reads the `volumes`, `tmpfs`, `configs` and `secrets` of a service.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::project::{Context, one_or_many};
use super::variables::UNKNOWN;
use crate::paths::join;
use crate::syntax::yaml::Node;
use crate::{Location, Message};

/// The mounts of a container.
#[derive(Default)]
pub(super) struct Mounts {
    /// The mounts by their path in the container.
    pub by_target: BTreeMap<PathBuf, Mount>,
    /// The lines that mount something at a path that is not known.
    pub unknown: Vec<Message>,
}

pub(super) struct Mount {
    pub source: Source,
    pub location: Location,
    /// The attribute of the service that declares the mount.
    pub attribute: String,
    pub item: Node,
    /// The text of a config or a secret that has no file.
    pub content: Option<String>,
}

#[derive(PartialEq)]
pub(super) enum Source {
    Named(String),
    /// A file or folder of the host.
    Bind(PathBuf),
    Anonymous,
    Memory,
}

impl Mounts {
    /// Adds the mounts of an attribute. A mount replaces an earlier one with the same target.
    pub fn merge(&mut self, attribute: &str, node: &Node, context: &Context) {
        for item in one_or_many(node) {
            let location = item.location.clone();
            match parse(attribute, item, context).filter(|(_, target)| !target.contains(UNKNOWN)) {
                Some((source, target)) => {
                    let name = context.text(item.get("source").unwrap_or(item));
                    let content = name.and_then(|name| context.content_of(attribute, &name.value));
                    let mount =
                        Mount { content, source, location, attribute: attribute.to_owned(), item: item.clone() };
                    self.by_target.insert(join(Path::new("/"), target), mount);
                }
                None => {
                    let help = "write the mount as SOURCE:TARGET under `volumes`, and pass its variables with --var";
                    self.unknown.push(Message::new(location, "the target of this mount is not known").help(help));
                }
            }
        }
    }

    /// Removes the mounts of an attribute.
    pub fn reset(&mut self, attribute: &str) {
        self.by_target.retain(|_, mount| mount.attribute != attribute);
    }

    /// The innermost mount that contains a path, with its target.
    pub fn covering<'a>(&self, path: &'a Path) -> Option<(&'a Path, &Mount)> {
        path.ancestors().find_map(|target| Some((target, self.by_target.get(target)?)))
    }

    /// The path on the host of a file in the container, and the mount that provides it. The working directory is not
    /// known, so a relative path matches the end of a target.
    pub fn host_file(&self, file: &str) -> Option<(PathBuf, HostMount)> {
        let file = join(Path::new(""), file);
        let by_suffix = || self.by_target.keys().find(|target| file.is_relative() && target.ends_with(&file));
        let file = by_suffix().unwrap_or(&file);
        let (target, mount) = self.covering(file)?;
        let Source::Bind(source) = &mount.source else { return None };
        let host_mount = HostMount {
            location: mount.location.clone(),
            is_file: target == file,
            is_parent: file.parent() == Some(target),
        };
        Some((join(source, file.strip_prefix(target).ok()?), host_mount))
    }
}

/// The bind mount through which a container may see a file.
pub(super) struct HostMount {
    pub location: Location,
    /// Whether the file itself is mounted.
    pub is_file: bool,
    /// Whether the folder that directly contains the file is mounted.
    pub is_parent: bool,
}

fn parse(attribute: &str, item: &Node, context: &Context) -> Option<(Source, String)> {
    let field = |key| Some(context.text(item.get(key)?)?.value);
    let source = |name: &str| match name {
        "" => Source::Anonymous,
        _ if name.starts_with(['.', '~', UNKNOWN]) || name.contains(['/', '\\']) => {
            // `${PWD}` is the usual way to write the project's folder.
            let relative = name.strip_prefix(UNKNOWN).map_or(name, |rest| rest.trim_start_matches('/'));
            Source::Bind(join(&context.folder, relative))
        }
        _ => Source::Named(name.to_owned()),
    };
    match (attribute, context.text(item).map(|text| text.value)) {
        ("volumes_from", _) => None,
        ("tmpfs", short) => Some((Source::Memory, short?.split(':').next()?.to_owned())),
        ("configs" | "secrets", short) => {
            let name = short.or_else(|| field("source"))?;
            let file = context.declared(&[attribute, &name, "file"]).map_or(UNKNOWN.to_string(), |file| file.value);
            let target = Path::new(if attribute == "secrets" { "/run/secrets" } else { "/" })
                .join(field("target").unwrap_or(name));
            Some((Source::Bind(join(&context.folder, file)), target.display().to_string()))
        }
        (_, Some(short)) => match short.rsplit_once(":/") {
            Some((name, target)) => Some((source(name), target.split(':').next()?.to_owned())),
            None => Some((Source::Anonymous, short.split(':').next().filter(|it| it.starts_with('/'))?.to_owned())),
        },
        (_, None) => {
            let name = field("source").unwrap_or_default();
            let source = match field("type").as_deref() {
                Some("tmpfs") => Source::Memory,
                Some("image") => Source::Anonymous,
                Some("bind") => Source::Bind(join(&context.folder, name)),
                _ => source(&name),
            };
            Some((source, field("target")?))
        }
    }
}
