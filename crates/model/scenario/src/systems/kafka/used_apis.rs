//! Lists the requests that the cluster and the clients of a Kafka plan send, for `holds = "all"`.

use plan::events::Cause::{self, Traffic};
use plan::kafka::profile::{self, COORDINATOR_FAILOVER, LATE_END_TXN, LEADER_FAILOVER, QUORUM_FAILOVER, REBALANCE};
use plan::{Consumer, Duration, FaultType, Plan, Selector};

use crate::draw::generator::{Side, UsedApi};

const BROKERS: &str = "brokers";
const BROKER_RESTART: Cause = Cause::Restart(profile::broker);
const MEMBER_RESTART: Cause = Cause::AnyOf(&[Cause::Fault(FaultType::AddMember), Cause::Restart(profile::member)]);

/// The assumed time between two requests that follow the traffic.
const TRAFFIC_PERIOD: Duration = Duration::from_millis(500);

/// The requests of one sender to one group of receivers.
struct Route<'a> {
    apis: &'a mut Vec<UsedApi>,
    from: &'a str,
    to: &'a str,
    side: Side,
}

impl Route<'_> {
    fn push(&mut self, api: &'static str, cause: Cause, period: Duration) -> &mut Self {
        let (from, to) = (Selector::Group(self.from.into()), Selector::Group(self.to.into()));
        self.apis.push(UsedApi { api, from, to, side: self.side, cause, period });
        self
    }

    fn add(&mut self, apis: &[&'static str], cause: Cause) -> &mut Self {
        for api in apis {
            self.push(api, cause, TRAFFIC_PERIOD);
        }
        self
    }

    fn add_if(&mut self, is_used: bool, apis: &[&'static str], cause: Cause) -> &mut Self {
        self.add(if is_used { apis } else { &[] }, cause)
    }

    fn add_periodic(&mut self, api: &'static str, period: Duration) -> &mut Self {
        self.push(api, Traffic, period)
    }
}

fn route<'a>(apis: &'a mut Vec<UsedApi>, from: &'a str, to: &'a str) -> Route<'a> {
    Route { apis, from, to, side: Side::Both }
}

/// With transactions version 1, a request that arrives after its retry may affect the next transaction
/// (scenarios/hazards/late-end-of-transaction.toml), so only responses are held unless the plan allows that. This goes for all
/// requests of such a producer, because a held request delays the later ones of its connection.
fn safe_side(plan: &Plan, has_transactions_v1: bool) -> Side {
    let allows_late_end = LATE_END_TXN.iter().all(|anomaly| plan.expect.allow.iter().any(|it| it == anomaly));
    if has_transactions_v1 && !allows_late_end { Side::Response } else { Side::Both }
}

pub(super) fn used_apis(plan: &Plan) -> Vec<UsedApi> {
    let mut apis = Vec::new();
    if profile::is_kraft(plan) {
        add_kraft(plan, &mut apis);
    } else {
        add_zookeeper(plan, &mut apis);
    }
    if plan.machines().brokers > 1 {
        add_between_brokers(plan, &mut apis);
    }
    let producers = plan.producers.iter().filter(|it| it.direct.is_none()).map(|it| &it.name);
    let processors = plan.consumers.iter().filter(|it| it.output.is_some()).map(|it| &it.name);
    producers.chain(processors).for_each(|name| add_producer(plan, name, &mut apis));
    let readers = plan.consumers.iter().filter(|consumer| !plan.is_called(&consumer.name));
    readers.for_each(|consumer| add_consumer(plan, consumer, &mut apis));
    apis
}

fn add_kraft(plan: &Plan, apis: &mut Vec<UsedApi>) {
    let deletes_log = profile::has_snapshots(plan) && plan.machines().config.gives("metadata.max.retention.bytes");
    let new_replica = Cause::AnyOf(&[Cause::Fault(FaultType::Reassign), Cause::Fault(FaultType::AddPartitions)]);
    route(apis, BROKERS, "controllers")
        .add(&["Fetch"], Traffic)
        .add_periodic("BrokerHeartbeat", profile::broker_setting(plan, "broker.heartbeat.interval.ms"))
        .add(&["BrokerRegistration"], BROKER_RESTART)
        .add_if(profile::is_replicated(plan), &["AlterPartition"], LEADER_FAILOVER)
        .add_if(deletes_log, &["FetchSnapshot"], Cause::Failover(profile::broker))
        .add_if(plan.machines().log_dirs() > 1, &["AssignReplicasToDirs"], new_replica)
        // Brokers forward the requests of operators.
        .add(&["AlterPartitionReassignments"], Cause::Fault(FaultType::Reassign))
        .add(&["CreatePartitions"], Cause::Fault(FaultType::AddPartitions))
        .add(&["DeleteTopics", "CreateTopics"], Cause::Fault(FaultType::DeleteTopic))
        .add(&["ElectLeaders"], Cause::Fault(FaultType::ElectPreferred));
    if plan.quorum().controllers > 1 {
        route(apis, "controllers", "controllers")
            .add(&["Fetch"], Traffic)
            .add(&["Vote", "BeginQuorumEpoch"], QUORUM_FAILOVER)
            .add(&["EndQuorumEpoch"], Cause::Shutdown(profile::quorum_leader));
    }
}

