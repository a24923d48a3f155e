//! Variables, and the merging of files and services.

use odradek_deployment::Cluster;

use super::*;
use crate::support::lines;

fn with_min_isr(value: &str) -> String {
    apache(&format!("      KAFKA_MIN_INSYNC_REPLICAS: {value}"))
}

#[test]
fn each_form_of_interpolation_gives_the_value_that_compose_gives() {
    let env = [(".env", "# a comment\nTWO=2 # two\nexport EMPTY=\nQUOTED=\"${TWO}\"\nKEY='a\nTWO=7'\n")];
    let forms = ["$TWO", "${QUOTED}", "${EMPTY:-2}", "${EMPTY-1}2", "${NONE-2}", "${NONE:-${NO:-$TWO}}", "${TWO:+2}"];
    for form in forms.into_iter().chain(["${NONE+1}2", "${TWO:?needed}"]) {
        assert_eq!(first(&compose(&with_min_isr(form), &env)).settings.value(MIN_ISR), Some("2"), "{form}");
    }
}

#[test]
fn a_value_from_dot_env_is_edited_there_unless_an_option_overrides_it() {
    let (text, env) = (with_min_isr("${ISR:-1}"), [(".env", "\nISR=2")]);
    assert_eq!(edit(first(&compose(&text, &env)), MIN_ISR), ".env:2 ISR=9");
    let options = Options { variables: [("ISR".into(), "3".into())].into(), ..Options::default() };
    let deployment = try_read(&[("c.yml", &text)], &env, &options).unwrap();
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("3"));
    assert_eq!(edit(first(&deployment), MIN_ISR), "c.yml:6 set the variable ISR to 9");
}

#[test]
fn an_unresolved_value_is_an_error_only_where_it_matters() {
    assert_refused(&with_min_isr("${ISR}"), &[], "c.yml:6: the variable ISR has no value\nhelp: pass --var ISR=");
    assert_refused(&with_min_isr("'{{ isr }}'"), &[], "c.yml:6: this value is an unrendered template");
    assert_refused(&with_min_isr("${ISR"), &[], "c.yml:6: invalid interpolation");
    let harmless = apache("      KAFKA_SSL_KEY_PASSWORD: ${SECRET:?}\n      KAFKA_ADVERTISED_LISTENERS: A://${HOST}:1");
    assert_eq!(compose(&harmless, &[]).warnings, []);
}

#[test]
fn variables_that_double_in_each_line_are_refused() {
    let env: String = (0..60).map(|n| format!("V{}=${{V{n}:-x}}${{V{n}:-x}}\n", n + 1)).collect();
    assert_refused(&with_min_isr("$V60"), &[(".env", &env)], "the variables expand to more than the limit");
}

#[test]
fn environment_overrides_env_files_of_which_the_last_wins() {
    let text = with_min_isr("2\n    env_file: [a.env, ./b.env]");
    let a = ("a.env", "KAFKA_NUM_PARTITIONS=4\nKAFKA_MIN_INSYNC_REPLICAS=1");
    let deployment = compose(&text, &[a, ("b.env", "KAFKA_NUM_PARTITIONS=5")]);
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("2"));
    assert_eq!(edit(first(&deployment), "num.partitions"), "b.env:1 KAFKA_NUM_PARTITIONS=9");
    assert_refused(&text, &[a], "c.yml:7: the file b.env does not exist");
}

#[test]
fn a_later_file_merges_resets_or_overrides() {
    let base = with_min_isr("2\n      KAFKA_NUM_PARTITIONS: 4");
    let merged = |environment: &str| {
        let later = format!("services:\n  kafka:\n    environment: {environment}");
        let deployment = crate::support::read(&[("c.yml", &base), ("d.yml", &later)]);
        [MIN_ISR, "num.partitions"].map(|name| first(&deployment).settings.value(name).unwrap_or("-").to_owned())
    };
    assert_eq!(merged("[KAFKA_MIN_INSYNC_REPLICAS=3]"), ["3", "4"]);
    assert_eq!(merged("{ KAFKA_MIN_INSYNC_REPLICAS: !reset null }"), ["-", "4"]);
    assert_eq!(merged("!override ['KAFKA_PROCESS_ROLES=broker,controller']"), ["-", "-"]);
}

#[test]
fn extends_and_include_resolve_paths_against_the_other_file() {
    let base = apache("    env_file: k.env");
    let others = [("base/k.yml", base.as_str()), ("base/k.env", "KAFKA_MIN_INSYNC_REPLICAS=2")];
    for text in ["include: [base/k.yml]", "services:\n  a:\n    extends: { file: ./base/k.yml, service: kafka }"] {
        assert_eq!(edit(first(&compose(text, &others)), MIN_ISR), "base/k.env:1 KAFKA_MIN_INSYNC_REPLICAS=9");
    }
}

