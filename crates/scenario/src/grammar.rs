//! The tables of a scenario and their keys: what readers accept, `odradek explain` prints and docs/scenario.md lists.

use crate::services::SERVICE_KEYS;

/// A table of a scenario.
#[derive(Debug)]
pub struct TableForm {
    /// Its path: `cluster`, or `cluster.broker` for one inside another; empty for the keys above all tables.
    pub name: &'static str,
    /// How its header is written.
    pub header: &'static str,
    /// What it says.
    pub meaning: &'static str,
}

/// A key of a table.
#[derive(Debug)]
pub struct Key {
    /// The table's path.
    pub table: &'static str,
    /// The key.
    pub name: &'static str,
    /// What it does.
    pub meaning: &'static str,
    /// A value that may stand there.
    pub example: &'static str,
}

const fn table(name: &'static str, header: &'static str, meaning: &'static str) -> TableForm {
    TableForm { name, header, meaning }
}

const fn key(table: &'static str, name: &'static str, example: &'static str, meaning: &'static str) -> Key {
    Key { table, name, meaning, example }
}

/// Every table, in the order in which one writes them.
#[rustfmt::skip] // a table reads best by the line
pub static TABLES: &[TableForm] = &[
    table("", "the scenario", "The keys above all tables."),
    table("cluster", "[cluster]", "The machines and their settings."),
    table("cluster.broker", "[[cluster.broker]]", "What one broker has otherwise than the rest."),
    table("topic", "[[topic]]", "A topic, created before the clients start. `__consumer_offsets` and `__transaction_state` may be among them: they say where groups and transactions are kept."),
    table("producer", "[[producer]]", "A service that writes, until half of settle."),
    table("consumer", "[[consumer]]", "A service that reads."),
    table("processor", "[[processor]]", "A service that reads, transforms and writes."),
    table("network", "[network]", "All links, unless a fault says otherwise."),
    table("disk", "[disk]", "All disks, unless a fault says otherwise."),
    table("phases", "[phases]", "How long each part of a run is."),
    table("phases.settle", "settle = { ... }", "What settle heals, if that is not everything."),
    table("fault", "[[fault]]", "Something that happens to the cluster. `odradek explain faults` lists the kinds; each has parameters of its own."),
    table("note", "[[note]]", "An explanation, shown in the story, the report and the visualizer."),
    table("expect", "[expect]", "What a run must and may show."),
    table("expect.eventually", "eventually = [{ ... }]", "A condition that must turn true after healing."),
    table("variant", "[[variant]]", "The same scenario with other settings. `odradek run` runs all variants and compares them in one table."),
    table("control", "[control]", "The run that must be clean: `--without-flaws` applies it, and drops `cluster.flaws` and `expect.violation`."),
    table("chaos", "[chaos]", "Faults and settings that each seed draws, for `odradek sweep`."),
    table("reseed", "[[reseed]]", "From a moment on, all random numbers are drawn from another seed."),
];

