//! Finds the file on this machine that a container would have at a path, through its bind mounts and its Dockerfile.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::dockerfile::{self, Copy, Stage};
use crate::application::{EntryKind, Machine};
use crate::formats::compose::mounts::Source;
use crate::formats::compose::project::Context;
use crate::formats::compose::service::Service;
use crate::paths::join;
use crate::syntax::yaml::Node;

/// The maximum number of `COPY` sources that one search follows, since stages can refer to each other many times.
const MAX_STEPS: usize = 2000;

/// The files of a service's container.
pub(super) struct FileSystem<'a> {
    pub machine: &'a dyn Machine,
    /// Whether the service has `build`.
    pub is_built: bool,
    /// The reason why the Dockerfile was not read.
    pub problem: Option<String>,
    /// The stage that runs; empty without a Dockerfile.
    pub image: Stage,
    /// The service's image, or the base of the one that is built.
    pub base_image: String,
    /// The working directory in the container.
    pub workdir: PathBuf,
    /// The build's context, or else the current folder.
    context: PathBuf,
    stages: Vec<Stage>,
    /// The bind mounts as target and source, from the outermost.
    binds: Vec<(PathBuf, PathBuf)>,
    steps: Cell<usize>,
}

impl<'a> FileSystem<'a> {
    pub fn of(service: &Service, machine: &'a dyn Machine) -> FileSystem<'a> {
        let builds: Vec<(&Node, &Context)> = service.attributes("build").collect();
        let field =
            |key: &str| builds.iter().rev().find_map(|(node, context)| Some(context.text(node.get(key)?)?.value));
        let context = builds.iter().rev().find_map(|(node, context)| {
            Some(join(&context.folder, context.text(node.get("context").unwrap_or(node))?.value))
        });
        let context = context.or_else(|| Some(builds.first()?.1.folder.clone())).unwrap_or_default();
        let path = join(&context, field("dockerfile").as_deref().unwrap_or("Dockerfile"));
        let read = |text: Option<String>| {
            let text = text.ok_or_else(|| format!("{} does not exist", path.display()))?;
            let stages = dockerfile::parse(&text, &builds.iter().flat_map(build_arguments).collect());
            stages.map_err(|problem| format!("{} {problem}", path.display()))
        };
        let (stages, problem) = match field("dockerfile_inline").map_or_else(|| machine.read(&path), |it| Ok(Some(it)))
        {
            _ if builds.is_empty() => (Vec::new(), None),
            text => text.and_then(read).map_or_else(|problem| (Vec::new(), Some(problem)), |stages| (stages, None)),
        };
        let target = field("target").map(|name| name.to_lowercase());
        let image = stages.iter().rfind(|stage| target.as_ref().is_none_or(|name| stage.name == *name));
        let image = image.cloned().unwrap_or_default();
        let named = service.image.as_ref().filter(|_| builds.is_empty()).map(|image| image.value.trim().to_owned());
        let workdir = service.attribute("working_dir").map_or(image.workdir.clone(), |it| it.value.into());
        let binds = service.mounts.by_target.iter().filter_map(|(target, mount)| match &mount.source {
            Source::Bind(source) => Some((target.clone(), source.clone())),
            _ => None,
        });
        FileSystem {
            machine,
            is_built: !builds.is_empty(),
            problem,
            base_image: named.unwrap_or_else(|| image.base.clone()),
            image,
            workdir: join(Path::new("/"), workdir),
            context,
            stages,
            binds: binds.collect(),
            steps: Cell::new(0),
        }
    }

    /// The folder that stands for the working directory, if a mount or a `COPY` provides it.
    pub fn mapped_workdir(&self) -> Option<PathBuf> {
        self.find(&self.workdir, &|kind| kind == EntryKind::Folder)
    }

    /// The folder in which the service's command runs.
    pub fn dir(&self) -> PathBuf {
        self.mapped_workdir().unwrap_or_else(|| self.context.clone())
    }

    /// The file or folder at a path of the container, as the command sees it from [`FileSystem::dir`].
    pub fn locate(&self, path: &str) -> Option<String> {
        let (found, dir) = (self.find(&join(&self.workdir, path), &|_| true)?, self.dir());
        let relative = pathdiff::diff_paths(found, dir)?;
        let text = relative.components().collect::<PathBuf>().display().to_string();
        Some(if text.is_empty() { ".".to_owned() } else { text })
    }

    /// Whether an absolute path is in a folder that the project gives the container.
    pub fn is_of_project(&self, path: &str) -> bool {
        let targets = self.binds.iter().map(|(target, _)| target).chain(self.image.copies.iter().map(|it| &it.target));
        let mut folders = targets.chain([&self.workdir]).filter(|folder| folder.parent().is_some());
        folders.any(|folder| Path::new(path).starts_with(folder))
    }

    /// The files in a folder of the container, sorted by their names there.
    pub fn files_in(&self, folder: &Path) -> Vec<(String, PathBuf)> {
        let copies = self.image.copies.iter().map(|copy| (copy.target.clone(), self.in_context(&copy.source)));
        let mut names = BTreeSet::new();
        for (target, source) in self.binds.iter().cloned().chain(copies) {
            if target == folder {
                names.extend(self.machine.list(&source));
                names.extend(self.expand(&source).iter().filter_map(|path| name_of(path)));
            } else if target.parent() == Some(folder) {
                names.extend(name_of(&target));
            }
        }
        let file =
            |name: String| Some((name.clone(), self.find(&folder.join(name), &|kind| kind != EntryKind::Folder)?));
        names.into_iter().filter_map(file).collect()
    }

    /// A mount hides the image's files.
    fn find(&self, path: &Path, accepts: &dyn Fn(EntryKind) -> bool) -> Option<PathBuf> {
        self.steps.set(0);
        match self.binds.iter().rev().find_map(|(target, source)| Some(join(source, path.strip_prefix(target).ok()?))) {
            Some(found) => self.machine.entry(&found).filter(|kind| accepts(*kind)).map(|_| found),
            None => self.find_in(&self.image, path, accepts),
        }
    }

    /// A file that a stage builds is found if the same build has run on this machine.
    fn find_in(&self, stage: &Stage, path: &Path, accepts: &dyn Fn(EntryKind) -> bool) -> Option<PathBuf> {
        stage.copies.iter().rev().find_map(|Copy { stage, source, target }| {
            let rest = path.strip_prefix(target).ok()?;
            self.steps.set(self.steps.get() + 1);
            // The source is either a folder whose content is copied, or a file that keeps its name.
            let names_file = rest.iter().count() == 1
                && name_of(source).is_some_and(|it| matches(&it, &name_of(rest).unwrap_or_default()));
            let candidates = [Some(join(source, rest)), names_file.then(|| source.with_file_name(rest))];
            candidates.into_iter().flatten().find_map(|candidate| match stage {
                _ if self.steps.get() > MAX_STEPS => None,
                Some(index) => self.find_in(&self.stages[*index], &candidate, accepts),
                None => match &self.expand(&self.in_context(&candidate))[..] {
                    [only] if self.machine.entry(only).is_some_and(accepts) => Some(only.clone()),
                    _ => None,
                },
            })
        })
    }

    fn in_context(&self, source: &Path) -> PathBuf {
        join(&self.context, source.strip_prefix("/").unwrap_or(source))
    }

    /// The paths that match a path whose last part may have `*`.
    fn expand(&self, path: &Path) -> Vec<PathBuf> {
        let Some((folder, pattern)) = path.parent().zip(name_of(path)).filter(|(_, name)| name.contains('*')) else {
            return vec![path.to_owned()];
        };
        self.machine.list(folder).iter().filter(|name| matches(&pattern, name)).map(|name| folder.join(name)).collect()
    }
}

fn name_of(path: &Path) -> Option<String> {
    path.file_name().map(|name| name.display().to_string())
}

/// Whether a name matches a pattern in which `*` is any text.
fn matches(pattern: &str, name: &str) -> bool {
    let expression = pattern.split('*').map(regex_lite::escape).collect::<Vec<_>>().join(".*");
    regex_lite::Regex::new(&format!("^{expression}$")).is_ok_and(|regex| regex.is_match(name))
}

/// The `args` of a `build`, as a map or a list.
fn build_arguments((build, context): &(&Node, &Context)) -> Vec<(String, String)> {
    let Some(arguments) = build.get("args") else { return Vec::new() };
    let entries = arguments.entries().iter().filter_map(|it| Some((it.key.to_string(), context.text(&it.node)?.value)));
    let items = arguments.items().iter().filter_map(|item| {
        context.text(item)?.value.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()))
    });
    entries.chain(items).collect()
}
