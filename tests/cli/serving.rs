//! Tests `odradek serve` as a process: signals, ports and files.

use std::io::{BufRead, BufReader, Read};
use std::net::IpAddr;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;
use serve::{Layout, LayoutOptions};

use crate::load::{DEADLINE, Load, check_records, create_topic, is_in_sync, read_topic, until};
use crate::support::{Folder, assert_contains, assert_exit, odradek};

/// Short sessions, so that dead nodes are detected quickly.
const SHORT_SESSIONS: [&str; 4] = ["--set", "tickTime=1000", "--set", "zookeeper.session.timeout.ms=6000"];

/// A running `odradek serve` process, killed on drop.
pub struct ServeProcess {
    pub process: Child,
    out: BufReader<ChildStdout>,
}

impl ServeProcess {
    /// Starts a Kafka cluster with short sessions.
    pub fn start(folder: &Path, arguments: &[&str]) -> ServeProcess {
        ServeProcess::start_with(folder, &[&SHORT_SESSIONS, arguments].concat())
    }

    /// Starts any cluster, with only these options and `--json`.
    fn start_with(folder: &Path, arguments: &[&str]) -> ServeProcess {
        let mut process = Command::new(env!("CARGO_BIN_EXE_odradek-under-test"))
            .arg("serve")
            .args(arguments)
            .arg("--json")
            .current_dir(folder)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the program starts");
        let out = BufReader::new(process.stdout.take().expect("stdout is piped"));
        ServeProcess { process, out }
    }

    /// Starts any cluster as [`Self::start_with`] does, and waits for its `ready` line.
    pub fn start_until_ready(folder: &Folder, arguments: &[&str]) -> (ServeProcess, Value) {
        let mut serving = ServeProcess::start_with(&folder.0, arguments);
        let ready = serving.ready();
        (serving, ready)
    }

    /// Starts one broker on a free port with these groups of options, and waits for its `ready` line.
    pub fn start_one_broker(folder: &Folder, options: &[&[&str]]) -> (ServeProcess, Value) {
        ServeProcess::start_until_ready(folder, &[&["--brokers", "1", "--port", "0"], &options.concat()[..]].concat())
    }

    /// Waits for the `ready` line and returns it.
    pub fn ready(&mut self) -> Value {
        let mut line = String::new();
        self.out.read_line(&mut line).unwrap();
        let ready: Value = serde_json::from_str(&line).unwrap_or_else(|error| {
            panic!("no ready line but `{line}` ({error}): {}", self.stderr_text());
        });
        assert_eq!(ready["type"], "ready");
        ready
    }

    pub fn signal(&self, name: &str) {
        let sent = Command::new("kill").args([name, &self.process.id().to_string()]).status().unwrap();
        assert!(sent.success());
    }

