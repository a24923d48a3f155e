//! The commands of a pod are followed as far as the files decide them.

use odradek_deployment::kafka::Role;
use proptest::prelude::*;

use super::*;
use crate::support::kafka;

const RUN: &str = "exec /etc/confluent/docker/run";

fn partitions(script: &str) -> Option<String> {
    setting(&scripted(script), "num.partitions").map(|(value, _)| value)
}

#[test]
fn only_variables_that_are_exported_before_the_start_reach_the_image() {
    let cases = [
        ("export KAFKA_NUM_PARTITIONS=4 && \\\nRUN", Some("4")),
        ("KAFKA_NUM_PARTITIONS=4\nRUN", None),
        ("KAFKA_NUM_PARTITIONS=4; export KAFKA_NUM_PARTITIONS; RUN", Some("4")),
        ("set -a; KAFKA_NUM_PARTITIONS=4; RUN", Some("4")),
        ("KAFKA_NUM_PARTITIONS=$((2 + 1 * 2)) \\\nRUN", Some("4")),
        ("export KAFKA_NUM_PARTITIONS=4; unset KAFKA_NUM_PARTITIONS; RUN", None),
        ("RUN &\nexport KAFKA_NUM_PARTITIONS=4; wait", None),
        ("# export KAFKA_NUM_PARTITIONS=4\nRUN", None),
        ("export KAFKA_NUM_PARTITIONS=\"${N:-4}\"; RUN", Some("4")),
        ("case $HOSTNAME in\n*-0|a) N=4 ;;\n*) N=5 ;;\nesac; export KAFKA_NUM_PARTITIONS=$N; RUN", Some("4")),
        ("echo 'export KAFKA_NUM_PARTITIONS=4' > /tmp/env; . /tmp/env; RUN", Some("4")),
        ("until nc -z zk 2181; do sleep 1; done; export KAFKA_NUM_PARTITIONS=4; RUN", Some("4")),
    ];
    for (script, expected) in cases {
        assert_eq!(partitions(&script.replace("RUN", RUN)).as_deref(), expected, "{script}");
    }
}

#[test]
fn each_pod_gets_the_id_and_the_role_of_its_ordinal() {
    let script = "export KAFKA_NODE_ID=$((${HOSTNAME##*-} + 1)) KAFKA_PROCESS_ROLES=broker\n\
                  if [ \"$KAFKA_NODE_ID\" -le 1 ]; then export KAFKA_PROCESS_ROLES=broker,controller; fi\n";
    let found: Vec<_> = nodes(&scripted(&format!("{script}{RUN}"))).iter().map(|it| (it.id, it.role)).collect();
    assert_eq!(found, [(Some(1), Role::Combined), (Some(2), Role::Broker)]);
}

#[test]
fn a_setting_that_only_the_running_pod_knows_is_an_error() {
    for script in [
        "export KAFKA_NUM_PARTITIONS=$(nproc)",
        "if grep -q big /proc/cpuinfo; then export KAFKA_NUM_PARTITIONS=4; fi",
        "[ -n \"$LARGE\" ] && export KAFKA_NUM_PARTITIONS=4",
    ] {
        assert_refused(
            &scripted(&format!("{script}\n{RUN}")),
            "k.yaml:15: the StatefulSet `bus` runs Kafka and cannot",
        );
    }
    assert_refused(&scripted("if true; then"), "shell syntax");
}

#[test]
fn a_computed_rack_gives_assumed_zones() {
    let racks = nodes(&scripted(&format!("export KAFKA_BROKER_RACK=$(cat /zone)\n{RUN}")));
    assert_eq!(racks[1].rack.as_ref().map(|rack| rack.value.as_str()), Some("b"));
}

#[test]
fn overrides_in_a_folded_command_keep_their_lines() {
    let keys = "command:\n- sh\n- -c\n- \"exec kafka-server-start.sh /opt/kafka/config/server.properties \\\n  \
                --override broker.id=${HOSTNAME##*-} --override zookeeper.connect=zk:2181 \\\n  \
                --override num.partitions=4 \\\n  --override=min.insync.replicas=2\"";
    let text = workload("bus", 3, "example/kubernetes-kafka:1.0", keys, "");
    assert_eq!(setting(&text, "num.partitions"), Some(("4".into(), 15)));
    assert_eq!(setting(&text, MIN_ISR), Some(("2".into(), 16)));
    assert_eq!(setting(&text, "offsets.topic.replication.factor"), Some(("1".into(), 0)));
    assert_mentions(&read(&text).warnings, "assumed to be Kafka's sample");
}

