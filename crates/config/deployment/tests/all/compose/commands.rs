//! The commands of brokers and of set-up containers.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::support::lines;

/// A file with a set-up container, whose script begins in line 12.
fn with_script(script: &str) -> String {
    let script = script.replace('\n', "\n        ");
    apache(&format!(
        "  setup:\n    image: apache/kafka\n    environment: [COPIES=2]\n    entrypoint: [sh, -ec]\n    command:\n      - |\n        {script}"
    ))
}

#[test]
fn a_script_creates_topics_through_variables_and_loops() {
    let script = "# kafka-topics --create --topic old\n\
        CREATE='kafka-topics.sh --create'\n\
        for name in a b; do\n\
        $$CREATE --topic \"in-$${name}\" --partitions=4 \\\n\
        --replication-factor $$COPIES --config retention.ms=1000 || true\n\
        done && echo kafka-topics --create --topic echoed; $$CREATE --topic c";
    let deployment = compose(&with_script(script), &[]);
    assert_eq!(topics(&deployment), ["c 1x1", "in-a 4x2", "in-b 4x2"]);
    let topic = kafka(&deployment).topics.iter().find(|topic| topic.name == "in-b").unwrap();
    assert_eq!(topic.replication.origin.to_string(), "c.yml:16");
    assert!(topic.settings.get("retention.ms").is_some());
    assert_eq!(deployment.warnings, []);
}

#[test]
fn a_topic_that_only_a_run_decides_is_reported() {
    let scripts = [
        "for name in $$(cat list); do kafka-topics --create --topic $$name; done",
        "kafka-topics --create --topic a --replication-factor ${UNSET}",
        "kafka-configs --alter --topic a --add-config min.insync.replicas=2",
    ];
    for script in scripts {
        assert_eq!(lines(&compose(&with_script(script), &[]).warnings), [12], "{script}");
    }
}

#[test]
fn functions_known_conditions_and_wrapped_scripts_are_followed() {
    let script = "make() { kafka-topics --create --topic $$1; }; make a\n\
        if [ $$COPIES = 2 ]; then make b; else make c; fi\n\
        timeout 60 sh -c 'kafka-topics --describe --topic d || kafka-topics --create --topic d'";
    let deployment = compose(&with_script(script), &[]);
    assert_eq!(topics(&deployment), ["a 1x1", "b 1x1", "d 1x1"]);
    assert_eq!(deployment.warnings, []);
}

#[test]
fn a_mounted_script_is_read_or_reported() {
    let text = apache("  setup:\n    image: apache/kafka\n    volumes: ['./bin:/x']\n    command: bash /x/topics.sh");
    let deployment = compose(&text, &[("bin/topics.sh", "#!/bin/sh\nkafka-topics --create --topic a --partitions 2")]);
    assert_eq!(kafka(&deployment).topics[0].origin.to_string(), "bin/topics.sh:2");
    assert_eq!(lines(&compose(&text, &[]).warnings), [8]);
}

#[test]
fn a_direct_start_uses_the_sample_file_and_the_overrides() {
    let rest = "      KAFKA_NUM_PARTITIONS: 4\n      ISR: 2\n    \
        command: sh -c 'bin/kafka-server-start.sh config/server.properties --override min.insync.replicas=$$ISR'";
    let deployment = compose(&apache(rest), &[]);
    let settings = &first(&deployment).settings;
    assert_eq!([MIN_ISR, OFFSETS, "num.partitions"].map(|it| settings.value(it)), [Some("2"), Some("1"), None]);
    assert_eq!(edit(first(&deployment), MIN_ISR), "c.yml:8 --override min.insync.replicas=9");
    assert_eq!(lines(&deployment.ineffective), [6]);
}

#[test]
#[ignore = "slow"]
fn loops_that_multiply_are_refused() {
    let values = "x ".repeat(200);
    let script = format!("for a in {values}; do ").repeat(5) + "true; " + &"done; ".repeat(5);
    assert_refused(&with_script(&script), &[], "the commands expand to more than the limit");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    #[ignore = "slow"]
    fn arbitrary_scripts_and_variables_cause_no_panic(
        text in "([$'\"`\\\\{}()=:;#é \n-]|A|--topic|--create |kafka-topics |sh -c |for A in |do |done){0,30}"
    ) {
        let _ = try_compose(&with_script(&text), &[(".env", &text)]);
    }
}
