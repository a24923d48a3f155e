//! Tests that the result of a large cluster counts its changes, and that a snapshot changes only with the behaviour.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use trace::EventKind;

use crate::support::{Folder, assert_contains, assert_status, resolve_text, run_traced};

const UNUSED: &str = "[[topic]]\nname = 'idle'\npartitions = 12\nreplication = 3\n";

/// Six brokers in three zones, of which one loses power. Each topic has a writer and a group. `first` precedes the topics.
fn kafka(topics: usize, partitions: usize, first: &str) -> String {
    let racks = (1..=6).map(|id| format!("{{ id = {id}, rack = '{}' }}", ["a", "b", "c"][id % 3]));
    let mut text = format!(
        "schema = 1\nname = 'prod'\nintent = 'A zone fails.'\nphases = {{ chaos = '50s', settle = '30s' }}
        fault = [{{ at = '2s', kind = 'power-loss', node = 'zone(b)', down = '45s' }}]
        [cluster]\nbrokers = 6\ncontrollers = 3\nbroker = [{}]\nconfig = {{ min.insync.replicas = 2 }}\n{first}",
        Vec::from_iter(racks).join(", ")
    );
    for topic in (0..topics).map(|number| format!("t{number}")) {
        text += &format!(
            "[[topic]]\nname = '{topic}'\npartitions = {partitions}\nreplication = 3
            [[producer]]\nname = '{topic}-w'\ntopic = '{topic}'\nrate = '3/s'\nconfig = {{ request.timeout.ms = '16s' }}
            [[consumer]]\nname = '{topic}-r'\ngroup = '{topic}'\ntopics = ['{topic}']\nconfig = {{ auto.offset.reset = 'earliest' }}\n"
        );
    }
    text
}

/// Accepts the snapshot of a scenario, and returns the project's folder.
fn accepted(name: &str, scenario: &str) -> Folder {
    let folder = Folder::with_file(name, "scenarios/prod.toml", scenario);
    fs::create_dir(folder.0.join(".git")).unwrap();
    assert_status(&folder, "test --accept", 0);
    folder
}

/// Tests a changed scenario, and returns the output and the lines that the snapshot gains. It must lose no more than that.
fn change(folder: &Folder, scenario: &str) -> (String, Vec<String>) {
    folder.write("scenarios/prod.toml", scenario);
    let output = assert_status(folder, "test", 1);
    let [old, new] = ["snap", "snap.new"].map(|ending| folder.read(format!("snapshots/prod.{ending}")));
    assert!(new.lines().count() >= old.lines().count(), "{output}");
    (output, new.lines().filter(|line| old.lines().all(|it| it != *line)).map(str::to_owned).collect())
}

#[test]
#[ignore = "slow"]
fn the_loss_of_a_zone_is_counted_on_a_short_screen_and_listed_with_verbose() {
    let folder = Folder::with_file("large-screen", "prod.toml", kafka(14, 6, ""));
    let screen = assert_status(&folder, "run prod.toml --trace none", 0);
    assert!(screen.lines().count() <= 40 && !screen.contains("epoch 0 -> 1"), "{screen}");
    assert_contains(&screen, &["14 topics: 84 partitions", " leaders move; ", "84 ISRs grow", "14 waits of "]);
    let verbose = assert_status(&folder, "run prod.toml --trace none --verbose", 0);
    assert_contains(&verbose, &[" leaders move; ", "epoch 0 -> 1", "t0-w  waits", "t13-w  waits"]);
}

#[test]
#[ignore = "slow"]
fn a_large_snapshot_shows_a_shorter_wait_and_a_weaker_topic_and_only_counts_an_unused_one() {
    let scenario = kafka(14, 6, "");
    let folder = accepted("large-snapshot", &scenario);
    let snapshot = folder.read("snapshots/prod.snap");
    assert!(snapshot.lines().count() <= 40 && !snapshot.contains("t3"), "{snapshot}");
    assert_contains(&snapshot, &["28 leaders move; 84 ISRs shrink", "__consumer_offsets: some partitions moved"]);

    let (output, lines) = change(&folder, &kafka(14, 6, UNUSED));
    assert!(lines.len() == 2 && lines.iter().all(|line| line.contains(" 15 topics: ")), "{output}");
    let (output, lines) = change(&folder, &scenario.replace("'16s'", "'10s'"));
    assert!(lines.iter().any(|line| line.starts_with("14 services write 14 topics: longest wait")), "{output}");
    let (output, _) =
        change(&folder, &scenario.replace("name = 't3'", "name = 't3'\nconfig = { min.insync.replicas = 1 }"));
    assert_contains(&output, &["WEAKER", "topic t3: min.insync.replicas was 2 and is 1"]);
}