#[test]
fn a_file_that_the_script_writes_is_followed() {
    let write = "cat > /tmp/s.properties <<EOF\nzookeeper.connect=zk:2181\nnum.partitions=1\nEOF\n";
    let cases = [
        ("true", "1"),
        ("echo num.partitions=4 >> /tmp/s.properties", "4"),
        ("{ echo num.partitions=3; printf '%s=%s\\n' num.partitions 4; } | tee -a /tmp/s.properties", "4"),
        ("sed -i 's/^#\\?\\(num.partitions\\)=.*/\\1=4/' /tmp/s.properties", "4"),
        ("sed -E -e 's|(partitions=)[0-9]+|\\14|' /tmp/s.properties > /tmp/t; mv /tmp/t /tmp/s.properties", "4"),
        ("d=$'\\001'; sed -i \"s${d}=1${d}=4${d}\" /tmp/s.properties", "4"),
        ("echo 'num.partitions=${N}' > /tmp/t; N=4 envsubst < /tmp/t >> /tmp/s.properties", "4"),
    ];
    let text = |change: &str| format!("{write}{change}\nexec kafka-server-start /tmp/s.properties");
    for (change, expected) in cases {
        assert_eq!(partitions(&text(change)).as_deref(), Some(expected), "{change}");
        assert!(read(&scripted(&text(change))).warnings.iter().all(|it| it.text.contains("no volume")), "{change}");
    }
    for change in
        ["perl -pi -e s/1/4/ /tmp/s.properties", "sed -i '2a x=y' /tmp/s.properties", "env | sort >> /tmp/s.properties"]
    {
        assert_mentions(&read(&scripted(&text(change))).warnings, "in a way that is not followed");
    }
}

#[test]
fn a_job_creates_topics() {
    let script = "for name in a b; do kafka-topics --bootstrap-server bus:9092 --create --topic $name --partitions 4 \
                  --replication-factor 2 --config retention.ms=1000; done; kafka-topics --create --topic $OTHER";
    let job = workload("topics", 1, "apache/kafka", &format!("command: [sh, -c, '{script}']"), "")
        .replace("StatefulSet", "Job");
    let deployment = read(&format!("{}---\n{job}", scripted(RUN)));
    let topics = kafka(&deployment).topics.iter();
    let found: Vec<_> =
        topics.map(|it| (it.name.as_str(), it.partitions.value, it.settings.value("retention.ms"))).collect();
    assert_eq!(found, [("a", 4, Some("1000")), ("b", 4, Some("1000"))]);
    assert_mentions(&deployment.warnings, "this topic is left out");
    let test = job.replace("name: topics", "name: topics, annotations: {helm.sh/hook: test}");
    assert_eq!(kafka(&read(&format!("{}---\n{test}", scripted(RUN)))).topics[0].name, "any-topic");
}

#[test]
fn scripts_that_grow_or_nest_without_end_are_refused() {
    assert_refused(&scripted(&format!("A=aaaa\n{}", "A=$A$A$A$A\n".repeat(30))), "more than the limit");
    assert_refused(&scripted("f() { f; f; }; f"), "nest deeper");
    assert_refused(&scripted(&"$(".repeat(5000)), "shell syntax");
    assert_refused(&scripted(&"a=(".repeat(5000)), "shell syntax");
    assert_refused(&scripted(&format!("echo a > /a\n{}", "cat /a /a /a /a >> /a\n".repeat(30))), "more than the limit");
}

proptest! {
    #[test]
    fn no_script_panics(words in prop::collection::vec(prop::sample::select(
        "if then else fi for in do done case esac ;; ; \n \n { } ( ) (( )) [[ ]] $( $(( ${a ${a## ` ' \" \\ << <<E E > >> < | && || \
         a=( a= é $é $1 sed -i s/é/&/ printf %s cp /a/* / .. . cat echo sh -c eval exec # f() f".split(' ').collect::<Vec<_>>(),
    ), 0..14), separator in "[ ]?") {
        let _ = try_read(&[("k.yaml", &scripted(&words.join(&separator)))], &[], &Options::default());
    }
}