/// Every key but those of [`SERVICE_KEYS`], by table.
#[rustfmt::skip]
static KEYS: &[Key] = &[
    key("", "schema", "1", "The version of this grammar; always 1."),
    key("", "name", "\"mail\"", "The scenario's name: letters, digits, `.`, `_` and `-`."),
    key("", "intent", "\"No acked order is lost.\"", "What the scenario shows, in a sentence."),
    key("", "buggify", "[\"client/fetches-little\"]", "Rare but legal paths that this run takes often."),
    key("", "seed", "1", "In a plan: decides everything random. A file with a seed is a plan, in which nothing is left to draw."),
    key("", "schedule_seed", "1", "In a plan: decides the order in which ready tasks run."),
    key("cluster", "system", "\"kafka\"", "The kind of broker; default: \"kafka\", which is the only one."),
    key("cluster", "brokers", "3", "How many brokers: broker-1, broker-2 and so on."),
    key("cluster", "zookeepers", "3", "How many members the ZooKeeper ensemble has: zk-1, zk-2 and so on."),
    key("cluster", "controllers", "3", "How many KRaft controllers there are, instead of a ZooKeeper ensemble: controller-1 and so on. With \"combined\" the first three brokers are the controllers, or all if there are fewer."),
    key("cluster", "restart", "\"2s\"", "How soon a supervisor starts a broker again that gave up, since its former session still lives; or \"never\"."),
    key("cluster", "config", "{ replica.lag.time.max.ms = \"10s\" }", "Settings of all brokers and of the ensemble."),
    key("cluster", "flaws", "[\"hw-truncation-loss\"]", "Historical bugs that are switched on."),
    key("cluster", "broker", "[{ id = 1, rack = \"a\" }, { id = 2, rack = \"b\" }, { id = 3, rack = \"c\" }]", "What single brokers have otherwise; also written [[cluster.broker]]."),
    key("cluster.broker", "id", "2", "Which broker, from 1."),
    key("cluster.broker", "rack", "\"b\"", "Its rack, for the placement of replicas and for consumers that read from the nearest one. All brokers have a rack, or none."),
    key("cluster.broker", "config", "{ log.flush.interval.messages = 1 }", "Its own settings."),
    key("topic", "name", "\"orders\"", "The topic's name."),
    key("topic", "partitions", "3", "How many partitions; num.partitions if not said."),
    key("topic", "replication", "3", "How many replicas each has; default.replication.factor if not said."),
    key("topic", "assignment", "[[1, 2, 3], [2, 3, 1], [3, 1, 2]]", "The replicas of each partition by broker id, preferred leader first; the controller places them if not said. If the lists differ in length, `replication` is that of the shortest."),
    key("topic", "config", "{ min.insync.replicas = 2 }", "The topic's own settings."),
    key("processor", "name", "\"billing\"", "Its nodes are called NAME-0, NAME-1 and so on."),
    key("processor", "count", "2", "How many nodes; 1 if not said."),
    key("processor", "group", "\"billing\"", "Its consumer group."),
    key("processor", "from", "[\"orders\"]", "What it reads."),
    key("processor", "to", "\"invoices\"", "Where it writes."),
    key("processor", "exactly_once", "true", "Whether it works in transactions: what it writes and how far it has read then count together, or not at all."),
    key("processor", "process", "\"2ms\"", "How long it works for each record."),
    key("processor", "restart", "\"1s\"", "How soon a process is started again that gave up, such as one that another fenced; 1s if not said."),
    key("processor", "consumer", "{ auto.offset.reset = \"earliest\" }", "Settings of its consumer. With `exactly_once` it reads committed records, if this says nothing else."),
    key("processor", "producer", "{ transaction.timeout.ms = \"10s\" }", "Settings of its producer. Its `transactional.id` is its node's name, if this says nothing else."),
    key("network", "latency", "{ p50 = \"1ms\", p99 = \"10ms\" }", "How long a frame takes: half of them at most p50, 99 of 100 at most p99. These are the defaults."),
    key("network", "bandwidth", "\"100Mbit/s\"", "How much a link carries; without a limit if not said."),
    key("network", "loss", "\"0.1%\"", "The share of frames that is lost and sent again; none if not said."),
    key("disk", "sync", "{ p50 = \"2ms\", p99 = \"20ms\" }", "How long a sync takes. These are the defaults."),
    key("phases", "warmup", "\"10s\"", "The cluster starts and clients begin; no faults. 10s if not said."),
    key("phases", "chaos", "\"60s\"", "Faults happen; their times count from its start. 60s if not said."),
    key("phases", "settle", "\"60s\"", "Everything is healed and restarted at its start; producers stop after half of it. 60s if not said."),
    key("phases.settle", "for", "\"60s\"", "How long settle lasts."),
    key("phases.settle", "core", "[\"zk-1\", \"zk-2\", \"broker-1\"]", "Heal only these machines and the links between them; \"random\" draws a quorum of both kinds. Other faults stay."),
    key("fault", "id", "\"cut\"", "Names the fault in conditions and keeps its random numbers apart; KIND-1, KIND-2 and so on if not said."),
    key("fault", "at", "\"5s\"", "When it happens, from the start of chaos."),
    key("fault", "when", "\"isr(orders/0) == 1\"", "Instead of `at`: once, when this condition turns true during chaos."),
    key("fault", "after", "\"200ms\"", "How long after `when` turned true."),
    key("fault", "kind", "\"crash\"", "What happens."),
    key("fault", "optional", "true", "Whether a run passes in which the fault never came or hit nothing; false if not said."),
    key("fault", "max_down", "1", "With `optional`: the fault waits, and is left out at last, while more brokers, ensemble members or (for `kill-client`) clients than this would be down with it."),
    key("note", "at", "\"5s\"", "When it is shown, from the start of chaos."),
    key("note", "when", "\"isr(orders/0) == 1\"", "Instead of `at`: when this condition turns true."),
    key("note", "after", "\"200ms\"", "How long after `when` turned true."),
    key("note", "text", "{ en = \"Only the leader is left in sync.\" }", "The words by language; `en` at least."),
    key("expect", "always", "[\"default\"]", "The oracles that judge the run: \"default\" is every one, a name adds one, \"-name\" leaves one out. With removals alone the list starts from \"default\"."),
    key("expect", "never", "[\"blocked(orders) > 30s\", \"send-failed\"]", "Conditions that must not be true at any moment. `orders/*` means any partition here."),
    key("expect", "sometimes", "[\"leader-changed\"]", "Marks that a sweep should reach."),
    key("expect", "allow", "[\"redelivery\"]", "What this configuration legally permits: an anomaly, an oracle, or the beginning of a violation's signature."),
    key("expect", "eventually", "[{ that = \"isr(orders/*) == 3\", within = \"30s\" }]", "Conditions that must turn true after healing."),
    key("expect", "violation", "[\"lost-write\"]", "Violations that must all be found; any other fails the run."),
    key("expect.eventually", "that", "\"lag(mail) == 0\"", "What must turn true."),
    key("expect.eventually", "within", "\"30s\"", "By when, from the start of settle."),
    key("variant", "name", "\"acks-1\"", "The variant's name."),
    key("variant", "set", "{ \"producer.order-service.config.acks\" = \"1\" }", "What it changes: paths and values, as in `--set`."),
    key("control", "set", "{ \"topic.orders.config.flush.messages\" = 1 }", "What it changes: paths and values, as in `--set`."),
    key("chaos", "kinds", "\"1..4\"", "How many kinds of fault a seed gets, both ends included."),
    key("chaos", "gap", "\"exp(2s)\"", "How long between two faults: a time, or the mean of an exponential distribution."),
    key("chaos", "max_down", "{ brokers = 1, zookeepers = 1 }", "How many nodes of each group may be down at once. A broker counts as down until it is back in every ISR."),
    key("chaos", "weights", "{ crash = 4, pause = 2 }", "How often each kind is drawn, relative to the others; `rebalance` draws a change of a group's members."),
    key("chaos", "vary", "{ \"topic.orders.config.min.insync.replicas\" = \"1..2\" }", "Settings that each seed draws: a path, and a range such as \"2s..30s\" or alternatives such as \"all|1\"."),
    key("chaos", "unrestricted", "true", "Whether disk faults may destroy every copy; then only safety is judged, not liveness."),
    key("chaos", "buggify", "false", "Whether rare paths are switched on by the seed; true if not said."),
    key("chaos", "correlated", "true", "Whether all brokers, or the whole ensemble, may lose power at once."),
    key("reseed", "at", "\"10s\"", "From when, counted from the start of chaos."),
    key("reseed", "seed", "2", "The seed of what follows; 1 if not said."),
    key("reseed", "faults", "false", "Whether faults still begin after it; true if not said."),
];

/// Every key of every table.
pub fn keys() -> impl Iterator<Item = &'static Key> {
    KEYS.iter().chain(SERVICE_KEYS)
}

/// The keys of one table, by its path.
pub fn keys_of(table: &str) -> impl Iterator<Item = &'static Key> {
    keys().filter(move |key| key.table == table)
}
