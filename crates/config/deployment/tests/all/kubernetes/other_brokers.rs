//! Workloads of RabbitMQ and ActiveMQ.

use odradek_deployment::Cluster;
use odradek_deployment::kafka::Storage;

use super::*;
use crate::support::rabbitmq;

const CONFIGURATION: &str = "cluster_formation.peer_discovery_backend = k8s\nload_definitions = /etc/rabbitmq/d.json";
const DEFINITIONS: &str =
    r#"{"vhosts": [{"name": "/"}], "queues": [{"name": "orders", "vhost": "/", "arguments": {}}]}"#;

fn clustered() -> String {
    let rest = "      initContainers:\n      - command: [sh, -c, 'cp /maps/* /out']\n        \
                volumeMounts: [{name: maps, mountPath: /maps}, {name: etc, mountPath: /out}]\n      \
                volumes: [{name: maps, configMap: {name: c}}, {name: etc, emptyDir: {}}]\n";
    config_map("c", &[("rabbitmq.conf", CONFIGURATION), ("d.json", DEFINITIONS)])
        + &workload(
            "queues",
            2,
            "rabbitmq:3.13-management",
            "volumeMounts: [{name: etc, mountPath: /etc/rabbitmq}]",
            rest,
        )
}

#[test]
fn rabbitmq_gets_the_files_that_an_init_container_copies() {
    let deployment = read(&clustered());
    let cluster = rabbitmq(&deployment);
    assert_eq!((cluster.nodes.value, cluster.version.value.as_str(), cluster.storage.value), (2, "3.13", Storage::Pod));
    assert_eq!((cluster.queues[0].name.as_str(), cluster.queues[0].origin.to_string()), ("orders", "k.yaml:9".into()));
    assert_eq!(deployment.warnings.len(), 1);
    assert_mentions(&deployment.warnings, "no volume covers /var/lib/rabbitmq/mnesia/");
}

#[test]
fn rabbitmq_gets_more_nodes_a_claim_and_a_quorum_queue() {
    let edits = |it: &Deployment| {
        let cluster = rabbitmq(it);
        let kind = cluster.queues[0].kind.site.as_ref().unwrap().edit("x-queue-type", "quorum");
        vec![
            cluster.nodes.site.as_ref().unwrap().edit("", "3"),
            cluster.storage.site.as_ref().unwrap().edit("", ""),
            kind,
        ]
    };
    let text = edited(&clustered(), edits).unwrap();
    let after = read(&text);
    assert_eq!((rabbitmq(&after).nodes.value, rabbitmq(&after).storage.value), (3, Storage::Persistent));
    assert!(
        text.contains(r#""x-queue-type": "quorum""#) && text.contains("mountPath: /var/lib/rabbitmq/mnesia,"),
        "{text}"
    );
}

#[test]
fn pods_of_rabbitmq_that_nothing_joins_are_one_node() {
    let deployment = read(&workload("queues", 3, "rabbitmq:4.1", "", ""));
    assert_eq!(rabbitmq(&deployment).nodes.value, 1);
    assert_mentions(&deployment.warnings, "nothing joins these pods");
}

#[test]
fn a_deployment_of_rabbitmq_keeps_its_data_only_with_a_fixed_host_name() {
    let storage = |rest: &str| {
        let rest = format!("      volumes: [{{name: data, persistentVolumeClaim: {{claimName: a}}}}]\n{rest}");
        let text =
            workload("queues", 1, "rabbitmq:4.1", "volumeMounts: [{name: data, mountPath: /var/lib/rabbitmq}]", &rest);
        rabbitmq(&read(&text.replace("StatefulSet", "Deployment"))).storage.value
    };
    assert_eq!((storage(""), storage("      hostname: queues\n")), (Storage::Pod, Storage::Persistent));
}

#[test]
fn a_configuration_in_a_secret_is_a_warning_and_is_not_shown() {
    let secret =
        "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {rabbitmq.conf: heartbeat = hunter2}\n---\n";
    let keys = "volumeMounts: [{name: conf, mountPath: /bitnami/rabbitmq/conf}, {name: data, mountPath: /bitnami/rabbitmq/mnesia}]";
    let rest = format!("      volumes: [{{name: conf, projected: {{sources: [{{secret: {{name: s}}}}]}}}}]\n{CLAIM}");
    let deployment =
        read(&(secret.to_owned() + &workload("queues", 3, "bitnami/rabbitmq:4.1.3-debian-12-r1", keys, &rest)));
    assert_eq!((rabbitmq(&deployment).nodes.value, rabbitmq(&deployment).storage.value), (3, Storage::Persistent));
    assert_mentions(&deployment.warnings, "`rabbitmq.conf` is in the Secret `s`");
    assert!(!format!("{deployment:?}").contains("hunter2"));
}

#[test]
fn activemq_gets_its_mounted_file_and_its_storage() {
    let xml = "<beans>\n<broker xmlns=\"http://activemq.apache.org/schema/core\">\n\
               <destinations><queue physicalName=\"orders\"/></destinations>\n</broker>\n</beans>";
    let keys = "volumeMounts: [{name: c, mountPath: /opt/apache-activemq/conf/activemq.xml, subPath: activemq.xml}]";
    let manifest =
        workload("amq", 1, "apache/activemq-classic:6.1.4", keys, "      volumes: [{name: c, configMap: {name: c}}]\n");
    let deployment = read(&(config_map("c", &[("activemq.xml", xml)]) + &manifest));
    let Cluster::ActiveMq(cluster) = &deployment.cluster else { panic!("expected ActiveMQ") };
    assert_eq!((cluster.version.value.as_str(), cluster.storage.value), ("6.1.4", Storage::Pod));
    assert!(format!("{cluster:?}").contains("orders"));
    assert_refused(&manifest, "the StatefulSet `amq` runs ActiveMQ and cannot be read: the ConfigMap `c`");
    assert_refused(&workload("amq", 1, "apache/activemq-artemis", "", ""), "Artemis");
}