#[test]
#[ignore = "slow"]
fn an_unused_topic_changes_only_the_title_and_the_guarantees_of_a_small_snapshot() {
    let folder = accepted("small-snapshot", &kafka(1, 3, ""));
    assert_contains(&folder.read("snapshots/prod.snap"), &["  leader ", "t0-w writes t0"]);
    let (output, lines) = change(&folder, &kafka(1, 3, UNUSED));
    assert!(lines.len() == 2 && lines[0].starts_with("prod, ") && lines[1].contains("topics idle, t0: "), "{output}");
}

#[test]
#[ignore = "slow"]
fn an_unused_topic_is_spread_over_the_zones_and_moves_no_other_declared_topic() {
    let placements = |first: &str| {
        let outcome = run_traced(&resolve_text(&kafka(2, 3, first), &[], 1));
        let created = outcome.events.iter().filter_map(|event| match event.kind {
            EventKind::PartitionCreated { partition, replicas } => Some((partition, replicas)),
            _ => None,
        });
        // The first broker that a client asks places an internal topic, which is a race.
        created.filter(|(partition, _)| !partition.topic.as_str().starts_with("__")).collect::<BTreeMap<_, _>>()
    };
    let (without, with) = (placements(""), placements(UNUSED));
    let (idle, others): (Vec<_>, Vec<_>) = with.iter().partition(|(partition, _)| partition.topic.as_str() == "idle");
    assert_eq!(others, Vec::from_iter(without.iter()));
    assert_eq!(others.len(), 6);
    assert_eq!(idle.len(), 12);
    assert!(idle.iter().all(|(_, replicas)| BTreeSet::from_iter(replicas.iter().map(|id| id % 3)).len() == 3));
}

#[test]
fn a_topic_is_used_if_a_fault_or_a_condition_names_it_and_not_if_prose_does() {
    let scenario = kafka(1, 3, UNUSED);
    let unused = |text: &str| resolve_text(text, &[], 1).unused_topics().len();
    assert_eq!(unused(&scenario), 1);
    assert_eq!(
        unused(&format!("{scenario}[[note]]\nwhen = 'leader-changed'\ntext.en = 'The topic idle has no client'")),
        1
    );
    assert_eq!(unused(&scenario.replace("zone(b)", "leader(idle/0)")), 0);
    assert_eq!(unused(&format!("{scenario}[expect]\nnever = ['isr(idle/0) == 1']")), 0);
}

#[test]
#[ignore = "slow"]
fn the_leaders_of_many_queues_are_counted_and_an_unused_queue_changes_two_lines() {
    let rabbitmq = |first: &str| {
        let mut text = format!(
            "schema = 1\nname = 'prod'\nintent = 'A node fails.'\ncluster = {{ system = 'rabbitmq', brokers = 3 }}
            phases = {{ chaos = '25s', settle = '30s' }}
            fault = [{{ at = '2s', kind = 'crash', node = 'broker-1', down = '20s' }}]\n{first}"
        );
        for queue in (0..14).map(|number| format!("q{number}")) {
            text += &format!(
                "[[queue]]\nname = '{queue}'\n[[producer]]\nname = '{queue}-w'\nqueue = '{queue}'\nrate = '2/s'
                [[consumer]]\nname = '{queue}-r'\nqueues = ['{queue}']\n"
            );
        }
        text
    };
    let folder = accepted("large-queues", &rabbitmq(""));
    assert_contains(
        &folder.read("snapshots/prod.snap"),
        &["leads 14 queues", "14 leaders move", "14 queues: type=quorum"],
    );
    let (output, lines) = change(&folder, &rabbitmq("[[queue]]\nname = 'idle'\n"));
    assert_eq!(lines.len(), 2, "{output}");
}
