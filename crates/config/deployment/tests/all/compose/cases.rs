//! The compose files of `tests/cases/assess`.

use odradek_deployment::Origin;
use odradek_deployment::kafka::{Role, Storage};

use super::*;
use crate::support::lines;

macro_rules! case {
    ($name:literal) => {
        compose(include_str!(concat!("../../../../../../tests/cases/assess/compose-", $name, ".yml")), &[])
    };
}

#[test]
fn anchors_give_each_node_the_shared_settings_and_own_keys_win() {
    let deployment = case!("apache-anchors");
    let cluster = kafka(&deployment);
    assert_eq!(cluster.version.value, "4.0.0");
    assert_eq!(names(&deployment), ["ash", "birch", "cedar"]);
    assert!(cluster.nodes.iter().all(|it| it.role == Role::Combined && it.storage.value == Storage::Container));
    let minimums: Vec<_> = cluster.nodes.iter().filter_map(|node| node.settings.value(MIN_ISR)).collect();
    assert_eq!(minimums, ["2", "2", "1"]);
    assert_eq!(topics(&deployment), ["parcels 6x3"]);
    assert_eq!(lines(&deployment.skipped), [33, 38]);
    assert_eq!((deployment.ineffective.len(), deployment.warnings.len()), (0, 0));
}

#[test]
fn edits_of_shared_settings_point_to_the_anchor() {
    let deployment = case!("apache-anchors");
    let cedar = &kafka(&deployment).nodes[2];
    assert_eq!(edit(cedar, OFFSETS), "c.yml:11 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 9");
    assert_eq!(edit(cedar, "default.replication.factor"), "c.yml:9 KAFKA_DEFAULT_REPLICATION_FACTOR: ${COPIES:-9}");
    assert_eq!(edit(cedar, MIN_ISR), "c.yml:29 KAFKA_MIN_INSYNC_REPLICAS: 9");
    assert_eq!(edit(cedar, "num.partitions"), "c.yml:4 KAFKA_NUM_PARTITIONS: 9");
    let site = kafka(&deployment).topics[0].replication.site.as_ref().unwrap();
    assert_eq!(
        (site.location.line, site.template.as_str()),
        (42, "in this command, write `--replication-factor {value}`")
    );
}

#[test]
fn an_extending_service_inherits_the_image_and_the_settings() {
    let deployment = case!("confluent-extends");
    let cluster = kafka(&deployment);
    let nodes: Vec<_> = cluster.nodes.iter().map(|node| (node.id, node.role)).collect();
    assert_eq!(nodes, [(None, Role::ZooKeeper), (Some(11), Role::Broker), (Some(12), Role::Broker)]);
    assert_eq!(cluster.version.value, "3.5");
    assert!(cluster.nodes[0].settings.get("tickTime").is_some());
    let south = &cluster.nodes[2];
    assert_eq!(south.settings.value("unclean.leader.election.enable"), Some("true"));
    assert_eq!(south.settings.value(OFFSETS), None);
    assert_eq!(edit(south, OFFSETS), "c.yml:9 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 9");
    assert_eq!(lines(&deployment.skipped), [22]);
}

#[test]
fn bitnami_ignores_a_name_without_cfg_unless_it_is_an_alias() {
    let deployment = case!("bitnami-cfg");
    let settings = &first(&deployment).settings;
    assert_eq!(kafka(&deployment).version.value, "3.7.1");
    assert_eq!((settings.value("default.replication.factor"), settings.value(MIN_ISR)), (Some("3"), None));
    assert_eq!(settings.get(OFFSETS).unwrap().origin, Origin::Default("the image bitnami/kafka".into()));
    assert_eq!(lines(&deployment.ineffective), [8]);
    assert_eq!(deployment.ineffective[0].help.as_deref(), Some("write KAFKA_CFG_MIN_INSYNC_REPLICAS"));
    assert_eq!(first(&deployment).storage.value, Storage::Persistent);
}

#[test]
fn wurstmeister_scales_and_creates_the_topics_of_its_variable() {
    let deployment = case!("wurstmeister");
    assert_eq!(names(&deployment), ["zookeeper", "kafka-1", "kafka-2", "kafka-3"]);
    assert_eq!(kafka(&deployment).version.value, "2.7.1");
    assert_eq!(topics(&deployment), ["profiles 1x1", "visits 6x3"]);
    let broker = first(&deployment);
    assert_eq!(broker.storage.value, Storage::Container);
    assert_eq!(edit(broker, OFFSETS), "c.yml:8 - KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=9");
    assert_eq!(broker.count_site.as_ref().unwrap().template, "scale: {value}");
}

#[test]
fn a_well_configured_cluster_gets_no_remark() {
    let deployment = case!("well-configured");
    assert!(kafka(&deployment).nodes.iter().all(|node| node.storage.value == Storage::Persistent));
    assert_eq!(topics(&deployment), ["orders 6x3", "payments 3x3"]);
    assert_eq!([deployment.ineffective, deployment.warnings].concat(), []);
}
