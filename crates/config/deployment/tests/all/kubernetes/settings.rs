//! The variables, files and volumes of a pod decide its settings and its storage.

use odradek_deployment::kafka::{Role, Storage};

use super::*;
use crate::support::{kafka, read_folder};

const IMAGE: &str = "confluentinc/cp-kafka:7.5.0";

#[test]
fn a_stateful_set_beside_a_client_is_one_broker_without_a_volume() {
    let env = "env:\n- { name: KAFKA_PROCESS_ROLES, value: \"broker,controller\" }\n\
               - { name: KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR, value: \"1\" }";
    let manifest = workload("bus", 1, "apache/kafka:3.9.0", env, "");
    let client =
        "spring.kafka:\n  producer.acks: all\n  consumer: { group-id: billing, auto-offset-reset: earliest }\n";
    let deployment = read_folder(&[("application.yml", client), ("bus.yaml", &manifest)], None).unwrap();
    let cluster = kafka(&deployment);
    let [node] = &cluster.nodes[..] else { panic!("{:?}", cluster.nodes) };
    assert_eq!((node.name.as_str(), node.role, node.storage.value), ("bus-0", Role::Combined, Storage::Pod));
    assert_eq!(node.settings.value("offsets.topic.replication.factor"), Some("1"));
    assert_eq!((cluster.version.value.as_str(), cluster.producers.len()), ("3.9.0", 1));
}

#[test]
fn env_overrides_env_from_and_expands_earlier_variables() {
    let map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata:\n  NUM_PARTITIONS: '6'\n  \
               MIN_INSYNC_REPLICAS: '1'\n  factor: '2'\n---\n";
    let keys = format!(
        "envFrom: [{{prefix: KAFKA_, configMapRef: {{name: c}}}}]\nenv:\n- {ZOOKEEPER}\n\
         - {{name: N, valueFrom: {{configMapKeyRef: {{name: c, key: factor}}}}}}\n\
         - {{name: KAFKA_MIN_INSYNC_REPLICAS, value: $(N)}}"
    );
    let text = map.to_owned() + &workload("bus", 3, IMAGE, &keys, "");
    assert_eq!(setting(&text, "num.partitions"), Some(("6".into(), 5)));
    assert_eq!(setting(&text, MIN_ISR), Some(("2".into(), 22)));
    assert_refused(
        &workload("bus", 3, IMAGE, &keys, ""),
        "the StatefulSet `bus` runs Kafka and cannot be read: the ConfigMap `c`",
    );
}

#[test]
fn a_setting_from_a_secret_is_an_error_that_does_not_show_it() {
    let secret =
        "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {KAFKA_NUM_PARTITIONS: hunter2}\n---\n";
    let keys = format!("env: [{ZOOKEEPER}]\nenvFrom: [{{secretRef: {{name: s}}}}]");
    let manifest = workload("bus", 1, IMAGE, &keys, "");
    let error = read_folder(&[("k.yaml", &(secret.to_owned() + &manifest))], None).unwrap_err().to_string();
    assert!(error.contains("num.partitions is in a Secret") && !error.contains("hunter2"), "{error}");
    assert_mentions(&read(&manifest).warnings, "the Secret `s` is not among the files");
    let harmless = secret.replace("NUM_PARTITIONS", "SSL_KEY_PASSWORD") + &manifest;
    assert!(!format!("{:?}", read(&harmless)).contains("hunter2"));
}

#[test]
fn the_volume_that_covers_the_data_decides_the_storage() {
    let storage = |path: &str, rest: &str| {
        let keys = format!("env: [{ZOOKEEPER}]\nvolumeMounts: [{{name: data, mountPath: {path}}}]");
        let deployment = read(&workload("bus", 1, IMAGE, &keys, rest));
        (kafka(&deployment).nodes[0].storage.value, deployment.warnings.len(), deployment.ineffective.len())
    };
    let volume = |kind: &str| format!("      volumes: [{{name: data, {kind}}}]\n");
    assert_eq!(storage("/var/lib/kafka", CLAIM), (Storage::Persistent, 0, 0));
    assert_eq!(
        storage("/var/lib/kafka/data/", &volume("persistentVolumeClaim: {claimName: a}")),
        (Storage::Persistent, 0, 0)
    );
    assert_eq!(storage("/var/lib/kafka", &volume("hostPath: {path: /a}")), (Storage::Persistent, 1, 0));
    assert_eq!(storage("/var/lib/kafka", &volume("emptyDir: {}")), (Storage::Pod, 0, 0));
    assert_eq!(storage("/var/lib/kafka", &volume("ephemeral: {}")), (Storage::Pod, 0, 0));
    assert_eq!(storage("/data", CLAIM), (Storage::Pod, 1, 1));
}

#[test]
fn a_directory_with_the_name_of_a_deployments_pod_is_lost_with_that_pod() {
    let keys = format!("env: [{ZOOKEEPER}]\nvolumeMounts: [{{name: data, mountPath: /kafka}}]");
    let text =
        workload("bus", 1, "wurstmeister/kafka", &keys, "      volumes: [{name: data, persistentVolumeClaim: {}}]\n");
    assert_eq!(nodes(&text)[0].storage.value, Storage::Persistent);
    assert_eq!(nodes(&text.replace("StatefulSet", "Deployment"))[0].storage.value, Storage::Pod);
}

