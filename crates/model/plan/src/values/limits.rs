//! Defines the limits on input. The table in docs/reference/scenario.md is generated from [`table`].

use crate::{Duration, Size};

/// The retries in place of a record that fails.
pub const RETRIES: u32 = 1_000;
/// Records in one burst of a producer node. A queue's producer buffers as many.
pub const BURST: u32 = 100_000;
/// Bytes of a scenario, a plan, a properties file or a description of topics. The program enforces this when it reads the file.
pub const FILE_BYTES: u64 = 16 << 20;
/// Bytes of one line of a trace, uncompressed. The reader of traces enforces this.
pub const TRACE_LINE_BYTES: u64 = 64 << 20;
/// Settings in a properties file.
pub const PROPERTIES: usize = 10_000;
/// Bytes of a ledger. A ledger grows by 19 bytes with each failing run, so this is 3.5 million of them.
pub const LEDGER_BYTES: u64 = 64 << 20;
/// Brokers, ZooKeeper members or controllers.
pub const NODES: u32 = 99;
/// Nodes of one producer, consumer or processor.
pub const CLIENT_NODES: u32 = 1_000;
/// Partitions of a topic that is not internal.
pub const PARTITIONS: u32 = 1_000;
/// Partitions of an internal or auto-created topic: the maximum that one request may create.
pub const INTERNAL_PARTITIONS: u32 = 10_000;
/// Queues, exchanges or bindings.
pub const QUEUES: usize = 1_000;
/// Bytes of a routing key or of the name of a header, as in AMQP.
pub const ROUTING_KEY_BYTES: usize = 255;
/// Bytes of the headers of a message or a binding.
pub const HEADER_BYTES: usize = 2_048;
/// Nodes of one program, each of which is a process.
pub const PROGRAM_NODES: u32 = 32;
/// Bytes of an argument or an environment variable of a program. Linux allows 128 KiB, also after placeholders are replaced.
pub const ARGUMENT_BYTES: usize = 64 << 10;
/// Kinds of fact of one program. Each line of output is matched against all of them.
pub const FACTS: usize = 100;
/// Bytes of a regular expression.
pub const PATTERN_BYTES: usize = 1_000;
/// Stubs in a scenario.
pub const STUBS: usize = 100;
/// The tables `[[user]]`.
pub const USERS: usize = 100;
/// Callers in a scenario, and nodes of one caller.
pub const CALLERS: usize = 100;
/// Requests of one caller in a run.
pub const CALLS: u64 = 1_000_000;
/// Servers in a scenario.
pub const SERVERS: usize = 20;
/// The aliases of one program, server, stub or cluster.
pub const ALIASES: usize = 32;
/// Routes of one stub.
pub const ROUTES: usize = 1_000;
/// Entries of `expect.flows`.
pub const FLOWS: usize = 100;
/// Records per second, for each node of a producer.
pub const RATE: u64 = 10_000_000;
/// Bytes of a record's value.
pub const VALUE_BYTES: u64 = 16 << 20;
/// Bytes of a producer's `samples` or `schema`.
pub const INPUT_FILE_BYTES: u64 = 1 << 20;
/// Bytes of the samples and schemas of all producers, which a plan embeds.
pub const INPUT_BYTES: u64 = 4 << 20;
/// Bytes that all producers send in one run, with [`RECORD_OVERHEAD_BYTES`] for each record.
pub const RUN_BYTES: u64 = 256 << 30;
/// Bytes that count for a record besides its value: key, header and framing.
pub const RECORD_OVERHEAD_BYTES: u64 = 100;
/// A run that is estimated to need more bytes of memory gets a warning.
pub const MEMORY_WARNING_BYTES: u64 = 2 << 30;
/// Faults in a scenario or a plan.
pub const FAULTS: usize = 50_000;
/// Faults that `[chaos]` draws for one seed.
pub const DRAWN_FAULTS: usize = 64;
/// Days of one phase.
pub const PHASE_DAYS: u64 = 30;
/// Characters of the name of a scenario, a variant, a fault or a client.
pub const NAME_LENGTH: usize = 100;
/// Characters of a topic's name, as in Kafka.
pub const TOPIC_NAME_LENGTH: usize = 249;
/// Levels of nesting in a selector or a condition.
pub const NESTING: usize = 16;
/// Errors that are reported for one file.
pub const REPORTED_ERRORS: usize = 100;

