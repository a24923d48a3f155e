//! Defines the terms in the program's output and the manual, for `odradek explain` and docs/glossary.md.

/// One entry of the glossary.
#[derive(Debug)]
pub struct Term {
    /// The term, followed by related terms that the entry also explains.
    pub names: &'static [&'static str],
    /// The definition, in a few sentences.
    pub meaning: &'static str,
}

const fn term(names: &'static [&'static str], meaning: &'static str) -> Term {
    Term { names, meaning }
}

/// The terms, in sections with a title.
#[rustfmt::skip] // one row per line
pub static GLOSSARY: &[(&str, &[Term])] = &[
    ("Runs", &[
        term(&["scenario"], "A TOML file with a cluster, its services, faults and expectations."),
        term(&["seed"], "The number from which all random choices of a run are made. One scenario and one seed give one run, bit for bit."),
        term(&["schedule seed", "schedule"], "A second seed that decides only the order in which tasks run."),
        term(&["plan"], "A scenario resolved for one seed, with all random faults drawn. `plan.toml` repeats the run without the scenario."),
        term(&["run"], "One execution of a plan."),
        term(&["sweep"], "Runs of scenarios over many seeds."),
        term(&["shard"], "The part of a sweep that one machine runs."),
        term(&["variant"], "A named set of changes to a scenario. `run` compares all variants in a table."),
        term(&["service", "producer", "consumer", "reader", "client"], "A simulated application that writes (producer) or reads (consumer) records. Its instances are called `NAME-0`, `NAME-1` and so on. A reader is a consumer group, or a consumer without one."),
        term(&["fault"], "A failure or an operator's action that is injected during a run. The story numbers faults as `#1`, `#2` and so on."),
        term(&["before any fault"], "In the story: changes between the start of chaos and the first fault."),
        term(&["healed"], "The fault has ended: the node was restarted or resumed, or the link or disk works again."),
        term(&["flaw"], "A historical bug of Kafka that can be switched on, to test that the oracles find it."),
        term(&["hazard"], "A loss or duplicate that a legal configuration permits."),
        term(&["warmup"], "The first phase: topics are created and services start, without faults."),
        term(&["chaos"], "The second phase, in which faults happen. A fault's `at` counts from its start."),
        term(&["settle"], "The third phase: faults are healed, and the cluster must recover."),
        term(&["verify", "checks at the end"], "The last phase: a new consumer reads every partition, and the disks are scanned."),
        term(&["live core"], "The nodes that are healed at settle while the other faults stay."),
        term(&["mark", "never reached"], "A named rare state that a sweep should reach, such as `isr-shrunk`."),
        term(&["buggify"], "Taking a rare but legal code path on purpose."),
        term(&["incarnation"], "One lifetime of a node's process."),
    ]),
    ("Results", &[
        term(&["verdict", "PASS", "FAIL", "ERROR", "passed", "broke"], "PASS: all expectations held, on evidence. FAIL: one did not, or the run proved nothing. ERROR (in a sweep: broke): the run did not finish."),
        term(&["oracle"], "A check of one property over a run's events. `odradek explain oracles` lists them."),
        term(&["checks", "facts", "proved"], "The number of times that an oracle checked its property. `verdict.json` calls it `facts`."),
        term(&["violation", "violations"], "A failed check. It fails the run unless `violation` under `[expect]` names its oracle. One violation in the story may cover many records; the table of oracles counts each record."),
        term(&["signature"], "The key by which equal failures are grouped: the oracle and the circumstances, such as `lost-write/acked-one/after-election`."),
        term(&["acked-all", "acked-one", "acked-none"], "In a signature: the record's producer had acks=all, acks=1 or acks=0."),
        term(&["after-election", "after-unclean-election"], "In a signature: a new leader lacked the record. An unclean election chooses a replica outside the ISR."),
        term(&["after-truncation", "after-power-loss", "after-disk-replacement", "after-restart"], "In a signature: the event in which the leader lost its copy of the record."),
        term(&["by-deposed-leader", "deposed"], "A broker acted as leader after another one was elected."),
        term(&["after-metadata-loss", "by-retention"], "In a signature: the controllers forgot the topic, or retention deleted the record early."),
        term(&["vacuous", "proved nothing", "saw nothing"], "A check that could not have failed: an oracle without input, a fault that hit nothing, or a condition with a fixed result."),
        term(&["excused"], "Exempt from a liveness check, because recovery was provably impossible."),
        term(&["story"], "The faults of a run and their effects, with times."),
        term(&["note"], "A comment from the scenario's author, shown in the story at a time or when a condition holds."),
        term(&["digest"], "The story without times, which does not depend on the schedule and can be kept as a snapshot."),
        term(&["trace", "event", "events"], "The file with every event of a run, each with its cause."),
        term(&["fingerprint"], "A hash of a whole run. Equal fingerprints prove that two runs were the same."),
        term(&["frame", "frames"], "One request or response on a simulated connection."),
        term(&["world"], "In a trace: the simulator itself, which injects faults and records violations."),
        term(&["ledger"], "The file of failures that earlier sweeps have found."),
        term(&["new", "first seed", "fastest"], "In a sweep: the ledger did not have this failure; the lowest seed that shows it; the seed that shows it in the least wall time."),
        term(&["repeated"], "A sweep runs some seeds twice and compares their fingerprints, to check determinism."),
        term(&["core-seconds"], "The wall time of all runs of a sweep, summed."),
        term(&["again", "more", "why", "look", "real"], "Labels of the commands after a verdict: repeat the run, print details, show the cause, open the desktop app, compare with Apache Kafka."),
        term(&["KAFKA_DIR"], "In a printed command: replace it with the folder of an unpacked release of Apache Kafka."),
        term(&["fact"], "Something that a user's service reported with `odradek::did`."),
    ]),
    ("Records", &[
        term(&["sent"], "Records that a service gave to its producer."),
        term(&["acked", "acknowledged"], "Records whose write the producer reported as successful."),
        term(&["failed"], "Records whose producer reported an error. Tables without a column `unknown` include those."),
        term(&["unknown", "in doubt"], "Records that may or may not be stored, such as after a timeout or a crash of the producer."),
        term(&["lost"], "Acknowledged records that cannot be read at the end, though the scenario did not order their removal."),
        term(&["unreadable"], "Acknowledged records in a partition that cannot be read at the end."),
        term(&["aborted"], "Acknowledged records of a transaction that was aborted."),
        term(&["TRANSACTION_ABORTED"], "The error of a record that was not sent, because its transaction was aborted first."),
        term(&["expired", "compacted", "deleted"], "Acknowledged records that retention, compaction or the deletion of their topic removed, as the scenario ordered."),
        term(&["delivered", "polled"], "Records that a consumer's poll returned. `delivered` counts each record once, and `polled` each time."),
        term(&["redelivered"], "Records that a poll returned to a consumer, or to its group, for the second time."),
        term(&["processed", "processed once"], "Records for which a consumer finished its work."),
        term(&["missed", "not processed"], "Acknowledged records that a consumer never processed. `missed` counts all; `not processed` leaves out those that were lost or deleted with their topic."),
        term(&["duplicates"], "For a producer, records that are stored more than once. For a consumer, records that it processed more than once."),
        term(&["duplicated", "stored twice"], "Records that are stored at more than one offset."),
        term(&["done twice", "processed again"], "Work that a consumer group repeated, typically after a crash between processing and commit."),
        term(&["out of order"], "Records stored behind a later record of the same producer and partition."),
        term(&["fate"], "The final outcome of an acknowledged record for one reader. The verdict line sums the fates of all readers."),
        term(&["still unread"], "The record is in the log, and the reader has not reached it."),
        term(&["deleted unread"], "Retention deleted the record before the reader reached it."),
        term(&["replaced by a newer value of their key"], "Compaction removed the record before the reader reached it."),
        term(&["skipped"], "An offset reset moved the reader past the record."),
        term(&["never read"], "The reader started behind the record."),
        term(&["committed and never processed"], "The group committed an offset past the record without processing it."),
        term(&["deleted with their topic"], "The topic was deleted before the reader reached the record."),
    ]),
    ("Times", &[
        term(&["longest wait", "median wait"], "The time from sending a record to its acknowledgement (producer) or to its first poll (consumer, and tables of variants)."),
        term(&["send to ack", "send to poll"], "The time from sending a record to its acknowledgement, or to its first poll by a reader."),
        term(&["p50", "p99", "max", "sum"], "The median, the 99th percentile, the maximum and the total."),
        term(&["blocked", "unavailable", "unavailable at worst"], "The time in which a producer had records waiting for a partition and none was acknowledged."),
        term(&["without owner", "without owner at worst"], "The time in which no running member of a group was assigned a partition."),
        term(&["NO_CONNECTION"], "A direct call failed because the called service could not be reached."),
        term(&["network hops"], "The least number of network hops from producer to consumer: 1 for a direct call, 2 through a broker, 3 with replication."),
    ]),
    ("Kafka", &[
        term(&["broker", "replica", "replicas"], "A Kafka server, and the copies of a partition's log that brokers hold."),
        term(&["partition", "offset"], "A topic's records are stored in partitions. The offset is a record's position in its partition."),
        term(&["__consumer_offsets", "__transaction_state", "moved"], "The brokers' internal topics, for committed offsets and transactions. When a partition of one moves to another leader, so do its groups or transactions."),
        term(&["leader", "leads"], "The replica that takes the writes of a partition. `email/0` is partition 0 of the topic `email`, and `email/*` all its partitions."),
        term(&["ISR", "min ISR"], "The in-sync replicas, by broker id. With acks=all a write needs all of them, and at least `min.insync.replicas`."),
        term(&["epoch"], "A counter that grows with each election, so that requests of an earlier leader or controller can be refused."),
        term(&["high watermark"], "The offset below which all in-sync replicas have the records. Consumers read only below it."),
        term(&["truncated"], "A replica removed records from the end of its log to match the leader's."),
        term(&["cleaned"], "The log cleaner compacted the partition."),
        term(&["controller", "KRaft"], "The node that elects partition leaders. With ZooKeeper a broker has this role; with KRaft, the leader of a Raft quorum."),
        term(&["resigned"], "The controller stepped down, for example because it lost contact with the majority."),
        term(&["metadata log"], "The replicated log in which KRaft's controllers store topics, leaders and ISRs."),
        term(&["ZooKeeper", "ensemble"], "The servers that store the metadata of a cluster without KRaft. Their nodes are called `zk-1`, `zk-2` and so on."),
        term(&["session", "session expired"], "A broker's or consumer's registration, which ends when its heartbeats stop for the session timeout."),
        term(&["fenced"], "The KRaft controller has missed the heartbeats of a broker, which may not lead until it is unfenced."),
        term(&["ZooKeeper session expired"], "ZooKeeper has missed a broker's heartbeats and removed its registration. The controller then elects other leaders."),
        term(&["ZooKeeper leader"], "The ZooKeeper node that orders all writes to the metadata."),
        term(&["group", "members", "joined", "left", "its groups"], "Consumers that share the partitions of their topics and commit offsets together."),
        term(&["coordinator"], "The broker that manages a consumer group or a transactional id."),
        term(&["rebalanced", "rebalance", "generation", "generations", "generations a minute"], "A rebalance assigns the partitions to the members of a group again, and starts a new generation."),
        term(&["commits"], "The offsets that a group has committed."),
    ]),
];

pub(crate) fn terms() -> impl Iterator<Item = &'static Term> {
    GLOSSARY.iter().flat_map(|(_, terms)| *terms)
}