#[test]
fn a_file_that_an_init_container_copies_switches_bitnamis_variables_off() {
    let script = "set_id() { kafka_conf_set \"$1\" node.id \"$((${POD##*-} + 100))\"; }\n\
                  cp /maps/server.properties /config/\nset_id /config/server.properties\n\
                  if [[ -f /extra/more.properties ]]; then cat /extra/more.properties >> /config/server.properties; fi";
    let file = "process.roles=controller,broker\nlog.dir=/bitnami/kafka/data\nmin.insync.replicas=2";
    let keys = "env: [{name: KAFKA_CFG_NUM_PARTITIONS, value: '9'}]\nvolumeMounts:\n- {name: data, mountPath: /bitnami/kafka}\n\
                - {name: config, mountPath: /opt/bitnami/kafka/config/server.properties, subPath: server.properties}";
    let rest = "      initContainers:\n      - command: [/maps/init.sh]\n        \
                env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]\n        \
                volumeMounts: [{name: maps, mountPath: /maps}, {name: config, mountPath: /config}, {name: extra, mountPath: /extra}]\n      \
                volumes: [{name: maps, configMap: {name: c}}, {name: config, emptyDir: {}}, {name: extra, emptyDir: {}}]\n";
    let manifest = workload("bus", 3, "bitnami/kafka:3.6.1-debian-12-r1", keys, &format!("{rest}{CLAIM}"));
    let text = config_map("c", &[("server.properties", file), ("init.sh", script)]) + &manifest;
    let found: Vec<_> = nodes(&text).iter().map(|node| (node.id, node.storage.value)).collect();
    assert_eq!(found, [100, 101, 102].map(|id| (Some(id), Storage::Persistent)));
    assert_eq!((setting(&text, MIN_ISR), setting(&text, "num.partitions")), (Some(("2".into(), 8)), None));
    assert_mentions(&read(&text).ineffective, "KAFKA_CFG_NUM_PARTITIONS has no effect");
    assert_refused(&manifest, "the ConfigMap `c` is not among the files");
}

#[test]
fn a_workload_that_cannot_be_read_is_an_error_with_its_name() {
    let env = format!("env: [{ZOOKEEPER}, {{name: KAFKA_BROKER_ID, value: '1'}}]");
    assert_refused(&workload("bus", 2, IMAGE, &env, ""), "the same id");
    assert_refused(&workload("bus", 100, IMAGE, &env, ""), "limit of 99 pods");
    assert_refused(
        &workload("bus", 1, IMAGE, &env, "").replace("StatefulSet", "DaemonSet"),
        "one pod for each machine",
    );
    let own_image = workload("bus", 3, "example/kafka-kraft", "ports: [{containerPort: 9092}]", "");
    assert_refused(&own_image, "the StatefulSet `bus` runs Kafka and cannot be read");
    assert_refused(&own_image, "kafka-configs --describe --all");
}

#[test]
fn the_later_of_two_definitions_applies_in_one_file_and_two_files_are_refused() {
    let [first, second] = [1, 2].map(|count| {
        let env = format!("env: [{ZOOKEEPER}, {{name: KAFKA_MIN_INSYNC_REPLICAS, value: '{count}'}}]");
        workload("bus", 1, IMAGE, &env, "")
    });
    let both = format!("{first}---\n{second}");
    assert_eq!((nodes(&both).len(), setting(&both, MIN_ISR)), (nodes(&second).len(), Some(("2".into(), 21))));
    assert_mentions(&read(&both).ineffective, "is defined again at k.yaml:12");
    let error = try_read(&[("a.yaml", &first), ("b.yaml", &second)], &[], &Options::default()).map(drop).unwrap_err();
    assert!(error.to_string().contains("is also defined at a.yaml:3"), "{error}");
}

#[test]
fn exporters_and_clients_are_no_brokers() {
    let env = format!("env: [{ZOOKEEPER}]");
    let others = [
        ("danielqsj/kafka-exporter", "args: [--kafka.server=bus:9092]"),
        ("provectuslabs/kafka-ui", ""),
        ("confluentinc/cp-kafka-connect:7.5.0", "command: [/etc/confluent/docker/run]"),
        ("kbudde/rabbitmq-exporter", ""),
        (IMAGE, "command: [sh, -c, 'exec tail -f /dev/null']"),
        (IMAGE, "command: [connect-distributed, /etc/worker.properties]"),
    ];
    for (image, keys) in others {
        let text = format!("{}---\n{}", workload("bus", 2, IMAGE, &env, ""), workload("other", 1, image, keys, ""));
        assert_eq!(nodes(&text).iter().filter(|node| node.role.is_broker()).count(), 2, "{image}");
    }
}

#[test]
fn a_list_of_kubectl_does_not_count_the_pods_of_a_workload_again() {
    let container = r#"{"image": "apache/kafka:4.0.0"}"#;
    let text = format!(
        r#"{{"apiVersion": "v1", "kind": "List", "items": [
        {{"apiVersion": "v1", "kind": "Pod", "metadata": {{"name": "bus-0", "ownerReferences": [{{"kind": "StatefulSet", "name": "bus"}}]}},
          "spec": {{"containers": [{container}]}}}},
        {{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {{"name": "bus"}},
          "spec": {{"template": {{"spec": {{"containers": [{container}]}}}}}}}}]}}"#
    );
    assert_eq!(nodes(&text).len(), 1);
    let without_owner = text.replace(r#""apps/v1", "kind": "StatefulSet""#, r#""v1", "kind": "Service""#);
    assert_eq!(nodes(&without_owner)[0].name, "bus-0");
}
