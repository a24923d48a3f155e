//! Tests the scenarios of a Kafka cluster, and the cells that their runs give.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use deployment::{Input, Options};
use odradek_assess::{Assessment, Cell, Effect, Error, Failure, Run, RunResult, Runner, assess};
use outcome::Verdict;

use crate::support::SerialRunner;

const SAFE: &str = "default.replication.factor=3\nmin.insync.replicas=2\n";
const PRODUCER: (&str, &str) = ("producer.properties", "bootstrap.servers=a:9092\nacks=all\n");

/// Assesses brokers with ZooKeeper that have these settings, together with further files.
fn assess_with(
    runner: &mut dyn Runner,
    brokers: u32,
    settings: &str,
    files: &[(&str, &str)],
) -> Result<Assessment, Error> {
    let broker =
        |id| (format!("server-{id}.properties"), format!("broker.id={id}\nzookeeper.connect=a:1,b:1,c:1\n{settings}"));
    let files = (1..=brokers).map(broker).chain(files.iter().map(|(path, text)| ((*path).into(), (*text).into())));
    let inputs: Vec<Input> =
        files.map(|(path, text)| Input { path: path.into(), text, is_from_folder: false }).collect();
    let deployment = deployment::read(&inputs, &BTreeMap::new(), &Options::default());
    assess(&deployment.unwrap_or_else(|error| panic!("{error}")), runner)
}

/// Keeps the first run of each scenario of the table, and runs none.
struct Recorder(Vec<Run>);

impl Runner for Recorder {
    fn run(&mut self, _stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        self.0 = runs.to_vec();
        Err(Error::Stopped)
    }
}

fn first_runs(brokers: u32, settings: &str, files: &[(&str, &str)]) -> Vec<Run> {
    let mut recorder = Recorder(Vec::new());
    assert_eq!(assess_with(&mut recorder, brokers, settings, files), Err(Error::Stopped));
    recorder.0
}

/// Asserts that a scenario passes or, if a signature is given, fails with a violation that begins with it.
#[track_caller]
fn assert_run(runs: &[Run], name: &str, signature: Option<&str>) {
    let run = runs.iter().find(|run| run.scenario.name == name).unwrap_or_else(|| panic!("no scenario {name}"));
    let record = SerialRunner.run("", std::slice::from_ref(run)).expect("the scenario runs").remove(0).record;
    match signature {
        None => assert_eq!(record.verdict, Verdict::Pass, "{}", record.reason),
        Some(signature) => {
            assert!(record.violations.iter().any(|it| it.signature.starts_with(signature)), "{}", record.reason);
        }
    }
}

/// Runs the first seed of each scenario, repeats its result for other seeds, and keeps the verdicts.
#[derive(Default)]
struct OneSeedRunner(BTreeMap<String, RunResult>);

impl Runner for OneSeedRunner {
    fn run(&mut self, stage: &str, runs: &[Run]) -> Result<Vec<RunResult>, Error> {
        for run in runs {
            if !self.0.contains_key(&run.scenario.name) {
                self.0.insert(run.scenario.name.clone(), SerialRunner.run(stage, std::slice::from_ref(run))?.remove(0));
            }
        }
        Ok(runs.iter().map(|run| self.0[&run.scenario.name].clone()).collect())
    }
}

/// A cluster with one replica of its offsets and a day of retention, and the result of each scenario.
static WEAK: LazyLock<(Assessment, BTreeMap<String, RunResult>)> = LazyLock::new(|| {
    let mut runner = OneSeedRunner::default();
    let settings = format!("{SAFE}offsets.topic.replication.factor=1\nlog.retention.hours=24\n");
    (assess_with(&mut runner, 3, &settings, &[PRODUCER]).expect("the cluster is assessed"), runner.0)
});

fn weak_cell(failure: Failure) -> &'static Cell {
    WEAK.0.table[0].cells.iter().find(|cell| cell.failure == failure).expect("the failure applies")
}

#[test]
#[ignore = "slow"]
fn cells_name_the_effect_and_its_cause() {
    for (failure, effect, detail) in [
        (Failure::None, Effect::Fine, "no record was delayed"),
        (Failure::Crash, Effect::Stops, "the group could not commit"),
        (Failure::ConsumerRestart, Effect::Waits, "reached the consumers"),
        (Failure::Quorum, Effect::Stops, "no broker could take over"),
        (Failure::SecondFailure, Effect::Stops, "NOT_ENOUGH_REPLICAS"),
        (Failure::PowerLossOfAll, Effect::Lost, "were lost"),
        (Failure::SlowConsumer, Effect::Fine, "every record once"),
        (Failure::Weekend, Effect::Lost, "deleted by retention"),
    ] {
        let cell = weak_cell(failure);
        assert!(cell.effect == effect && cell.detail.contains(detail), "{cell:?}");
    }
}

#[test]
#[ignore = "slow"]
fn scenario_of_a_cell_fails_exactly_if_the_cell_is_lost_or_stops() {
    for cell in &WEAK.0.table[0].cells {
        let verdict = WEAK.1[&cell.run.scenario].record.verdict;
        assert_eq!(verdict == Verdict::Fail, cell.effect >= Effect::Stops, "{cell:?}");
    }
}