/// The length of one phase.
pub const PHASE: Duration = Duration::from_secs(PHASE_DAYS * 24 * 3600);

/// The time to live of a message or a queue: ten years, as in RabbitMQ.
pub const TIME_TO_LIVE: Duration = Duration::from_secs(3_650 * 24 * 3600);
/// The longest time to live in AMQP 1.0, which sends it as 32 bits of milliseconds.
pub const AMQP_1_TIME_TO_LIVE: Duration = Duration::from_secs(49 * 24 * 3600);

/// Every limit as a description and a formatted value.
pub fn table() -> Vec<(String, String)> {
    let row = |label: &str, limit: &dyn ToString| (label.to_owned(), limit.to_string());
    let run_bytes =
        format!("bytes that all producers send in a run: each value, and {RECORD_OVERHEAD_BYTES} for each record");
    let internal = "partitions of an internal topic, and `num.partitions`";
    vec![
        row("size of a scenario, a plan, a properties file or a description of topics", &Size(FILE_BYTES)),
        row("length of a line in a trace", &Size(TRACE_LINE_BYTES)),
        row("size of a `verdict.json`, or of a line in a sweep's results", &Size(FILE_BYTES)),
        row("size of a ledger", &Size(LEDGER_BYTES)),
        row("settings in a properties file", &PROPERTIES),
        row("`brokers`, `zookeepers`, `controllers`", &NODES),
        row("`count` of a service", &CLIENT_NODES),
        row("`count` of a program", &PROGRAM_NODES),
        row("size of an argument or an environment variable of a program", &Size(ARGUMENT_BYTES as u64)),
        row("`facts` of a program", &FACTS),
        row("bytes of a regular expression", &PATTERN_BYTES),
        row("stubs", &STUBS),
        row("users", &USERS),
        row("`aliases` of one program, server, stub or cluster", &ALIASES),
        row("`routes` of a stub", &ROUTES),
        row("callers, and `count` of a caller", &CALLERS),
        row("requests of a caller in a run", &CALLS),
        row("servers", &SERVERS),
        row("`queries` or `checks` of a server", &FACTS),
        row("`flows`", &FLOWS),
        row("`retries` of a consumer", &RETRIES),
        row("partitions of a `[[topic]]`", &PARTITIONS),
        row(internal, &INTERNAL_PARTITIONS),
        row("queues, exchanges or bindings; topics or subscriptions of ActiveMQ", &QUEUES),
        row("bytes of a routing key, in which `{k}` counts as 10", &ROUTING_KEY_BYTES),
        row("bytes of the `headers` of a producer or a binding", &HEADER_BYTES),
        row("`rate` of a producer", &format!("{RATE}/s")),
        row("`count` of a burst", &BURST),
        row("`value` of a producer", &Size(VALUE_BYTES)),
        row("`samples` or `schema` of a producer; `definitions` of RabbitMQ", &Size(INPUT_FILE_BYTES)),
        row("`samples` and `schema` of all producers", &Size(INPUT_BYTES)),
        row(&run_bytes, &Size(RUN_BYTES)),
        row("estimated memory of a run without a warning", &Size(MEMORY_WARNING_BYTES)),
        row("faults", &FAULTS),
        row("faults that `[chaos]` draws for a seed; it stops drawing there", &DRAWN_FAULTS),
        row("length of a phase", &format!("{PHASE_DAYS}d")),
        row("characters in a name", &NAME_LENGTH),
        row("characters in a topic's name", &TOPIC_NAME_LENGTH),
        row("nesting of a selector or a condition", &NESTING),
        row("seeds", &format!("2^{} - 1", crate::SEED_LIMIT.ilog2())),
        row("errors that are reported for a file", &REPORTED_ERRORS),
    ]
}
