//! Finds the steps of a program in its Kafka requests and their responses.

mod records;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use steps::labels::{MAX_ENTRIES, Mode, printable, stable_name};
use steps::{
    Cover, Item, LastRequest, NewStepReader, RequestResult, Role, SharedClient, Step, StepName, StepReader, Stream,
};
use trace::Name;
use wire::kafka::messages::{FetchResponse, ProduceRequest, ShareFetchResponse};
use wire::kafka::share::AcknowledgeType;
use wire::kafka::{Api, ErrorCode, Request, Response, decode_request, decode_response};

use crate::observer::{api_of, correlation_of, possible_errors};

/// The stream of the requests and the produced records outside transactions.
const REQUESTS: Stream = Stream::Connection(0);

/// Returns the constructor of the readers of one run.
pub(crate) fn readers() -> NewStepReader {
    let shared = Rc::new(RefCell::new(Shared::default()));
    Rc::new(move |_| Box::new(KafkaSteps { shared: shared.clone(), ..KafkaSteps::default() }))
}

/// The knowledge that spans connections.
#[derive(Default)]
struct Shared {
    /// The names of topics by id, from Metadata responses. Recent versions of Fetch have only the id.
    topics: BTreeMap<u128, String>,
    /// The index of the latest item that a program has sent.
    last_index: i64,
    /// For each `transactional.id`, the first index of its latest transaction, and whether EndTxn was sent for that.
    transactions: BTreeMap<Name, (i64, bool)>,
    /// The longest timeout of a session or a transaction that a program has asked for.
    timeout_ms: u64,
    /// The number of requests that the programs have sent.
    requests: u64,
}

impl Shared {
    fn note_timeout(&mut self, request: &Request) {
        let timeout_ms = match request {
            Request::JoinGroup(request) => request.session_timeout_ms,
            Request::InitProducerId(request) if request.transactional_id.is_some() => request.transaction_timeout_ms,
            _ => 0,
        };
        self.timeout_ms = self.timeout_ms.max(timeout_ms.try_into().unwrap_or(0));
    }

    fn topic(&self, name: &str, id: u128) -> String {
        if name.is_empty() { self.topics.get(&id).map_or("*", String::as_str) } else { name }.to_owned()
    }

    fn item(&mut self, stream: Stream, parts: &[&[u8]]) -> Item {
        self.last_index += 1;
        Item::new(stream, self.last_index, parts)
    }

    /// The stream of the items that the next EndTxn of this `transactional.id` covers.
    fn join_transaction(&mut self, id: &str) -> Stream {
        let (id, begun) = (transaction_name(id), (self.last_index + 1, false));
        let transaction = self.transactions.entry(id).or_insert(begun);
        if transaction.1 {
            *transaction = begun;
        }
        Stream::Process(id)
    }

    /// A repeated EndTxn covers the same items.
    fn end_transaction(&mut self, id: &str) -> Option<Cover> {
        let id = transaction_name(id);
        let (first, is_ending) = self.transactions.get_mut(&id)?;
        *is_ending = true;
        Some(Cover { stream: Stream::Process(id), indexes: *first..=self.last_index })
    }
}

/// A request without a response.
struct InFlight {
    api: Api,
    version: i16,
    /// The response to each of its steps, if it succeeds. Produce has them in the order of `topics`.
    responses: Vec<Step>,
    topics: Vec<String>,
    /// The offsets of an OffsetCommit.
    offsets: Vec<Cover>,
}

#[derive(Default)]
struct KafkaSteps {
    shared: Rc<RefCell<Shared>>,
    /// By correlation id.
    in_flight: BTreeMap<i32, InFlight>,
    /// The latest fetch offset of each topic and partition. A fetch session does not repeat an unchanged one.
    positions: BTreeMap<(String, i32), i64>,
    /// The offsets of the last successful OffsetCommit.
    committed: Vec<Cover>,
    client: SharedClient,
}

fn transaction_name(id: &str) -> Name {
    Name::bounded(&format!("transaction {id}"))
}

/// The offsets of a partition.
fn partition_stream(topic: &str, partition: i32) -> Stream {
    Stream::Process(Name::bounded(&format!("{topic}/{partition}")))
}

/// The records that a committed offset declares finished.
fn before(topic: &str, partition: i32, offset: i64) -> Cover {
    Cover { stream: partition_stream(topic, partition), indexes: 0..=offset.saturating_sub(1) }
}

