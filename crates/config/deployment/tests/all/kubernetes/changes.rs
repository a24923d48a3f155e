//! Edits of workloads give the expected text, and the value is read back.

use odradek_deployment::kafka::Storage;

use super::*;
use crate::support::kafka;

const IMAGE: &str = "confluentinc/cp-kafka:7.5.0";

/// Asserts that setting the minimum to 2 replaces `old` with `new`.
#[track_caller]
fn assert_change(text: &str, old: &str, new: &str) {
    let edits = |it: &Deployment| {
        let brokers = kafka(it).nodes.iter().filter(|node| node.role.is_broker());
        brokers.map(|node| node.settings.edit(MIN_ISR, "2").unwrap()).collect()
    };
    let after = edited(text, edits).unwrap();
    assert_eq!(after, text.replace(old, new));
    assert_eq!(setting(&after, MIN_ISR).unwrap().0, "2");
}

fn grown(text: &str) -> Option<String> {
    edited(text, |it| vec![kafka(it).nodes[0].count_site.as_ref().unwrap().edit("replicas", "3")])
}

fn with_claim(text: &str) -> Option<String> {
    let after = edited(text, |it| vec![kafka(it).nodes[0].storage.site.as_ref().unwrap().edit("", "")])?;
    assert_eq!(nodes(&after)[0].storage.value, Storage::Persistent);
    Some(after)
}

#[test]
fn a_setting_is_changed_or_added_in_env() {
    let with = |item: &str| workload("bus", 2, IMAGE, &format!("env:\n- {ZOOKEEPER}\n{item}"), "");
    assert_change(&with("- name: KAFKA_MIN_INSYNC_REPLICAS\n  value: \"1\""), "\"1\"", "\"2\"");
    let last = "  value: b\n";
    assert_change(
        &with("- name: A\n  value: b"),
        last,
        &format!("{last}        - name: KAFKA_MIN_INSYNC_REPLICAS\n          value: \"2\"\n"),
    );
    let map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata: {KAFKA_MIN_INSYNC_REPLICAS: '1'}\n---\n";
    assert_change(&(map.to_owned() + &with("envFrom: [{configMapRef: {name: c}}]")), "'1'", "'2'");
    let reference = "valueFrom: {configMapKeyRef: {name: c, key: KAFKA_MIN_INSYNC_REPLICAS}}";
    let text = map.to_owned() + &with(&format!("- name: KAFKA_MIN_INSYNC_REPLICAS\n  {reference}"));
    assert_change(&text, reference, "value: \"2\"");
}

#[test]
fn a_setting_is_changed_or_added_in_a_command() {
    assert_change(&scripted("N=1\nexport KAFKA_MIN_INSYNC_REPLICAS=$N\n/etc/confluent/docker/run"), "S=$N", "S=2");
    let start = "kafka-server-start /opt/kafka/config/server.properties --override broker.id=-1";
    assert_change(&scripted(&format!("{start} --override {MIN_ISR}=1")), "replicas=1", "replicas=2");
    assert_change(&scripted(start), "properties", "properties --override min.insync.replicas=2");
    let list = workload("bus", 1, IMAGE, "command: [kafka-server-start, config/server.properties]", "");
    assert_change(&list, "properties]", "properties, \"--override=min.insync.replicas=2\"]");
}

#[test]
fn a_setting_is_changed_or_added_in_a_mounted_file() {
    let keys = "command: [kafka-server-start, /c/s.properties]\nvolumeMounts: [{name: c, mountPath: /c}]";
    let manifest = workload("bus", 2, IMAGE, keys, "      volumes: [{name: c, configMap: {name: c}}]\n");
    let with = |line: &str| {
        config_map("c", &[("s.properties", &format!("# Brokers\n\nzookeeper.connect=zk\n{line}"))]) + &manifest
    };
    assert_change(&with("min.insync.replicas = 1"), "= 1", "= 2");
    assert_change(&with(""), "=zk\n", "=zk\n    min.insync.replicas=2\n");
}

#[test]
fn replicas_are_raised_only_if_each_new_pod_has_its_own_id_and_address() {
    let text = |exports: &str| scripted(&format!("export {exports}\n/etc/confluent/docker/run"));
    let derived = text("KAFKA_BROKER_ID=${HOSTNAME##*-} KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$HOSTNAME.bus:9092");
    assert_eq!(grown(&derived), Some(derived.replace("replicas: 2", "replicas: 3")));
    assert_eq!(grown(&derived.replace("$HOSTNAME.bus", "bus")), None);
    assert_eq!(grown(&derived.replace("StatefulSet", "Deployment")), None);
    assert_eq!(grown(&text("KAFKA_BROKER_ID=1").replace("replicas: 2", "replicas: 1")), None);
}

#[test]
fn a_quorum_grows_together_with_its_list_of_voters() {
    let env = "env:\n- {name: KAFKA_PROCESS_ROLES, value: 'broker,controller'}\n- {name: CLUSTER_ID, value: x}\n\
               - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: \"metadata.labels['apps.kubernetes.io/pod-index']\"}}}\n\
               - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '0@bus-0.bus:9093'}";
    let text = workload("bus", 1, "apache/kafka:4.0.0", env, "");
    let expected =
        text.replace("replicas: 1", "replicas: 3").replace(":9093", ":9093,1@bus-1.bus:9093,2@bus-2.bus:9093");
    assert_eq!(grown(&text), Some(expected));
    assert_eq!(grown(&text.replace("bus-0.bus", "localhost")), None);
}

#[test]
fn data_is_moved_to_a_claim_below_its_root() {
    let env = format!("env: [{ZOOKEEPER}]");
    let bare = workload("bus", 1, IMAGE, &env, "");
    let mount = "        volumeMounts:\n        - name: broker-data\n          mountPath: /var/lib/kafka/data\n          \
                 subPath: var-lib-kafka-data\n";
    let after = with_claim(&bare).unwrap();
    assert!(after.contains(mount) && after.contains("      securityContext:\n        fsGroup: 1000\n"), "{after}");
    assert_eq!(with_claim(&bare.replace("StatefulSet", "Deployment")), None);
    let keys = |path: &str| format!("{env}\nvolumeMounts:\n- name: data\n  mountPath: {path}");
    let volumes = "      volumes:\n      - name: data\n        emptyDir: {}\n";
    let after = with_claim(&workload("bus", 1, IMAGE, &keys("/var/lib/kafka/data"), volumes)).unwrap();
    assert!(!after.contains("emptyDir") && after.contains("subPath: data"), "{after}");
    let after = with_claim(&workload("bus", 1, IMAGE, &keys("/data"), CLAIM)).unwrap();
    assert!(after.ends_with(CLAIM), "{after}");
}

#[test]
fn a_topic_of_a_job_is_changed_in_its_command() {
    let text = scripted("/etc/confluent/docker/run &\nkafka-topics --create --topic a \\\n --replication-factor 1");
    let edits = |it: &Deployment| {
        let topic = &kafka(it).topics[0];
        vec![topic.replication.site.as_ref().unwrap().edit("", "2"), topic.settings.edit(MIN_ISR, "2").unwrap()]
    };
    let expected = text.replace("factor 1", "factor 2").replace("topic a", "topic a --config min.insync.replicas=2");
    assert_eq!(edited(&text, edits), Some(expected));
}
