//! Fuzzes a broker that runs in a small simulated world and is kept between inputs. Each input is the byte stream of
//! one connection.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use broker::{BrokerConfig, Flaws, kafka_framing};
use bytes::Bytes;
use host::sim::{Latency, World, WorldOptions};
use host::{Address, Connection, Host};
use trace::{EventId, EventKind, Mode, Name};
use wire::kafka::messages::create_topics_request::CreatableTopic;
use wire::kafka::messages::{ApiVersionsRequest, CreateTopicsRequest, FindCoordinatorRequest, TopicName};
use wire::kafka::{
    Api, MAXIMUM_FRAME, Request, RequestError, RequestHeader, Response, StrBytes, decode_request, decode_response,
    encode_request,
};
use zookeeper::MemberConfig;

use super::batches::with_valid_crc;
use super::seeds::TOPIC;

const SECOND: u64 = 1_000_000_000;
const ROOT: EventId = EventId::ROOT;
const BROKER: &str = "broker-1";

/// The world is replaced after this many inputs, because topics, groups and pending requests accumulate in it.
const MAX_INPUTS_PER_WORLD: usize = 1_000;

/// The real time after which an input counts as hanging the broker. The largest allowed input takes seconds, or minutes
/// on a busy machine.
const INPUT_TIMEOUT: Duration = Duration::from_secs(600);

/// A running broker and the inputs that it has received.
#[derive(Default)]
pub struct BrokerCore {
    simulation: Option<Simulation>,
    /// All inputs since the broker started. Reproducing a bug may need more than the last one.
    pub history: Vec<Vec<u8>>,
}

struct Simulation {
    inputs: Sender<Vec<u8>>,
    done: Receiver<()>,
    thread: JoinHandle<Result<(), host::sim::Panic>>,
}

impl BrokerCore {
    /// Sends the input over a new connection, waits up to one simulated second for responses, and checks the broker's
    /// health.
    ///
    /// # Panics
    /// If a node panics, the broker stops, a valid request gets a wrong response or a disconnect, or the next client is
    /// not served.
    pub fn feed(&mut self, input: &[u8]) {
        if self.history.len() >= MAX_INPUTS_PER_WORLD {
            self.simulation = None;
            self.history.clear();
        }
        self.history.push(input.to_vec());
        let simulation = self.simulation.get_or_insert_with(start);
        let _ = simulation.inputs.send(input.to_vec());
        match simulation.done.recv_timeout(INPUT_TIMEOUT) {
            Ok(()) => {}
            Err(RecvTimeoutError::Timeout) => {
                panic!("input timed out after {INPUT_TIMEOUT:?}: {}", self.describe_last_input())
            }
            Err(RecvTimeoutError::Disconnected) => {
                let ended = self
                    .simulation
                    .take()
                    .expect("the simulation was started above")
                    .thread
                    .join()
                    .expect("the simulation thread panicked outside the simulation");
                panic!("{}: {}", ended.expect_err("the simulation ended without a panic"), self.describe_last_input());
            }
        }
    }

    fn describe_last_input(&self) -> String {
        let last = self.history.last().expect("the history has the current input");
        format!("input {} since the broker started: {last:02x?}", self.history.len())
    }
}

fn start() -> Simulation {
    let (inputs, received) = channel();
    let (finished, done) = channel();
    let latency = Latency { p50_ns: 100_000, p99_ns: 200_000 };
    let options = WorldOptions { trace: Mode::Full, latency, ..WorldOptions::default() };
    let thread =
        std::thread::spawn(move || host::sim::run(options, move |world| Box::pin(serve(world, received, finished))));
    Simulation { inputs, done, thread }
}

async fn serve(world: World, inputs: Receiver<Vec<u8>>, finished: Sender<()>) {
    let client = prepare(&world).await;
    let mut events = Vec::new();
    while let Ok(input) = inputs.recv() {
        let result = send_input(&client, &input).await;
        events.clear();
        world.take_events(&mut events);
        for event in &events {
            if let EventKind::NodePanicked { message } = event.kind {
                panic!("{} panicked: {message}", event.node);
            }
        }
        // Checked after the panics, because a panic explains more than the missing response that it caused.
        result.unwrap_or_else(|error| panic!("{error}"));
        assert!(world.is_up(BROKER), "the broker stopped");
        let next = send_request(&client, 3, ApiVersionsRequest::default()).await;
        assert!(matches!(next, Some(Response::ApiVersions(_))), "the next client got {next:?}");
        if finished.send(()).is_err() {
            return;
        }
    }
}

