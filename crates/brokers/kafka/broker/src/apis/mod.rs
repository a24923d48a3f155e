//! Handlers for the client APIs, one file per API. A handler takes the request, its context and only the parts of the
//! broker that it needs. It returns the response and the event that caused it.

mod add_offsets_to_txn;
mod add_partitions_to_txn;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition_reassignments;
mod api_versions;
mod client_quota;
mod config_entries;
mod consumer_group_describe;
mod consumer_group_heartbeat;
mod create_partitions;
mod create_topics;
mod delete_groups;
mod delete_records;
mod delete_topics;
mod describe_client_quotas;
mod describe_cluster;
mod describe_configs;
mod describe_groups;
mod describe_log_dirs;
mod describe_producers;
mod describe_topic_partitions;
mod describe_transactions;
mod describe_user_scram_credentials;
mod elect_leaders;
mod end_txn;
mod fetch;
mod fetch_sessions;
mod find_coordinator;
mod heartbeat;
mod incremental_alter_configs;
mod init_producer_id;
mod join_group;
mod leave_group;
mod list_groups;
mod list_offsets;
mod list_partition_reassignments;
mod list_transactions;
mod loggers;
mod metadata;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod offset_for_leader_epoch;
mod produce;
mod sasl;
mod share_acknowledge;
mod share_fetch;
mod share_group_describe;
mod share_group_heartbeat;
mod share_group_offsets;
mod share_group_state;
mod sync_group;
mod topics;
mod transactional;
mod txn_offset_commit;
mod write_txn_markers;

use std::rc::Rc;
use std::time::Duration;

use wire::kafka::{Api, Request, Response, legacy};

use self::client_quota::{ClientQuotaManager, QuotaType};
use self::fetch_sessions::FetchSessionCache;
use self::init_producer_id::ProducerIds;
use self::loggers::{Loggers, alters_only_loggers};
pub use self::topics::Topics;
use crate::applier::MetadataApplier;
use crate::coordinator::groups::GroupCoordinator;
use crate::coordinator::share_state::{Persister, ShareCoordinator};
use crate::coordinator::transactions::TransactionCoordinator;
use crate::metadata::store::MetadataStore;
use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};
use crate::sasl::credentials::Credentials;
use crate::share::manager::SharePartitionManager;

/// The parts of a broker that its APIs need.
pub struct Services {
    pub partitions: Rc<Partitions>,
    pub share_partitions: Rc<SharePartitionManager>,
    pub credentials: Credentials,
    groups: Rc<GroupCoordinator>,
    transactions: Rc<TransactionCoordinator>,
    share_state: Rc<ShareCoordinator>,
    persister: Rc<Persister>,
    topics: Topics,
    producer_ids: ProducerIds,
    loggers: Loggers,
    quota_manager: ClientQuotaManager,
    fetch_sessions: FetchSessionCache,
    store: Rc<dyn MetadataStore>,
}

impl Services {
    pub fn new(applier: &MetadataApplier, store: Rc<dyn MetadataStore>, credentials: Credentials) -> Services {
        let (partitions, groups, transactions) =
            (applier.partitions.clone(), applier.groups.clone(), applier.transactions.clone());
        let topics = Topics { local: partitions.local.clone(), view: partitions.view.clone(), store: store.clone() };
        let persister = Rc::new(Persister::new(partitions.local.clone(), partitions.view.clone()));
        Services {
            share_partitions: SharePartitionManager::new(partitions.clone(), persister.clone()),
            partitions,
            credentials,
            groups,
            transactions,
            share_state: applier.share_state.clone(),
            persister,
            topics,
            producer_ids: ProducerIds::default(),
            loggers: Loggers::default(),
            quota_manager: ClientQuotaManager::default(),
            fetch_sessions: FetchSessionCache::default(),
            store,
        }
    }

    /// The reason why this cluster refuses a version that older ones serve, if it does.
    pub fn version_refusal(&self, api: Api, version: i16) -> Option<&'static str> {
        if legacy::is_supported(api, version) && !self.partitions.local.settings.has_legacy_versions() {
            return Some("was removed in Kafka 4.0; upgrade the client, or lower inter.broker.protocol.version");
        }
        (legacy::needs_zookeeper(api, version) && self.store.has_quorum()).then_some("needs a cluster with ZooKeeper")
    }
}

/// The server's next action after a request was handled.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "the value is matched at once")]
pub enum Handled {
    /// Send this response.
    Respond(Reply),
    /// Send nothing (Produce with acks=0), and throttle the connection for this long.
    NoResponse(Duration),
    /// Close the connection. For Produce with acks=0 this is the only way to report an error.
    Close,
}

