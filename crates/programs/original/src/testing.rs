//! Builds plans for the tests of this crate and of `confirm`.

use plan::Plan;
use scenario::Scenario;

use crate::kafka::release::Kafka;

/// A release without jars.
pub fn kafka(version: &str) -> Kafka {
    Kafka { version: version.to_owned(), jars: "libs".into() }
}

/// A plan with three brokers, the topic `orders` and the group `mail`. `cluster` adds keys to `[cluster]`, and `rest`
/// adds tables.
pub fn plan(cluster: &str, rest: &str) -> Plan {
    let text = format!(
        r#"
        schema = 1
        name = "compared"
        intent = "A producer and a group."
        [cluster]
        brokers = 3
        {cluster}
        [[topic]]
        name = "orders"
        replication = 3
        [[producer]]
        name = "shop"
        topic = "orders"
        rate = "5/s"
        value = "10B"
        [[consumer]]
        name = "mailer"
        group = "mail"
        topics = ["orders"]
        config = {{ auto.offset.reset = "earliest" }}
        [phases]
        warmup = "5s"
        chaos = "5s"
        settle = "20s"
        {rest}
    "#
    );
    resolve(&text)
}

/// The plan of a valid scenario, with seed 1.
pub fn resolve(text: &str) -> Plan {
    let scenario =
        Scenario::parse("compared.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
    scenario.resolve(1, None).unwrap_or_else(|error| panic!("{error}"))
}

/// A temporary folder with these empty files.
#[cfg(test)]
pub fn folder_with(files: &[&str]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for file in files.iter().map(|file| folder.path().join(file)) {
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, "").unwrap();
        #[cfg(unix)]
        std::fs::set_permissions(file, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    }
    folder
}

/// A plan with three RabbitMQ nodes and the quorum queue `mail`. `cluster` adds keys to `[cluster]`, and `rest` adds tables.
pub fn queue_plan(cluster: &str, rest: &str) -> Plan {
    mail_plan(&format!("system = 'rabbitmq'\nbrokers = 3\n{cluster}"), rest)
}

/// A plan with the queue `mail`, a producer and a consumer. `cluster` has the keys of `[cluster]`.
pub fn mail_plan(cluster: &str, rest: &str) -> Plan {
    resolve(&format!(
        r#"
        schema = 1
        name = "compared"
        intent = "A producer and a consumer."
        [cluster]
        {cluster}
        [[queue]]
        name = "mail"
        [[producer]]
        name = "shop"
        queue = "mail"
        rate = "5/s"
        [[consumer]]
        name = "mailer"
        queues = ["mail"]
        [phases]
        warmup = "5s"
        chaos = "30s"
        settle = "20s"
        {rest}
    "#
    ))
}
