//! Tests of reading RabbitMQ's operators and Bitnami's chart, and of telling environments apart.

use odradek_deployment::Cluster;
use odradek_deployment::kafka::Storage;
use odradek_deployment::rabbitmq::QueueType;

use crate::rabbitmq_changes::{assert_read_back, cluster, edited, labels};
use crate::support::{choose, read};

const CLUSTER: &str = "apiVersion: rabbitmq.com/v1beta1\nkind: RabbitmqCluster\nmetadata: { name: bus }\n";

fn resource(kind: &str, cluster: &str, spec: &str) -> String {
    let name = spec.split_whitespace().nth(1).unwrap_or("x").to_lowercase();
    let reference = format!("  rabbitmqClusterReference:\n    name: {cluster}\n");
    format!(
        "---\napiVersion: rabbitmq.com/v1beta1\nkind: {kind}\nmetadata:\n  name: {name}\n  namespace: shop\nspec:\n{reference}{spec}"
    )
}

#[test]
fn a_cluster_without_storage_gets_nodes_a_volume_and_a_setting() {
    let text = format!("{CLUSTER}spec:\n  image: rabbitmq:3.13.7-management\n  persistence: {{ storage: \"0\" }}\n");
    let files = [("cluster.yaml", &*text)];
    let before = cluster(read(&files));
    assert_eq!((before.nodes.value, before.storage.value, &*before.version.value), (1, Storage::Pod, "3.13.7"));
    assert_eq!(before.settings.value("cluster_partition_handling"), Some("pause_minority"));
    let edits = [
        before.nodes.site.unwrap().edit("", "3"),
        before.storage.site.unwrap().edit("", ""),
        before.settings.edit("heartbeat", "5").unwrap(),
    ];
    let (after, text) = edited(&files, &edits);
    assert_eq!((after.nodes.value, after.storage.value), (3, Storage::Persistent), "{text}");
    let (after, text) = edited(&[("cluster.yaml", &text)], &[after.settings.edit("heartbeat", "7").unwrap()]);
    assert_eq!(after.settings.value("heartbeat"), Some("7"));
    assert!(text.contains("  rabbitmq:\n    additionalConfig: |\n      heartbeat = 7\n"), "{text}");
}

#[test]
fn topology_resources_give_queues_with_their_policies_and_routes() {
    let text = [
        CLUSTER.to_owned(),
        resource("Vhost", "bus", "  name: /\n  defaultQueueType: quorum\n"),
        resource("Queue", "bus", "  name: jobs\n  durable: true\n"),
        resource("Queue", "bus", "  name: failed\n"),
        resource("Exchange", "bus", "  name: dlx\n  type: fanout\n"),
        resource("Binding", "bus", "  source: dlx\n  destination: failed\n  destinationType: queue\n"),
        resource(
            "Policy",
            "bus",
            "  name: p\n  pattern: ^j\n  applyTo: queues\n  definition:\n    dead-letter-exchange: dlx\n",
        ),
        resource("OperatorPolicy", "bus", "  name: o\n  pattern: ^j\n  definition: { max-length: 5 }\n"),
    ];
    let queues = cluster(read(&[("all.yaml", &text.concat())])).queues;
    let jobs = (queues[0].kind.value, queues[0].dead_letter_queue, queues[0].number("x-max-length"));
    assert_eq!(jobs, (QueueType::Quorum, Some(1), Some(5)));
    assert!(!queues[1].durable.value, "the operator's default is a transient queue");
}

#[test]
fn a_queue_resource_becomes_a_quorum_queue_with_new_resources_for_its_dead_letters() {
    let text = resource("Queue", "bus", "  name: Jobs\n  arguments:\n    x-queue-mode: lazy\n");
    let jobs = labels(&["Jobs"]);
    for text in [&*text, text.trim_end()] {
        let (_, text) =
            assert_read_back(&[("q.yaml", text)], |it| [it.make_quorum(&jobs), it.add_dead_letter_queues(&jobs)]);
        assert_eq!((text.matches("namespace:").count(), text.matches("  name: jobs-dead-").count()), (3, 1), "{text}");
    }
}

#[test]
fn the_resources_of_two_clusters_need_a_choice() {
    let text = [CLUSTER.to_owned(), resource("Queue", "bus", "  name: a\n"), resource("Queue", "other", "  name: b\n")]
        .concat();
    assert!(choose(&[("all.yaml", &text)], None).unwrap_err().text.contains("2 clusters"));
    assert_eq!(cluster(choose(&[("all.yaml", &text)], Some("other")).unwrap()).queues[0].name, "b");
    assert!(choose(&[("a.yaml", CLUSTER), ("b.yaml", CLUSTER)], None).unwrap_err().text.contains("also defined"));
}

const VALUES: &str = r#"auth:
  erlangCookie: hunter
image:
  tag: 3.12.4-debian-11-r0
persistence:
  enabled: false
extraConfiguration: |-
  default_vhost = {{ .Release.Namespace }}-vhost
  heartbeat = 5