/// Dispatches a request to its handler. `client_id` may be empty. It is not interned, because a client may send a new
/// one with each request.
pub async fn handle(services: &Services, context: Context, client_id: &str, request: Request) -> Handled {
    let Services { partitions, transactions, quota_manager, fetch_sessions, .. } = services;
    if api_versions::is_disabled(request.api(), services.store.has_quorum(), &partitions.local.settings) {
        return Handled::Close;
    }
    partitions.local.threads.wait_until_free().await;
    let quota = |quota_type| {
        quota_manager.quota(&partitions.view, quota_type, (context.user, client_id), partitions.local.host.now())
    };
    match request {
        Request::Produce(request) => {
            produce::handle(partitions, transactions, quota(QuotaType::Produce), context, request).await
        }
        Request::Fetch(request) => {
            Handled::Respond(fetch::handle(partitions, fetch_sessions, quota(QuotaType::Fetch), context, request).await)
        }
        // Boxed to keep each connection's future small.
        other => {
            Box::pin(handle_other(services, context, client_id, other)).await.map_or(Handled::Close, Handled::Respond)
        }
    }
}

/// Handles the admin requests that change topics, leaders or settings; returns `None` for any other. These are the only
/// client requests that KRaft controllers handle.
pub async fn handle_admin(topics: &Topics, context: Context, request: Request) -> Option<Reply> {
    match request {
        Request::CreateTopics(request) => Some(create_topics::handle(topics, context, request).await),
        Request::CreatePartitions(request) => Some(create_partitions::handle(topics, context, &request).await),
        Request::DeleteTopics(request) => Some(delete_topics::handle(topics, context, request).await),
        Request::ElectLeaders(request) => Some(elect_leaders::handle(topics, context, &request).await),
        Request::AlterPartitionReassignments(request) => {
            Some(alter_partition_reassignments::handle(topics, context, &request).await)
        }
        Request::ListPartitionReassignments(request) => {
            Some(list_partition_reassignments::handle(topics, context, &request).await)
        }
        Request::AlterConfigs(request) => Some(alter_configs::handle(topics, context, &request).await),
        Request::IncrementalAlterConfigs(request) => {
            Some(incremental_alter_configs::handle(topics, context, &request).await)
        }
        Request::AlterClientQuotas(request) => {
            Some(alter_client_quotas::handle(&*topics.store, context, &request).await)
        }
        _ => None,
    }
}

