//! Tests commands that change topics, queues or policies.

use odradek_deployment::Deployment;

use crate::support::{kafka, rabbitmq, read};

const SET: &str = r#"rabbitmqctl set_policy -p / --priority=1 short "." '{"max-length":5}'"#;
const CREATE: &str = "kafka-topics --create --topic orders --replication-factor 1";
const RABBITMQ: &str = "rabbitmq:3.13.7";
const KAFKA: &str = "apache/kafka:4.0.0";

/// A workload with one container, whose `keys` are in line 9.
fn workload(kind: &str, image: &str, keys: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: {kind}\nmetadata: {{name: bus}}\nspec:\n  template:\n    spec:\n      containers:\n      \
         - image: {image}\n        {keys}\n"
    )
}

fn shell(script: &str) -> String {
    format!("command: [sh, -c, {script:?}]")
}

fn hook(name: &str, script: &str) -> String {
    format!("lifecycle: {{{name}: {{exec: {{{}}}}}}}", shell(script))
}

fn line_of_limit(deployment: &Deployment) -> Option<String> {
    Some(rabbitmq(deployment).queues[0].arguments.get("x-max-length")?.origin.location()?.to_string())
}

fn not_applied(deployment: &Deployment) -> Vec<String> {
    let warnings = deployment.warnings.iter().filter(|it| it.text.contains("command makes is not applied"));
    warnings.map(|it| it.location.to_string()).collect()
}

#[test]
fn a_policy_of_a_hook_a_job_or_a_compose_service_is_applied() {
    let (plain, job) = (workload("StatefulSet", RABBITMQ, ""), workload("Job", RABBITMQ, &shell(SET)));
    let compose =
        format!("services:\n  mq:\n    image: {RABBITMQ}\n  init:\n    image: {RABBITMQ}\n    {}\n", shell(SET));
    for (deployment, line) in [
        (read(&[("k.yaml", &workload("StatefulSet", RABBITMQ, &hook("postStart", SET)))]), "k.yaml:9"),
        (read(&[("k.yaml", &plain), ("job.yaml", &job)]), "job.yaml:9"),
        (read(&[("compose.yml", &compose)]), "compose.yml:6"),
    ] {
        assert_eq!((line_of_limit(&deployment).as_deref(), not_applied(&deployment)), (Some(line), vec![]));
    }
}

#[test]
fn a_change_of_rabbitmq_that_is_not_plain_or_not_followed_gets_a_warning() {
    for keys in [
        hook("postStart", "rabbitmqctl set_policy a . \"$(curl host)\""),
        hook("postStart", "rabbitmqctl set_policy a . '{\"max-length\": \"many\"}'"),
        hook("postStart", "rabbitmqadmin declare queue name=jobs"),
        hook("preStop", SET),
    ] {
        let deployment = read(&[("k.yaml", &workload("StatefulSet", RABBITMQ, &keys))]);
        assert_eq!((line_of_limit(&deployment), not_applied(&deployment)), (None, vec!["k.yaml:9".into()]), "{keys}");
    }
    let compose = format!("services:\n  mq:\n    image: {RABBITMQ}\n    post_start:\n    - {}\n", shell(SET));
    assert_eq!(not_applied(&read(&[("compose.yml", &compose)])), ["compose.yml:5"]);
    let user = workload("StatefulSet", RABBITMQ, &hook("postStart", "rabbitmqadmin declare user name=a"));
    assert!(not_applied(&read(&[("k.yaml", &user)])).is_empty());
}

#[test]
fn a_hook_creates_topics_and_other_changes_of_kafka_get_a_warning() {
    let script = format!("{CREATE}; kafka-configs --alter --topic orders --add-config retention.ms=1");
    let unused = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a.sh: |\n    kafka-topics.sh \\\n      --create\n";
    let deployment =
        read(&[("k.yaml", &workload("StatefulSet", KAFKA, &hook("postStart", &script))), ("m.yaml", unused)]);
    assert_eq!(kafka(&deployment).topics[0].name, "orders");
    assert_eq!(not_applied(&deployment), ["k.yaml:9", "m.yaml:7"]);
}

#[test]
fn only_workloads_without_a_broker_and_unused_objects_are_skipped() {
    let keys = "env: [{name: A, valueFrom: {secretKeyRef: {name: a, key: a}}}]\n      \
                volumes: [{name: data, persistentVolumeClaim: {claimName: a}}]";
    let object = |kind: &str| format!("---\napiVersion: v1\nkind: {kind}\nmetadata: {{name: a}}\n");
    let text = workload("StatefulSet", RABBITMQ, keys) + &object("Secret") + &object("PersistentVolumeClaim");
    let deployment = read(&[("k.yaml", &text), ("web.yaml", &workload("Deployment", "nginx", ""))]);
    assert_eq!(Vec::from_iter(deployment.skipped.iter().map(|it| &*it.text)), ["this Deployment runs no broker"]);
}
