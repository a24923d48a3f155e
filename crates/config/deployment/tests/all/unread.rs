//! Tests files that run a broker and are not read, and files that only look as if they did.

use odradek_deployment::{Cluster, Options};

use crate::support::{kafka, read_folder, try_read};

const CLIENT: (&str, &str) = ("application.yml", "spring.kafka:\n  producer.acks: all\n");
const COMPOSE: (&str, &str) = ("compose.yml", "services:\n  kafka:\n    image: apache/kafka:4.0.0\n");
const DEFINITIONS: (&str, &str) = (
    "definitions.json",
    r#"{"rabbit_version": "3.13.7", "queues": [{"name": "jobs", "vhost": "/", "durable": true, "arguments": {}}]}"#,
);
const VALUES: (&str, &str) = ("chart/values.yaml", "kraft: {enabled: true}\ncontroller: {replicaCount: 3}\n");
const TEMPLATE: (&str, &str) = (
    "chart/templates/brokers.yaml",
    "kind: StatefulSet\n{{- if .Values.on }}\nspec:\n  env:\n    - name: KAFKA_CFG_PROCESS_ROLES\n{{- end }}\n",
);
const ROLE: (&str, &str) = ("roles/bus/defaults/main.yml", "kafka_version: 3.9.0\nkafka_broker_id: 1\n");

/// A path, a text, the line of the sign, and a part of the format's name.
#[rustfmt::skip]
const UNREAD: &[(&str, &str, usize, &str)] = &[
    (TEMPLATE.0, TEMPLATE.1, 2, "Helm template"),
    (ROLE.0, ROLE.1, 2, "Ansible"),
    ("hosts.yml", "kafka_broker:\n  hosts:\n    one:\n", 1, "Ansible inventory"),
    ("inventory/hosts", "[web]\none\n[rabbitmq]\ntwo\n", 3, "Ansible inventory"),
    ("site.yml", "- hosts: all\n  roles:\n    - someone.rabbitmq\n", 3, "Ansible playbook"),
    ("rabbitmq.config.j2", "[\n{rabbit, [{{ terms }}]}].\n", 2, "Jinja"),
    ("values.yaml", "cp-kafka:\n  brokers: 1\n", 1, "cp-helm-charts"),
    ("values.yaml", "statefulset:\n  replicas: 1\nnameOverride: redpanda\n", 3, "Redpanda"),
    ("values.yaml", "image:\n  repository: example/activemq\ningress: {}\n", 2, "Helm chart other than"),
    ("Chart.yaml", "apiVersion: v2\nname: shop\ndependencies:\n  - name: rabbitmq\n", 4, "Helm chart"),
    ("app.yaml", "apiVersion: argoproj.io/v1alpha1\nkind: Application\nspec:\n  source:\n    chart: kafka\n", 5, "Argo CD"),
    ("app.yaml", "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nspec:\n  chart:\n    spec:\n      chart: rabbitmq\n", 6, "Flux"),
    ("helmfile.yaml", "releases:\n  - name: bus\n    chart: bitnami/kafka\n", 3, "Helmfile"),
    ("main.tf", "resource \"helm_release\" \"bus\" {\n  chart = \"kafka\"\n}\n", 2, "helm_release"),
    ("main.tf", "resource \"aws_mq_broker\" \"bus\" {\n  engine_type = \"RabbitMQ\"\n}\n", 1, "Terraform"),
    ("kustomization.yaml", "helmCharts:\n  - name: kafka\n", 2, "kustomization"),
    ("kustomization.yaml", "patches:\n  - path: one.json\n    target: {kind: KafkaNodePool}\n", 2, "Kustomize patch"),
    ("bus.yaml", "apiVersion: kafka.banzaicloud.io/v1beta1\nkind: KafkaCluster\n", 2, "Koperator"),
    ("bus.yaml", "apiVersion: kafka.stackable.tech/v1alpha1\nkind: KafkaCluster\n", 2, "Stackable"),
    ("bus.yaml", "apiVersion: kubedb.com/v1\nkind: RabbitMQ\n", 2, "KubeDB"),
    ("bus.yaml", "apiVersion: apps.kubeblocks.io/v1\nkind: Cluster\nspec:\n  clusterDef: kafka\n", 4, "KubeBlocks"),
    ("bus.yaml", "apiVersion: cluster.redpanda.com/v1alpha2\nkind: Redpanda\n", 2, "Redpanda"),
    ("bus.yaml", "apiVersion: broker.amq.io/v1beta1\nkind: ActiveMQArtemis\n", 2, "Artemis"),
    ("bus.yaml", "apiVersion: kafka.aws.upbound.io/v1beta1\nkind: Cluster\n", 2, "Crossplane"),
    ("bus.yaml", "apiVersion: example.org/v1\nkind: Kafka\n", 2, "unknown operator"),
    ("stack.yaml", "Resources:\n  Bus:\n    Type: AWS::MSK::Cluster\n", 3, "CloudFormation"),
    ("stack.ts", "import * as msk from 'aws-cdk-lib/aws-msk';\nnew msk.CfnCluster(this, 'bus', {});\n", 2, "CDK"),
    ("main.py", "import pulumi_aws as aws\naws.msk.Cluster('bus')\n", 2, "Pulumi"),
    ("bus.nomad", "job \"bus\" {\n  image = \"apache/kafka:4.0.0\"\n}\n", 2, "Nomad"),
    ("site.pp", "class { 'kafka::broker':\n}\n", 1, "Puppet"),
    ("recipes/default.rb", "include_recipe 'rabbitmq'\n", 1, "Chef"),
    ("Dockerfile", "FROM rabbitmq:4-management\nCOPY definitions.json /etc\n", 1, "Dockerfile"),
    ("Dockerfile", "FROM java\nCMD [\"bin/kafka-server-start.sh\", \"a\"]\n", 2, "Dockerfile"),
    ("advanced.config", "[{rabbit, [\n  {cluster_partition_handling, autoheal}]}].\n", 2, "Erlang terms"),
    ("broker.xml", "<configuration>\n<core xmlns=\"urn:activemq:core\"/>\n</configuration>\n", 2, "Artemis"),
    ("topology.yaml", "context: shop\nprojects:\n  - name: a\n    topics:\n      - name: b\n", 2, "JulieOps"),
];