#[test]
fn cycles_are_refused() {
    assert_refused("services:\n  a: { extends: b }\n  b: { extends: a }", &[], "`extends` forms a cycle");
    assert_refused("include: [c.yml]", &[], "`include` forms a cycle");
}

#[test]
fn a_broker_in_a_profile_starts_only_with_that_profile() {
    let text = apache("    profiles: [full]");
    assert_refused(&text, &[], "--profile");
    let options = Options { profiles: vec!["full".into()], ..Options::default() };
    assert_eq!(names(&try_read(&[("c.yml", &text)], &[], &options).unwrap()), ["kafka"]);
}

#[test]
fn the_first_version_of_the_format_has_services_at_the_top() {
    let text =
        "zk:\n  image: zookeeper:3.4\nk:\n  image: wurstmeister/kafka\n  environment: [KAFKA_ZOOKEEPER_CONNECT=zk]";
    assert_eq!(names(&compose(text, &[])), ["zk", "k"]);
}

#[test]
fn a_folder_contributes_only_the_files_that_compose_would_use() {
    let (main, other) = (with_min_isr("2"), with_min_isr("3"));
    let min_isr = |deployment: Deployment| first(&deployment).settings.value(MIN_ISR).unwrap().to_owned();
    assert_eq!(min_isr(try_folder(&[("compose.yml", &main), ("other.yml", &other)]).unwrap()), "2");
    assert_eq!(min_isr(try_folder(&[("compose.override.yml", &other), ("compose.yml", &main)]).unwrap()), "3");
    let error = try_folder(&[("a.yml", &main), ("b.yml", &other)]).unwrap_err();
    assert_eq!(error.text, "the folder has several compose files: a.yml, b.yml");
}

#[test]
fn the_compose_file_at_the_root_is_read_and_those_in_subfolders_are_listed() {
    let (main, other) = (with_min_isr("2"), with_min_isr("3"));
    let deployment = try_folder(&[("r/demo/compose.yml", &other), ("r/docker-compose.yml", &main)]).unwrap();
    assert_eq!(first(&deployment).settings.value(MIN_ISR), Some("2"));
    assert_eq!(&*deployment.skipped[0].location.file, "r/demo/compose.yml");
    let error = try_folder(&[("r/a/compose.yml", &other), ("r/b/c/compose.yml", &main)]).unwrap_err();
    assert!(error.text.ends_with("r/a/compose.yml, r/b/c/compose.yml"), "{error}");
}

#[test]
fn a_file_without_services_is_merged() {
    let bus = "services:\n  bus: { image: \"apache/kafka:3.9.0\", networks: [inner] }";
    let bases = [
        "networks:\n  inner: {}",
        "version: '3'\nvolumes:",
        "x-a: 1",
        "include: []",
        "services: { bus: { ports: [1] } }",
    ];
    for base in bases {
        assert_eq!(names(&crate::support::read(&[("base.yml", base), ("bus.yml", bus)])), ["bus"], "{base}");
    }
}

#[test]
fn two_clusters_in_one_file_need_a_choice() {
    let text = "services:\n  east: { image: apache/kafka }\n  west: { image: apache/kafka }";
    assert_refused(text, &[], "pass --cluster with one of: east, west");
    let options = Options { cluster: Some("west".into()), ..Options::default() };
    assert_eq!(names(&try_read(&[("c.yml", text)], &[], &options).unwrap()), ["west"]);
}

#[test]
fn voters_without_a_service_are_assumed_and_reported() {
    let text =
        |id| apache(&format!("      KAFKA_NODE_ID: {id}\n      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:1,2@b:1,3@c:1"));
    let deployment = compose(&text(1), &[]);
    assert_eq!(names(&deployment), ["kafka", "voter-2", "voter-3"]);
    assert_eq!(lines(&deployment.warnings), [7, 7]);
    assert_refused(&text(4), &[], "c.yml:7: `kafka` is a controller and no voter");
}

#[test]
fn rabbitmq_services_give_the_nodes_the_version_and_the_mounted_definitions() {
    let text =
        "services:\n  mq:\n    image: rabbitmq:3.12-management\n    volumes: ['./d.json:/etc/rabbitmq/d.json:ro']";
    let definitions = include_str!("../../../../../../tests/cases/assess/rabbitmq-definitions.json");
    let Cluster::RabbitMq(cluster) = compose(text, &[("d.json", definitions)]).cluster else {
        panic!("expected RabbitMQ")
    };
    assert_eq!((cluster.nodes.value, cluster.version.value.as_str()), (1, "3.12"));
    assert!(cluster.queues.iter().any(|queue| queue.name == "jobs"));
}

#[test]
fn a_closing_bracket_at_the_indentation_of_its_key_is_accepted() {
    assert_eq!(names(&compose(&apache("    ports: [\n      '9092:9092',\n    ]"), &[])), ["kafka"]);
}
