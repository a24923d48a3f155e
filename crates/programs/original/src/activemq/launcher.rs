//! Compiles the program that runs a broker, and builds its command line in simulated time.
//!
//! A program is needed because only Apache's distribution has the main class that reads `activemq.xml`.

use std::path::{Path, PathBuf};
use std::process::Command;

use plan::Plan;
use program_harness::original::{CachedFolder, Launch};

use super::connectors;
use super::release::ActiveMq;
use super::store::FOLDER;
use crate::java::archive::{ClassArchive, cache_key};
use crate::java::{self, class_path, run_tool};

/// The names and the texts of the program's files.
pub const SOURCES: [(&str, &str); 3] = [
    ("Broker.java", include_str!("Broker.java")),
    ("Beans.java", include_str!("Beans.java")),
    ("JmsIds.java", include_str!("JmsIds.java")),
];
/// Enough for the default `memoryUsage.limit` of 1 GiB, which the broker would lower to fit a smaller heap.
pub const HEAP: &str = "1536m";
/// Logging with the time of day, for slf4j-simple and for the distribution's Log4j.
pub const LOG_OPTIONS: [&str; 3] = [
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
    "-Dlog4j2.level=INFO",
];
const JAR: &str = "launcher.jar";
/// Keeps the passwords out of the command line.
const USERS_FILE: &str = "users.tsv";

/// The command that compiles the [`SOURCES`] in a folder.
pub fn compile_command(class_path: &str, folder: &Path) -> Command {
    let mut javac = Command::new("javac");
    javac.args(["-J-XX:TieredStopAtLevel=1", "-J-XX:-UsePerfData", "-proc:none", "-cp", class_path]);
    // The first error names the missing package or method.
    javac.args(["-Xmaxerrs", "1"]);
    javac.args(SOURCES.map(|(name, _)| name)).current_dir(folder);
    javac
}

/// The settings that the scenario gives a broker, as the program's arguments.
pub fn settings(plan: &Plan, id: u32) -> Vec<String> {
    plan.machines().broker_settings(id).iter().map(|(key, value)| format!("{key}={value}")).collect()
}

/// A release with all that its processes need.
#[derive(Clone)]
pub(super) struct Runnable {
    title: String,
    /// The release's own jars, the program's, and then those of plugins.
    pub jars: Vec<PathBuf>,
    pub archive: ClassArchive,
    has_stomp: bool,
    /// Keeps the program's jar if the cache cannot be written.
    _compiled: CachedFolder,
}

impl Runnable {
    /// Compiles the program against a release, unless the cache has it.
    pub fn new(release: &ActiveMq) -> Result<Runnable, String> {
        let mut jars = release.jars.iter().map(|folder| java::jars(folder)).collect::<Result<Vec<_>, _>>()?.concat();
        let build = |folder: &Path| {
            for (name, text) in SOURCES {
                std::fs::write(folder.join(name), text).map_err(|error| format!("cannot write {name}: {error}"))?;
            }
            run_tool(&mut compile_command(&class_path(&jars), folder))?;
            // A class archive takes classes only from jars.
            let mut jar = Command::new("jar");
            run_tool(jar.args(["c0Mf", JAR, "Broker.class", "Beans.class", "JmsIds.class"]).current_dir(folder))
        };
        let key = format!("launcher of ActiveMQ {} {SOURCES:?}", cache_key(&jars));
        let compiled = CachedFolder::get_or_build(&key, build)?;
        jars.push(compiled.path().join(JAR));
        let (title, has_stomp) = (release.title(), release.has_module(connectors::STOMP_MODULE));
        Ok(Runnable { title, jars, archive: ClassArchive::default(), has_stomp, _compiled: compiled })
    }

    /// The process of a broker.
    pub fn launch(&self, plan: &Plan, id: u32) -> Launch {
        let heap = format!("-Xmx{HEAP}");
        let options = [&heap, "-Xms32m", "-Djava.io.tmpdir=.tmp", "-Dodradek.simulated=true"];
        let words = ["java"].into_iter().chain(java::OPTIONS).chain(options).chain(LOG_OPTIONS);
        let mut command: Vec<String> = words.map(str::to_owned).collect();
        command.extend(self.archive.option());
        // The start file is the working folder, which always exists.
        command.extend(["-cp", &class_path(&self.jars), "Broker", FOLDER, "."].map(str::to_owned));
        command.extend(connectors::arguments(plan, self.has_stomp));
        command.extend(settings(plan, id));
        let users = plan.users.iter().map(|user| format!("{}\t{}\n", user.name, user.password));
        let users = Some(users.collect::<String>()).filter(|it| !it.is_empty());
        command.extend(users.as_ref().map(|_| format!("users={USERS_FILE}")));
        let files = users.into_iter().map(|it| (USERS_FILE.to_owned(), it.into_bytes())).collect();
        command.push("--".to_owned());
        command.extend(plan.original.config.iter().map(|(key, value)| format!("{key}={value}")));
        Launch { title: self.title.clone(), command, files, ..Launch::default() }
    }
}
