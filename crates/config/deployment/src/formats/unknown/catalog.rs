//! Lists the formats that run or configure a broker and are not read, each with its signs and a way round.

use super::signs::{self, Applies, Sign};
use crate::reader::Relation;

/// A format that is not read.
pub(super) struct Unsupported {
    /// The subject of "is not read".
    pub name: &'static str,
    pub sign: Sign,
    pub way_round: WayRound,
    pub relation: Relation,
}

/// The files that a user can give instead.
#[derive(Clone, Copy)]
pub(super) enum WayRound {
    /// The output of the broker's own tools.
    Export,
    /// The same, for a service on whose machines the user cannot run tools.
    Hosted,
    /// The result of this action, or the output of the broker's own tools.
    Or(&'static str),
    /// Nothing, because the broker is not simulated.
    OtherBroker,
}

const HELM: WayRound = WayRound::Or("run `helm template ... | odradek assess -`");
const KUSTOMIZE: WayRound = WayRound::Or("run `kubectl kustomize FOLDER | odradek assess -`");
const PODS: WayRound = WayRound::Or("run `kubectl get statefulsets,configmaps -o yaml | odradek assess -`");
const INSTALLED: WayRound = WayRound::Or("name the configuration files that it installs on the brokers");
const EXPORT: WayRound = WayRound::Export;
const HOSTED: WayRound = WayRound::Hosted;

const fn row(name: &'static str, sign: Sign, way_round: WayRound) -> Unsupported {
    Unsupported { name, sign, way_round, relation: Relation::None }
}

const fn related(relation: Relation, name: &'static str, sign: Sign, way_round: WayRound) -> Unsupported {
    Unsupported { name, sign, way_round, relation }
}

/// A sign that is looked for first. No format gets the file, because one might misread it.
const fn before(applies: Applies, line: &'static str) -> Sign {
    Sign::Line { applies, line, stage: signs::Stage::Before }
}

/// A sign that counts only if no format has read a part of a cluster from the file.
const fn after(applies: Applies, line: &'static str) -> Sign {
    Sign::Line { applies, line, stage: signs::Stage::After }
}

/// A sign that counts even if a format has read other parts of the file.
const fn beside(applies: Applies, line: &'static str) -> Sign {
    Sign::Line { applies, line, stage: signs::Stage::Beside }
}

const fn object(group: &'static str, kinds: &'static str) -> Sign {
    Sign::Object { group, kinds }
}

/// The first row that matches names a file. [`Sign::Line`] explains `<chart>`, `<image>` and `<start>`.
#[rustfmt::skip]
pub(super) const CATALOG: &[Unsupported] = &[
    // Helm, and the tools that drive it.
    row("a Helm template that was not rendered", before(signs::is_helm_template,
        r"^kind: *.?(Kafka|KafkaCluster|KafkaNodePool|KafkaTopic|RabbitmqCluster|Redpanda|ActiveMQArtemis)\W*$"), HELM),
    related(Relation::Chart, "a Helm template that was not rendered", before(signs::is_helm_template_of_workload,
        r"^(- )?image:.*( .?<image>|\W(kafka|rabbitmq)\.image\W )|<start>|name: *.?(KAFKA_(CFG_)?(PROCESS_ROLES|ADVERTISED_LISTENERS)|RABBITMQ_(ERLANG_COOKIE|ERL_COOKIE|NODENAME))\b"), HELM),
    related(Relation::Chart, "a file of values for Confluent's cp-helm-charts", before(signs::is_values_of_confluent,
        r"^(cp-kafka:$|brokers:)"), HELM),
    related(Relation::Chart, "a file of values for Redpanda's Helm chart", before(signs::is_values_of_redpanda,
        r"redpanda"), WayRound::OtherBroker),
    related(Relation::Chart, "a file of values for a Helm chart other than Bitnami's", after(signs::is_values,
        r"^(image|repository): *.?<image>|^.?(offsets\.topic\.replication\.factor|default\.replication\.factor|min\.insync\.replicas).?:|^rabbitmqErlangCookie:"), HELM),
    related(Relation::Chart, "a Helm chart for a broker", Sign::Chart, HELM),
    related(Relation::Release, "an Argo CD application with a broker's chart", beside(signs::is_argo, r"^(- )?chart: *.?<chart>"), HELM),
    related(Relation::Release, "a Flux or k3s release of a broker's chart", beside(signs::is_flux, r"^chart: *.?<chart>"), HELM),
    related(Relation::Release, "a Helmfile release of a broker's chart", before(signs::is_helmfile, r"^(- )?chart: *.?<chart>"), HELM),
    related(Relation::Release, "Terraform's `helm_release` of a broker's chart", beside(signs::is_terraform, r#"^chart *= *"<chart>"#), HELM),
    row("a broker's chart in a kustomization", beside(signs::is_kustomization_with_charts, r"^(- )?name: *.?<chart>"),
        WayRound::Or("run `kubectl kustomize --enable-helm FOLDER | odradek assess -`")),
    row("a Kustomize patch of a broker", Sign::Patch, KUSTOMIZE),

    // Operators.
    row("a resource of Koperator", object("kafka.banzaicloud.io", "KafkaCluster KafkaTopic"), EXPORT),
    row("a resource of Stackable's operator", object("kafka.stackable.tech", "KafkaCluster"), EXPORT),
    row("a resource of KubeDB", object("kubedb.com", "Kafka RabbitMQ"), EXPORT),
    row("a cluster of KubeBlocks", beside(signs::is_kubeblocks_cluster,
        r"^(- )?(clusterDef|clusterDefinitionRef|componentDef|componentDefRef): *.?(kafka|rabbitmq)"), EXPORT),
    row("a resource of Redpanda's operator", object("cluster.redpanda.com", "Redpanda Topic"), WayRound::OtherBroker),
    row("a resource of Redpanda's operator", object("redpanda.vectorized.io", "Cluster"), WayRound::OtherBroker),
    row("a resource of the operator for ActiveMQ Artemis", object("broker.amq.io", "ActiveMQArtemis ActiveMQArtemisAddress"), WayRound::OtherBroker),
    row("a resource of Aiven's operator", object("aiven.io", "Kafka KafkaTopic"), EXPORT),
    row("a resource of AWS Controllers for Kubernetes", object("kafka.services.k8s.aws", "Cluster Configuration"), EXPORT),
    row("a resource of AWS Controllers for Kubernetes", object("mq.services.k8s.aws", "Broker"), HOSTED),
    row("a resource of Crossplane", object("kafka.aws.", "Cluster Configuration ServerlessCluster"), EXPORT),
    row("a resource of Crossplane", object("mq.aws.", "Broker"), HOSTED),
    row("a resource of Crossplane", object("topic.kafka.", "Topic"), EXPORT),
    row("a resource of Jikkou", object("kafka.jikkou.io", "KafkaTopic KafkaTopicList"), EXPORT),
    row("a resource of an unknown operator", object("", "Kafka KafkaCluster RabbitmqCluster RabbitMQ"), PODS),
    row("a Kubernetes workload that runs this image", Sign::Workload, EXPORT),

    // Cloud services.
    row("a CloudFormation template", before(signs::is_cloudformation,
        r"Type.?: *.?AWS::(MSK::(Cluster|ServerlessCluster|Configuration|Topic)|AmazonMQ::Broker)\b"), HOSTED),
    row("a program for the AWS CDK", before(signs::is_cdk,
        r"(?i)msk\w*\.(New)?(Cfn)?(Serverless)?Cluster(\(|\.Builder)|mq\.(New)?CfnBroker\("), HOSTED),
    row("a Pulumi program", before(signs::is_pulumi,
        r"(?i)(msk\.(New)?Cluster|mq\.(New)?Broker|kafka\.(New)?Topic|rabbitmq\.(New)?Queue)\(|^type: *aws:(msk\S*:Cluster|mq\S*:Broker)$"), HOSTED),
    row("Terraform for Amazon MQ", beside(signs::is_terraform, r#"^resource +"(aws_mq_broker)""#), HOSTED),
    row("Terraform for CloudAMQP", beside(signs::is_terraform, r#"^resource +"(cloudamqp_instance)""#), HOSTED),
    row("Terraform for RabbitMQ's queues and policies", beside(signs::is_terraform, r#"^resource +"(rabbitmq_(queue|policy|operator_policy))""#), EXPORT),
    row("Terraform for Aiven", beside(signs::is_terraform, r#"^resource +"(aiven_kafka|aiven_kafka_topic)""#), EXPORT),
    row("Terraform for Azure HDInsight", beside(signs::is_terraform, r#"^resource +"(azurerm_hdinsight_kafka_cluster)""#), EXPORT),
    row("Terraform for Google's managed Kafka", beside(signs::is_terraform, r#"^resource +"(google_managed_kafka_(cluster|topic))""#), EXPORT),
    row("Terraform for Redpanda", beside(signs::is_terraform, r#"^resource +"(redpanda_(cluster|topic))""#), EXPORT),
    row("Terraform for a hosted broker", beside(signs::is_terraform, r#"^resource +"(\w+_(mdb_kafka|alikafka|ckafka|dms_kafka|dms_rabbitmq|database_kafka)_(cluster|instance|topic)|(instaclustr|upstash)_kafka_(cluster|topic)\w*)""#), HOSTED),
    row("a broker's manifest or container in Terraform", beside(signs::is_terraform,
        r#"^"?kind"? *[=:] *"?(Kafka|KafkaTopic|RabbitmqCluster)"?,?$|^"?image"? *[=:] *"?<image>"#), EXPORT),
    row("an ECS task definition", after(signs::is_ecs_task, r#""image": *"<image>"#), EXPORT),

    // Machines and images.
    row("an Ansible inventory", before(signs::is_ansible_inventory,
        r"^(kafka_(broker|controller)s?:|\[(kafka|rabbitmq|activemq)([_-]?(broker|controller|server|node|cluster)s?)?(:children)?\])$"), INSTALLED),
    row("an Ansible playbook or role", before(signs::is_ansible,
        r"^(kafka_(broker_id|broker_custom_properties|(data_)?log_dirs|num_partitions|default_replication_factor|min_insync_replicas|offsets_topic_replication_factor)|rabbitmq_(cluster\w*|erlang_cookie|plugins|daemon|policies)|activemq_(version|home|install\w*)):|^(- )?(community\.rabbitmq\.)?(rabbitmq_(queue|policy|plugin)|kafka_topics?):$|^(- )?(name: *)?rabbitmq-server$|^(- )?image: *.?<image>|^(- )?chart_ref: *.?<chart>|<start>"), INSTALLED),
    row("an Ansible playbook or role", before(signs::is_playbook_with_roles,
        r"^(- |(- )?(role|name): *)([\w-]+\.)*(ansible-(role-)?)?(kafka|kafka[_-]broker|rabbitmq|activemq)$"), INSTALLED),
    row("a template of a broker's configuration (Jinja, ERB or Go)", after(signs::is_template,
        r"^(broker\.id|process\.roles|log\.dirs|cluster_formation\.\S+|cluster_partition_handling|listeners\.tcp\.\S+) *=|\{ *rabbit *,|activemq\.apache\.org/schema/core|^(- )?image: *.?<image>"),
        WayRound::Or("render it, and name the result")),
    row("a Puppet manifest", before(signs::is_puppet,
        r"^(class|include|contain)[ {']+(::)?(kafka::broker|rabbitmq|activemq)([ '({]|$)|^kafka::topic *\{"), INSTALLED),
    row("Puppet's Hiera data", before(signs::is_yaml_without_kind, r"^(kafka::broker|rabbitmq|activemq)::\w+:"), INSTALLED),
    row("a Chef cookbook", before(signs::is_chef,
        r"^include_recipe *.(kafka|rabbitmq|activemq)(::default)?.$|^(kafka_(broker|config)|rabbitmq_(cluster|policy)) |^provides :kafka_broker|^(node\.)?(default|override)\W+(kafka\W+broker|rabbitmq\W+cluster)"), INSTALLED),
    row("a Salt state", before(signs::is_salt, r"rabbitmq-server|salt://\S*kafka\S*server\.properties|<start>"), INSTALLED),
    row("a NixOS module", before(signs::is_nix, r"^services\.(apache-kafka|rabbitmq|activemq)\b"), INSTALLED),
    row("a Nomad job", before(signs::is_nomad, r#"^image *= *"<image>|<start>"#), EXPORT),
    row("a Podman Quadlet", before(signs::is_quadlet, r"^Image=<image>"), EXPORT),
    related(Relation::Image, "a Dockerfile", before(signs::is_dockerfile_of_server, r"^(?i:FROM) +(--\S+ +)?<image>|^(CMD|ENTRYPOINT)\b.*<start>"),
        WayRound::Or("name the compose file or the manifests that run the image")),
    row("a compose service with this image", after(signs::is_compose, r"^image: *.?<image>"),
        WayRound::Or("name its compose file, with --profile if the service has `profiles`")),

    // The files of brokers, and of tools that manage topics.
    row("RabbitMQ's configuration in Erlang terms (rabbitmq.config, advanced.config)", after(signs::is_erlang_terms,
        r"\{ *(cluster_nodes|cluster_formation|cluster_partition_handling|default_queue_type|quorum_cluster_size|load_definitions|consumer_timeout) *,"),
        WayRound::Or("write these settings in rabbitmq.conf")),
    row("the broker.xml of ActiveMQ Artemis", after(signs::is_xml, r#"xmlns="urn:activemq:core""#), WayRound::OtherBroker),
    row("Redpanda's redpanda.yaml", before(signs::is_configuration_of_redpanda, r"^redpanda:$"), WayRound::OtherBroker),
    row("a JulieOps topology", before(signs::is_julie_topology, r"^projects:$"), EXPORT),
    row("a topic of topicctl", before(signs::is_topicctl_topic, r"^replicationFactor:"), EXPORT),
];
