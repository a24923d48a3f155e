//! Lists the ways in which the scenarios differ from the cluster.

use deployment::kafka::{Client, Cluster, Role};

use super::clients::MAX_MEMBERS;
use super::consumer_faults::{MAX_POLL, SLOW_RECORD_MS, TIME_SCALE, weekend_rate};
use super::layout::Layout;
use super::rows::rows;
use super::shape::Brokers;
use super::timing::{MAX_TIMEOUT, WRITEBACK};
use super::workload::workloads;
use crate::Failure;
use crate::kafka::effective::retention_bytes;

pub(super) fn simplifications(cluster: &Cluster) -> Vec<String> {
    let brokers = Brokers::new(cluster);
    // Invalid clients are reported by the scenarios.
    let workloads = workloads(&brokers, Failure::None, &rows(cluster)).unwrap_or_default();
    let layout = Layout::new(&brokers, &workloads);
    let mut sentences = vec![
        "Each topic has up to 3 partitions and a few small records a second; each internal topic has one partition."
            .into(),
        "Of equal brokers one fails. It leads a partition of each topic and coordinates each group, unless the files \
         place the replicas elsewhere."
            .into(),
        format!("A failure outlasts the timeouts of brokers and clients, each up to {MAX_TIMEOUT} s."),
        format!("A power loss takes all that was not synced since the kernel's last writeback, every {WRITEBACK} s."),
        format!("A slow consumer takes {SLOW_RECORD_MS} ms a record, with a backlog of one poll of up to {MAX_POLL}."),
        format!(
            "Retention applies only on the weekend. Its 63 hours and the retention times are divided by {TIME_SCALE}, and \
             segments roll every hour; a topic with little traffic may keep records up to segment.ms longer."
        ),
    ];
    let mut add = |applies: bool, sentence: &str| sentences.extend(applies.then(|| sentence.to_owned()));
    let alias = |node: usize| {
        let (processes, name) = (layout.processes(&[node]).join(" with "), &layout.node(node).name);
        (processes != *name).then(|| format!("{name} is {processes}"))
    };
    let aliases: Vec<String> = layout.nodes().into_iter().filter_map(alias).collect();
    add(!aliases.is_empty(), &format!("In the scenarios, {}.", aliases.join(", ")));
    let (simulated, total) = (layout.brokers.len(), brokers.kinds.len());
    add(
        simulated < total,
        &format!("{simulated} of the {total} brokers are simulated, with every rack and configuration."),
    );
    add(
        !layout.is_combined && cluster.nodes.iter().any(|node| node.role == Role::Combined),
        "A node with both roles is a broker and a controller that fail together, except in \"controller fails\".",
    );
    add(
        layout.brokers.iter().any(|it| brokers.rack(*it).is_some())
            && layout.metadata.iter().any(|it| brokers.rack(*it).is_none()),
        "Controllers and members of ZooKeeper without a rack outlive the failure of any rack.",
    );
    add(
        workloads.iter().any(|workload| !workload.clients.waits_for_replicas()),
        "With acks=1 or 0, the followers lack the last 2 s of records when a leader fails.",
    );
    add(
        cluster.nodes.iter().any(|node| node.settings.value("log.dirs").is_some_and(|dirs| dirs.contains(','))),
        "Each broker has one log directory.",
    );
    let any_consumer = |test: fn(&Client) -> bool| cluster.consumers.iter().any(test);
    add(
        any_consumer(|it| it.members.as_ref().is_some_and(|members| members.value > MAX_MEMBERS)),
        &format!("A group has at most {MAX_MEMBERS} members."),
    );
    add(
        any_consumer(|it| it.settings.value("auto.offset.reset") == Some("none")),
        "auto.offset.reset=none is simulated as earliest: where records are processed twice after a reset, the real \
         consumer stops with an error.",
    );
    add(
        any_consumer(|it| it.settings.get("client.rack").is_some()),
        "Consumers read from leaders, whatever their rack.",
    );
    let limited = cluster.topics.iter().filter_map(|topic| Some((retention_bytes(cluster, topic)?.value, &topic.name)));
    if let Some((bytes, topic)) = limited.min() {
        let rate = weekend_rate(bytes);
        sentences.push(format!(
            "retention.bytes is not simulated. The smallest, that of {topic}, deletes unread records over a weekend if a \
             partition gets more than {rate} bytes a second."
        ));
    }
    sentences
}