/// The acknowledgements of a ShareFetch or ShareAcknowledge request, whose types are distinct but alike.
macro_rules! acknowledgements {
    ($shared:expr, $request:expr) => {{
        let mut all = Vec::new();
        for topic in &$request.base.topics {
            let name = $shared.topic("", topic.topic_id.as_u128());
            for partition in &topic.partitions {
                for batch in &partition.acknowledgement_batches {
                    // A batch has one type for all its offsets, or one for each.
                    let is_uniform = batch.acknowledge_types.len() == 1;
                    all.extend(batch.acknowledge_types.iter().zip(0..).map(|(code, position)| {
                        let first = batch.first_offset.saturating_add(position);
                        let indexes = first..=if is_uniform { batch.last_offset } else { first };
                        (*code, Cover { stream: partition_stream(&name, partition.partition_index), indexes })
                    }));
                }
            }
        }
        share_steps(&all)
    }};
}

fn share_steps(acknowledgements: &[(i8, Cover)]) -> Vec<Step> {
    let name = || StepName::new("ShareAcknowledge");
    let kinds = [
        (AcknowledgeType::Accept, name(), Role::Acknowledge, Mode::Plain),
        (AcknowledgeType::Release, name().with_object("release"), Role::Reject, Mode::Requeue),
        (AcknowledgeType::Reject, name().with_object("reject"), Role::Reject, Mode::NoRequeue),
    ];
    let steps = kinds.into_iter().map(|(kind, name, role, mode)| {
        let covers = acknowledgements.iter().filter(|it| it.0 == kind as i8).map(|it| it.1.clone()).collect();
        Step { covers, ..Step::new(name, role) }.with_mode(mode)
    });
    steps.filter(|step| !step.covers.is_empty()).collect()
}

fn produce_steps(shared: &mut Shared, request: &ProduceRequest) -> Vec<Step> {
    let (stream, mode) = match request.transactional_id.as_ref().filter(|id| !id.is_empty()) {
        Some(id) => (shared.join_transaction(id), Mode::InTransaction),
        None => (REQUESTS, if request.acks == 0 { Mode::WithoutConfirms } else { Mode::Plain }),
    };
    let steps = request.topic_data.iter().map(|topic| {
        let name = StepName::new("Produce").with_destination(&stable_name(&topic.name));
        let mut step = Step::new(name, Role::Write).with_mode(mode);
        for data in &topic.partition_data {
            records::for_each(&data.records, &mut |_, parts| step.items.push(shared.item(stream.clone(), parts)));
        }
        step
    });
    steps.collect()
}

/// The step of one topic in a response, unless it has no records.
fn input(api: Api, topic: &str, items: Vec<Item>) -> Option<Step> {
    let name = || StepName::new(api.name()).with_source(&stable_name(topic));
    (!items.is_empty()).then(|| Step { items, ..Step::new(name(), Role::Input) })
}

impl KafkaSteps {
    fn request_steps(&mut self, request: &Request) -> Vec<Step> {
        let shared = &mut *self.shared.borrow_mut();
        let name = || StepName::new(request.api().name());
        let step = |role| Step::new(name(), role);
        let variant = |object, role| Step::new(name().with_object(object), role);
        let steps = match request {
            Request::Metadata(_) => Vec::new(),
            Request::Produce(request) => return produce_steps(shared, request),
            Request::Fetch(request) => {
                for topic in &request.topics {
                    let name = shared.topic(&topic.topic, topic.topic_id.as_u128());
                    let positions = topic.partitions.iter().map(|it| ((name.clone(), it.partition), it.fetch_offset));
                    self.positions.extend(positions.take(MAX_ENTRIES.saturating_sub(self.positions.len())));
                }
                Vec::new()
            }
            Request::ShareFetch(request) => acknowledgements!(shared, request),
            Request::ShareAcknowledge(request) => acknowledgements!(shared, request),
            Request::OffsetCommit(request) => {
                let covers = request.topics.iter().flat_map(|topic| {
                    topic.partitions.iter().map(|it| before(&topic.name, it.partition_index, it.committed_offset))
                });
                let covers: Vec<Cover> = covers.collect();
                let is_routine = covers.iter().all(|cover| self.committed.contains(cover));
                if is_routine { Vec::new() } else { vec![Step { covers, ..step(Role::Acknowledge) }] }
            }
            Request::TxnOffsetCommit(request) => {
                let covers = request.topics.iter().flat_map(|topic| {
                    topic.partitions.iter().map(|it| before(&topic.name, it.partition_index, it.committed_offset))
                });
                let stream = shared.join_transaction(&request.transactional_id);
                let step = Step { covers: covers.collect(), ..step(Role::Acknowledge) };
                return vec![step.with_mode(Mode::InTransaction).with_item(shared.item(stream, &[]))];
            }
            Request::EndTxn(request) => {
                let step =
                    if request.committed { variant("commit", Role::Commit) } else { variant("abort", Role::Rollback) };
                vec![Step { covers: shared.end_transaction(&request.transactional_id).into_iter().collect(), ..step }]
            }
            Request::ConsumerGroupHeartbeat(request) => match request.member_epoch {
                0 => vec![variant("join", Role::Control)],
                ..0 => vec![variant("leave", Role::Control)],
                _ => Vec::new(),
            },
            _ => vec![step(Role::Control)],
        };
        steps.into_iter().map(|step| step.with_item(shared.item(REQUESTS, &[]))).collect()
    }