    pub fn wait(&mut self) -> ExitStatus {
        let started = Instant::now();
        loop {
            if let Some(status) = self.process.try_wait().unwrap() {
                return status;
            }
            assert!(started.elapsed() < DEADLINE, "the process did not exit in time");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Reads standard error until the process exits.
    pub fn stderr_text(&mut self) -> String {
        let mut stderr_text = String::new();
        if let Some(mut stderr) = self.process.stderr.take() {
            stderr.read_to_string(&mut stderr_text).unwrap();
        }
        stderr_text
    }
}

impl Drop for ServeProcess {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
#[ignore = "slow"]
fn a_cluster_reports_readiness_and_shuts_down_cleanly_on_sigterm() {
    let folder = Folder::new("serving");
    let mut serving = ServeProcess::start(&folder.0, &["--port", "0", "--zookeeper-port", "0"]);
    let ready = serving.ready();
    let data = ready["data"].as_str().unwrap().to_owned();
    assert!(Path::new(&data).join("broker-3").is_dir());
    assert_eq!(ready["zookeeper"].as_str().unwrap().split(',').count(), 3);
    let bootstrap = ready["bootstrap"].as_str().unwrap();
    create_topic(bootstrap, "orders");
    let load = Load::start("load", bootstrap, "orders");
    load.wait_for(50);
    check_records(&load.finish(), &read_topic(bootstrap, "orders"));
    serving.signal("-TERM");
    assert_eq!(serving.wait().code(), Some(0));
    let stderr_text = serving.stderr_text();
    assert_contains(
        &stderr_text,
        &["zk-2       starts", "leads the ensemble", "is the controller", "creates orders: partitions 3"],
    );
    for node in ["broker-1", "broker-2", "broker-3", "zk-1", "zk-2", "zk-3"] {
        assert!(
            stderr_text.contains(&format!("{node:<10} stops: exit")),
            "{node} did not shut down cleanly: {stderr_text}"
        );
    }
    assert!(!Path::new(&data).exists(), "the temporary data directory must be deleted");
}

#[test]
fn a_second_sigint_exits_immediately() {
    let folder = Folder::new("interrupted");
    let ports = free_layout(&folder);
    // Without ZooKeeper the broker never finishes starting, so it cannot shut down cleanly either.
    let mut serving = ServeProcess::start(&folder.0, &[&ports.arguments[..], &["--node", "broker-1"]].concat());
    let mut stderr_lines = BufReader::new(serving.process.stderr.take().unwrap()).lines();
    let mut wait_for_line = |expected: &str| {
        assert!(stderr_lines.any(|line| line.unwrap().contains(expected)), "stderr has no line with `{expected}`")
    };
    wait_for_line("broker-1   starts");
    serving.signal("-INT");
    wait_for_line("stopping");
    serving.signal("-INT");
    assert_eq!(serving.wait().code(), Some(130));
}

#[test]
#[ignore = "slow"]
fn a_trace_is_readable_while_it_grows_and_complete_after_shutdown() {
    let folder = Folder::new("traced");
    for name in ["trace.jsonl", "trace.jsonl.zst"] {
        let options = ["--port", "0", "--zookeeper-port", "0", "--brokers", "2", "--zookeepers", "1", "--trace", name];
        let mut serving = ServeProcess::start(&folder.0, &options);
        serving.ready();
        let show = |arguments: &[&str]| {
            let output = assert_exit(&folder.0, &[&["show", name], arguments].concat(), 0);
            String::from_utf8(output.stdout).unwrap()
        };
        until("the trace has both broker registrations", || show(&["--kind", "BrokerRegistered"]).lines().count() == 2);
        // The election may follow both registrations, and reach the file with a later flush.
        until("the trace has the election", || !show(&["--kind", "ControllerElected"]).is_empty());
        let elected = show(&["--kind", "ControllerElected"]);
        let elected = elected.split_whitespace().next().unwrap().to_owned();
        let why = show(&["--why", &elected]);
        assert!(why.contains("starts"), "a chain of causes over sockets leads to the start: {why}");
        serving.signal("-TERM");
        assert_eq!(serving.wait().code(), Some(0));
        let output = odradek(&folder.0, &["show", name, "--kind", "NodeStopped"]);
        let stopped = String::from_utf8(output.stdout).unwrap();
        assert_eq!((stopped.lines().count(), output.stderr.len()), (3, 0), "{stopped}");
    }
}

#[test]
#[ignore = "slow"]
fn invalid_serve_options_exit_with_status_2() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    let folder = Folder::with_file("unserved", "file", "no folder");
    for (arguments, expected) in [
        (vec!["--port", &port, "--zookeeper-port", "0", "--brokers", "1"], vec!["broker-1", &port, "another program"]),
        (vec!["--bind", "192.0.2.1"], vec!["--bind", "192.0.2.1"]),
        (vec!["--bind", "here"], vec!["--bind", "here"]),
        (vec!["--bind", "0.0.0.0"], vec!["--advertise"]),
        (vec!["--node", "broker-4"], vec!["broker-4", "broker-3"]),
        (vec!["--node", "broker-1", "--port", "0"], vec!["--node", "--port"]),
        (vec!["--zookeepers", "2"], vec!["--zookeepers 2", "3"]),
        (vec!["--set", "log.flush=1"], vec!["--set log.flush=1", "unknown setting"]),
        (vec!["--port", "0", "--zookeeper-port", "0", "--data", "file"], vec!["file", "data directory"]),
        (vec!["--port", "0", "--zookeeper-port", "0", "--trace", "no/such"], vec!["no/such"]),
    ] {
        let output = odradek(&folder.0, &[&["serve"], &arguments[..]].concat());
        let stderr_text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {stderr_text}");
        assert!(
            expected.iter().all(|word| stderr_text.contains(word)),
            "{arguments:?} should say {expected:?}: {stderr_text}"
        );
        assert!(!stderr_text.contains("panicked"), "{stderr_text}");
    }
}

/// A layout on ports that were free, and the arguments that pass it to each process.
struct Ports {
    layout: Layout,
    arguments: Vec<&'static str>,
}

/// Finds free ports for one ZooKeeper server and three brokers, with their data in `folder`.
fn free_layout(folder: &Folder) -> Ports {
    let data: &'static str = folder.0.join("data").display().to_string().leak();
    // Start from the process ID, so that concurrent test processes try different ports.
    let first = 20_000 + (std::process::id() % 1_000) * 10;
    for port in (first..first + 8_000).step_by(10) {
        let layout_options = LayoutOptions {
            brokers: 3,
            zookeepers: 1,
            port: port as u16,
            zookeeper_port: port as u16 + 5,
            bind: IpAddr::from([127, 0, 0, 1]),
            advertise: None,
        };
        let layout = Layout::new(&layout_options).unwrap();
        if layout.check(&layout.nodes()).is_ok() {
            let (brokers, zookeeper) =
                (layout_options.port.to_string().leak(), layout_options.zookeeper_port.to_string().leak());
            let arguments = vec!["--data", data, "--zookeepers", "1", "--port", brokers, "--zookeeper-port", zookeeper];
            return Ports { layout, arguments };
        }
    }
    panic!("no free ports from {first} on");
}

#[test]
#[ignore = "takes 40 s of real time and a machine of its own: .ci/suites killed-broker"]
fn nightly_a_broker_process_that_is_killed_loses_nothing_that_was_acknowledged() {
    let folder = Folder::new("killed");
    let ports = free_layout(&folder);
    let start = |node: &str| {
        let mut serving = ServeProcess::start(&folder.0, &[&ports.arguments[..], &["--node", node]].concat());
        serving.ready();
        serving
    };
    let ensemble = start("zk-1");
    let mut brokers: Vec<ServeProcess> = ["broker-1", "broker-2", "broker-3"].into_iter().map(start).collect();
    let bootstrap = ports.layout.bootstrap();
    create_topic(&bootstrap, "orders");
    let load = Load::start("load", &bootstrap, "orders");
    for victim in 0..2 {
        load.wait_for(300);
        drop(brokers.remove(victim)); // kill -9
        load.wait_for(300);
        brokers.insert(victim, start(&format!("broker-{}", victim + 1)));
        until("all are in sync again", || is_in_sync(&bootstrap, "orders"));
    }
    let acknowledged = load.finish();
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    let second = ServeProcess::start(&folder.0, &[&ports.arguments[..], &["--node", "broker-1"]].concat());
    assert_refused(second, &["broker-1"]);
    // Kill and restart the whole cluster.
    drop((brokers, ensemble));
    let ensemble = start("zk-1");
    let brokers: Vec<ServeProcess> = ["broker-1", "broker-2", "broker-3"].into_iter().map(start).collect();
    until("all are in sync again", || is_in_sync(&bootstrap, "orders"));
    check_records(&acknowledged, &read_topic(&bootstrap, "orders"));
    for mut serving in brokers.into_iter().chain([ensemble]) {
        serving.signal("-TERM");
        assert_eq!(serving.wait().code(), Some(0), "{}", serving.stderr_text());
    }
    let marker = folder.0.join("data/broker-2/data/.kafka_cleanshutdown");
    assert!(marker.exists(), "the last shutdown must be clean");
}

fn assert_refused(mut serving: ServeProcess, expected: &[&str]) {
    assert_eq!(serving.wait().code(), Some(2));
    let stderr_text = serving.stderr_text();
    assert!(expected.iter().all(|word| stderr_text.contains(word)), "{stderr_text}");
}

#[test]
#[ignore = "slow"]
fn a_data_directory_is_used_by_one_process_at_a_time() {
    let folder = Folder::new("locked");
    let options = ["--port", "0", "--zookeeper-port", "0", "--brokers", "1", "--zookeepers", "1", "--data", "data"];
    let mut first = ServeProcess::start(&folder.0, &options);
    first.ready();
    assert_refused(ServeProcess::start(&folder.0, &options), &["zk-1", "in use by another process", "--data"]);
    first.signal("-INT");
    assert_eq!(first.wait().code(), Some(0));
    assert!(folder.0.join("data/broker-1/data").is_dir(), "the --data directory must be kept");
}