loadDefinition:
  enabled: true
  existingSecret: "{{ .Release.Name }}-load"
extraSecrets:
  load:
    load_definition.json: |
      {
        "users": [{ "name": "{{ .Values.auth.username }}", "password": "hunter" }],
        "queues": [
          { "name": "jobs", "vhost": "/", "durable": true }
        ]
      }
"#;

#[test]
fn values_are_read_and_edited_at_the_top_and_below_an_umbrella() {
    let nested = format!("rabbitmq:\n{}", VALUES.lines().map(|line| format!("  {line}\n")).collect::<String>());
    for text in [VALUES, &nested] {
        let files = [("values.yaml", text)];
        assert!(!format!("{:?}", read(&files)).contains("hunter"));
        let before = cluster(read(&files));
        assert_eq!((before.nodes.value, before.storage.value, &*before.version.value), (1, Storage::Pod, "3.12.4"));
        assert_eq!((before.settings.value("heartbeat"), &*before.queues[0].name), (Some("5"), "jobs"));
        let edits = [
            before.nodes.site.unwrap().edit("", "3"),
            before.storage.site.unwrap().edit("", ""),
            before.settings.edit("cluster_partition_handling", "pause_minority").unwrap(),
        ];
        let (after, text) = edited(&files, &edits);
        assert_eq!((after.nodes.value, after.storage.value), (3, Storage::Persistent));
        assert!(text.contains("partitionHandling: pause_minority"), "{text}");
        let jobs = labels(&["jobs"]);
        assert_read_back(&files, |it| [it.make_quorum(&jobs), it.add_dead_letter_queues(&jobs)]);
    }
}

#[test]
fn a_later_file_of_values_overrides_an_earlier_one() {
    let after =
        cluster(read(&[("values.yaml", VALUES), ("prod.yaml", "replicaCount: 5\npersistence: { enabled: true }")]));
    assert_eq!((after.nodes.value, after.storage.value), (5, Storage::Persistent));
    let alone = read(&[("values.yaml", "replicaCount: 3\nclustering: { enabled: false, forceBoot: true }")]);
    assert!(alone.warnings[0].text.contains("separate brokers") && cluster(alone).nodes.value == 1);
}

#[test]
fn values_that_cannot_be_read_are_refused() {
    for (text, expected) in [
        (
            "memoryHighWatermark: {}\nextraConfiguration: |\n  {{ if .Values.a }}\n  heartbeat = 1\n  {{ end }}",
            "template",
        ),
        ("memoryHighWatermark: {}\nreplicaCount: '{{ .Values.a }}'", "template"),
        ("auth: { erlangCookie: a }\npeerDiscoveryK8sPlugin: { enabled: true }", "other than Bitnami's"),
    ] {
        let error = choose(&[("values.yaml", text)], None).unwrap_err();
        assert!(error.text.contains(expected), "{error}");
    }
}

#[test]
fn an_umbrella_with_both_charts_is_kafka_unless_rabbitmq_is_chosen() {
    let files = [("values.yaml", "kafka:\n  controller: { replicaCount: 3 }\nrabbitmq:\n  replicaCount: 2\n")];
    assert!(matches!(read(&files).cluster, Cluster::Kafka(_)));
    assert_eq!(cluster(choose(&files, Some("rabbitmq")).unwrap()).nodes.value, 2);
}

#[test]
fn folders_that_contradict_each_other_need_a_choice() {
    let classic = r#"{"vhosts": [], "queues": [{"name": "a"}]}"#;
    let quorum = r#"{"vhosts": [], "queues": [{"name": "a", "arguments": {"x-queue-type": "quorum"}}]}"#;
    let limited = r#"{"vhosts": [], "queues": [{"name": "a"}], "policies": [{"name": "p", "pattern": "", "definition": {"expires": 1}}]}"#;
    for other in [quorum, limited] {
        let files = [
            ("env/staging/d.json", other),
            ("env/prod/etc/d.json", classic),
            ("env/staging/c.conf", "net_ticktime = 9"),
        ];
        assert!(choose(&files, None).unwrap_err().text.contains("2 clusters: `prod`"));
        let prod = cluster(choose(&files, Some("prod")).unwrap());
        assert_eq!((prod.queues[0].kind.value, &prod.queues[0].policy), (QueueType::Classic, &None));
        assert!(prod.settings.entries.is_empty());
    }
    assert!(choose(&[("prod/bus.yaml", CLUSTER), ("test/bus.yaml", CLUSTER)], None).is_err());
    assert_eq!(read(&[("one/d.json", classic), ("other/d.json", classic)]).warnings, []);
}

#[test]
fn files_of_one_folder_that_contradict_each_other_get_a_warning() {
    let warnings = read(&[("a.conf", "net_ticktime = 9"), ("b.conf", "net_ticktime = 8")]).warnings;
    assert!(
        &*warnings[0].location.file == "a.conf" && warnings[0].text.contains("differs from b.conf:1"),
        "{warnings:?}"
    );
}