#[test]
#[ignore = "slow"]
fn min_isr_equal_to_replication_blocks_writes_in_a_rolling_update() {
    let runs = first_runs(2, "default.replication.factor=2\nmin.insync.replicas=2\n", &[PRODUCER]);
    assert_run(&runs, "rolling-update", Some("never/blocked("));
    // The offsets have three replicas by default.
    assert_run(&runs, "no-failure", Some("never/lag("));
}

#[test]
#[ignore = "slow"]
fn min_isr_equal_to_replication_stops_a_producer_that_does_not_retry() {
    let producer = ("producer.properties", "bootstrap.servers=a:9092\nacks=all\nretries=0\n");
    let runs = first_runs(3, "default.replication.factor=3\nmin.insync.replicas=3\n", &[producer]);
    assert_run(&runs, "crash", Some("never/failed("));
    assert_run(&first_runs(3, SAFE, &[producer]), "crash", None);
}

#[test]
#[ignore = "slow"]
fn second_failure_without_any_replication_is_not_vacuous() {
    let runs = first_runs(3, "offsets.topic.replication.factor=1\n", &[PRODUCER]);
    let run = runs.iter().find(|run| run.scenario.name == "second-failure-broker-1").expect("the scenario");
    let record = SerialRunner.run("", std::slice::from_ref(run)).expect("the scenario runs").remove(0).record;
    assert!(!record.vacuous.iter().any(|entry| entry.starts_with("fault ")), "{:?}", record.vacuous);
}

#[test]
#[ignore = "slow"]
fn second_failure_loses_records_with_min_isr_one_or_unclean_election() {
    let runs = first_runs(3, "default.replication.factor=3\n", &[PRODUCER]);
    assert_run(&runs, "second-failure-broker-1", Some("lost-write"));
    let runs = first_runs(3, &format!("{SAFE}unclean.leader.election.enable=true\n"), &[PRODUCER]);
    assert_run(&runs, "second-failure-stale-replica", Some("lost-write"));
}

#[test]
#[ignore = "slow"]
fn partition_loses_records_with_acks_one() {
    let runs = first_runs(3, SAFE, &[("producer.properties", "bootstrap.servers=a:9092\nacks=1\n")]);
    assert_run(&runs, "partition", Some("lost-write"));
}

#[test]
#[ignore = "slow"]
fn slow_consumer_never_commits_with_a_short_poll_interval() {
    let consumer = ("consumer.properties", "bootstrap.servers=a:9092\ngroup.id=g\nmax.poll.interval.ms=60000\n");
    assert_run(&first_runs(3, SAFE, &[consumer]), "slow-consumer", Some("never/done("));
}

#[test]
#[ignore = "slow"]
fn weekend_skips_records_after_the_offsets_expired() {
    let runs = first_runs(3, &format!("{SAFE}offsets.retention.minutes=1440\n"), &[PRODUCER]);
    assert_run(&runs, "weekend", Some("never-read/offset-reset"));
}

#[test]
fn topic_with_more_replicas_than_brokers_takes_no_write() {
    assert_run(&first_runs(2, SAFE, &[PRODUCER]), "no-failure-missing-topic", Some("never/failed("));
}

#[test]
#[ignore = "slow"]
fn large_cluster_is_reduced_and_one_of_equal_brokers_crashes() {
    let runs = first_runs(30, SAFE, &[PRODUCER]);
    assert!(runs.iter().all(|run| run.scenario.text.contains("\nbrokers = 6\n")));
    assert_run(&runs, "crash", None);
}

#[test]
fn contradicting_client_settings_are_refused_with_their_line() {
    let producer = ("producer.properties", "bootstrap.servers=a:9092\nenable.idempotence=true\nacks=1\n");
    let error = assess_with(&mut Recorder(Vec::new()), 3, SAFE, &[producer]).expect_err("the producer cannot start");
    assert!(error.to_string().starts_with("producer.properties:2: "), "{error}");
}

#[test]
#[ignore = "slow"]
fn consumer_protocol_runs_with_kraft_and_is_refused_with_zookeeper() {
    let consumer = ("consumer.properties", "bootstrap.servers=a:9092\ngroup.id=g\ngroup.protocol=consumer\n");
    let error = assess_with(&mut Recorder(Vec::new()), 3, SAFE, &[consumer]).expect_err("the consumer cannot start");
    assert!(error.to_string().contains("needs a cluster with controllers"), "{error}");

    let broker = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@a:9093\n\
                  offsets.topic.replication.factor=1\n";
    let inputs = [("server.properties", broker), consumer].map(|(path, text)| Input {
        path: path.into(),
        text: text.into(),
        is_from_folder: false,
    });
    let deployment = deployment::read(&inputs, &BTreeMap::new(), &Options::default()).unwrap();
    let mut recorder = Recorder(Vec::new());
    assert_eq!(assess(&deployment, &mut recorder), Err(Error::Stopped));
    assert!(recorder.0[0].scenario.text.contains("group.protocol"), "{}", recorder.0[0].scenario.text);
    assert_run(&recorder.0, "no-failure", None);
}

#[test]
#[ignore = "slow"]
fn consumer_that_waits_for_a_cut_off_leader_has_stopped() {
    let topics = "Topic: orders\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: min.insync.replicas=2\n\
                  \tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1,2,3\tIsr: 1,2,3\n";
    assert_run(&first_runs(0, "", &[("topics.txt", topics)]), "partition", Some("never/acked("));
}
