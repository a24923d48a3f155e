//! Runs a shell script as the program of a scenario, and reads the run's trace.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

use trace::{Event, EventKind, TraceReader};

use crate::support::{Folder, assert_contains, command, compile_c};

/// One broker, a topic, and `app.sh` as its producer. Further keys of the producer may follow.
pub const PRODUCER: &str = r#"
[cluster]
brokers = 1
controllers = "combined"
[[topic]]
name = "orders"
partitions = 1
replication = 1
[phases]
warmup = "3s"
chaos = "12s"
settle = "4s"
[[producer]]
name = "app"
topic = "orders"
command = ["sh", "app.sh"]
"#;

/// Compiles `client.c` once.
pub fn client() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile_c("tests/programs/client.c"))
}

/// A folder with `service/s.toml`, `service/app.sh` and `service/client`, and with `tmp` for the working folders.
pub struct Script(pub Folder);

impl Script {
    pub fn new(name: &str, script: &str, scenario: &str) -> Script {
        let folder = Folder::new(&format!("script-{name}"));
        let service = folder.0.join("service");
        [&service, &folder.0.join("tmp")].iter().for_each(|path| fs::create_dir(path).unwrap());
        fs::write(service.join("app.sh"), script).unwrap();
        fs::write(service.join("s.toml"), format!("schema = 1\nname = \"s\"\nintent = \"A test.\"\n{scenario}"))
            .unwrap();
        std::os::unix::fs::symlink(client(), service.join("client")).unwrap();
        Script(folder)
    }

    pub fn path(&self, relative: &str) -> PathBuf {
        self.0.0.join(relative)
    }

    /// The command that runs the program with these arguments in `service`.
    pub fn command_with(&self, arguments: &[&str]) -> Command {
        let mut command = command(&self.path("service"), arguments);
        command.env("TMPDIR", self.path("tmp"));
        command
    }

    /// The command that runs the scenario.
    pub fn command(&self) -> Command {
        self.command_with(&["run", "s.toml"])
    }

    pub fn run_with(&self, arguments: &[&str]) -> Run {
        self.finish(self.command_with(arguments).output().unwrap())
    }

    pub fn run(&self) -> Run {
        self.finish(self.command().output().unwrap())
    }

    /// Runs the scenario, and also prints its tables.
    pub fn run_verbose(&self) -> Run {
        self.run_with(&["run", "s.toml", "--verbose"])
    }

    pub fn finish(&self, output: Output) -> Run {
        assert_eq!(fs::read_dir(self.path("tmp")).unwrap().count(), 0, "the working folders are removed");
        let trace = fs::File::open(self.path("service/runs/s/1/trace.jsonl.zst"));
        let events = trace.into_iter().flat_map(|file| TraceReader::new(file).unwrap()).map(Result::unwrap).collect();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        Run {
            status: output.status.code().unwrap(),
            text: text.split_whitespace().collect::<Vec<_>>().join(" "),
            events,
        }
    }
}

pub fn run(name: &str, script: &str, scenario: &str) -> Run {
    Script::new(name, script, scenario).run()
}

pub fn run_verbose(name: &str, script: &str, scenario: &str) -> Run {
    Script::new(name, script, scenario).run_verbose()
}

pub struct Run {
    status: i32,
    /// All that the command printed, as one line.
    pub text: String,
    pub events: Vec<Event>,
}

impl Run {
    #[track_caller]
    pub fn assert_ends(&self, status: i32, phrases: &[&str]) {
        assert_eq!(self.status, status, "{}", self.text);
        assert_contains(&self.text, phrases);
    }

    pub fn lines(&self) -> Vec<String> {
        self.collect(|event| match &event.kind {
            EventKind::ProgramPrinted { line, .. } => Some(line.to_string()),
            _ => None,
        })
    }

    pub fn facts(&self) -> Vec<String> {
        self.collect(|event| match &event.kind {
            EventKind::Did { what, id } => Some(format!("{what} {id}")),
            _ => None,
        })
    }

    pub fn warnings(&self) -> Vec<String> {
        self.collect(|event| match &event.kind {
            EventKind::ProgramWarned { problem, subject } => Some(format!("{problem}: {subject}")),
            _ => None,
        })
    }

    /// The starts, exits and kills of the program's nodes, each with its whole second.
    pub fn processes(&self) -> Vec<String> {
        self.collect(|event| {
            let change = match &event.kind {
                EventKind::NodeStarted { .. } => "start".into(),
                EventKind::NodeStopped { reason: trace::StopReason::Crash } => "kill".into(),
                EventKind::ProgramExited { status, .. } => status.to_string(),
                _ => return None,
            };
            Some(format!("{}s {}: {change}", event.at / 1_000_000_000, event.node.as_str().strip_prefix("app-")?))
        })
    }

    pub fn collect(&self, describe: impl Fn(&Event) -> Option<String>) -> Vec<String> {
        self.events.iter().filter_map(describe).collect()
    }
}
