//! Derives from a Kafka plan the protocols that it uses, its timeouts, and the nodes whose loss makes the cluster act.

use crate::plan::events::Cause;
use crate::values::random::Stream;
use crate::{ClientLibrary, Commit, Config, Consumer, Duration, FaultType, Plan, Selector};

/// The leader of the metadata nodes is replaced.
pub const QUORUM_FAILOVER: Cause = Cause::Failover(quorum_leader);
/// The leader of a partition is replaced.
pub const LEADER_FAILOVER: Cause = Cause::Failover(partition_leader);
/// The coordinator of a group is replaced.
pub const COORDINATOR_FAILOVER: Cause = Cause::Failover(coordinator);
/// A member joins or leaves a group.
pub const REBALANCE: Cause =
    Cause::AnyOf(&[Cause::Fault(FaultType::AddMember), Cause::Restart(member), Cause::Failover(member)]);

/// The signatures of a late EndTxn with transactions version 1 (scenarios/hazards/late-end-of-transaction.toml).
pub const LATE_END_TXN: [&str; 2] = ["transaction-atomicity/torn/late-end-txn", "exactly-once/late-end-txn"];

/// Whether the cluster has controllers, and no ZooKeeper.
pub fn is_kraft(plan: &Plan) -> bool {
    plan.quorum().controllers > 0
}

/// Whether a topic has more than one replica.
pub fn is_replicated(plan: &Plan) -> bool {
    plan.topics().iter().any(|topic| topic.replication > 1)
}

/// Whether the settings let nodes write a metadata snapshot within a run.
pub fn has_snapshots(plan: &Plan) -> bool {
    let config = plan.machines().broker_config(1);
    let interval = config.duration("metadata.log.max.snapshot.interval.ms");
    let is_timed = interval > Duration::ZERO && interval < plan.phases.settle_starts();
    is_kraft(plan) && (is_timed || config.gives("metadata.log.max.record.bytes.between.snapshots"))
}

fn members(plan: &Plan) -> impl Iterator<Item = &Consumer> {
    plan.consumers.iter().filter(|consumer| consumer.group.is_some())
}

/// Whether a consumer has a group.
pub fn has_groups(plan: &Plan) -> bool {
    members(plan).next().is_some()
}

/// Whether a group uses the classic rebalance protocol.
pub fn has_classic_groups(plan: &Plan) -> bool {
    members(plan).any(|member| !member.uses_consumer_protocol() && member.share_group().is_none())
}

/// Whether a group uses the consumer protocol (KIP-848).
pub fn has_consumer_protocol(plan: &Plan) -> bool {
    members(plan).any(Consumer::uses_consumer_protocol)
}

/// Whether the consumer is a processor that writes in transactions.
pub fn is_exactly_once(consumer: &Consumer) -> bool {
    consumer.output.as_ref().is_some_and(|output| output.exactly_once)
}

/// Whether the consumer commits offsets. A program is assumed to.
pub fn commits(consumer: &Consumer) -> bool {
    let is_member = consumer.group.is_some() && consumer.share_group().is_none();
    is_member && (consumer.commit != Commit::None || is_exactly_once(consumer) || consumer.program.is_some())
}

/// The name and the producer's settings of each client that writes in transactions.
pub fn transactional_clients(plan: &Plan) -> impl Iterator<Item = (&str, &Config)> {
    let producers = plan.producers.iter().filter(|producer| producer.transactions.is_some());
    let processors = plan.consumers.iter().filter(|consumer| is_exactly_once(consumer));
    let processors = processors.filter_map(|it| Some((it.name.as_str(), &it.output.as_ref()?.config)));
    producers.map(|it| (it.name.as_str(), &it.config)).chain(processors)
}

/// Whether a client writes in transactions.
pub fn has_transactions(plan: &Plan) -> bool {
    transactional_clients(plan).next().is_some()
}

/// Whether a transactional client is known to use transactions version 2 (KIP-890).
pub fn uses_transactions_v2(plan: &Plan, client: &str, config: &Config) -> bool {
    let is_able = matches!(config.library(), ClientLibrary::Java | ClientLibrary::Java4);
    is_able && plan.program(client).is_none() && is_kraft(plan) && plan.machines().is_at_least(4, 0)
}

/// Whether a client may use transactions version 1.
pub fn has_transactions_v1(plan: &Plan) -> bool {
    transactional_clients(plan).any(|(name, config)| !uses_transactions_v2(plan, name, config))
}

/// A `*.ms` setting of the first broker.
pub fn broker_setting(plan: &Plan, name: &str) -> Duration {
    plan.machines().broker_config(1).duration(name)
}

fn broker_session(plan: &Plan) -> Duration {
    broker_setting(plan, if is_kraft(plan) { "broker.session.timeout.ms" } else { "zookeeper.session.timeout.ms" })
}

/// The time after which the metadata nodes replace a silent leader.
fn quorum_timeout(plan: &Plan) -> Duration {
    if is_kraft(plan) {
        let fetch = broker_setting(plan, "controller.quorum.fetch.timeout.ms");
        return fetch.plus(broker_setting(plan, "controller.quorum.election.timeout.ms"));
    }
    let config = plan.machines().config.only(crate::Scope::ZooKeeper);
    Duration::from_millis(
        config.duration("tickTime").millis().saturating_mul(config.integer("syncLimit").unsigned_abs()),
    )
}

fn member_session(plan: &Plan, member: &Consumer) -> Duration {
    let of_group = |name| plan.group_config(member.group.as_deref().unwrap_or_default()).duration(name);
    match member.share_group() {
        Some(_) => of_group("share.session.timeout.ms"),
        None if member.uses_consumer_protocol() => of_group("consumer.session.timeout.ms"),
        None => member.config.duration("session.timeout.ms"),
    }
}