async fn handle_other(services: &Services, context: Context, client_id: &str, request: Request) -> Option<Reply> {
    let Services { partitions, groups, transactions, topics, producer_ids, loggers, store, .. } = services;
    let reply_now = |response: Response| Some((response, context.cause));
    match request {
        Request::ListOffsets(request) => Some(list_offsets::handle(partitions, context, &request)),
        Request::OffsetForLeaderEpoch(request) => {
            reply_now(offset_for_leader_epoch::handle(partitions, &request).into())
        }
        Request::DescribeLogDirs(request) => reply_now(describe_log_dirs::handle(partitions, &request).into()),
        Request::DeleteRecords(request) => Some(delete_records::handle(partitions, context, &request).await),
        Request::JoinGroup(request) => Some(join_group::handle(groups, context, client_id, request).await),
        Request::SyncGroup(request) => Some(sync_group::handle(groups, context, request).await),
        Request::Heartbeat(request) => Some(heartbeat::handle(groups, context, &request)),
        Request::LeaveGroup(request) => Some(leave_group::handle(groups, context, &request)),
        Request::ConsumerGroupHeartbeat(request) => {
            Some(consumer_group_heartbeat::handle(groups, context, client_id, &request).await)
        }
        Request::ConsumerGroupDescribe(request) => reply_now(consumer_group_describe::handle(groups, &request).into()),
        Request::OffsetCommit(request) => Some(offset_commit::handle(groups, context, &request).await),
        Request::OffsetFetch(request) => Some(offset_fetch::handle(groups, context, &request)),
        Request::OffsetDelete(request) => {
            Some(offset_delete::handle(groups, context, &request, store.has_quorum()).await)
        }
        Request::AddPartitionsToTxn(request) => {
            Some(add_partitions_to_txn::handle(transactions, context, &request).await)
        }
        Request::AddOffsetsToTxn(request) => Some(add_offsets_to_txn::handle(transactions, context, &request).await),
        Request::TxnOffsetCommit(request) => Some(txn_offset_commit::handle(transactions, context, &request).await),
        Request::EndTxn(request) => {
            Some(end_txn::handle(producer_ids, &**store, transactions, context, &request).await)
        }
        Request::WriteTxnMarkers(request) => Some(write_txn_markers::handle(transactions, context, &request).await),
        Request::DescribeTransactions(request) => {
            reply_now(describe_transactions::handle(transactions, &request).into())
        }
        Request::ListTransactions(request) => reply_now(list_transactions::handle(transactions, &request).into()),
        Request::DescribeProducers(request) => reply_now(describe_producers::handle(partitions, &request).into()),
        Request::DescribeGroups(request) => {
            reply_now(describe_groups::handle(groups, context.version, &request).into())
        }
        Request::ListGroups(request) => reply_now(list_groups::handle(groups, &request).into()),
        Request::DeleteGroups(request) => {
            Some(delete_groups::handle(groups, &services.persister, context, &request).await)
        }
        Request::ShareFetch(request) => Some(share_fetch::handle(&services.share_partitions, context, &request).await),
        Request::ShareAcknowledge(request) => {
            Some(share_acknowledge::handle(&services.share_partitions, context, &request).await)
        }
        Request::ShareGroupHeartbeat(request) => {
            Some(share_group_heartbeat::handle(groups, &services.persister, context, client_id, &request).await)
        }
        Request::ShareGroupDescribe(request) => reply_now(share_group_describe::handle(groups, &request).into()),
        Request::DescribeShareGroupOffsets(request) => {
            Some(share_group_offsets::describe(groups, &services.persister, context, &request).await)
        }
        Request::AlterShareGroupOffsets(request) => {
            Some(share_group_offsets::alter(groups, &services.persister, context, &request).await)
        }
        Request::DeleteShareGroupOffsets(request) => {
            Some(share_group_offsets::delete(groups, &services.persister, context, &request).await)
        }
        Request::InitializeShareGroupState(request) => {
            Some(share_group_state::initialize(&services.share_state, context, &request).await)
        }
        Request::ReadShareGroupState(request) => {
            Some(share_group_state::read(&services.share_state, context, &request).await)
        }
        Request::WriteShareGroupState(request) => {
            Some(share_group_state::write(&services.share_state, context, &request).await)
        }
        Request::DeleteShareGroupState(request) => {
            Some(share_group_state::delete(&services.share_state, context, &request).await)
        }
        Request::ReadShareGroupStateSummary(request) => {
            Some(share_group_state::read_summary(&services.share_state, context, &request).await)
        }
        Request::FindCoordinator(request) => {
            reply_now(find_coordinator::handle(topics, transactions, context, &request).await.into())
        }
        Request::Metadata(request) => reply_now(metadata::handle(topics, context, &request).await.into()),
        Request::DescribeTopicPartitions(request) => {
            reply_now(describe_topic_partitions::handle(&topics.view.cache(), &request).into())
        }
        Request::DescribeCluster(request) => reply_now(describe_cluster::handle(topics, context, &request).into()),
        Request::DescribeConfigs(request) => Some(describe_configs::handle(topics, loggers, context, &request).await),
        Request::DescribeClientQuotas(request) => {
            Some(describe_client_quotas::handle(&**store, context, &request).await)
        }
        Request::DescribeUserScramCredentials(request) => {
            reply_now(describe_user_scram_credentials::handle(&services.credentials.users, &request).into())
        }
        Request::IncrementalAlterConfigs(request) if alters_only_loggers(&request) => {
            reply_now(loggers.alter(&request, partitions.local.id).into())
        }
        Request::CreateTopics(_)
        | Request::CreatePartitions(_)
        | Request::DeleteTopics(_)
        | Request::ElectLeaders(_)
        | Request::AlterPartitionReassignments(_)
        | Request::ListPartitionReassignments(_)
        | Request::AlterConfigs(_)
        | Request::IncrementalAlterConfigs(_)
        | Request::AlterClientQuotas(_)
        | Request::DescribeQuorum(_) => {
            let forwarded = match store.forward(context, &request) {
                Some(forwarded) => Some(forwarded.await),
                None => None,
            };
            match forwarded {
                Some(reply) => reply,
                None => handle_admin(topics, context, request).await,
            }
        }
        Request::InitProducerId(request) => {
            Some(init_producer_id::handle(producer_ids, &**store, transactions, context, &request).await)
        }
        Request::ApiVersions(_) => {
            let response = api_versions::handle(context, store.has_quorum(), &partitions.local.settings);
            let has_sasl = services.credentials.users.advertises_sasl_to(context.peer);
            reply_now(if has_sasl { api_versions::with_sasl(response) } else { response }.into())
        }
        Request::SaslHandshake(_) => Some(sasl::handle_handshake(&partitions.local.host, context)),
        Request::SaslAuthenticate(_) => Some(sasl::handle_authenticate(&partitions.local.host, context)),
        Request::Produce(_) | Request::Fetch(_) => unreachable!("the caller handles these"),
        control => store.handle_control(context, control).await,
    }
}