    /// Notes a request of any kind, and the software that ApiVersions names (KIP-511).
    fn note_request(&self, api: Api, frame: &Bytes) {
        /// The position of the correlation id: after the frame's length, the API key and the version.
        const CORRELATION_ID: usize = wire::PREFIX + 4;
        let Some(id) = frame.get(CORRELATION_ID..).and_then(<[u8]>::first_chunk) else { return };
        let shared = &mut *self.shared.borrow_mut();
        shared.requests += 1;
        let request = LastRequest {
            sequence: shared.requests,
            correlation_id: i32::from_be_bytes(*id),
            result: RequestResult::Unanswered,
        };
        let client = &mut *self.client.borrow_mut();
        client.last_requests.insert(api.name(), request);
        if api == Api::ApiVersions
            && let Ok((_, Request::ApiVersions(request))) = decode_request(frame.clone())
            && !request.client_software_name.is_empty()
        {
            client.software =
                Some((printable(&request.client_software_name), printable(&request.client_software_version)));
        }
    }

    /// A response begins with a whole batch, whose records before the fetch offset the client skips.
    fn fetched(&self, response: &FetchResponse) -> Vec<Step> {
        let steps = response.responses.iter().filter_map(|topic| {
            let (name, mut items) = (self.shared.borrow().topic(&topic.topic, topic.topic_id.as_u128()), Vec::new());
            for data in topic.partitions.iter().filter(|it| it.records.as_ref().is_some_and(|it| !it.is_empty())) {
                let stream = partition_stream(&name, data.partition_index);
                let position = self.positions.get(&(name.clone(), data.partition_index)).copied().unwrap_or(0);
                records::for_each(&data.records, &mut |offset, parts| {
                    items.extend((offset >= position).then(|| Item::new(stream.clone(), offset, parts)));
                });
            }
            input(Api::Fetch, &name, items)
        });
        steps.collect()
    }

    fn acquired(&self, response: &ShareFetchResponse) -> Vec<Step> {
        let steps = response.responses.iter().filter_map(|topic| {
            let (name, mut items) = (self.shared.borrow().topic("", topic.topic_id.as_u128()), Vec::new());
            for data in &topic.partitions {
                let stream = partition_stream(&name, data.partition_index);
                records::for_each(&data.records, &mut |offset, parts| {
                    if data.acquired_records.iter().any(|it| (it.first_offset..=it.last_offset).contains(&offset)) {
                        items.push(Item::new(stream.clone(), offset, parts));
                    }
                });
            }
            input(Api::ShareFetch, &name, items)
        });
        steps.collect()
    }
}

/// The first error in a response. For Produce, only `topic` counts.
fn error_of(response: &Response, topic: Option<&String>) -> Option<&'static str> {
    macro_rules! of_partitions {
        ($topics:expr, $code:ident) => {
            $topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.$code)
        };
    }
    let codes: Vec<i16> = match response {
        Response::Produce(it) => {
            let results = it.responses.iter().filter(|it| topic.is_some_and(|topic| it.name.as_str() == topic));
            results.flat_map(|it| &it.partition_responses).map(|it| it.error_code).collect()
        }
        Response::OffsetCommit(it) => of_partitions!(it.topics, error_code).collect(),
        Response::TxnOffsetCommit(it) => of_partitions!(it.topics, error_code).collect(),
        Response::ShareFetch(it) => {
            of_partitions!(it.base.responses, acknowledge_error_code).chain([it.base.error_code]).collect()
        }
        Response::ShareAcknowledge(it) => {
            of_partitions!(it.base.responses, error_code).chain([it.base.error_code]).collect()
        }
        Response::OffsetFetch(it) => it.groups.iter().map(|it| it.error_code).chain([it.error_code]).collect(),
        Response::OffsetForLeaderEpoch(it) => of_partitions!(it.topics, error_code).collect(),
        Response::EndTxn(it) => vec![it.error_code],
        Response::JoinGroup(it) => vec![it.error_code],
        Response::SyncGroup(it) => vec![it.error_code],
        Response::LeaveGroup(it) => vec![it.error_code],
        Response::InitProducerId(it) => vec![it.error_code],
        Response::ConsumerGroupHeartbeat(it) => vec![it.error_code],
        _ => Vec::new(),
    };
    codes.into_iter().find(|code| *code != 0).map(|code| ErrorCode::from_code(code).name())
}

