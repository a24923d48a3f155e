//! A broker's client of the share coordinators, like Kafka's `PersisterStateManager`: finds a key's coordinator, and
//! retries with a back-off. Each operation returns its result with the event that completed it.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::Address;
use trace::EventId;
use wire::kafka::messages::{
    DeleteShareGroupStateRequest, FindCoordinatorRequest, InitializeShareGroupStateRequest, ReadShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest, WriteShareGroupStateRequest, delete_share_group_state_request as delete,
    initialize_share_group_state_request as initialize, read_share_group_state_request as read,
    read_share_group_state_response, read_share_group_state_summary_request as summary,
    write_share_group_state_request as write,
};
use wire::kafka::versions::FIND_COORDINATOR_MIN_SHARE_VERSION;
use wire::kafka::{ErrorCode, Request, Response, StrBytes};

use super::coordinator::state_partition;
use super::state::{PartitionState, SharePartitionKey, StateBatch, StateUpdate};
use crate::config::milliseconds;
use crate::local::LocalNode;
use crate::metadata::view::MetadataView;
use crate::rpc::Rpc;
use crate::util::SHARE_STATE_TOPIC;

/// The key type of a share partition in FindCoordinator.
pub const SHARE_KEY_TYPE: i8 = 2;

const MAX_ATTEMPTS: u32 = 5;
/// The back-off after the first attempt, which doubles with each further one.
const FIRST_BACKOFF: Duration = Duration::from_secs(1);

/// Evaluates to the error code and `$value` of the only partition in a response of the API `$api`.
macro_rules! only_partition {
    ($api:ident, $partition:ident => $value:expr) => {
        |response| {
            let Response::$api(response) = response else { return None };
            let $partition = response.results.first()?.partitions.first()?;
            Some(($partition.error_code, $value))
        }
    };
}

/// Sends the requests for the state of share partitions.
pub struct Persister {
    local: Rc<LocalNode>,
    view: Rc<MetadataView>,
    /// Open connections without a request in flight.
    idle: RefCell<Vec<(Address, Rpc)>>,
}

impl Persister {
    pub fn new(local: Rc<LocalNode>, view: Rc<MetadataView>) -> Persister {
        Persister { local, view, idle: RefCell::default() }
    }

    /// Creates the state, or resets it to `start_offset`.
    pub async fn initialize(
        &self,
        key: &SharePartitionKey,
        state_epoch: i32,
        start_offset: i64,
        cause: EventId,
    ) -> (Result<(), ErrorCode>, EventId) {
        let partition = initialize::PartitionData::default().with_partition(key.partition);
        let partitions = vec![partition.with_state_epoch(state_epoch).with_start_offset(start_offset)];
        let topic = initialize::InitializeStateData::default().with_topic_id(key.topic_id).with_partitions(partitions);
        let request = InitializeShareGroupStateRequest::default().with_group_id(group_id(key)).with_topics(vec![topic]);
        self.call(key, request.into(), only_partition!(InitializeShareGroupState, it => ()), cause).await
    }

    /// Reads the state, and fences the leaders of earlier epochs.
    pub async fn read(
        &self,
        key: &SharePartitionKey,
        leader_epoch: i32,
        cause: EventId,
    ) -> (Result<PartitionState, ErrorCode>, EventId) {
        let partition = read::PartitionData::default().with_partition(key.partition).with_leader_epoch(leader_epoch);
        let topic = read::ReadStateData::default().with_topic_id(key.topic_id).with_partitions(vec![partition]);
        let request = ReadShareGroupStateRequest::default().with_group_id(group_id(key)).with_topics(vec![topic]);
        self.call(key, request.into(), only_partition!(ReadShareGroupState, it => parse_state(it)), cause).await
    }

    /// Stores a change of the state.
    pub async fn write(
        &self,
        key: &SharePartitionKey,
        update: StateUpdate,
        cause: EventId,
    ) -> (Result<(), ErrorCode>, EventId) {
        let batches = update.batches.iter().map(|batch| {
            write::StateBatch::default()
                .with_first_offset(batch.first_offset)
                .with_last_offset(batch.last_offset)
                .with_delivery_state(batch.delivery_state)
                .with_delivery_count(batch.delivery_count)
        });
        let partition = write::PartitionData::default()
            .with_partition(key.partition)
            .with_state_epoch(update.state_epoch)
            .with_leader_epoch(update.leader_epoch)
            .with_start_offset(update.start_offset)
            .with_state_batches(batches.collect());
        let topic = write::WriteStateData::default().with_topic_id(key.topic_id).with_partitions(vec![partition]);
        let request = WriteShareGroupStateRequest::default().with_group_id(group_id(key)).with_topics(vec![topic]);
        self.call(key, request.into(), only_partition!(WriteShareGroupState, it => ()), cause).await
    }