fn add_zookeeper(plan: &Plan, apis: &mut Vec<UsedApi>) {
    let session = profile::broker_setting(plan, "zookeeper.session.timeout.ms");
    route(apis, BROKERS, "zookeepers")
        .add_periodic("ping", Duration::from_nanos(session.nanos() / 3))
        .add(&["connect"], BROKER_RESTART)
        .add(&["getData", "multi"], LEADER_FAILOVER)
        .add(&["multi"], BROKER_RESTART)
        .add_if(profile::is_replicated(plan), &["setData"], LEADER_FAILOVER);
    if plan.machines().brokers > 1 {
        route(apis, BROKERS, BROKERS)
            .add(&["LeaderAndIsr", "UpdateMetadata"], LEADER_FAILOVER)
            .add(&["StopReplica", "ControlledShutdown"], Cause::Shutdown(profile::broker));
    }
}

fn add_between_brokers(plan: &Plan, apis: &mut Vec<UsedApi>) {
    route(apis, BROKERS, BROKERS)
        .add_if(profile::is_replicated(plan), &["Fetch"], Traffic)
        .add_if(
            profile::is_replicated(plan) && !plan.machines().is_at_least(2, 7),
            &["OffsetForLeaderEpoch"],
            LEADER_FAILOVER,
        )
        .add_if(plan.has_share_groups(), &["WriteShareGroupState"], Traffic)
        .add_if(plan.has_share_groups(), &["ReadShareGroupState"], LEADER_FAILOVER);
    let mut coordinators =
        Route { side: safe_side(plan, profile::has_transactions_v1(plan)), ..route(apis, BROKERS, BROKERS) };
    coordinators.add_if(profile::has_transactions(plan), &["AddPartitionsToTxn", "WriteTxnMarkers"], Traffic);
}

fn add_producer(plan: &Plan, name: &str, apis: &mut Vec<UsedApi>) {
    let config = profile::transactional_clients(plan).find(|(client, _)| *client == name).map(|(_, config)| config);
    let has_v1 = config.is_some_and(|config| !profile::uses_transactions_v2(plan, name, config));
    let sends_offsets = plan.consumers.iter().any(|it| it.name == name && profile::is_exactly_once(it));
    Route { side: safe_side(plan, has_v1), ..route(apis, name, BROKERS) }
        .add(&["Produce"], Traffic)
        .add(&["Metadata", "ApiVersions"], BROKER_RESTART)
        .add_if(config.is_some(), &["EndTxn"], Traffic)
        .add_if(config.is_some(), &["InitProducerId"], Cause::Restart(profile::transactional_client))
        .add_if(has_v1, &["AddPartitionsToTxn"], Traffic)
        .add_if(sends_offsets, &["TxnOffsetCommit"], Traffic)
        .add_if(sends_offsets && has_v1, &["AddOffsetsToTxn"], Traffic);
}

fn add_consumer(plan: &Plan, consumer: &Consumer, apis: &mut Vec<UsedApi>) {
    let mut route = route(apis, &consumer.name, BROKERS);
    // A processor's producer sends Metadata too.
    route.add_if(consumer.output.is_none(), &["Metadata"], LEADER_FAILOVER);
    let is_share = consumer.share_group().is_some();
    route.add(&[if is_share { "ShareFetch" } else { "Fetch" }], Traffic);
    route.add_if(!is_share && profile::is_replicated(plan), &["OffsetForLeaderEpoch"], LEADER_FAILOVER);
    let Some(group) = &consumer.group else { return };
    let interval = |name| plan.group_config(group).duration(name);
    route.add_if(!profile::is_exactly_once(consumer), &["FindCoordinator"], COORDINATOR_FAILOVER);
    if is_share {
        route.add_periodic("ShareGroupHeartbeat", interval("share.heartbeat.interval.ms"));
        return;
    }
    route.add(&["OffsetFetch"], MEMBER_RESTART);
    if profile::commits(consumer) && !profile::is_exactly_once(consumer) {
        let is_automatic = consumer.commit == plan::Commit::Auto || consumer.program.is_some();
        let period = if is_automatic { consumer.config.duration("auto.commit.interval.ms") } else { TRAFFIC_PERIOD };
        route.add_periodic("OffsetCommit", period);
    }
    if consumer.uses_consumer_protocol() {
        route.add_periodic("ConsumerGroupHeartbeat", interval("consumer.heartbeat.interval.ms"));
    } else {
        route.add_periodic("Heartbeat", consumer.config.duration("heartbeat.interval.ms"));
        route.add(&["JoinGroup", "SyncGroup"], REBALANCE).add(&["LeaveGroup"], Cause::Fault(FaultType::RemoveMember));
    }
}