#[test]
fn a_file_that_runs_a_broker_is_refused_with_its_line_and_format_whether_named_or_found() {
    for &(path, text, line, name) in UNREAD {
        let named = try_read(&[(path, text)], &[], &Options::default());
        for result in [named, read_folder(&[CLIENT, (path, text)], None)] {
            let error = result.err().unwrap_or_else(|| panic!("no error for {text}"));
            assert_eq!((&*error.location.file, error.location.line), (path, line), "{error}");
            assert!(error.to_string().contains(name) && error.help.is_some(), "expected {name} in {error}");
        }
    }
}

#[test]
fn exporters_clients_pipelines_and_code_are_no_brokers() {
    let pod = |container: &str| {
        format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: a}}\nspec:\n  containers:\n    - {{name: a, {container}}}\n"
        )
    };
    let files = [
        CLIENT,
        ("exporter.yaml", &pod("image: danielqsj/kafka-exporter")),
        ("client.yaml", &pod("image: bitnami/kafka, command: [sleep, infinity]")),
        ("exporter/Chart.yaml", "name: kafka-exporter\ndependencies:\n  - {name: kafka, condition: kafka.enabled}\n"),
        ("exporter/values.yaml", "image:\n  repository: provectuslabs/kafka-ui\nkafka:\n  enabled: false\n"),
        (
            "operator.yaml",
            "apiVersion: argoproj.io/v1alpha1\nkind: Application\nspec:\n  chart: strimzi-kafka-operator\n",
        ),
        ("tools/Dockerfile", "FROM apache/kafka\nCMD kafka-topics.sh --list\n"),
        ("Dockerfile", "FROM apache/kafka AS tools\nFROM alpine\n"),
        ("azure-pipelines.yml", "resources:\n  containers:\n    - container: bus\n      image: rabbitmq:4\n"),
        ("roles/app/defaults/main.yml", "kafka_bootstrap_servers: a:9092\nkafka_topic: orders\n"),
        ("rest/values.yaml", "cp-kafka:\n  bootstrapServers: a:9092\n"),
        ("config.yml", "kafka:\n  hosts:\n    - a:9092\n"),
        ("kustomization.yaml", "patches:\n  - path: one.json\n    target: {kind: Deployment, name: shop}\n"),
        ("advanced.config", "[{rabbit, [{auth_backends, [ldap]}]}].\n"),
        ("package-lock.json", "{\"packages\": {\"kafka\": {\"name\": \"kafka\"}}}"),
        ("BusTest.java", "new KafkaContainer(\"apache/kafka:4.0.0\");"),
    ];
    assert_eq!(read_folder(&files, None).unwrap().warnings, []);
}