    /// Reads the start offset and the leader epoch. Both are -1 if there is no state.
    pub async fn summary(&self, key: &SharePartitionKey, cause: EventId) -> (Result<(i64, i32), ErrorCode>, EventId) {
        let partition = summary::PartitionData::default().with_partition(key.partition).with_leader_epoch(-1);
        let topic =
            summary::ReadStateSummaryData::default().with_topic_id(key.topic_id).with_partitions(vec![partition]);
        let request =
            ReadShareGroupStateSummaryRequest::default().with_group_id(group_id(key)).with_topics(vec![topic]);
        let parse: Parser<_> = only_partition!(ReadShareGroupStateSummary, it => (it.start_offset, it.leader_epoch));
        self.call(key, request.into(), parse, cause).await
    }

    /// Deletes the state.
    pub async fn delete(&self, key: &SharePartitionKey, cause: EventId) -> (Result<(), ErrorCode>, EventId) {
        let partition = delete::PartitionData::default().with_partition(key.partition);
        let topic = delete::DeleteStateData::default().with_topic_id(key.topic_id).with_partitions(vec![partition]);
        let request = DeleteShareGroupStateRequest::default().with_group_id(group_id(key)).with_topics(vec![topic]);
        self.call(key, request.into(), only_partition!(DeleteShareGroupState, it => ()), cause).await
    }

    async fn call<T>(
        &self,
        key: &SharePartitionKey,
        request: Request,
        parse: Parser<T>,
        mut cause: EventId,
    ) -> (Result<T, ErrorCode>, EventId) {
        let mut error = ErrorCode::CoordinatorNotAvailable;
        for attempt in 0..MAX_ATTEMPTS {
            if attempt > 0 {
                self.local.host.sleep(FIRST_BACKOFF * (1 << (attempt - 1))).await;
            }
            let Some(coordinator) = self.find_coordinator(key, &mut cause).await else { continue };
            let version = request.api().range().default_version();
            error = match self.send(coordinator, &request, version, &mut cause).await.as_ref().and_then(parse) {
                Some((0, value)) => return (Ok(value), cause),
                Some((code, _)) => ErrorCode::from_code(code),
                None => ErrorCode::CoordinatorNotAvailable,
            };
            let is_retriable = matches!(
                error,
                ErrorCode::CoordinatorNotAvailable
                    | ErrorCode::CoordinatorLoadInProgress
                    | ErrorCode::NotCoordinator
                    | ErrorCode::UnknownTopicOrPartition
            );
            if !is_retriable {
                break;
            }
        }
        (Err(error), cause)
    }

    /// Looks the coordinator up in this broker's metadata. If `__share_group_state` is missing, a FindCoordinator
    /// request creates it for the next attempt.
    async fn find_coordinator(&self, key: &SharePartitionKey, cause: &mut EventId) -> Option<Address> {
        let key = key.coordinator_key();
        if self.view.cache().topic(SHARE_STATE_TOPIC).is_none() {
            let request = FindCoordinatorRequest::default().with_key_type(SHARE_KEY_TYPE);
            let request = request.with_coordinator_keys(vec![StrBytes::from_string(key.clone())]).into();
            self.send(self.local.address, &request, FIND_COORDINATOR_MIN_SHARE_VERSION, cause).await;
        }
        let index = state_partition(&self.view, &key).index;
        let cache = self.view.cache();
        cache.alive().get(&cache.partition(SHARE_STATE_TOPIC, index)?.leader).map(|node| node.address)
    }

    /// Sends one request to a broker; `None` if no response arrives.
    pub async fn send(&self, peer: Address, request: &Request, version: i16, cause: &mut EventId) -> Option<Response> {
        let index = self.idle.borrow().iter().rposition(|(address, _)| *address == peer);
        let mut rpc = match index {
            Some(index) => self.idle.borrow_mut().remove(index).1,
            None => Rpc::new(self.local.host.clone(), format!("persister-{}", self.local.id), peer),
        };
        match rpc.call_at_version(*cause, request, version, milliseconds(self.local.settings.request_timeout_ms)).await
        {
            Ok(received) => {
                self.idle.borrow_mut().push((peer, rpc));
                *cause = received.cause;
                Some(received.response)
            }
            Err(failed) => {
                // The other connections to that broker are probably broken too.
                self.idle.borrow_mut().retain(|(address, _)| *address != peer);
                *cause = failed.cause;
                None
            }
        }
    }
}

/// Extracts the error code and the value from a response.
type Parser<T> = fn(&Response) -> Option<(i16, T)>;

fn group_id(key: &SharePartitionKey) -> StrBytes {
    StrBytes::from_string(key.group.clone())
}

fn parse_state(result: &read_share_group_state_response::PartitionResult) -> PartitionState {
    let batches = result.state_batches.iter().map(|batch| StateBatch {
        first_offset: batch.first_offset,
        last_offset: batch.last_offset,
        delivery_state: batch.delivery_state,
        delivery_count: batch.delivery_count,
    });
    PartitionState { state_epoch: result.state_epoch, start_offset: result.start_offset, batches: batches.collect() }
}