/// The timeouts of the cluster and its clients.
pub fn timeouts(plan: &Plan) -> Vec<Duration> {
    let mut timeouts = vec![broker_session(plan), quorum_timeout(plan)];
    let of_brokers = ["replica.lag.time.max.ms", "replica.socket.timeout.ms", "request.timeout.ms"];
    timeouts.extend(of_brokers.map(|name| broker_setting(plan, name)));
    let outputs = plan.consumers.iter().filter_map(|consumer| Some(&consumer.output.as_ref()?.config));
    for config in plan.producers.iter().map(|producer| &producer.config).chain(outputs) {
        timeouts.extend(["request.timeout.ms", "delivery.timeout.ms"].map(|name| config.duration(name)));
    }
    timeouts.extend(transactional_clients(plan).map(|(_, config)| config.duration("transaction.timeout.ms")));
    timeouts.extend(plan.consumers.iter().map(|consumer| consumer.config.duration("request.timeout.ms")));
    for member in members(plan) {
        timeouts.extend([member_session(plan, member), member.config.duration("max.poll.interval.ms")]);
        let lock = |group| plan.group_config(group).duration("share.record.lock.duration.ms");
        timeouts.extend(member.share_group().map(lock));
    }
    timeouts
}

/// The time after which the cluster notices the loss of a node.
pub fn failover_time(plan: &Plan, node: &Selector) -> Duration {
    match node {
        Selector::QuorumLeader | Selector::ZkLeader => quorum_timeout(plan),
        Selector::Controller if is_kraft(plan) => quorum_timeout(plan),
        _ => broker_session(plan),
    }
}

fn with_failover_time(plan: &Plan, node: Selector) -> (Selector, Duration) {
    let time = failover_time(plan, &node);
    (node, time)
}

/// The leader of the metadata nodes, with the time after which it is replaced.
pub fn quorum_leader(plan: &Plan, _: &mut Stream) -> (Selector, Duration) {
    with_failover_time(plan, if is_kraft(plan) { Selector::QuorumLeader } else { Selector::ZkLeader })
}

pub(super) fn controller(plan: &Plan, _: &mut Stream) -> (Selector, Duration) {
    with_failover_time(plan, Selector::Controller)
}

/// Draws a broker, and returns it with its session timeout.
pub fn broker(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    with_failover_time(plan, stream.broker(plan))
}

fn partition(plan: &Plan, stream: &mut Stream) -> Option<(String, u32)> {
    let topic = (!plan.topics().is_empty()).then(|| stream.pick(plan.topics()))?;
    Some((topic.name.clone(), stream.below(topic.partitions.into()) as u32))
}

pub(super) fn partition_leader(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    match partition(plan, stream) {
        Some((topic, index)) => with_failover_time(plan, Selector::Leader(topic, index)),
        None => broker(plan, stream),
    }
}

fn pick_member<'p>(plan: &'p Plan, stream: &mut Stream) -> Option<&'p Consumer> {
    let members: Vec<&Consumer> = members(plan).collect();
    (!members.is_empty()).then(|| *stream.pick(&members))
}

fn coordinator(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    match pick_member(plan, stream).and_then(|member| member.group.clone()) {
        Some(group) => with_failover_time(plan, Selector::GroupCoordinator(group)),
        None => broker(plan, stream),
    }
}

fn first_node(plan: &Plan, client: &str, stream: &mut Stream) -> Selector {
    Selector::Node(stream.pick(&plan.first_nodes(client)).clone())
}

/// Draws a member of a group, or a broker if the plan has no group.
pub fn member(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    match pick_member(plan, stream) {
        Some(member) => (first_node(plan, &member.name, stream), member_session(plan, member)),
        None => broker(plan, stream),
    }
}

/// Draws a client that writes in transactions, or a broker if the plan has none.
pub fn transactional_client(plan: &Plan, stream: &mut Stream) -> (Selector, Duration) {
    let clients: Vec<(&str, &Config)> = transactional_clients(plan).collect();
    if clients.is_empty() {
        return broker(plan, stream);
    }
    let (name, config) = *stream.pick(&clients);
    (first_node(plan, name, stream), config.duration("transaction.timeout.ms"))
}

/// Draws the node of a long outage, and then the nodes on which the recovery from it depends. Each selector is resolved when its
/// fault fires, so a repeated one hits the successor.
pub fn related_nodes(plan: &Plan, stream: &mut Stream) -> Vec<Selector> {
    let (leader, _) = partition_leader(plan, stream);
    let follower = match &leader {
        Selector::Leader(topic, index) if is_replicated(plan) => Selector::Follower(topic.clone(), *index),
        _ => stream.broker(plan),
    };
    let (quorum_leader, _) = quorum_leader(plan, stream);
    let (coordinator, _) = coordinator(plan, stream);
    match stream.below(9) {
        0 => vec![leader.clone(), leader, follower],
        1 => vec![follower.clone(), follower, leader],
        2 => vec![follower, leader, Selector::Controller],
        3 => vec![leader, Selector::Controller, follower],
        4 => vec![Selector::Controller, leader, Selector::Controller],
        5 => vec![quorum_leader.clone(), quorum_leader, leader],
        6 => vec![coordinator.clone(), coordinator, member(plan, stream).0],
        7 => vec![member(plan, stream).0, coordinator, leader],
        _ => vec![transactional_client(plan, stream).0, stream.broker(plan), leader],
    }
}
