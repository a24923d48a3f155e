//! The keys that make a service the user's own program. A server has most of them too.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::container::Container;
use crate::keys::{Section, declare_keys};
use crate::{Alias, Duration};

/// The source of each volume, by its target; `None` for an empty folder.
pub type Volumes = IndexMap<String, Option<String>>;

/// The simulated time for which a thread may spin in each loop, by the address of one of the loop's instructions.
pub type Loops = BTreeMap<u64, Duration>;

declare_keys! {
    /// An unmodified program that is a [`Service`](crate::Service), or runs in place of a built-in producer, consumer or processor.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Program {
        /// The name of the service, producer, consumer or server that has the program.
        pub service: String,
        /// The image from which the program runs. `command` then replaces the image's `CMD` unless it is empty.
        pub container: Option<Container>,
    }

    /// The keys of programs and servers.
    pub mod process {
        /// The program and its arguments, which may contain the placeholders of `env`. No shell reads them.
        COMMAND("command", example = r#"["python", "billing.py"]"#): Vec<String> = Vec::new() => command;
        /// Environment variables. `{bootstrap}` is the brokers as a list of HOST:PORT, `{url}` the AMQP URL of
        /// broker-1, `{urls}` those of all brokers, `{openwire}`, `{stomp}` and `{management}` the brokers' other
        /// ports, `{url:NAME}`, `{host:NAME}` and `{port:NAME}` the address of a program, server or stub, `{jdbc:NAME}`
        /// an SQL server's JDBC URL, `{password:NAME}` a user's password, `{ca}` and `{truststore}` the certificate
        /// authority, `{node}` the node's name and `{instance}` its number, from 0.
        ENV("env", example = r#"{ KAFKA_BOOTSTRAP = "{bootstrap}" }"#):
            IndexMap<String, String> = IndexMap::new() => env;
        /// The folder with the program's files, relative to the scenario's file; default: the scenario's folder.
        DIR("dir", example = r#""../billing""#): String = ".".to_owned(), always => dir;
        /// The only folders in which the program changes your real files, absolute or relative to `dir`; default: none.
        /// Elsewhere each node changes its own copies.
        SHARED_FOLDERS("shared_folders", example = r#"["coverage"]"#): Vec<String> = Vec::new() => shared_folders;
        /// Paths at which the program does not see this machine's files. TARGET is a private folder that begins empty,
        /// and SOURCE:TARGET shows the file or folder SOURCE there. Both are absolute or relative to `dir`.
        VOLUMES("volumes", example = r#"["/data", "config:/etc/app"]"#): Volumes = Volumes::new() => volumes;
        /// A regular expression for each kind of fact. Each line of output that matches is a fact, whose id is the
        /// first group.
        FACTS("facts", example = r"{ invoiced = 'invoiced (\S+)' }"):
            IndexMap<String, String> = IndexMap::new() => facts;
        /// The delay before a program that exited is started again; default: 2s.
        RESTART("restart", example = r#""5s""#): Duration = Program::RESTART, delay, always => restart;
        /// The time between SIGTERM and SIGKILL when a fault shuts the program down; default: 10s.
        GRACE("grace", example = r#""30s""#): Duration = Program::GRACE, delay, always => grace;
        /// The TCP port on which the program must listen. `{url:NAME}` and `{port:NAME}` name it, and `localhost` with
        /// this port leads to the program unless another has the same port.
        PORT("port", example = "8080"): Option<u16> = None, range(1, 65_535) => port;
        /// Further host names of the service. In HOST:PORT, that port leads to `port`.
        ALIASES("aliases", example = r#"["billing.internal"]"#): Vec<Alias> = Vec::new() => aliases;
        /// The programs that must be ready before this one first starts. A job is ready when it has finished, a program
        /// with `health` when that succeeds, and any other when it has started.
        DEPENDS_ON("depends_on", example = r#"["migrate"]"#): Vec<String> = Vec::new() => depends_on;
        /// A command that succeeds on the program's node once the program is ready for those that depend on it.
        HEALTH("health", example = r#"["curl", "-f", "localhost:8080/health"]"#): Vec<String> = Vec::new() => health;
        /// In the plan of a run: the hash of each file that the program read, by which `odradek replay` notices a
        /// change.
        HASHES("hashes", example = r#"{ "billing.py" = "9f86d081884c7d65" }"#):
            IndexMap<String, String> = IndexMap::new() => hashes;
    }

    /// The keys that a server does not have.
    pub mod keys {
        /// Whether the program has finished when it exits with status 0, as a migration has. Default: false.
        JOB("job", example = "true"): bool = false => is_job;
        /// Files that are read at the end of a run. Each line that is not blank is a fact with this name, as the row of
        /// a query is. A path is absolute or relative to `dir`, and a `*` in its last name stands for any text.
        FILES("files", example = r#"{ archived = "logs/*.jsonl" }"#):
            IndexMap<String, String> = IndexMap::new() => files;
        /// Folders that begin empty in each run, and that all nodes with the same name here share, each at its own
        /// path. Faults of disks do not reach them.
        SHARED_VOLUMES("shared_volumes", example = r#"{ spool = "/var/spool/app" }"#):
            IndexMap<String, String> = IndexMap::new() => shared_volumes;
        /// Tries a workaround: a setting that overrides the program's own, if librdkafka is a shared library.
        LIBRDKAFKA("librdkafka", example = r#""metadata.recovery.strategy=none""#): Option<String> = None => librdkafka;
        /// Tries a workaround: the program is restarted whenever this step fails.
        RESTART_AFTER_ERROR("restart_after_error", example = r#""OffsetFetch""#):
            Option<String> = None => restart_after_error;
        /// The loops in which a thread waits without a system call: each one's address, and the longest wait there. A run
        /// finds them itself, and adds them to its plan.
        LOOPS("loops", example = r#"{ 0x49a1c0 = "250ms" }"#): Loops = Loops::new() => loops;
    }
}

impl Program {
    /// The beginning of the signature of a program that does not keep running, or never connects.
    pub const SLUG: &'static str = "program";
    /// The beginning of the signature of a service that does not accept its callers as it did before the faults.
    pub const UNAVAILABLE: &'static str = "program/unavailable";
    /// The beginning of the signature of a program that does no work while its peers could serve it.
    pub const STALLED: &'static str = "program/stalled";
    /// The beginning of the signature of a program that repeats a failing request without a pause.
    pub const REQUEST_LOOP: &'static str = "program/request-loop";
    /// The beginning of the signature of a program that sends what no correct client does.
    pub const PROTOCOL_ERROR: &'static str = "program/protocol-error";
    /// The number of [`Program::loops`], for each of which the processor needs a debug register.
    pub const MAX_LOOPS: usize = 4;
    /// The default of [`Program::restart`].
    pub const RESTART: Duration = Duration::from_secs(2);
    /// The default of [`Program::grace`], as in Docker.
    pub const GRACE: Duration = Duration::from_secs(10);

    /// A program with the default `restart` and `grace`, whose other fields are empty.
    pub fn new(service: String, command: Vec<String>) -> Program {
        Program { service, command, ..Program::blank() }
    }

    /// Whether the program prints this fact, or writes it to a file.
    pub fn reports(&self, fact: &str) -> bool {
        self.facts.contains_key(fact) || self.files.contains_key(fact)
    }

    /// The words of `entrypoint` and `command`.
    pub fn words(&self) -> impl Iterator<Item = &String> {
        self.container.iter().flat_map(|container| container.entrypoint.iter().flatten()).chain(&self.command)
    }

    /// The image if there is one, and then [`Program::words`].
    pub fn described_words(&self) -> Vec<String> {
        let image = self.container.iter().flat_map(|container| ["image".to_owned(), container.image.clone()]);
        image.chain(self.words().cloned()).collect()
    }

    /// The lists of words that may have placeholders.
    pub fn commands_mut(&mut self) -> impl Iterator<Item = &mut Vec<String>> {
        self.container
            .iter_mut()
            .flat_map(|container| &mut container.entrypoint)
            .chain([&mut self.command, &mut self.health])
    }

    /// Forgets the version of the program that a run has recorded.
    pub fn clear_version(&mut self) {
        self.hashes.clear();
        self.loops.clear();
        self.container.iter_mut().for_each(|container| container.digest = None);
    }
}