#[test]
fn an_unread_file_beside_brokers_that_were_read_is_refused_until_a_cluster_is_chosen() {
    let help = read_folder(&[COMPOSE, ROLE], None).unwrap_err().help.unwrap();
    assert!(help.contains("kafka-configs --describe --all") && help.contains("name only those"), "{help}");
    assert!(read_folder(&[COMPOSE, ROLE], Some("kafka")).is_err());
    let server = ("server.properties", "broker.id=1\nzookeeper.connect=a:2181\n");
    let warnings = read_folder(&[server, ROLE], Some(server.0)).unwrap().warnings;
    assert!(warnings.iter().any(|it| it.text.contains("Ansible")), "{warnings:?}");

    assert!(read_folder(&[DEFINITIONS, ROLE], None).unwrap_err().to_string().contains("--cluster rabbitmq"));
    assert!(read_folder(&[DEFINITIONS, ROLE], Some("rabbitmq")).unwrap().skipped[0].text.contains("Ansible"));
}

#[test]
fn a_template_or_an_image_of_brokers_that_were_read_is_no_error() {
    assert!(read_folder(&[TEMPLATE, VALUES], None).is_ok());
    assert!(read_folder(&[TEMPLATE, COMPOSE], None).is_err());
    let deployment = read_folder(&[("Dockerfile", "FROM apache/kafka:4.0.0\n"), COMPOSE], None).unwrap();
    assert!(deployment.warnings.iter().any(|it| it.text.contains("Dockerfile")));
}

#[test]
fn a_single_broker_in_a_manifest_is_never_replaced_by_assumed_ones() {
    let manifest = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: bus}\nspec:\n  replicas: 1\n  template:\n    \
                    spec:\n      containers:\n        - {name: bus, image: 'apache/kafka:3.9.0'}\n";
    if let Ok(deployment) = read_folder(&[CLIENT, ("bus.yaml", manifest)], None) {
        assert_eq!(kafka(&deployment).nodes.len(), 1);
    }
    let manifest =
        "apiVersion: rabbitmq.com/v1beta1\nkind: RabbitmqCluster\nmetadata: {name: bus}\nspec: {replicas: 1}\n";
    if let Ok(deployment) = read_folder(&[("cluster.yaml", manifest), DEFINITIONS], None) {
        assert!(matches!(deployment.cluster, Cluster::RabbitMq(cluster) if cluster.nodes.value == 1));
    }
}

#[test]
fn documents_and_scripts_are_not_configuration_and_come_last_among_the_skipped_files() {
    let snippet = "Next year we plan to set:\ndefault_queue_type = quorum\n";
    let files = [
        ("README.md", snippet),
        ("a.json", "{}"),
        DEFINITIONS,
        ("plan.txt", snippet),
        ("start", "#!/bin/sh\ncat <<END\nservices:\n  kafka: [\nEND\n"),
        ("up.sh", "cat <<END\nservices:\n  kafka: [\nEND\n"),
        ("z.yaml", "broker: rabbitmq\n"),
    ];
    let deployment = read_folder(&files, None).unwrap();
    assert_eq!(deployment.cluster, read_folder(&[DEFINITIONS], None).unwrap().cluster);
    let skipped: Vec<&str> = deployment.skipped.iter().map(|it| &*it.location.file).collect();
    assert_eq!(skipped, ["z.yaml", "a.json", "README.md"]);
    assert!(deployment.skipped[2].text.contains("4 documents"));
    assert!(try_read(&[files[0], DEFINITIONS], &[], &Options::default()).unwrap_err().text.contains("a document"));
}

#[test]
fn clients_of_another_kind_of_broker_are_left_out_with_a_remark() {
    let deployment = read_folder(&[CLIENT, DEFINITIONS], None).unwrap();
    assert!(matches!(deployment.cluster, Cluster::RabbitMq(_)));
    assert!(deployment.skipped.iter().any(|it| &*it.location.file == CLIENT.0 && it.text.contains("left out")));
}

#[test]
fn values_of_a_chart_with_an_image_in_each_entry_are_not_taken_for_a_compose_file() {
    let values = "kafka:\n  image: confluentinc/cp-kafka:7.3.2\n  replicas: 1\n  env:\n    KAFKA_BROKER_ID: \"1\"\n";
    let error = read_folder(&[("values.yaml", values)], None).unwrap_err();
    assert!(error.text.contains("Helm chart"), "{error}");
}

#[test]
fn a_resource_of_an_operator_with_a_typing_error_is_refused_with_the_right_spelling() {
    let queue = "apiVersion: rabbitmq.com/v1beta1\nkind: Queue\nmetadata: { name: a }\nspec: { name: a }\n";
    for (right, wrong) in [("apiVersion", "apiversion"), ("Queue", "Queeu"), ("Queue", "queue"), ("kind", "Kind")] {
        let error = read_folder(&[DEFINITIONS, ("queue.yaml", &queue.replace(right, wrong))], None).unwrap_err();
        assert_eq!((&*error.location.file, error.help), ("queue.yaml", Some(format!("write `{right}`"))));
    }
    assert!(read_folder(&[DEFINITIONS, ("user.yaml", &queue.replace("Queue", "User"))], None).is_ok());
}
