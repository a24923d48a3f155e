//! Creates a JVM's archive of the classes that a broker loads (AppCDS), which halves the time of each start.
//!
//! A short simulation lists the classes, so the list and with it every later run are the same each time.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use harness::context::Observer;
use harness::context::RunContext;
use host::{Framing, Host, LocalBoxFuture};
use plan::Plan;
use program_harness::original::{CachedFolder, Launch, Original, Probe, folder_of};
use sorted::Set;
use trace::{EventId, Name};

use super::{OPTIONS, class_path, installed_version, run_tool};
use crate::{NewOriginal, Train};

/// The oldest Java whose archives have the classes of lambda expressions.
const OLDEST_JAVA: u32 = 17;
/// The file in a node's working folder to which its JVM writes the classes that it loads.
const CLASS_LIST: &str = "classes.txt";
const ARCHIVE: &str = "classes.jsa";

/// The archive of one class path. The default is none.
#[derive(Clone, Default)]
pub struct ClassArchive(Option<CachedFolder>);

impl ClassArchive {
    /// Returns the archive for a class path that begins with `jars`, from the cache if it is there. Otherwise the plan
    /// `training` runs on `new`, whose commands must begin with `java`.
    ///
    /// # Errors
    /// If the training or the JVM fails.
    pub fn get(jars: &[PathBuf], training: &Plan, new: NewOriginal, train: Train<'_>) -> Result<ClassArchive, String> {
        if installed_version().is_none_or(|version| version < OLDEST_JAVA) {
            return Ok(ClassArchive(None));
        }
        let key = format!("class archive {} {}", cache_key(jars), training.to_toml());
        let build = |folder: &Path| {
            let classes = Arc::new(Mutex::new(Vec::new()));
            let listed = classes.clone();
            train(training, Arc::new(move |plan| Rc::new(Training { original: new(plan), classes: listed.clone() })))?;
            let list = folder.join(CLASS_LIST);
            std::fs::write(&list, merge(&classes.lock().expect("the training has ended")))
                .map_err(|error| format!("cannot write {}: {error}", list.display()))?;
            let mut java = Command::new("java");
            java.args(OPTIONS).args(["-Xmx512m", "-Xshare:dump", "-cp", &class_path(jars)]).current_dir(folder);
            run_tool(
                java.args([
                    format!("-XX:SharedClassListFile={CLASS_LIST}"),
                    format!("-XX:SharedArchiveFile={ARCHIVE}"),
                ]),
            )
        };
        CachedFolder::get_or_build(&key, build).map(|folder| ClassArchive(Some(folder)))
    }

    /// The JVM's option that uses the archive.
    pub fn option(&self) -> Option<String> {
        self.0.as_ref().map(|folder| format!("-XX:SharedArchiveFile={}", folder.path().join(ARCHIVE).display()))
    }
}

/// A text that changes with the jars and with Java. A JVM ignores an archive of jars with other sizes or times.
pub fn cache_key(jars: &[PathBuf]) -> String {
    let java = which::which("java").ok().and_then(|java| java.canonicalize().ok());
    let state = |file: &PathBuf| (file.clone(), file.metadata().ok().map(|it| (it.len(), it.modified().ok())));
    format!("{:?} {OPTIONS:?}", jars.iter().chain(&java).map(state).collect::<Vec<_>>())
}

/// Joins the class lists of several JVMs. Their ids would collide, and only the classes of custom loaders need them.
fn merge(lists: &[String]) -> String {
    let lines = lists.iter().flat_map(|list| list.lines()).filter(|line| !line.contains(" source: "));
    let mut seen = Set::new();
    let names = lines.map(|line| line.split(" id: ").next().unwrap_or(line)).filter(|name| seen.insert(*name));
    names.flat_map(|name| [name, "\n"]).collect()
}

/// An original whose JVMs list the classes that they load.
struct Training {
    original: Rc<dyn Original>,
    /// The list of each node, after the run.
    classes: Arc<Mutex<Vec<String>>>,
}

impl Original for Training {
    fn launch(&self, run: &RunContext, node: Name, release: &str) -> Option<Launch> {
        let mut launch = self.original.launch(run, node, release)?;
        launch.command.insert(1, format!("-XX:DumpLoadedClassList={CLASS_LIST}"));
        Some(launch)
    }

    fn framing(&self, port: u16) -> Option<Framing> {
        self.original.framing(port)
    }

    fn observe(self: Rc<Self>, probe: Probe) -> LocalBoxFuture<()> {
        self.original.clone().observe(probe)
    }

    fn read_status(&self, host: &Host, line: &str) -> bool {
        self.original.read_status(host, line)
    }

    fn on_started(self: Rc<Self>, run: &RunContext, host: &Host) -> Option<Box<dyn Observer>> {
        self.original.clone().on_started(run, host)
    }

    fn on_step(&self, run: &RunContext, host: &Host, modified: &[u64], cause: EventId) {
        self.original.on_step(run, host, modified, cause);
    }

    fn on_end(&self, run: &RunContext) {
        let read = |node: Name| std::fs::read_to_string(folder_of(run, node)?.join(CLASS_LIST)).ok();
        *self.classes.lock().expect("only this thread has the lock") =
            run.world.nodes().into_iter().filter_map(read).collect();
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn merged_lists_have_each_class_once_and_no_ids() {
        let lists = ["a/A id: 0\nb/B id: 1\n", "b/B id: 0\nc/C id: 1 super: 0 source: c.jar\n@lambda-proxy b/B run\n"];
        assert_eq!(super::merge(&lists.map(str::to_owned)), "a/A\nb/B\n@lambda-proxy b/B run\n");
    }
}
