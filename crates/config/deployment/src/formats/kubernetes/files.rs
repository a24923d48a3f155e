//! The files that a container sees: those of its ConfigMaps, and those that the pod's scripts write.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::Budget;
use super::environment::{Environment, MISSING_HELP, data, resolve};
use super::objects::{items_at, text_at};
use super::workload::Container;
use crate::Message;
use crate::shell::Files;
use crate::shell::text::{Source, Text, UNKNOWN};
use crate::syntax::yaml::Node;

const VOLUMES: &str = "volumes";
const OWN_FILES: &str = "container";

enum Content {
    Scalar(Node, Rc<Source>),
    Text(Text),
}

/// An item of `volumeMounts`.
pub(super) struct Mount {
    pub target: PathBuf,
    pub node: Node,
    key: PathBuf,
}

/// The key of a file is its path below `volumes/NAME`, or below `container` if no volume covers it.
#[derive(Default)]
pub(super) struct FileSystem {
    contents: BTreeMap<PathBuf, Content>,
    /// The directories whose content is not known, with the reason.
    unknown: BTreeMap<PathBuf, Message>,
    mounts: BTreeMap<PathBuf, Mount>,
    directory: PathBuf,
    /// Whether the image's sample `config/server.properties` is that of KRaft.
    pub has_kraft_sample: bool,
}

impl FileSystem {
    /// The volumes of a pod that starts for the first time.
    pub fn new(container: &Container<'_>) -> Result<FileSystem, Message> {
        let mut files = FileSystem::default();
        for volume in items_at(container.pod, &["volumes"]) {
            let root = Path::new(VOLUMES).join(text_at(volume, &["name"]).unwrap_or_default());
            for source in std::iter::once(volume).chain(items_at(volume, &["projected", "sources"])) {
                container.budget.spend(1)?;
                for (kind, key) in [("ConfigMap", "configMap"), ("Secret", "secret")] {
                    source.get(key).map(|it| files.add_object(&root, kind, it, container)).transpose()?;
                }
            }
        }
        Ok(files)
    }

    fn add_object<'a>(
        &mut self,
        root: &Path,
        kind: &'static str,
        reference: &'a Node,
        container: &Container<'a>,
    ) -> Result<(), Message> {
        let items = items_at(reference, &["items"]).iter();
        let paths: BTreeMap<&str, &str> =
            items.filter_map(|it| text_at(it, &["key"]).zip(text_at(it, &["path"]))).collect();
        let object = match resolve(kind, reference, container)? {
            Ok(object) => object,
            Err(missing) => {
                let missing = if kind == "Secret" { missing } else { missing.help(MISSING_HELP) };
                let own = if paths.is_empty() { vec![""] } else { paths.into_values().collect() };
                self.unknown.extend(own.into_iter().map(|path| (root.join(path), missing.clone())));
                return Ok(());
            }
        };
        for entry in data(object) {
            container.budget.spend(50 + entry.key.len())?;
            let Some(path) = paths.get(&*entry.key).copied().or(paths.is_empty().then_some(&entry.key)) else {
                continue;
            };
            let content = if kind == "Secret" {
                let text = format!("`{}` is in {}, and Secrets are not read", path.escape_debug(), object.title());
                Content::Text(Text::unread(Message::new(entry.location.clone(), text)))
            } else {
                Content::Scalar(entry.node.clone(), object.source.clone())
            };
            self.contents.insert(root.join(path), content);
        }
        Ok(())
    }

    /// Starts another container of the pod.
    pub fn enter(
        &mut self,
        container: &Container<'_>,
        environment: &Environment,
        has_kraft_sample: bool,
    ) -> Result<(), Message> {
        container.budget.spend(1 + self.contents.len())?;
        self.contents.retain(|key, _| key.starts_with(VOLUMES));
        self.unknown.retain(|key, _| key.starts_with(VOLUMES));
        self.mounts.clear();
        self.has_kraft_sample = has_kraft_sample;
        self.directory = text_at(container.node, &["workingDir"]).map_or(format!("/{UNKNOWN}").into(), PathBuf::from);
        for node in items_at(container.node, &["volumeMounts"]) {
            let Some((name, target)) = text_at(node, &["name"]).zip(text_at(node, &["mountPath"])) else { continue };
            container.budget.spend(50 + target.len())?;
            let expression = node.get("subPathExpr").map(|it| environment.expand(it, container)).transpose()?;
            let below = expression.as_ref().map(Text::as_str).or(text_at(node, &["subPath"])).unwrap_or_default();
            let (target, key) = (self.absolute(target), Path::new(VOLUMES).join(name).join(below));
            self.mounts.insert(target.clone(), Mount { target, node: node.clone(), key });
        }
        Ok(())
    }

    /// A path from the root, without `.` and `..`. One that is too long for Linux is unknown.
    pub fn absolute(&self, path: &str) -> PathBuf {
        let absolute = path_clean::clean(Path::new("/").join(&self.directory).join(path));
        if absolute.as_os_str().len() > 4096 { format!("/{UNKNOWN}").into() } else { absolute }
    }

    pub fn mounts(&self) -> impl Iterator<Item = &Mount> {
        self.mounts.values()
    }

    /// The innermost mount that has a path from the root.
    pub fn covering(&self, path: &Path) -> Option<&Mount> {
        path.ancestors().find_map(|ancestor| self.mounts.get(ancestor))
    }

    pub fn key(&self, path: &str) -> PathBuf {
        let path = self.absolute(path);
        let (root, target) =
            self.covering(&path).map_or((Path::new(OWN_FILES), Path::new("/")), |it| (&it.key, &it.target));
        root.join(path.strip_prefix(target).unwrap_or(&path))
    }

    fn reason_unknown(&self, key: &Path) -> Option<&Message> {
        key.ancestors().find_map(|ancestor| self.unknown.get(ancestor))
    }

    /// The content of a file, unless it is missing or the image's own.
    pub fn read(&self, path: &str, budget: &Budget) -> Result<Option<Text>, Message> {
        let key = self.key(path);
        let text = match self.contents.get(&key) {
            Some(Content::Scalar(node, source)) => Some(Text::of_scalar(node, source)),
            Some(Content::Text(text)) => Some(text.clone()),
            None => self.reason_unknown(&key).cloned().map(Text::unread),
        };
        budget.spend(text.as_ref().map_or(0, |text| text.as_str().len() + 100 * text.gaps.len()))?;
        Ok(text)
    }

    /// The paths of the known files at or below a path, in sorted order.
    pub fn list(&self, path: &str, budget: &Budget) -> Result<Vec<String>, Message> {
        let directory = self.absolute(path);
        let inner = self.mounts().filter(|it| it.target.starts_with(&directory)).map(|it| (it.key.clone(), &it.target));
        let mut paths = Vec::new();
        for (root, target) in inner.chain([(self.key(path), &directory)]) {
            for below in self.contents.range(root.clone()..).map_while(|(key, _)| key.strip_prefix(&root).ok()) {
                budget.spend(50 + target.as_os_str().len() + below.as_os_str().len())?;
                paths.push(self.absolute(&target.join(below).to_string_lossy()).to_string_lossy().into_owned());
            }
        }
        budget.spend(self.mounts.len())?;
        paths.sort();
        paths.dedup();
        Ok(paths)
    }
}