/// The APIs whose requests are decoded. All others are routine.
const APIS: [Api; 15] = [
    Api::Fetch,
    Api::Produce,
    Api::Metadata,
    Api::OffsetCommit,
    Api::TxnOffsetCommit,
    Api::EndTxn,
    Api::ShareFetch,
    Api::ShareAcknowledge,
    Api::JoinGroup,
    Api::SyncGroup,
    Api::OffsetFetch,
    Api::OffsetForLeaderEpoch,
    Api::LeaveGroup,
    Api::InitProducerId,
    Api::ConsumerGroupHeartbeat,
];

impl StepReader for KafkaSteps {
    fn timeout_ms(&self) -> u64 {
        self.shared.borrow().timeout_ms
    }

    fn client(&self) -> Option<SharedClient> {
        Some(self.client.clone())
    }

    fn on_sent(&mut self, frame: &Bytes) -> Vec<Step> {
        let Some(api) = api_of(frame) else { return Vec::new() };
        self.note_request(api, frame);
        if !APIS.contains(&api) {
            return Vec::new();
        }
        let Ok((header, request)) = decode_request(frame.clone()) else { return Vec::new() };
        let mut steps = self.request_steps(&request);
        steps.iter_mut().for_each(|step| step.is_refusable = !possible_errors(&request).is_empty());
        self.shared.borrow_mut().note_timeout(&request);
        let (topics, offsets) = match &request {
            Request::Produce(request) if request.acks == 0 => return steps,
            Request::Produce(request) => {
                (request.topic_data.iter().map(|it| it.name.to_string()).collect(), Vec::new())
            }
            Request::OffsetCommit(_) => (Vec::new(), steps.iter().flat_map(|step| step.covers.clone()).collect()),
            _ => Default::default(),
        };
        if self.in_flight.len() < MAX_ENTRIES {
            let (version, responses) = (header.api_version, steps.iter().map(Step::response).collect());
            self.in_flight.insert(header.correlation_id, InFlight { api, version, responses, topics, offsets });
        }
        steps
    }

    fn on_received(&mut self, frame: &Bytes) -> Vec<Step> {
        let Some(id) = correlation_of(frame) else { return Vec::new() };
        self.client.borrow_mut().on_response(id, RequestResult::Answered);
        let Some(request) = self.in_flight.remove(&id) else { return Vec::new() };
        let Ok((_, response)) = decode_response(request.api.key(), request.version, frame.clone()) else {
            return Vec::new();
        };
        let result = |(index, step): (usize, Step)| {
            let error = error_of(&response, request.topics.get(index));
            let has_invalid_acks = error == Some(ErrorCode::InvalidRequiredAcks.name());
            Step {
                protocol_error: has_invalid_acks.then_some(steps::ProtocolError::InvalidAcks),
                ..step.or_error(error)
            }
        };
        let mut steps: Vec<Step> = request.responses.into_iter().enumerate().map(result).collect();
        if steps.iter().any(|step| step.role == Role::Error) {
            self.client.borrow_mut().on_response(id, RequestResult::Failed);
        }
        match &response {
            Response::Fetch(response) => steps.extend(self.fetched(response)),
            Response::ShareFetch(response) => steps.extend(self.acquired(&response.base)),
            Response::Metadata(response) => {
                let topics = response.topics.iter().filter(|it| !it.topic_id.is_nil());
                let names = topics.filter_map(|it| Some((it.topic_id.as_u128(), it.name.as_ref()?.to_string())));
                self.shared.borrow_mut().topics.extend(names);
            }
            Response::OffsetCommit(_) if steps.iter().any(|it| it.role == Role::Response) => {
                self.committed = request.offsets;
            }
            _ => {}
        }
        steps
    }
}