/// Starts a one-broker cluster with a four-partition topic and a group coordinator, and returns the client's host.
async fn prepare(world: &World) -> Host {
    let members = BTreeMap::from([(1, Name::new("zk-1"))]);
    world.add_node("zk-1", move |host| Box::pin(zookeeper::run_member(host, MemberConfig::new(1, members.clone()))));
    world.add_node(BROKER, move |host| {
        broker::run_broker(host, config(), broker::Users::default(), Box::pin(std::future::pending()))
    });
    let slot: Rc<RefCell<Option<Host>>> = Rc::default();
    let found = slot.clone();
    world.add_node("client", move |host| {
        slot.replace(Some(host));
        Box::pin(std::future::pending())
    });
    for node in world.nodes() {
        world.start(node, ROOT);
    }
    world.sleep(SECOND).await;
    let client = found.borrow().clone().expect("the client node did not start");
    let name = TopicName(StrBytes::from_static_str(TOPIC));
    let topic = CreatableTopic::default().with_name(name).with_num_partitions(4).with_replication_factor(1);
    let create = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
    let keys = vec![StrBytes::from_static_str("mail")];
    let coordinator = FindCoordinatorRequest::default().with_coordinator_keys(keys);
    for _ in 0..100 {
        let created = matches!(send_request(&client, 7, create.clone()).await, Some(Response::CreateTopics(response))
            if [0, 36].contains(&response.topics[0].error_code));
        let found = matches!(send_request(&client, 4, coordinator.clone()).await, Some(Response::FindCoordinator(response))
            if response.coordinators[0].error_code == 0);
        if created && found {
            return client;
        }
        world.sleep(SECOND / 10).await;
    }
    panic!("the cluster did not become ready");
}

fn config() -> BrokerConfig {
    let settings = [
        ("offsets.topic.num.partitions", "1"),
        ("offsets.topic.replication.factor", "1"),
        ("group.initial.rebalance.delay.ms", "0"),
        ("group.min.session.timeout.ms", "1"),
    ];
    BrokerConfig {
        id: 1,
        rack: None,
        port: 9092,
        advertised: Address::new(BROKER, 9092),
        zookeeper: vec![Address::new("zk-1", 2181)],
        controllers: BTreeMap::new(),
        settings: settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        flaws: Flaws::NONE,
        data: "data".to_owned(),
        restart: Some(std::time::Duration::from_millis(500)),
    }
}

/// Sends one valid request on a new connection. `None` if no valid response arrives.
async fn send_request(client: &Host, version: i16, request: impl Into<Request>) -> Option<Response> {
    let request = request.into();
    let exchange = async {
        let mut connection = client.connect(Address::new(BROKER, 9092), kafka_framing(), ROOT).await.ok()?;
        let header = RequestHeader::new(request.api(), version, 1, None);
        let frame = encode_request(&header, &request).expect("cannot encode the request").join();
        connection.sender.send(ROOT, frame).await.ok()?;
        let response = connection.receiver.next().await.ok()?;
        decode_response(request.api().key(), version, response.bytes).ok().map(|(_, decoded)| decoded)
    };
    client.timeout(Duration::from_secs(20), exchange).await.ok().flatten()
}

/// The broker's expected reaction to a frame.
#[derive(Debug)]
enum ExpectedReply {
    Response(RequestHeader),
    /// A Produce request with `acks=0`. The broker may also disconnect if it could not append.
    NoResponse,
    Disconnect,
}

