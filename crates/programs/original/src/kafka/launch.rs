//! Builds the command line and the files of each of Kafka's and ZooKeeper's processes in simulated time.

use std::path::{Path, PathBuf};

use plan::Plan;
use program_harness::original::Launch;

use super::format::Formatted;
use super::properties::{Role, entries, render};
use super::release::Kafka;
use super::version::{self, VERSION};
use crate::java::{self, archive::ClassArchive};

/// The configuration with which Kafka 3 logs to standard output.
pub const LOG4J: &str = "log4j.rootLogger=INFO, out\n\
    log4j.appender.out=org.apache.log4j.ConsoleAppender\n\
    log4j.appender.out.layout=org.apache.log4j.PatternLayout\n\
    log4j.appender.out.layout.ConversionPattern=%d %p %m (%c{1})%n\n";
/// The same for Kafka 4.
pub const LOG4J2: &str = r#"<Configuration status="off"><Appenders><Console name="out"><PatternLayout pattern="%d %p %m (%c{1})%n"/></Console></Appenders>
<Loggers><Root level="INFO"><AppenderRef ref="out"/></Root></Loggers></Configuration>"#;
/// The cluster id of every KRaft cluster.
pub const CLUSTER_ID: &str = "b2RyYWRlay1jb25maXJtcw";

/// The settings that save memory or CPU time and change no behaviour of a small cluster, unless the scenario has them.
const SMALL_MACHINE: [(&str, &str); 1] = [
    // The default of 128 MiB is allocated at each start. This is enough for 150,000 keys in one pass of the cleaner.
    ("log.cleaner.dedupe.buffer.size", "4194304"),
];

/// A release with all that its processes need.
#[derive(Clone)]
pub(super) struct Runnable {
    pub kafka: Kafka,
    /// The release's own jars, then those of plugins.
    pub jars: Vec<PathBuf>,
    pub archive: ClassArchive,
}

/// The process of a node with the release `current`, in a cluster that was set up with the release `first`. A broker
/// listens on `port`.
pub(super) fn launch(
    plan: &Plan,
    (first, current): (&Kafka, &Runnable),
    formatted: &Formatted,
    role: Role,
    port: u16,
) -> Launch {
    let mut properties = entries(plan, first, role, Path::new(tracer::WORKING_DIRECTORY), port);
    let (class, heap, initial_files) = match role {
        Role::ZooKeeper(id) => {
            let my_id = ("data/myid".to_owned(), id.to_string().into_bytes());
            ("org.apache.zookeeper.server.quorum.QuorumPeerMain", "-Xmx128m", vec![my_id])
        }
        Role::Controller(_) | Role::Broker(_) => {
            for (name, value) in SMALL_MACHINE {
                properties.entry(name.to_owned()).or_insert_with(|| value.to_owned());
            }
            // During a rolling upgrade, all brokers must keep the protocol of the first release.
            if plan.quorum().controllers == 0 {
                let (major, minor) = version::parse_version(&first.version);
                properties.entry(VERSION.to_owned()).or_insert_with(|| format!("{major}.{minor}"));
            }
            properties.extend(plan.original.config.clone());
            ("kafka.Kafka", "-Xmx512m", formatted.files(plan, role))
        }
    };
    let options = [
        heap,
        "-Xms32m",
        "-Djava.io.tmpdir=.tmp",
        "-Dlog4j.configuration=file:log4j.properties",
        "-Dlog4j2.configurationFile=log4j2.xml",
        "-Dlog4j2.disable.jmx=true",
        "-Dzookeeper.admin.enableServer=false",
    ];
    let mut command: Vec<String> = ["java"]
        .into_iter()
        .chain(java::OPTIONS)
        .chain(java::SIMULATED_OPTIONS)
        .chain(options)
        .map(str::to_owned)
        .collect();
    command.extend(current.archive.option());
    command.extend(["-cp".to_owned(), java::class_path(&current.jars), class.to_owned(), "properties".to_owned()]);
    let files = [("properties", &*render(&properties)), ("log4j.properties", LOG4J), ("log4j2.xml", LOG4J2)];
    Launch {
        title: current.kafka.title(),
        command,
        env: Vec::new(),
        files: files.map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())).into(),
        initial_files,
    }
}
