//! Decides what runs in a service, by its image, its name and its command.

use plan::ServerPreset;

use super::file_system::FileSystem;
use super::{Inspected, servers, startup};
use crate::application::{Component, Role};
use crate::formats::compose::container::{Container, Program};
use crate::formats::compose::service::Service;
use crate::formats::compose::{activemq, evidence, rabbitmq};
use crate::formats::images::Reference;
use crate::reader::Broker;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Broker(Broker),
    Server(ServerPreset),
    /// A mail catcher, with its port for SMTP.
    Mail(u16),
    Registry,
    /// A service that the application works without, and the reason why it is left out.
    Tool(&'static str),
    /// A service that the application may need, and the reason why it is left out.
    Unsupported(&'static str),
    /// The same, for a service that is left out only without its image.
    NeedsImage(&'static str),
    /// A known server without a preset.
    OtherServer,
    Program,
}

const USER_INTERFACE: Kind = Kind::Tool("it is a user interface");
const MONITORING: Kind = Kind::Tool("it only monitors the others");
/// Unless it uses the broker: see [`adopt_collectors`].
const COLLECTOR: Kind = Kind::Tool("it only collects the logs or traces of the others");
pub(super) const NO_PRESET: &str = "no preset runs this server; add a [[server]] with its `command`, or a [[stub]]";
pub(super) const ARTEMIS: &str =
    "ActiveMQ Artemis is not simulated; --cluster activemq puts ActiveMQ Classic in its place";

/// The kinds of images, each by the last parts of its repository.
const IMAGES: &[(Kind, &str)] = &[
    (
        Kind::Server(ServerPreset::Postgres),
        "postgres postgresql postgis pgvector timescaledb timescaledb-ha example-postgres",
    ),
    (Kind::Server(ServerPreset::MySql), "mysql mysql-server mariadb percona percona-server example-mysql"),
    (Kind::Server(ServerPreset::Redis), "redis redis-stack redis-stack-server valkey"),
    (Kind::Server(ServerPreset::MongoDb), "mongo mongodb mongodb-community-server"),
    (Kind::Server(ServerPreset::OpenSearch), "opensearch"),
    (Kind::Server(ServerPreset::Elasticsearch), "elasticsearch elasticsearch-oss"),
    (Kind::Server(ServerPreset::ClickHouse), "clickhouse clickhouse-server"),
    (Kind::Mail(1025), "mailhog mailpit maildev mailcatcher mailcrab"),
    (Kind::Mail(25), "smtp4dev papercut postfix smtp"),
    (Kind::Mail(2500), "inbucket"),
    (Kind::Registry, "cp-schema-registry schema-registry karapace"),
    (
        USER_INTERFACE,
        "kafka-ui kafdrop akhq kowl redpandadata/console vectorized/console kafka-manager cmak kouncil kafka-magic
         conduktor-console conduktor-platform cp-enterprise-control-center kafka-topics-ui schema-registry-ui
         kafka-connect-ui debezium-ui zoonavigator pgadmin4 pgweb adminer phpmyadmin cloudbeaver mongo-express
         redisinsight redis-commander flower swagger-ui portainer portainer-ce dozzle kibana opensearch-dashboards
         cp-enterprise-control-center-next-gen",
    ),
    (
        MONITORING,
        "prometheus alertmanager pushgateway grafana grafana-oss grafana-enterprise loki otel-lgtm cadvisor metricbeat
         datadog/agent seq kminion burrow cp-enterprise-prometheus cp-enterprise-alertmanager",
    ),
    (
        COLLECTOR,
        "promtail tempo alloy jaeger jaegertracing/all-in-one zipkin zipkin-slim opentelemetry-collector
         opentelemetry-collector-contrib filebeat logstash fluentd fluent-bit apm-server",
    ),
    (Kind::Tool("it is a command-line tool"), "kcat kafkacat cp-kcat cp-kafkacat ksqldb-cli cp-ksqldb-cli"),
    (
        Kind::NeedsImage("it is a web server or a proxy; address the services behind it directly"),
        "nginx nginx-unprivileged httpd traefik caddy haproxy envoy kong pgbouncer proxysql",
    ),
    (
        Kind::NeedsImage("Kafka Connect, ksqlDB and the REST Proxy are not simulated"),
        "debezium/connect debezium/server cp-kafka-connect cp-kafka-connect-base cp-server-connect kafka-connect
         cp-server-connect-datagen kafka-connect-datagen cp-ksqldb-server ksqldb-server cp-kafka-rest",
    ),
    (
        Kind::OtherServer,
        "solr meilisearch cassandra scylla cockroach mssql/server
         azure-sql-edge oracle-xe neo4j couchdb influxdb memcached nats eclipse-mosquitto minio localstack azurite
         keycloak consul vault etcd eventstore",
    ),
];

pub(super) fn kind(container: &Container, files: &FileSystem<'_>) -> Kind {
    let service = &container.service;
    let image = Reference::parse(&files.base_image);
    let is_image = |name: &str| format!("/{}", image.repository).ends_with(&format!("/{name}"));
    let known = IMAGES.iter().find(|(_, names)| names.split_whitespace().any(is_image)).map(|(kind, _)| *kind);
    let words = || [&service.entrypoint, &service.command].into_iter().flatten().flat_map(|line| &line.words);
    let uses_broker_tools = image.kafka().is_some() || image.is_rabbitmq() || image.name() == "redpanda";
    match (container.program, known) {
        (Program::Kafka(_), _) => Kind::Broker(Broker::Kafka),
        (Program::ZooKeeper(_), _) => Kind::Tool("[cluster] stores its own metadata"),
        (_, Some(Kind::Server(preset))) => servers::kind(preset, service),
        (_, Some(kind)) => kind,
        _ if is_artemis(files) => Kind::OtherServer,
        _ if image.name().ends_with("exporter") => MONITORING,
        _ if words().any(|word| word == "flower") || service.name.ends_with("flower") => USER_INTERFACE,
        _ if rabbitmq::is_node(service) => Kind::Broker(Broker::RabbitMq),
        _ if activemq::is_broker(service) => Kind::Broker(Broker::ActiveMq),
        _ if service.mentions("kafka-topics") => Kind::Tool("it only creates topics"),
        // A program of the user's own often shares a file of variables with the brokers.
        _ => match evidence::broker_of(service).filter(|_| !files.is_built && !container.ends_with_tool()) {
            Some(broker) => Kind::Broker(broker),
            None if uses_broker_tools => Kind::Unsupported("it runs a broker's tools; declare what it creates"),
            None => Kind::Program,
        },
    }
}

/// Makes a collector that uses a broker a part of the application. If no program uses one, the collector is the subject of the test.
pub(super) fn adopt_collectors(all: &mut [Inspected<'_>]) {
    let brokers: Vec<&Service> =
        all.iter().filter(|it| matches!(it.kind, Kind::Broker(_))).map(|it| it.service).collect();
    let uses_broker = |it: &Inspected<'_>| brokers.iter().any(|broker| startup::needs(it.service, broker));
    let has_other_client = all.iter().any(|it| it.kind == Kind::Program && uses_broker(it));
    for collector in all.iter_mut().filter(|it| it.kind == COLLECTOR && uses_broker(it)) {
        collector.kind =
            if has_other_client { Kind::NeedsImage("it is a collector that needs its image") } else { Kind::Program };
    }
}

pub(super) fn is_artemis(files: &FileSystem<'_>) -> bool {
    let image = Reference::parse(&files.base_image);
    image.name().trim_end_matches("-broker").ends_with("activemq-artemis")
        || image.repository.ends_with("apache/artemis")
}

pub(super) fn registry_port(service: &Service) -> u16 {
    let given = ["SCHEMA_REGISTRY_LISTENERS", "KARAPACE_PORT"].iter().find_map(|name| service.environment.get(*name));
    given.and_then(|it| it.text.value.split(',').next()?.rsplit(':').next()?.trim().parse().ok()).unwrap_or(8081)
}

/// Makes each job, such as a migration, the `init` of the only server that it uses, if that has none. Its result is then cached.
pub(super) fn assign_jobs(components: &mut [Component], all: &[Inspected<'_>]) {
    let mut prepared = Vec::new();
    for Inspected { service, .. } in all.iter().filter(|it| startup::read(it.service, all).is_job) {
        let servers = components.iter().filter_map(|component| match &component.role {
            Role::Server(server) if uses(service, &component.service) => Some((&component.service, server)),
            _ => None,
        });
        let role = match servers.collect::<Vec<_>>()[..] {
            [(name, it)] if it.init_files.is_empty() && it.init_script.is_none() && !prepared.contains(name) => {
                prepared.push(name.clone());
                Role::Init(name.clone())
            }
            _ if components.iter().any(|it| it.service == service.name && it.process.command.is_ok()) => Role::Service,
            _ => Role::LeftOut { reason: "it runs only once, and its command is not known".into(), matters: true },
        };
        if let Some(job) =
            components.iter_mut().find(|it| it.service == service.name && matches!(it.role, Role::Service))
        {
            job.role = role;
        }
    }
}

/// Whether a service depends on another, or has its name as the host in a variable.
fn uses(service: &Service, other: &str) -> bool {
    let is_listed = service.items("depends_on").any(|(item, _)| item.text() == Some(other));
    let names = |value: &str| value == other || value.contains(&format!("@{other}:"));
    is_listed
        || service.attributes("depends_on").any(|(node, _)| node.get(other).is_some())
        || service.environment.values().any(|variable| names(&variable.text.value))
}