/// Sends the input and reads the responses. Fails if a response is wrong, or if the connection closes while one is due.
async fn send_input(client: &Host, input: &[u8]) -> Result<(), String> {
    let Ok(mut connection) = client.connect(Address::new(BROKER, 9092), kafka_framing(), ROOT).await else {
        return Err("cannot connect to the broker".to_owned());
    };
    let mut expected = VecDeque::new();
    for frame in frames(input) {
        expected.push_back(expected_reply(&frame));
        if connection.sender.send(ROOT, frame).await.is_err() {
            break;
        }
    }
    let reading = read_responses(&mut connection, &mut expected);
    // A timeout is not a failure, since requests such as Fetch may legitimately wait longer.
    client.timeout(Duration::from_secs(1), reading).await.unwrap_or(Ok(()))
}

async fn read_responses(connection: &mut Connection, expected: &mut VecDeque<ExpectedReply>) -> Result<(), String> {
    loop {
        let response = connection.receiver.next().await;
        let may_disconnect = matches!(expected.front(), Some(ExpectedReply::NoResponse));
        while matches!(expected.front(), Some(ExpectedReply::NoResponse)) {
            expected.pop_front();
        }
        match (expected.pop_front(), response) {
            (Some(ExpectedReply::Response(header)), Ok(response)) => check_response(&header, response.bytes)?,
            (Some(ExpectedReply::Response(header)), Err(_)) if !may_disconnect => {
                return Err(format!("no response to {header:?}"));
            }
            (_, Err(_)) => return Ok(()),
            (other, Ok(response)) => return Err(format!("unexpected response {response:02x?}, expected {other:?}")),
        }
        if expected.is_empty() {
            return Ok(());
        }
    }
}

fn check_response(header: &RequestHeader, response: Bytes) -> Result<(), String> {
    // The response to an ApiVersions request of an unknown version has version 0 (KIP-511).
    let known = header.api_key != Api::ApiVersions.key() || Api::ApiVersions.range().serves(header.api_version);
    let version = if known { header.api_version } else { 0 };
    match decode_response(header.api_key, version, response) {
        Ok((correlation, _)) if correlation == header.correlation_id => Ok(()),
        Ok((correlation, _)) => Err(format!("wrong correlation id {correlation} in the response to {header:?}")),
        Err(error) => Err(format!("cannot decode the response to {header:?}: {error}")),
    }
}

fn expected_reply(frame: &Bytes) -> ExpectedReply {
    match decode_request(frame.clone()) {
        Ok((_, Request::Produce(request))) if request.acks == 0 => ExpectedReply::NoResponse,
        // Only KRaft controllers serve these APIs.
        Ok((header, _)) if matches!(header.api_key, 52..=55 | 59 | 62 | 63 | 67 | 73) => ExpectedReply::Disconnect,
        // Consumer groups and share groups need KRaft.
        Ok((header, _)) if matches!(header.api_key, 68 | 69 | 76..=92) => ExpectedReply::Disconnect,
        Ok((header, _)) => ExpectedReply::Response(header),
        Err(RequestError::UnsupportedVersion(header)) if header.api_key == Api::ApiVersions.key() => {
            ExpectedReply::Response(header)
        }
        Err(_) => ExpectedReply::Disconnect,
    }
}

/// Splits the input into frames by their length prefixes, and corrects a prefix that is too large. Each Produce request
/// is preceded by a copy with corrected CRCs.
fn frames(input: &[u8]) -> Vec<Bytes> {
    let mut frames = Vec::new();
    let mut rest = input;
    while let Some((prefix, body)) = rest.split_first_chunk::<4>() {
        let length =
            usize::try_from(i32::from_be_bytes(*prefix)).unwrap_or(usize::MAX).min(body.len()).min(MAXIMUM_FRAME);
        let (message, after) = body.split_at(length);
        let frame = Bytes::from([&(length as u32).to_be_bytes(), message].concat());
        if let Some(produce) = with_valid_batch_crcs(&frame) {
            frames.push(produce);
        }
        frames.push(frame);
        rest = after;
    }
    frames
}

fn with_valid_batch_crcs(frame: &Bytes) -> Option<Bytes> {
    let (header, Request::Produce(mut request)) = decode_request(frame.clone()).ok()? else { return None };
    for topic in &mut request.topic_data {
        for partition in &mut topic.partition_data {
            partition.records = partition.records.as_ref().map(|records| with_valid_crc(records));
        }
    }
    Some(encode_request(&header, &request.into()).ok()?.join())
}
