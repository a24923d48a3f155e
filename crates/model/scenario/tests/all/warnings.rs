//! Legal but probably unintended input gets a warning before the run, with the line to change.

use odradek_scenario::Scenario;
use plan::Plan;

use crate::ORDERS;

/// The plan of `ORDERS` with ZooKeeper for seed 1, after a change to its text.
fn plan(change: impl Fn(String) -> String) -> Plan {
    let text = ORDERS.replace("controllers = 3", "zookeepers = 3").replace("broker.session", "zookeeper.session");
    plan_of(&change(text))
}

fn plan_of(text: &str) -> Plan {
    let scenario =
        Scenario::parse("t.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    scenario.resolve(1, None).expect("1 is a seed")
}

/// Replaces `old` with `new`, and asserts that `expected` is the only warning.
fn assert_warning(old: &str, new: &str, expected: &str) {
    let plan = plan(|text| {
        assert_eq!(text.matches(old).count(), 1, "`{old}` occurs once in the scenario");
        text.replace(old, new)
    });
    let found: Vec<String> = odradek_scenario::warnings(&plan).iter().map(|warning| warning.message.clone()).collect();
    assert_eq!(found, [expected], "after `{old}` became `{new}`");
    assert!(
        odradek_scenario::warnings(&plan).iter().all(|warning| warning.line > 0),
        "{:?}",
        odradek_scenario::warnings(&plan)
    );
    assert!(
        odradek_scenario::warnings(
            &odradek_scenario::parse_plan("p", &plan.to_toml()).expect("a plan that was written")
        )
        .len()
            == 1
    );
}

#[test]
fn warnings_for_a_kraft_cluster_use_kraft_timeouts() {
    let warnings_after = |old: &str, new: &str| {
        let warnings = odradek_scenario::warnings(&plan_of(&ORDERS.replace(old, new)));
        warnings.iter().map(|warning| warning.message.clone()).collect::<Vec<_>>()
    };
    assert_eq!(
        warnings_after("down = \"20s\"", "down = \"5s\""),
        ["crash lasts 5s, broker.session.timeout.ms is 6s: the broker's registration does not expire meanwhile"]
    );
    assert_eq!(
        warnings_after("for  = \"20s\"", "for  = \"5s\""),
        [""; 0],
        "another controller takes over in two seconds"
    );
    assert_eq!(
        warnings_after("controllers = 3", "controllers = 4"),
        ["4 controllers tolerate no more failures than 3"]
    );
}

#[test]
fn short_faults_and_ineffective_settings_get_a_warning() {
    let cut = |lasts: &str| {
        format!("kind = \"partition\"\nfrom = \"controller\"\nto = \"other(brokers)\"\nfor = \"{lasts}\"")
    };
    assert_warning(
        "kind = \"isolate\"\nnode = \"controller\"\nfor  = \"20s\"",
        &cut("8s"),
        "partition lasts 8s, replica.lag.time.max.ms is 10s: the ISR will not shrink",
    );
    assert_warning(
        "down = \"20s\"",
        "down = \"5s\"",
        "crash lasts 5s, zookeeper.session.timeout.ms is 6s: the broker's registration does not expire meanwhile",
    );
    assert_warning(
        "for  = \"20s\"",
        "for  = \"5s\"",
        "isolate lasts 5s, zookeeper.session.timeout.ms is 6s: no leader will change",
    );
    assert_warning(
        "at   = \"5s\"",
        "at   = \"58s\"",
        "crash lasts until settle, 2s, zookeeper.session.timeout.ms is 6s: the broker's registration does not expire meanwhile",
    );
    assert_warning("zookeepers = 3", "zookeepers = 4", "4 zookeepers tolerate no more failures than 3");
    assert_warning("\"6s\" }", "\"5s\" }", "zookeeper.session.timeout.ms is 5s, but the ensemble clamps it to 6s");
    assert_warning(
        "min.insync.replicas = 2",
        "min.insync.replicas = 4",
        "min.insync.replicas 4 is above replication 3: brokers of Kafka 3.6 refuse every write with acks=all",
    );
    assert_warning(
        "acks = \"all\"",
        "acks = 1",
        "min.insync.replicas of `orders` does not apply to `order-service`, which has acks=1",
    );
}

const GROUP_SCENARIO: &str = r#"schema = 1
name = "t"
intent = "A group."
[cluster]
brokers = 1
zookeepers = 1
config = { offsets.topic.replication.factor = 1, log.retention.check.interval.ms = "5s" }
[[topic]]
name = "events"
config = { retention.ms = "20s", segment.ms = "5s" }
[[producer]]
name = "app"
topic = "events"
rate = "20/s"
value = "100B"
[[consumer]]
name = "worker"
group = "workers"
topics = ["events"]
config = { auto.offset.reset = "earliest", session.timeout.ms = "10s" }
[phases]
chaos = "150s"
"#;

/// The warnings of the group's scenario after these changes, as `LINE: message [help]`.
fn group_warnings(changes: &[(&str, &str)]) -> Vec<String> {
    let text = changes.iter().fold(GROUP_SCENARIO.to_owned(), |text, (old, new)| {
        assert_eq!(text.matches(old).count(), 1, "`{old}` occurs once");
        text.replace(old, new)
    });
    let scenario = Scenario::parse("t.toml", &text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    let warnings = odradek_scenario::warnings(&scenario.resolve(1, None).expect("1 is a seed"));
    let summarize = |it: &plan::Diagnostic| match &it.suggestion {
        Some(help) => format!("{}: {} [{help}]", it.line, it.message),
        None => format!("{}: {}", it.line, it.message),
    };
    warnings.iter().map(summarize).collect()
}

#[test]
fn a_group_that_cannot_work_gets_a_warning_at_the_line_to_change() {
    assert_eq!(group_warnings(&[]), [""; 0]);
    let found = group_warnings(&[("offsets.topic.replication.factor = 1, ", "")]);
    let expected = "7: offsets.topic.replication.factor is 3 by default, and there is 1 broker: `__consumer_offsets` cannot be \
                    created, so no consumer group can consume [write offsets.topic.replication.factor = 1 in this `config`]";
    assert_eq!(found, [expected]);
    let found = group_warnings(&[("session.timeout.ms = \"10s\"", "session.timeout.ms = \"5s\"")]);
    let expected = "20: session.timeout.ms of `worker` is 5s, and brokers accept 6s to 1800s: the consumer cannot join its group [raise it, or \
                    set group.min.session.timeout.ms = \"5s\" in the `config` of [cluster]]";
    assert_eq!(found, [expected]);
    let instance_id = ("session.timeout.ms", "group.instance.id = \"w\", session.timeout.ms");
    let found = group_warnings(&[instance_id, ("group = \"workers\"", "group = \"workers\"\ncount = 2")]);
    let expected = "21: 2 nodes of `worker` have the same group.instance.id: each that joins fences the one before [write \
                    group.instance.id = \"w-{node}\"]";
    assert_eq!(found, [expected]);
    let found = group_warnings(&[("group = \"workers\"", "group = \"workers\"\nprocess = \"1s\"")]);
    let expected = "21: a full poll of 500 records takes `worker` 500s, and max.poll.interval.ms is 300s: the group reassigns its \
                    partitions while it works [write max.poll.records = 300 or less, or raise max.poll.interval.ms]";
    assert_eq!(found, [expected]);
}

#[test]
fn auto_creation_before_a_create_topic_fault_gets_a_warning() {
    let fault = "at = \"1s\"\nkind = \"create-topic\"\ntopic = \"events\"";
    let fault = ("chaos = \"150s\"", format!("chaos = \"150s\"\n[[fault]]\n{fault}"));
    let expected = "25: `worker` subscribes to `events`, and so creates it earlier, without its settings [write \
                    auto.create.topics.enable = false in the `config` of [cluster]]";
    assert_eq!(group_warnings(&[(fault.0, &fault.1)]), [expected]);
    let no_auto_create = (
        "offsets.topic.replication.factor = 1",
        "auto.create.topics.enable = false, offsets.topic.replication.factor = 1",
    );
    assert_eq!(group_warnings(&[(fault.0, &fault.1), no_auto_create]), [""; 0]);
}

#[test]
fn an_oversized_record_gets_a_warning() {
    let found = group_warnings(&[("value = \"100B\"", "value = \"2MiB\"")]);
    assert_eq!(found, ["15: max.request.size is 1MiB: every record of `app` fails, since its value has 2MiB"]);
}

#[test]
fn a_consumer_outage_longer_than_retention_gets_a_warning() {
    let outage = |down: &str| {
        let fault = format!("at = \"1s\"\nkind = \"kill-client\"\nnode = \"worker\"\ndown = \"{down}\"");
        format!("chaos = \"150s\"\n[[fault]]\n{fault}")
    };
    let found = group_warnings(&[("chaos = \"150s\"", &outage("80s"))]);
    let expected = "10: `events` keeps records for 20s, and kill-client-1 keeps `worker` away for 80s: it never gets what is deleted \
                    meanwhile [keep them for longer than 80s]";
    assert_eq!(found, [expected]);
    assert_eq!(
        group_warnings(&[("chaos = \"150s\"", &outage("25s"))]),
        [""; 0],
        "the segment is not deleted that soon"
    );
    let short = "offsets.retention.minutes = 1, offsets.retention.check.interval.ms = \"5s\", offsets.topic";
    let long_retention = ("retention.ms = \"20s\"", "retention.ms = \"1h\"");
    let found = group_warnings(&[("chaos = \"150s\"", &outage("80s")), ("offsets.topic", short), long_retention]);
    let expected = "7: offsets of an empty group are kept for 60s, and kill-client-1 keeps all of `workers` away for 80s: it reads \
                    everything again (auto.offset.reset=earliest) [keep them for longer than 80s]";
    assert_eq!(found, [expected]);
}

#[test]
fn a_rolling_restart_that_outlasts_chaos_gets_a_warning() {
    let fault = "at = \"120s\"\nkind = \"rolling-restart\"\nnodes = \"brokers\"\ndown = \"40s\"";
    let found = group_warnings(&[("chaos = \"150s\"", &format!("chaos = \"150s\"\n[[fault]]\n{fault}"))]);
    assert_eq!(found, ["25: rolling-restart takes 45s in all, and settle begins after 30s: not every node restarts"]);
}