impl Files for FileSystem {
    fn script(&mut self, path: &str, budget: &Budget) -> Result<Option<Text>, Message> {
        self.read(path, budget)
    }

    fn content(&self, path: &str, budget: &Budget) -> Result<Option<Text>, Message> {
        Ok(self.read(path, budget)?.or_else(|| super::samples::file(path, self.has_kraft_sample)))
    }

    fn exists(&self, path: &str) -> Option<bool> {
        let key = self.key(path);
        let is_known = key.starts_with(VOLUMES) && !path.contains(UNKNOWN) && self.reason_unknown(&key).is_none();
        self.contents.contains_key(&key).then_some(true).or(is_known.then_some(false))
    }

    fn change_directory(&mut self, path: &str) {
        self.directory = self.absolute(path);
    }

    fn write(&mut self, path: &str, text: Text) {
        if !path.starts_with("/dev/") {
            self.contents.insert(self.key(path), Content::Text(text));
        }
    }

    fn remove(&mut self, path: &str) {
        self.contents.remove(&self.key(path));
    }

    fn copies(&mut self, source: &str, target: &str, budget: &Budget) -> Result<Vec<(String, String)>, Message> {
        let (parent, name) = source.trim_end_matches('/').rsplit_once('/').unwrap_or((".", source));
        let is_mount = self.mounts.contains_key(&self.absolute(target)) && self.exists(target) != Some(true);
        let has_extension = |path: &str| Path::new(path).extension().is_some();
        let is_into = target.ends_with('/') || is_mount || has_extension(source) && !has_extension(target);
        let (root, ending, to) = match name.split_once('*') {
            Some((_, ending)) => (parent, ending, target.to_owned()),
            None => (source, "", if is_into { format!("{target}/{name}") } else { target.to_owned() }),
        };
        if let Some(reason) = self.reason_unknown(&self.key(root)).cloned() {
            self.unknown.insert(self.key(&to), reason);
        }
        let paths = self.list(root, budget)?;
        if paths.is_empty() && has_extension(source) && !name.contains('*') {
            return Ok(vec![(source.to_owned(), to)]);
        }
        let length = self.absolute(root).as_os_str().len();
        let copy = |path: String| (path.clone(), format!("{to}/{}", path.get(length..).unwrap_or_default()));
        Ok(paths.into_iter().filter(|path| path.ends_with(ending)).map(copy).collect())
    }
}
