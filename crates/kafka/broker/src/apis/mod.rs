//! What clients ask for: one file an API. A handler gets the request, the event it came by and the few parts of the broker that it
//! needs; it returns the response and what made it so.

mod add_offsets_to_txn;
mod add_partitions_to_txn;
mod allowance;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition_reassignments;
mod api_versions;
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
mod described;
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
mod sync_group;
mod topics;
mod transactional;
mod txn_offset_commit;
mod write_txn_markers;

use std::rc::Rc;
use std::time::Duration;

use wire::kafka::{Request, Response};

use self::allowance::{Flow, Usage};
use self::fetch_sessions::Sessions;
use self::init_producer_id::ProducerIds;
use self::loggers::{Loggers, is_about_loggers};
pub use self::topics::Topics;
use crate::coordinator::groups::Groups;
use crate::coordinator::transactions::Transactions;
use crate::duties::Duties;
use crate::metadata::store::Store;
use crate::partitions::table::Partitions;
use crate::request::{Context, Reply};

/// The parts of a broker that its APIs need.
pub struct Services {
    /// Its replicas.
    pub partitions: Rc<Partitions>,
    groups: Rc<Groups>,
    transactions: Rc<Transactions>,
    topics: Topics,
    producer_ids: ProducerIds,
    loggers: Loggers,
    usage: Usage,
    fetch_sessions: Sessions,
    store: Rc<dyn Store>,
}

impl Services {
    /// Over a broker's replicas and coordinators, with metadata in this store.
    pub fn new(duties: &Duties, store: Rc<dyn Store>) -> Services {
        let (partitions, groups, transactions) =
            (duties.partitions.clone(), duties.groups.clone(), duties.transactions.clone());
        let topics = Topics { local: partitions.local.clone(), view: partitions.view.clone(), store: store.clone() };
        Services {
            partitions,
            groups,
            transactions,
            topics,
            producer_ids: ProducerIds::default(),
            loggers: Loggers::default(),
            usage: Usage::default(),
            fetch_sessions: Sessions::default(),
            store,
        }
    }
}

/// What becomes of a request.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "it is matched at once")]
pub enum Handled {
    /// It is answered.
    Answer(Reply),
    /// Nothing is answered: Produce with acks=0. The client's next request waits for so long.
    Silence(Duration),
    /// The connection is closed: Produce with acks=0 that failed has no other way to tell.
    Close,
}

/// Handles a request of the client that calls itself `client_id`, which is perhaps empty. (It is not interned: a client may
/// choose another one each time.)
pub async fn handle(services: &Services, context: Context, client_id: &str, request: Request) -> Handled {
    let Services { partitions, transactions, usage, fetch_sessions, .. } = services;
    partitions.local.threads.turn().await;
    let allowance = |flow| usage.allowance(&partitions.view, flow, client_id, partitions.local.host.now());
    match request {
        Request::Produce(request) => {
            produce::handle(partitions, transactions, allowance(Flow::Produced), context, request).await
        }
        Request::Fetch(request) => {
            Handled::Answer(fetch::handle(partitions, fetch_sessions, allowance(Flow::Fetched), context, request).await)
        }
        // Boxed, so that each connection holds a small future.
        other => Box::pin(answer(services, context, client_id, other)).await.map_or(Handled::Close, Handled::Answer),
    }
}

/// Handles what changes topics, their leaders and their settings; none for any other request. KRaft's controllers do nothing else for clients.
pub async fn administer(topics: &Topics, context: Context, request: Request) -> Option<Reply> {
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

async fn answer(services: &Services, context: Context, client_id: &str, request: Request) -> Option<Reply> {
    let Services { partitions, groups, transactions, topics, producer_ids, loggers, store, .. } = services;
    let now = |response: Response| Some((response, context.cause));
    match request {
        Request::ListOffsets(request) => Some(list_offsets::handle(partitions, context, &request)),
        Request::OffsetForLeaderEpoch(request) => now(offset_for_leader_epoch::handle(partitions, &request).into()),
        Request::DescribeLogDirs(request) => now(describe_log_dirs::handle(partitions, &request).into()),
        Request::DeleteRecords(request) => Some(delete_records::handle(partitions, context, &request).await),
        Request::JoinGroup(request) => Some(join_group::handle(groups, context, client_id, request).await),
        Request::SyncGroup(request) => Some(sync_group::handle(groups, context, request).await),
        Request::Heartbeat(request) => Some(heartbeat::handle(groups, context, &request)),
        Request::LeaveGroup(request) => Some(leave_group::handle(groups, context, &request)),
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
        Request::DescribeTransactions(request) => now(describe_transactions::handle(transactions, &request).into()),
        Request::ListTransactions(request) => now(list_transactions::handle(transactions, &request).into()),
        Request::DescribeProducers(request) => now(describe_producers::handle(partitions, &request).into()),
        Request::DescribeGroups(request) => now(describe_groups::handle(groups, context.version, &request).into()),
        Request::ListGroups(request) => now(list_groups::handle(groups, &request).into()),
        Request::DeleteGroups(request) => Some(delete_groups::handle(groups, context, &request).await),
        Request::FindCoordinator(request) => {
            now(find_coordinator::handle(topics, transactions, context, &request).await.into())
        }
        Request::Metadata(request) => now(metadata::handle(topics, context, &request).await.into()),
        Request::DescribeTopicPartitions(request) => {
            now(describe_topic_partitions::handle(&topics.view.cache(), &request).into())
        }
        Request::DescribeCluster(request) => now(describe_cluster::handle(topics, context, &request).into()),
        Request::DescribeConfigs(request) => Some(describe_configs::handle(topics, loggers, context, &request).await),
        Request::DescribeClientQuotas(request) => {
            Some(describe_client_quotas::handle(&**store, context, &request).await)
        }
        Request::DescribeUserScramCredentials(request) => now(describe_user_scram_credentials::handle(&request).into()),
        Request::IncrementalAlterConfigs(request) if is_about_loggers(&request) => {
            now(loggers.alter(&request, partitions.local.id).into())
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
                None => administer(topics, context, request).await,
            }
        }
        Request::InitProducerId(request) => {
            Some(init_producer_id::handle(producer_ids, &**store, transactions, context, &request).await)
        }
        Request::ApiVersions(_) => {
            let has_transactions_v2 = store.has_quorum() && partitions.local.settings.has_transactions_v2();
            now(api_versions::handle(context, store.has_quorum(), has_transactions_v2).into())
        }
        Request::Produce(_) | Request::Fetch(_) => unreachable!("the caller handles these"),
        control => store.handle_control(context, control).await,
    }
}
