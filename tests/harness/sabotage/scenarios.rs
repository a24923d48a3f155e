//! Generates a passing scenario for each client profile and kind of consumer of a system. A seed draws the other settings.

use std::path::PathBuf;
use std::sync::OnceLock;

use host::Entropy;
use plan::{ActiveMqClient, ClientLibrary, QueueType, System};

use crate::support::compile_c;

/// The text of a scenario.
pub struct Generated {
    pub label: String,
    pub text: String,
}

/// The scenarios of a system. A new system does not compile without its own.
pub fn generate(system: System, seed: u64) -> Vec<Generated> {
    let mut generator =
        Generator { system, entropy: Entropy::new(seed, &["sabotage", system.name()]), all: Vec::new() };
    match system {
        System::Kafka => generator.add_kafka(),
        System::RabbitMq => generator.add_rabbitmq(),
        System::ActiveMq => generator.add_activemq(),
    }
    generator.all
}

struct Generator {
    system: System,
    entropy: Entropy,
    all: Vec<Generated>,
}

impl Generator {
    fn draw<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.entropy.below(choices.len() as u64) as usize]
    }

    /// Adds a scenario with these top-level lines, keys of the producer, and table of the consumer.
    fn add(&mut self, label: &str, setup: &str, producer: &str, consumer: &str) {
        let rate = self.draw(&[4, 5, 8]);
        let text = format!(
            "schema = 1\nname = 'sabotage'\nintent = 'Passes without a harm.'\n\
             phases = {{ warmup = '5s', chaos = '6s', settle = '16s' }}\n{setup}\n\
             producer = [{{ name = 'shop', rate = '{rate}/s', {producer} }}]\n{consumer}\n"
        );
        self.all.push(Generated { label: format!("{}/{label}", self.system.name()), text });
    }

    /// A built-in service in the table `consumer` or `processor`.
    fn built_in(&mut self, table: &str, keys: &str) -> String {
        let (count, process) = (self.draw(&[1, 2]), self.draw(&["1ms", "10ms", "50ms"]));
        format!("{table} = [{{ name = 'mailer', count = {count}, process = '{process}', {keys} }}]")
    }

    /// Adds a scenario whose consumer is consumer.c, where programs can run.
    fn add_program(&mut self, setup: &str, producer: &str, keys: &str) {
        static PATH: OnceLock<PathBuf> = OnceLock::new();
        if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
            let path = PATH.get_or_init(|| compile_c("tests/harness/sabotage/consumer.c")).display();
            let command = format!("['{path}', '{}', '{}']", self.system.name(), self.draw(&[1, 10, 1000]));
            let consumer =
                format!("consumer = [{{ name = 'mailer', command = {command}, dir = 'harness/sabotage', {keys} }}]");
            self.add("program", setup, producer, &format!("{consumer}\nexpect.unchecked_services = ['mailer']"));
        }
    }

    fn add_kafka(&mut self) {
        const KRAFT: &str = "controllers = 'combined'";
        for library in ClientLibrary::ALL {
            let client = format!("client = '{}'", library.name());
            let producer = format!("topic = 'mail', {client}");
            let (has_consumer_protocol, has_share_groups) = match library {
                ClientLibrary::Java | ClientLibrary::Java4 => (true, true),
                ClientLibrary::Librdkafka => (true, false),
                ClientLibrary::Java3 => (false, false),
            };
            let commit = self.draw(&["after-processing", "auto"]);
            let group = format!("topics = ['mail'], group = 'g', commit = '{commit}'");
            let processor =
                format!("from = ['mail'], to = 'sent', group = 'g', exactly_once = {}", self.draw(&[true, false]));
            let metadata = self.draw(&[KRAFT, "zookeepers = 1"]);
            let mut kinds = vec![
                ("no-group", metadata, "consumer", "topics = ['mail']".to_owned()),
                ("classic-group", metadata, "consumer", group.clone()),
                ("processor", KRAFT, "processor", processor),
            ];
            if has_consumer_protocol {
                kinds.push(("consumer-protocol", KRAFT, "consumer", group + ", config.group.protocol = 'consumer'"));
            }
            for (kind, metadata, table, mut keys) in kinds {
                let config = if table == "processor" { "consumer" } else { "config" };
                if library != ClientLibrary::Librdkafka {
                    keys += &format!(", {config}.max.poll.records = {}", self.draw(&[1, 10, 500]));
                }
                let consumer =
                    self.built_in(table, &format!("{keys}, {client}, {config}.auto.offset.reset = 'earliest'"));
                let setup = kafka_setup(metadata, self.draw(&[1, 3]));
                self.add(&format!("{}/{kind}", library.name()), &setup, &producer, &consumer);
            }
            if has_share_groups {
                let consumer = self.built_in("consumer", &format!("topics = ['mail'], share_group = 'g', {client}"));
                let setup = kafka_setup(KRAFT, self.draw(&[1, 3]))
                    + "\ngroup = [{ name = 'g', config.share.auto.offset.reset = 'earliest' }]";
                self.add(&format!("{}/share-group", library.name()), &setup, &producer, &consumer);
            }
        }
        self.add_program(&kafka_setup(KRAFT, 1), "topic = 'mail'", "topics = ['mail'], group = 'g'");
    }

    fn add_rabbitmq(&mut self) {
        let setup = |version: &str, queue: &str| {
            format!("cluster = {{ system = 'rabbitmq', brokers = 3{version} }}\nqueue = [{{ name = 'mail', {queue} }}]")
        };
        for (name, queue_type) in QueueType::NAMES {
            let version = if queue_type == QueueType::Mirrored { ", version = '3.10'" } else { "" };
            // With the first prefetch the backlog stays in the queue, and with the second it is in the client.
            for prefetch in [self.draw(&[1, 10]), self.draw(&[0, 1000])] {
                let single = self.draw(&["", ", arguments.x-single-active-consumer = true"]);
                let consumer = self.built_in("consumer", &format!("queues = ['mail'], prefetch = {prefetch}"));
                self.add(name, &setup(version, &format!("type = '{name}'{single}")), "queue = 'mail'", &consumer);
            }
        }
        let queue = self.draw(&["type = 'quorum'", "type = 'classic'"]);
        self.add_program(&setup("", queue), "queue = 'mail'", "queues = ['mail']");
    }

    fn add_activemq(&mut self) {
        let setup =
            |table: &str| format!("cluster = {{ system = 'activemq', brokers = 2 }}\n{table} = [{{ name = 'mail' }}]");
        for client in [ActiveMqClient::Amqp, ActiveMqClient::Jms].map(ActiveMqClient::name) {
            for table in ["queue", "topic"] {
                for prefetch in [self.draw(&[1, 10]), 1000] {
                    let keys = format!("{table}s = ['mail'], client = '{client}', prefetch = {prefetch}");
                    let (producer, consumer) =
                        (format!("{table} = 'mail', client = '{client}'"), self.built_in("consumer", &keys));
                    self.add(&format!("{client}/{table}"), &setup(table), &producer, &consumer);
                }
            }
        }
        self.add_program(&setup("queue"), "queue = 'mail'", "queues = ['mail']");
    }
}

fn kafka_setup(metadata: &str, partitions: u32) -> String {
    let mut config = "offsets.topic.num.partitions = 1, offsets.topic.replication.factor = 1".to_owned();
    for log in ["transaction.state.log", "share.coordinator.state.topic"] {
        config += &format!(", {log}.num.partitions = 1, {log}.replication.factor = 1, {log}.min.isr = 1");
    }
    format!(
        "cluster = {{ brokers = 1, {metadata}, config = {{ {config} }} }}\n\
         topic = [{{ name = 'mail', partitions = {partitions} }}, {{ name = 'sent' }}]"
    )
}
