//! Defines every kind of event. These doc comments are the reference of the trace format (docs/reference/files.md#traces).
//!
//! `odradek explain KIND` prints the comment of an [`EventKind`] variant as plain text, so each is one line without
//! links. Fields are small and typed, and names are interned. Adding a kind is compatible; changing one
//! needs a new schema version.

use serde::{Deserialize, Serialize};

use crate::consumption::{Abandonment, GroupType, ShareOutcome};
use crate::queue::{DeadLetter, Detector, DrainOutcome, PublishFailure, QueueType, RemovalReason, Settlement};
use crate::{BrokerList, EventId, FaultTarget, Journey, Name, Partition, Subject, Usage};

/// A phase of a run. The phases follow each other in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// The cluster runs without faults.
    Warmup,
    /// Faults are injected.
    Chaos,
    /// Faults are healed and nodes restarted. The deadline of the liveness checks starts.
    Settle,
    /// Clients have stopped, and the end-of-run checks read the remaining data.
    Verify,
}

/// The reason why a node's process ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopReason {
    /// The process was killed. The machine's page cache survives.
    Crash,
    /// The machine lost power; unsynced pages may be gone.
    PowerLoss,
    /// One of the process's tasks panicked.
    Panic,
    /// The process exited by itself.
    Exit,
}

/// The protocol that a frame belongs to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Protocol {
    /// Kafka's protocol, between clients and brokers and between brokers.
    Kafka,
    /// ZooKeeper's client protocol (jute).
    ZooKeeper,
    /// The protocol between members of a ZooKeeper ensemble (Zab and leader election).
    Quorum,
    /// Any other protocol.
    Other,
    /// AMQP, between clients and a queue broker.
    Amqp,
    /// The protocol between RabbitMQ's nodes, in place of Erlang's distribution protocol.
    Distribution,
    /// The protocol between ActiveMQ's brokers and their shared store, in place of a network file system.
    Store,
    /// HTTP/1.1, between a program and a stub.
    Http,
    /// A stream of bytes in any protocol, to a program, a server or a stub. Each write is one frame.
    Tcp,
    /// OpenWire, between ActiveMQ and its Java client.
    OpenWire,
    /// STOMP, between clients and ActiveMQ.
    Stomp,
}

/// The metadata of a frame (one request or response) that is known without decoding its body.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct FrameInfo {
    /// The id of the frame's connection, unique in the run.
    pub connection: u32,
    /// The node at the other end of the connection, seen from the event's node.
    pub peer: Name,
    /// The API's name in its protocol: `Fetch`, `setData`, `PROPOSAL`. A response has the API of its request.
    pub api: Name,
    /// The correlation id (Kafka), the xid (ZooKeeper), or 0.
    pub correlation: i32,
    /// The frame's size in bytes, including the length prefix.
    pub bytes: u32,
    /// The protocol of the connection.
    pub protocol: Protocol,
    /// Whether the frame is a response, which flows from the accepting side to the connecting side.
    pub response: bool,
}

/// The reason why a connection ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CloseReason {
    /// This side closed the connection.
    Closed,
    /// The peer closed the connection (FIN).
    PeerClosed,
    /// The peer's kernel (RST) or a fault reset the connection.
    Reset,
    /// Data stayed unacknowledged for too long: the link is cut or loses too many packets.
    TimedOut,
    /// The received bytes are not a valid frame of the protocol.
    BadFrame,
    /// The process on this side died.
    Died,
}

/// The reason why a connection attempt failed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConnectFailure {
    /// No process listens on the port: the machine responded with RST.
    Refused,
    /// No SYN got a response in time.
    TimedOut,
    /// The host name is unknown.
    Unknown,
}

/// The role of a ZooKeeper ensemble member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ZabRole {
    /// The member takes part in a leader election.
    Looking,
    /// The member follows a leader and has synchronized with it.
    Following,
    /// The member leads an established epoch.
    Leading,
}

/// The Raft role of a replica of KRaft's metadata log, or of a member of one of RabbitMQ's Raft groups.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumRole {
    /// The replica knows no leader in its epoch.
    Unattached,
    /// The replica fetches from the leader.
    Follower,
    /// The replica runs a pre-vote round, without raising its epoch (KIP-996).
    Prospective,
    /// The replica has started an election and requests votes.
    Candidate,
    /// The replica is the leader of its epoch.
    Leader,
    /// The replica was the leader of its epoch and has stepped down.
    Resigned,
}

/// The state of a consumer group, as its coordinator sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GroupState {
    /// The group has no members, but may have committed offsets.
    Empty,
    /// The coordinator waits for the members to rejoin.
    PreparingRebalance,
    /// The coordinator waits for the group leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment.
    Stable,
    /// The group was deleted, or has moved to another coordinator.
    Dead,
    /// The group epoch is ahead of the target assignment (KIP-848).
    Assigning,
    /// Some member has not reached its target assignment (KIP-848).
    Reconciling,
}

/// The state of a transaction, as its coordinator stored it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TransactionState {
    /// The producer has not begun a transaction.
    Empty,
    /// The transaction is open, and partitions have been added to it.
    Ongoing,
    /// The coordinator has decided to commit. Not every partition may have its marker yet.
    PrepareCommit,
    /// The coordinator has decided to abort. Not every partition may have its marker yet.
    PrepareAbort,
    /// The transaction is committed, and every partition has its marker.
    CompleteCommit,
    /// The transaction is aborted, and every partition has its marker.
    CompleteAbort,
}

/// The kind of a change to a znode.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ZnodeChange {
    /// The znode was created.
    Created,
    /// The znode's data was set.
    DataChanged,
    /// The znode was deleted.
    Deleted,
}

/// A record's content in readable form. Only full traces keep it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RecordText {
    /// The record's key, as text.
    pub key: String,
    /// The record's value, as text. Of filler it has only the start.
    pub value: String,
    /// The record's CreateTime, in milliseconds since the Unix epoch on the producer's wall clock.
    pub timestamp: i64,
}

/// A record's text, if the trace keeps it. Excluded from the fingerprint, which must not depend on the trace mode.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Text(pub Option<Box<RecordText>>);

impl std::hash::Hash for Text {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

/// The kind of an event, with its data.
///
/// Variants are sorted by [`crate::Subsystem`]. Files store their names. Only the fingerprint depends on the order of
/// variants and fields.
#[derive(
    Clone,
    PartialEq,
    Hash,
    Debug,
    Serialize,
    Deserialize,
    strum::IntoStaticStr,
    strum::VariantNames,
    strum::EnumDiscriminants,
)]
#[strum_discriminants(
    name(KindName),
    vis(),
    derive(strum::EnumString, strum::EnumMessage),
    strum(ascii_case_insensitive)
)]
pub enum EventKind {
    // ---- the run: phases, marks, notes and violations
    /// A phase of the run began.
    PhaseBegan {
        /// The new phase.
        phase: Phase,
    },
    /// The run ended.
    RunEnded,
    /// The run skipped time in which no client had work, and in which nodes would only have exchanged heartbeats.
    TimeSkipped {
        /// The skipped time before this event, in nanoseconds.
        ns: u64,
    },
    /// A process took a rare but legal path on purpose: a buggify mark fired, such as `broker/produce-times-out`.
    Mark {
        /// The name of the mark.
        mark: Name,
    },
    /// The condition of one of the scenario's notes became true.
    NoteShown {
        /// The note's index in the scenario, from 0.
        note: u32,
    },
    /// An oracle found a violation. The cause is the event that broke the property.
    #[serde(deserialize_with = "crate::stored::read_violation")]
    Violation {
        /// The oracle's name, such as `lost-write`.
        oracle: Name,
        /// The key by which equal failures are grouped: the oracle, the kind of evidence and the step of the protocol,
        /// such as `lost-write/acked-all/after-election`.
        signature: Name,
        /// The partition, queue or flow in which the violation occurred.
        subject: Subject,
        /// One sentence that describes the violation and its evidence.
        summary: Box<str>,
        /// The ids of other events that explain the violation, oldest first. Omitted if empty.
        // A boxed slice would make each event 8 bytes larger.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        evidence: Box<Vec<EventId>>,
    },
    /// The steps of the first message that violates a flow, in a run with programs. The cause is the `Violation`.
    JourneyTraced {
        /// The rows of that message and of one that succeeded, and the mistake that they prove.
        journey: Box<Journey>,
    },

    // ---- faults
    /// A fault took effect.
    #[serde(deserialize_with = "crate::stored::read_fault_began")]
    FaultBegan {
        /// The fault's id in the plan.
        fault: Name,
        /// The fault's kind, as scenarios write it, such as `partition`.
        kind: Name,
        /// The targets that the fault's selectors resolved to, such as `broker-1 -> broker-2, broker-3`.
        target: FaultTarget,
    },
    /// A fault was healed.
    FaultEnded {
        /// The fault's id in the plan.
        fault: Name,
    },
    /// A fault was due, but hit nothing.
    FaultWithoutEffect {
        /// The fault's id in the plan.
        fault: Name,
        /// The reason why the fault had no effect, as text.
        reason: Name,
    },

    // ---- nodes and their processes
    /// A node's process started.
    NodeStarted {
        /// The number of earlier starts of this node.
        incarnation: u32,
    },
    /// A node's process ended.
    NodeStopped {
        /// The reason why the process ended.
        reason: StopReason,
    },
    /// A node's process was paused. Its kernel keeps receiving and acknowledging data.
    NodePaused,
    /// A node's paused process was resumed.
    NodeResumed,
    /// A task panicked, which ends its node's process and is reported as a failure.
    NodePanicked {
        /// The panic's message and source location: `message at file:line`.
        message: Name,
    },
    /// A machine lost power. The event counts the unsynced data that survived and that was lost.
    UnsyncedLost {
        /// The number of dirty pages (4 KiB each) that survived intact.
        pages_kept: u32,
        /// The number of dirty pages that were lost or torn.
        pages_lost: u32,
        /// The number of unsynced directory changes (files created, renamed or deleted) that were lost.
        entries_lost: u32,
    },
    /// A broker or a controller hit an error on which Kafka's process exits. The node's `NodeStopped` follows.
    FatalError {
        /// The error's name, such as `metadata-lost`.
        error: Name,
        /// The reason, as Kafka would log it.
        message: Box<str>,
    },
    /// A store has broken a rule that keeps its data safe. Recorded only for the oracle `preconditions`.
    StorageRuleBroken {
        /// `not-durable` if the store relies on a file that a power loss could take, or `wrong-index` if an index contradicts its log.
        /// `recovery/incomplete` or `recovery/differs` if a rebuilt state is not a replay of what was durable.
        rule: Name,
        /// The file, and the action or the contradiction.
        text: Box<str>,
    },
    /// The use of a machine's network card or disk has changed. Measured once a second, and only if the scenario limits the resource.
    ResourceUsed {
        /// The resource, its use and its capacity in bytes, and its largest user.
        usage: Usage,
    },
    /// A program ended by itself or after SIGTERM. The node's `NodeStopped` follows.
    ProgramExited {
        /// The way in which it ended, such as `exit status 1` or `signal 6`.
        status: Name,
        /// Whether the program had got SIGTERM.
        was_requested: bool,
    },
    /// A program used something that the simulation does not provide, and continues.
    ProgramWarned {
        /// The kind of problem, such as `address-refused` or `unknown-call`.
        problem: Name,
        /// The address, system call or file.
        subject: Name,
    },
    /// A program cannot be run or judged, which decides the run's verdict.
    ProgramFailed {
        /// The kind of problem, such as `not-found`, `spins` or `crash-loop`.
        problem: Name,
        /// The problem and its remedy, as text.
        message: Box<str>,
    },
    /// A program began to accept connections.
    ProgramListening {
        /// The TCP port.
        port: u16,
    },
    /// A server has started or recovered, and responds to requests.
    ServerReady,
    /// A node of the cluster started a process of the original broker.
    ReleaseStarted {
        /// The product and its version, such as `Kafka 4.3.2`.
        release: Name,
    },
    /// A broker's failure detector changed its view of another broker.
    PeerStatusChanged {
        /// The other broker.
        peer: Name,
        /// The failure detector.
        detector: Detector,
        /// Whether the peer now counts as running.
        reachable: bool,
    },
    /// A broker raised or cleared a resource alarm, which blocks publishers on all brokers.
    AlarmChanged {
        /// The resource: `memory` or `disk`.
        resource: Name,
        /// Whether the alarm is in effect.
        active: bool,
    },
    /// A broker with `pause_minority` stopped serving because it is in a minority, or resumed.
    MinorityPauseChanged {
        /// Whether the broker has stopped serving.
        paused: bool,
    },
    /// A shared store gave its lock to a broker, or took it back.
    StoreLockChanged {
        /// The broker.
        holder: Name,
        /// Whether the broker now holds the lock.
        held: bool,
        /// The reason: `acquired`, `reclaimed`, `released` or `lease-expired`.
        reason: Name,
    },
    /// A broker with a shared store began or ceased to act as the primary.
    PrimaryChanged {
        /// False if the broker is a standby again.
        is_primary: bool,
    },

    // ---- the network
    /// A connection was established. Each side records this event once.
    ConnectionOpened {
        /// The connection's id, unique in the run and equal on both sides.
        connection: u32,
        /// The node at the other end of the connection.
        peer: Name,
    },
    /// A connection ended, as seen from the event's node.
    ConnectionClosed {
        /// The connection's id, as in its `ConnectionOpened`.
        connection: u32,
        /// The node at the other end of the connection.
        peer: Name,
        /// The reason why the connection ended.
        reason: CloseReason,
    },
    /// A connection attempt failed.
    ConnectFailed {
        /// The node that could not be reached.
        peer: Name,
        /// The reason why the attempt failed.
        reason: ConnectFailure,
    },
    /// A process handed a frame (one request or response) to its kernel for sending.
    FrameSent(FrameInfo),
    /// A process received a frame (one request or response). The cause is the frame's `FrameSent`.
    FrameDelivered(FrameInfo),
    /// A frame will never be delivered. The cause is the fault that blocked it, or the end of its connection.
    FrameDropped(FrameInfo),
    /// A fault holds back a frame, which may still be delivered later. The cause is the fault.
    FrameHeld(FrameInfo),
    /// A request got no response within its timeout. The cause is the request's `FrameSent`.
    RequestTimedOut {
        /// The node that the request was sent to.
        peer: Name,
        /// The name of the request's API.
        api: Name,
        /// The request's correlation id.
        correlation: i32,
    },
    /// A node closes a client's connection instead of responding. The protocol does not tell the client why.
    ClientDropped {
        /// The client.
        peer: Name,
        /// The reason, such as an unsupported version of a request.
        reason: Box<str>,
    },
    /// A broker refuses a login, or a request for a feature that Odradek does not serve.
    RequestRefused {
        /// The client.
        peer: Name,
        /// The name of the feature or the user, and the remedy. Never contains a password.
        reason: Box<str>,
    },

    // ---- services, programs, stubs and callers
    /// A user's service reported a fact with `did`, such as `invoiced 17`.
    Did {
        /// The action, such as `invoiced`.
        what: Name,
        /// The object of the action, as the service formatted it, such as `17`.
        id: Box<str>,
    },
    /// A program wrote a line of output.
    ProgramPrinted {
        /// Whether the line went to standard error and not to standard output.
        is_stderr: bool,
        /// The line, without its line break.
        line: Box<str>,
    },
    /// A stub received an HTTP request.
    HttpRequested {
        /// The node that sent the request.
        client: Name,
        /// The request's method.
        method: Name,
        /// The request's path and query.
        path: Box<str>,
        /// The status code of the response.
        status: u16,
    },
    /// A query of the final read succeeded. Its rows follow as facts.
    QueryRan {
        /// The query's name in the scenario.
        query: Name,
        /// The number of rows.
        rows: u64,
    },
    /// A caller began an attempt of an HTTP request.
    CallSent {
        /// The request's number at its caller, from 0.
        call: u64,
        /// The attempt's number, from 1.
        attempt: u32,
        /// The request's method.
        method: Name,
        /// The request's URL.
        url: Box<str>,
    },
    /// An attempt of a caller ended.
    CallEnded {
        /// The request's number at its caller, from 0.
        call: u64,
        /// The status code of the response, or 0 without one.
        status: u16,
        /// The reason why there is no response, such as `timed out`; empty if there is one.
        error: Name,
    },
    /// A fact may or may not hold, since its request was sent and got no response or a server's error.
    MayHaveDone {
        /// The action, as in `Did`.
        what: Name,
        /// The object of the action, as in `Did`.
        id: Box<str>,
    },
    /// A program reached the step for which a fault waits. The fault's `FaultBegan` follows.
    StepReached {
        /// The step's name, such as `COMMIT to db`.
        step: Name,
        /// Whether the step has yet to take effect.
        is_before: bool,
    },

    // ---- Kafka's clients (the event's node is the client)
    /// A consumer received a successful JoinGroup response and is a member of that generation.
    GroupJoined {
        /// The consumer group's id.
        group: Name,
        /// The consumer's member id.
        member: Name,
        /// The generation id in the response.
        generation: i32,
        /// Whether the consumer is the group leader, which computes the assignment.
        leads: bool,
        /// The name of the assignor that the coordinator selected.
        protocol: Name,
    },
    /// A consumer was assigned partitions. Corresponds to its rebalance listener's `onPartitionsAssigned`.
    PartitionsAssigned {
        /// The consumer group's id.
        group: Name,
        /// The consumer's member id.
        member: Name,
        /// The generation id of the assignment.
        generation: i32,
        /// The newly added partitions, without those that the consumer already owned.
        partitions: Box<[Partition]>,
    },
    /// A consumer gave up partitions. Corresponds to `onPartitionsRevoked` or `onPartitionsLost`.
    PartitionsRevoked {
        /// The consumer group's id.
        group: Name,
        /// The consumer's member id.
        member: Name,
        /// The generation id in which the consumer owned the partitions.
        generation: i32,
        /// Whether the partitions were lost rather than revoked, so that other members may already own them.
        lost: bool,
        /// The revoked or lost partitions.
        partitions: Box<[Partition]>,
    },
    /// A consumer received the acknowledgement of an offset commit.
    CommitAcked {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The committed offset, which is that of the next record to read.
        offset: i64,
        /// The generation id in the request, or -1.
        generation: i32,
    },
    /// A consumer's offset commit failed. A commit that got no response may have been stored anyway.
    CommitFailed {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The offset that the consumer tried to commit.
        offset: i64,
        /// The generation id in the request, or -1.
        generation: i32,
        /// The name of the error.
        error: Name,
    },
    /// A producer received its producer id (InitProducerId).
    ProducerInitialized {
        /// The assigned producer id.
        producer_id: i64,
        /// The assigned producer epoch.
        producer_epoch: i16,
    },
    /// A service passed a record to its producer.
    RecordSent {
        /// The destination partition.
        partition: Partition,
        /// The record's number at its client, from 0. This is not Kafka's sequence number of a batch.
        sequence: u64,
        /// A hash of the record's key, to check that records with equal keys stay in order.
        key: u32,
        /// The record's key, value and timestamp in a full trace, otherwise `null`.
        text: Text,
    },
    /// A producer's buffer has no room for the next record. The service blocks for at most `max.block.ms`.
    ProducerFull {
        /// The destination partition of the waiting record.
        partition: Partition,
    },
    /// A producer stopped blocking its service: the buffer has room again, or the waiting record failed.
    ProducerFreed {
        /// The destination partition of the record that waited.
        partition: Partition,
    },
    /// A producer reported a record as acknowledged. With `acks=0`, the record was only handed to the network.
    RecordAcked {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset, or -1 with `acks=0`.
        offset: i64,
        /// The record's number at its client, as in its `RecordSent`.
        sequence: u64,
    },
    /// A producer reported a record as failed, and the record is certainly not in the log.
    RecordFailed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's number at its client, as in its `RecordSent`.
        sequence: u64,
        /// The name of the error.
        error: Name,
    },
    /// A producer reported a record as failed, but the record may be in the log anyway.
    RecordUnknown {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's number at its client, as in its `RecordSent`.
        sequence: u64,
        /// The name of the error.
        error: Name,
    },
    /// A consumer's poll returned a record.
    RecordPolled {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// The leader epoch of the record's batch.
        leader_epoch: i32,
        /// A hash of the record's key, as in its `RecordSent`.
        key: u32,
    },
    /// A service finished processing a record, such as by sending a mail.
    RecordProcessed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// A hash of the record's key, as in its `RecordSent`.
        key: u32,
    },
    /// A consumer's position changed other than by reading: initialization, seek, offset reset or log truncation.
    PositionReset {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The previous position, or -1 if the consumer had none.
        from: i64,
        /// The new position: the offset of the next record to read.
        to: i64,
        /// The reason: `initial`, `committed`, `out-of-range`, `log-truncation` or `seek`.
        reason: Name,
    },
    /// A producer began a transaction. The records that it sends from now on belong to the transaction.
    TransactionBegan {
        /// The producer's `transactional.id`.
        id: Name,
    },
    /// A producer learned that its transaction was committed or aborted.
    TransactionEnded {
        /// The producer's `transactional.id`.
        id: Name,
        /// True if the transaction was committed, false if it was aborted.
        committed: bool,
    },
    /// A transactional producer or a group member got a fatal error, and can only be closed.
    ClientFailed {
        /// Kafka's name of the error, such as `PRODUCER_FENCED`.
        error: Name,
    },
    /// A consumer stopped fetching a partition after an error. Only a seek or a new assignment resumes it.
    FetchStopped {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The consumer's position, or -1 if it has none.
        offset: i64,
        /// The name of the error, such as `CORRUPT_MESSAGE`.
        error: Name,
    },
    /// A share consumer's poll returned a record.
    ShareRecordReceived {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// The number of this delivery, from 1.
        delivery_count: u16,
    },
    /// A service finished working on a record of a share group.
    ShareRecordProcessed {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// False if the service failed on the record.
        succeeded: bool,
    },
    /// A share consumer got the result of its acknowledgement of a range of records.
    ShareAcknowledged {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset.
        first: i64,
        /// The last offset.
        last: i64,
        /// The consumer's decision.
        outcome: ShareOutcome,
        /// Kafka's name of the error; empty if the acknowledgement succeeded.
        error: Name,
    },
    /// A Kafka consumer failed on a record.
    ProcessingFailed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// The number of this attempt by this process, from 1.
        attempt: u32,
    },
    /// A Kafka consumer gave up on a record, and goes on with the next.
    RecordAbandoned {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The record's offset.
        offset: i64,
        /// The record's number at its producer, as in its `RecordSent`.
        sequence: u64,
        /// The node that produced the record.
        producer: Name,
        /// The consumer's action.
        action: Abandonment,
        /// The topic that has acknowledged a copy of the record; empty if it was skipped.
        to: Name,
    },

    // ---- the clients of queues (the event's node is the client)
    /// A service gave a message to its client, or the client published it again.
    MessagePublished {
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The message's number at its producer, from 0.
        sequence: u64,
        /// The exchange's name; empty for the default exchange.
        exchange: Name,
        /// The routing key.
        routing_key: Name,
        /// The number of earlier attempts. The first is recorded even if the client has no connection yet.
        attempt: u32,
        /// The message's content; only in full traces.
        text: Text,
    },
    /// A publisher got the broker's confirm for a message that was not returned.
    MessageConfirmed {
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
    },
    /// A publisher without confirms wrote a message to its connection, and considers it sent.
    MessageSentUnconfirmed {
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
    },
    /// An attempt to publish a message ended without a confirm.
    PublishFailed {
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The reason, which decides whether the message may still arrive.
        reason: PublishFailure,
        /// Whether the client will publish the message again.
        will_retry: bool,
    },
    /// A publisher got Connection.Blocked or Connection.Unblocked.
    PublisherBlocked {
        /// Whether the broker has stopped reading from the connection.
        blocked: bool,
    },
    /// A client's Basic.Consume succeeded.
    SubscriptionStarted {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The node that the client is connected to.
        broker: Name,
    },
    /// A client's subscription ended. The client can no longer settle its deliveries, unless the reason is `cancelled`.
    SubscriptionEnded {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The reason: `cancelled` (by the broker), `channel-closed`, `connection-lost` or `closed` (by the client).
        reason: Name,
    },
    /// A client received a delivery. Its service processes the message later.
    MessageReceived {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The delivery's tag on its channel.
        delivery_tag: u64,
        /// The delivery's `redelivered` flag.
        redelivered: bool,
        /// The header `x-delivery-count`; 0 if it is absent.
        delivery_count: u32,
        /// The number of times that the message was dead-lettered, by the header `x-death`.
        deaths: u32,
    },
    /// A service finished working on a delivery.
    MessageProcessed {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The delivery's tag on its channel.
        delivery_tag: u64,
        /// False if the service failed on the message.
        succeeded: bool,
    },
    /// A client sent an ack, nack or reject. The broker does not respond, and may never get it.
    MessageSettled {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The delivery's tag on its channel.
        delivery_tag: u64,
        /// The client's decision.
        outcome: Settlement,
    },
    /// The final read found a message in a queue.
    MessageDrained {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
    },
    /// The final read of a queue ended.
    QueueDrained {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// Whether the read reached the end of the queue.
        outcome: DrainOutcome,
    },
    /// A consumer of a queue gave up on a message, and acknowledges it.
    MessageAbandoned {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The consumer's action.
        action: Abandonment,
        /// The queue that has confirmed a copy of the message; empty if it was skipped.
        to: Name,
    },

    // ---- ZooKeeper
    /// A ZooKeeper ensemble member changed its role.
    ZabRoleChanged {
        /// The member's new role.
        role: ZabRole,
        /// The established epoch if the member leads or follows, otherwise the last epoch that it accepted.
        epoch: u32,
    },
    /// The ZooKeeper leader proposed a transaction.
    ZabProposed {
        /// The transaction's zxid.
        zxid: u64,
    },
    /// A ZooKeeper ensemble member delivered (applied) a committed transaction.
    ZabDelivered {
        /// The transaction's zxid.
        zxid: u64,
        /// A hash of the transaction, which must be equal on every member.
        digest: u64,
        /// A hash of the member's znode tree before the transaction, which must be equal on every member. 0 in older
        /// traces, which lack the field.
        #[serde(default)]
        tree: u64,
    },
    /// A ZooKeeper ensemble member's state was replaced or rewound by a snapshot, a truncation or a restart.
    ZabSynchronized {
        /// The last zxid in the member's znode tree afterwards.
        zxid: u64,
    },
    /// A znode changed. Only the ZooKeeper leader records this, when it delivers the transaction.
    ZnodeChanged {
        /// The znode's path.
        path: Name,
        /// The kind of change.
        change: ZnodeChange,
        /// The znode's data version after the change.
        version: i32,
        /// The id of the owning session if the znode is ephemeral, otherwise 0.
        owner: u64,
        /// The zxid of the transaction that made the change.
        zxid: u64,
    },
    /// A ZooKeeper session was created. Only the leader records this.
    SessionOpened {
        /// The ZooKeeper session id.
        session: u64,
        /// The negotiated session timeout, in milliseconds.
        timeout: u32,
        /// The zxid of the transaction that made the change.
        zxid: u64,
    },
    /// A ZooKeeper session expired or was closed by its client. Only the leader records this.
    SessionEnded {
        /// The ZooKeeper session id.
        session: u64,
        /// True if the ensemble expired the session, false if its client closed it.
        expired: bool,
        /// The zxid of the transaction that made the change.
        zxid: u64,
    },
    /// A ZooKeeper client established a new session, or re-established its session after a disconnect.
    SessionEstablished {
        /// The ZooKeeper session id.
        session: u64,
        /// The ensemble member that the client is connected to.
        member: Name,
    },
    /// A ZooKeeper client learned that its session has expired.
    SessionLost {
        /// The ZooKeeper session id.
        session: u64,
    },
    /// A ZooKeeper client received a reply, so its view of the znode tree is at least as new as the reply's zxid.
    SessionView {
        /// The ZooKeeper session id.
        session: u64,
        /// The last zxid in the reply's header.
        zxid: u64,
    },
    /// A ZooKeeper client received a watch event.
    WatchFired {
        /// The ZooKeeper session id.
        session: u64,
        /// The path of the watched znode.
        path: Name,
        /// The kind of change. A change of the znode's children is reported as `DataChanged`.
        change: ZnodeChange,
    },
    /// A member of the ensemble flushed (fsynced) its transaction log. Recorded only for the oracle `preconditions`.
    ZabFlushed {
        /// The last durable transaction.
        zxid: u64,
        /// The number of members in the ensemble.
        members: u32,
    },
    /// A member of the ensemble has read its transaction log at a start. Only traces of earlier releases have this event.
    ZabRecovered {
        /// The last transaction in the log or the snapshot.
        zxid: u64,
    },

    // ---- the metadata quorum (KRaft); brokers follow it too
    /// A replica of KRaft's metadata log changed its role or its epoch.
    QuorumRoleChanged {
        /// The replica's role after the change.
        role: QuorumRole,
        /// The replica's epoch after the change.
        epoch: i32,
    },
    /// A batch of records was appended to a replica of KRaft's metadata log.
    MetadataAppended {
        /// The offset of the batch's first record.
        offset: i64,
        /// The number of records in the batch.
        records: u32,
        /// The epoch of the leader that wrote the batch.
        epoch: i32,
        /// The batch's CRC.
        crc: u32,
    },
    /// A replica of KRaft's metadata log was far behind and loaded a snapshot. Its log now starts after that.
    MetadataSnapshotLoaded {
        /// The snapshot's end offset (exclusive), at which the log continues.
        to: i64,
    },
    /// A replica of KRaft's metadata log truncated its log.
    MetadataTruncated {
        /// The log end offset after the truncation.
        to: i64,
    },
    /// A replica of KRaft's metadata log learned that more records are committed, and applies them.
    MetadataCommitted {
        /// The offset after the last committed record.
        to: i64,
        /// The replica's current epoch.
        epoch: i32,
    },
    /// A voter of KRaft's metadata quorum read its log and its election state at startup.
    VoterLoaded {
        /// The voter's node id.
        id: i32,
        /// The number of voters in the quorum.
        voters: u32,
        /// The epoch in which the voter starts.
        epoch: i32,
        /// The epoch of the log's last record.
        last_epoch: i32,
        /// The log end offset.
        log_end: i64,
        /// The end offset (exclusive) of the latest snapshot, or 0.
        snapshot_end: i64,
        /// The voter's `controller.quorum.fetch.timeout.ms`.
        fetch_timeout_ms: u32,
    },
    /// A voter of KRaft's metadata quorum responded to a candidate with its vote. Pre-votes are not recorded.
    VoteGranted {
        /// The candidate's node id.
        candidate: i32,
        /// The epoch of the election.
        epoch: i32,
    },
    /// A voter flushed (fsynced) its replica of KRaft's metadata log.
    MetadataFlushed {
        /// The offset below which all records are durable.
        to: i64,
    },
    /// A replica of KRaft's metadata log encoded the metadata that it has applied as a snapshot (KIP-630).
    MetadataSnapshotTaken {
        /// The snapshot's end offset (exclusive).
        to: i64,
        /// The epoch in the snapshot's id.
        epoch: i32,
        /// A hash of the metadata that the replica has applied.
        applied: u64,
        /// A hash of the metadata that results from decoding the snapshot; 0 if that fails.
        decoded: u64,
    },

    // ---- Kafka's controller
    /// The KRaft controller fenced a broker, which may no longer lead partitions or be in an ISR.
    BrokerFenced {
        /// The id of the fenced broker.
        broker: i32,
        /// The broker epoch of its registration.
        broker_epoch: i64,
    },
    /// The KRaft controller unfenced a broker, which may now lead partitions and join ISRs.
    BrokerUnfenced {
        /// The id of the unfenced broker.
        broker: i32,
        /// The broker epoch of its registration.
        broker_epoch: i64,
    },
    /// The KRaft controller deleted a topic from the metadata. Brokers then delete their replicas.
    TopicDeleted {
        /// The name of the deleted topic.
        topic: Name,
    },
    /// A broker became the controller (ZooKeeper mode), or a controller became the active one (KRaft).
    ControllerElected {
        /// The new controller epoch.
        epoch: i32,
    },
    /// A node stopped being the active controller.
    ControllerResigned {
        /// The controller epoch in which the node was active.
        epoch: i32,
    },
    /// A broker registered, in ZooKeeper or with the KRaft controller.
    BrokerRegistered {
        /// The broker epoch: the czxid of the registration znode (KIP-380), or the epoch that the KRaft controller
        /// assigned.
        broker_epoch: i64,
        /// The id of the ZooKeeper session that owns the registration, or 0 with KRaft.
        session: u64,
    },
    /// The controller created a partition.
    PartitionCreated {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The broker ids of the replicas, preferred leader first.
        replicas: BrokerList,
    },
    /// The controller stored a partition's replica assignment, because a reassignment began or ended.
    ReplicasPlaced {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The broker ids of all replicas, preferred leader first.
        replicas: BrokerList,
        /// The replicas that the reassignment adds, which may not have caught up yet.
        adding: BrokerList,
        /// The replicas that the reassignment removes once the new ones have caught up.
        removing: BrokerList,
    },
    /// The controller decided and stored a partition's leader and ISR.
    LeadershipDecided {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The leader's broker id, or -1 if the partition has no leader.
        leader: i32,
        /// The leader epoch after the decision.
        leader_epoch: i32,
        /// The broker ids of the in-sync replicas after the decision.
        isr: BrokerList,
        /// The partition epoch after the write. In ZooKeeper mode, the version of the partition state znode.
        partition_epoch: i32,
        /// The epoch of the controller that decided.
        controller_epoch: i32,
        /// Whether the leader was elected from outside the ISR (an unclean election).
        unclean: bool,
    },
    /// A broker applied a request of the controller (LeaderAndIsr, UpdateMetadata or StopReplica).
    ControlApplied {
        /// The name of the request's API.
        api: Name,
        /// The controller epoch in the request.
        controller_epoch: i32,
        /// The broker epoch in the request.
        broker_epoch: i64,
        /// The broker's own epoch when it applied the request.
        own_broker_epoch: i64,
    },
    /// A broker rejected a request of the controller (LeaderAndIsr, UpdateMetadata or StopReplica).
    ControlRefused {
        /// The name of the request's API.
        api: Name,
        /// The controller epoch in the request.
        controller_epoch: i32,
        /// The broker epoch in the request.
        broker_epoch: i64,
        /// Kafka's name of the error in the response.
        error: Name,
    },
    /// The KRaft controller committed a broker's registration.
    RegistrationStored {
        /// The id of the broker.
        broker: i32,
        /// The broker epoch of the registration.
        broker_epoch: i64,
        /// The partitions that have the broker among their eligible leader replicas afterwards.
        eligible_for: Box<[Partition]>,
    },
    /// The KRaft controller began a broker's controlled shutdown. The broker may no longer be elected or join an ISR.
    ControlledShutdownBegan {
        /// The id of the broker.
        broker: i32,
        /// The broker epoch of its registration.
        broker_epoch: i64,
    },
    /// The `LeadershipDecided` that follows has eligible leader replicas or a last known leader (KIP-966).
    EligibleReplicasStored {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The broker ids of the eligible leader replicas (ELR).
        eligible: BrokerList,
        /// The last leader's broker id, if the ISR is empty.
        last_known: BrokerList,
    },
    /// The marker of the preceding `TransactionMarked` has this coordinator epoch.
    MarkerEpochStored {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The marker's offset.
        offset: i64,
        /// The marker's producer id.
        producer_id: i64,
        /// The epoch of the transaction coordinator that sent the marker.
        coordinator_epoch: i32,
    },
    /// The deletion of the topic with this id is committed in KRaft. A trace may report it more than once.
    TopicIdDeleted {
        /// The topic's name.
        topic: Name,
        /// The lower half of the topic's id (KIP-516).
        topic_id: u64,
    },

    // ---- replicas (the event's node is the replica's broker)
    /// A broker loaded a replica's log at startup.
    LogLoaded {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The log start offset.
        log_start: i64,
        /// The log end offset (LEO).
        log_end: i64,
        /// The high watermark, read from its checkpoint file.
        high_watermark: i64,
        /// Whether the broker found a clean-shutdown marker and therefore skipped recovery.
        clean: bool,
    },
    /// A replica's leader epoch cache, recorded right after its log was loaded.
    EpochsLoaded {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// Pairs of a leader epoch and its start offset, in order.
        epochs: Box<[(i32, i64)]>,
    },
    /// A stopping broker flushed and closed all logs. Next it writes the clean-shutdown marker, to skip recovery.
    LogsClosed,
    /// A replica began to act as its partition's leader. The controller may already have chosen another.
    BecameLeader {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The leader epoch in which the replica leads.
        leader_epoch: i32,
        /// The log end offset, which is the start offset of the new epoch.
        log_end: i64,
        /// The broker ids of the in-sync replicas, as received from the controller.
        isr: BrokerList,
        /// The partition epoch. In ZooKeeper mode, the version of the partition state znode.
        partition_epoch: i32,
    },
    /// A replica became a follower.
    BecameFollower {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The leader epoch in which the replica follows.
        leader_epoch: i32,
        /// The leader's broker id, or -1 if the partition has no leader.
        leader: i32,
        /// The replica's log end offset at the transition.
        log_end: i64,
    },
    /// A broker stopped one of its replicas.
    ReplicaStopped {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// Whether the replica's log was deleted too.
        deleted: bool,
    },
    /// A batch was appended to a replica's log, on the leader or on a follower.
    Appended {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The offset of the batch's first record.
        base_offset: i64,
        /// The batch's producer id, or -1 if it has none.
        producer_id: i64,
        /// The number of offsets that the batch covers.
        records: u32,
        /// The batch's leader epoch.
        leader_epoch: i32,
        /// The batch's CRC, which covers neither the base offset nor the leader epoch.
        crc: u32,
        /// The sequence number of the batch's first record, or -1 if it has none.
        sequence: i32,
        /// The batch's producer epoch, or -1 if it has none.
        producer_epoch: i16,
        /// Whether the replica appended the batch as the leader.
        leading: bool,
    },
    /// A Produce request repeated a batch that is already in the log. The response has the original offset.
    Deduplicated {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The base offset of the original batch.
        base_offset: i64,
        /// The batch's producer id.
        producer_id: i64,
        /// The batch's producer epoch.
        producer_epoch: i16,
        /// The sequence number of the batch's first record.
        sequence: i32,
    },
    /// A replica truncated its log.
    Truncated {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The log end offset after the truncation.
        to: i64,
        /// The log end offset before the truncation.
        from: i64,
    },
    /// A replica's log start offset moved.
    LogStartMoved {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The new log start offset.
        to: i64,
    },
    /// The log cleaner began to swap in compacted segments. After a restart, the log may have the old or new ones.
    LogCleaned {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset after the cleaned range.
        upto: i64,
        /// The number of records that the compacted segments keep.
        kept: u32,
        /// The number of records removed: those superseded by a later record with the same key, and expired tombstones.
        removed: u32,
    },
    /// A replica flushed (fsynced) its log.
    Flushed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The new recovery point. All offsets below it are durable.
        to: i64,
    },
    /// A replica's high watermark moved.
    HighWatermarkMoved {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The new high watermark.
        to: i64,
        /// The leader epoch in which the high watermark moved.
        leader_epoch: i32,
        /// Whether the replica is the leader.
        leading: bool,
    },
    /// A leader proposed to shrink or expand the ISR. The change is not stored yet.
    IsrProposed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The broker ids of the proposed ISR.
        isr: BrokerList,
        /// The epoch of the proposing leader.
        leader_epoch: i32,
        /// The partition epoch that the leader expects to be stored. In ZooKeeper mode, the version of the partition
        /// state znode.
        partition_epoch: i32,
    },
    /// A leader learned that a change of its ISR was stored.
    IsrChanged {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The broker ids of the new ISR.
        isr: BrokerList,
        /// The leader's current epoch.
        leader_epoch: i32,
        /// The new partition epoch. In ZooKeeper mode, the version of the partition state znode.
        partition_epoch: i32,
    },
    /// A leader's proposed ISR change was rejected, for example because the stored partition state is newer.
    IsrRefused {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The leader epoch in which the change was proposed.
        leader_epoch: i32,
    },
    /// A broker acknowledged a batch to its producer.
    ProduceAcked {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The offset of the batch's first record.
        base_offset: i64,
        /// The number of offsets that the batch covers.
        records: u32,
        /// The epoch of the acknowledging leader.
        leader_epoch: i32,
        /// The request's `acks` setting: 1, or -1 for `all`.
        acks: i16,
    },
    /// A broker responded to a Produce request with an error for one partition.
    ProduceRefused {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// Kafka's name of the error in the response.
        error: Name,
    },
    /// A broker returned a batch in a Fetch response to a consumer. Fetches of followers are not recorded.
    Served {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The offset of the batch's first record.
        base_offset: i64,
        /// The replica's high watermark at the time of the read.
        high_watermark: i64,
        /// The number of offsets that the batch covers.
        records: u32,
        /// The batch's CRC.
        crc: u32,
        /// The batch's leader epoch.
        leader_epoch: i32,
        /// The node of the consumer.
        client: Name,
    },
    /// A broker returned an offset in a ListOffsets response to a client. Requests of followers are not recorded.
    OffsetListed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The requested timestamp in milliseconds, or -1 for the end (LATEST), or -2 for the start (EARLIEST).
        asked: i64,
        /// The returned offset, or -1 if no record matches the timestamp.
        offset: i64,
        /// The epoch of the responding leader.
        leader_epoch: i32,
        /// The node that sent the request.
        client: Name,
    },
    /// A leader appended a commit or abort marker, which ends a producer's transaction in that partition.
    TransactionMarked {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The marker's offset.
        offset: i64,
        /// The marker's producer id.
        producer_id: i64,
        /// The marker's producer epoch.
        producer_epoch: i16,
        /// True for a commit marker, false for an abort marker.
        committed: bool,
    },
    /// A KRaft broker creates a replica of the topic with this id. Its metadata may be older than the topic's deletion.
    TopicIdApplied {
        /// The topic's name.
        topic: Name,
        /// The lower half of the topic's id (KIP-516).
        topic_id: u64,
    },
    /// A leader learns from the coordinator that a partition is in the producer's transaction (KIP-890).
    TransactionVerified {
        /// The partition that the producer writes to.
        partition: Partition,
        /// The id of the transaction's producer.
        producer_id: i64,
    },
    /// The age of a producer's batch that a leader has appended, by which the producer expires. Emitted only if
    /// `producer.id.expiration.ms` is below its default, or the age is half of it.
    BatchTimestamped {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The offset of the batch's first record.
        base_offset: i64,
        /// The batch's leader epoch.
        leader_epoch: i32,
        /// The leader's time minus the batch's largest timestamp, in milliseconds.
        age_ms: i64,
    },
    /// A replica has this producer state after a change of role or a truncation. Recorded only for the oracle `preconditions`.
    ProducersListed {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// Each producer's id, its epoch, and the offset of its last record in that epoch or -1.
        producers: Box<[(i64, i16, i64)]>,
    },
    /// A replica deleted segments because of a retention limit. Follows its `LogStartMoved`.
    RetentionApplied {
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset that the limit keeps.
        to: i64,
        /// The topic's setting: `retention.ms` or `retention.bytes`.
        setting: Name,
        /// The setting's value at this broker.
        limit: i64,
        /// The topic's `message.timestamp.type`.
        timestamp_type: Name,
    },

    // ---- group and transaction coordinators (the event's node is the coordinator's broker)
    /// A broker loaded a partition of `__consumer_offsets` and is now the coordinator of its groups.
    CoordinatorLoaded {
        /// The partition of `__consumer_offsets`.
        partition: Partition,
        /// The leader epoch in which the broker became the coordinator.
        leader_epoch: i32,
        /// The number of groups loaded.
        groups: u32,
        /// The number of committed offsets loaded.
        offsets: u32,
    },
    /// A broker stopped being the coordinator of the groups in a partition of `__consumer_offsets`.
    CoordinatorUnloaded {
        /// The partition of `__consumer_offsets`.
        partition: Partition,
        /// The leader epoch that made the broker resign.
        leader_epoch: i32,
    },
    /// A consumer group changed its state.
    GroupStateChanged {
        /// The consumer group's id.
        group: Name,
        /// The group's new state.
        state: GroupState,
        /// The group's generation id.
        generation: i32,
        /// The number of members in the group.
        members: u32,
    },
    /// A coordinator added a member to a group: a new member, or a static one that returned with a new member id.
    MemberJoined {
        /// The consumer group's id.
        group: Name,
        /// The member id, as assigned by the coordinator.
        member: Name,
        /// The `group.instance.id` of a static member (KIP-345), otherwise empty.
        instance: Name,
        /// The node that the member runs on.
        client: Name,
        /// The group's generation id when the member joined.
        generation: i32,
    },
    /// A coordinator removed a member from its group.
    MemberLeft {
        /// The consumer group's id.
        group: Name,
        /// The member id, as assigned by the coordinator.
        member: Name,
        /// The reason: `left`, `session-timeout`, `rebalance-timeout`, `replaced` or `removed`.
        reason: Name,
        /// The group's generation id when the member was removed.
        generation: i32,
    },
    /// A coordinator received a member's SyncGroup request for the current generation.
    MemberSynced {
        /// The consumer group's id.
        group: Name,
        /// The member id, as assigned by the coordinator.
        member: Name,
    },
    /// A coordinator stored the partitions that a member owns in a generation.
    MemberAssigned {
        /// The consumer group's id.
        group: Name,
        /// The member id, as assigned by the coordinator.
        member: Name,
        /// The generation id of the assignment.
        generation: i32,
        /// The member's whole assignment.
        partitions: Box<[Partition]>,
    },
    /// A coordinator validated the sender of an offset commit and began to write it. Recorded once per request.
    OffsetCommitChecked {
        /// The consumer group's id.
        group: Name,
        /// The committing member's id, or empty for a commit from outside the group.
        member: Name,
        /// The generation id in the request, or -1.
        generation: i32,
    },
    /// An offset commit succeeded: it is written to `__consumer_offsets` and replicated.
    OffsetCommitted {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The committed offset, which is that of the next record to read.
        offset: i64,
        /// The committing member's id, or empty for a commit from outside the group.
        member: Name,
        /// The generation id in the request, or -1.
        generation: i32,
        /// The offset of the commit record in its partition of `__consumer_offsets`.
        at: i64,
    },
    /// A coordinator rejected an offset commit.
    OffsetCommitRefused {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The member id in the request.
        member: Name,
        /// The generation id in the request, or -1.
        generation: i32,
        /// Kafka's name of the error in the response.
        error: Name,
    },
    /// A coordinator removed a committed offset, because it expired or was deleted.
    OffsetForgotten {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The committed offset that was removed.
        offset: i64,
        /// The reason: `expired` or `deleted`.
        reason: Name,
    },
    /// A coordinator returned a committed offset in an OffsetFetch response.
    OffsetServed {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
        /// The committed offset, or -1 if there is none.
        offset: i64,
        /// The node that sent the request.
        client: Name,
    },
    /// A transaction coordinator stored a new state of a transaction.
    TransactionStored {
        /// The producer's `transactional.id`.
        id: Name,
        /// The producer id of the `transactional.id`.
        producer_id: i64,
        /// The stored producer epoch.
        producer_epoch: i16,
        /// The stored state.
        state: TransactionState,
        /// The partitions that were added to the transaction.
        partitions: Box<[Partition]>,
    },
    /// A coordinator began to abort a transaction that was open for longer than `transaction.timeout.ms`.
    TransactionTimedOut {
        /// The producer's `transactional.id`.
        id: Name,
        /// The producer's `transaction.timeout.ms`, in milliseconds.
        timeout_ms: i32,
    },
    /// A coordinator created, loaded or converted a group. A group without this event is classic.
    GroupTypeChanged {
        /// The group's id.
        group: Name,
        /// The group's protocol.
        group_type: GroupType,
    },
    /// A coordinator computed a new target assignment for a member of a consumer group (KIP-848) or a share group.
    TargetAssigned {
        /// The group's id.
        group: Name,
        /// The member id.
        member: Name,
        /// The epoch of the target assignment.
        epoch: i32,
        /// The member's whole target.
        partitions: Box<[Partition]>,
    },
    /// A coordinator stored a new epoch or assignment of a member of a consumer group (KIP-848) or a share group.
    MemberReconciled {
        /// The group's id.
        group: Name,
        /// The member id.
        member: Name,
        /// The member epoch; -2 for a static member that has left.
        epoch: i32,
        /// The partitions that the member may use.
        assigned: Box<[Partition]>,
        /// The partitions that the member must give up, and that no other member can get yet.
        revoking: Box<[Partition]>,
    },
    /// A partition's leader read a share group's state from the share coordinator. Earlier acquisitions are void.
    SharePartitionLoaded {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset that is not finished.
        start_offset: i64,
        /// The partition's leader epoch.
        leader_epoch: i32,
    },
    /// A partition's leader locked a range of records for a member of a share group. The range may contain offsets without a record.
    ShareRecordsAcquired {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset.
        first: i64,
        /// The last offset.
        last: i64,
        /// The member id.
        member: Name,
        /// The node that the member runs on.
        client: Name,
        /// The number of this delivery, from 1.
        delivery_count: u16,
    },
    /// A partition's leader ended the acquisition of a range of records, or passed over them. Recorded once the share coordinator has stored it.
    ShareRecordsSettled {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset.
        first: i64,
        /// The last offset.
        last: i64,
        /// The member that held the records, or empty.
        member: Name,
        /// The reason.
        outcome: ShareOutcome,
        /// Whether the records are never delivered again. A release or an expiry finishes them at the delivery limit.
        is_finished: bool,
    },
    /// A partition's leader restarted the locks of a range of records (KIP-1222).
    ShareLocksRenewed {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset.
        first: i64,
        /// The last offset.
        last: i64,
        /// The member id.
        member: Name,
    },
    /// A share coordinator stored the state of a group's partition in `__share_group_state`.
    ShareStateStored {
        /// The group's id.
        group: Name,
        /// The partition, written `topic/index`.
        partition: Partition,
        /// The first offset that is not finished; -1 until a leader has chosen it.
        start_offset: i64,
        /// The epoch of the state, which a reset of the offsets raises.
        state_epoch: i32,
    },
    /// A group coordinator replicated the offsets of a TxnOffsetCommit. They take effect when the transaction commits.
    OffsetsStaged {
        /// The consumer group's id.
        group: Name,
        /// The id of the transaction's producer.
        producer_id: i64,
        /// The offset of the first commit record in its partition of `__consumer_offsets`.
        at: i64,
        /// The consumed partitions.
        partitions: Box<[Partition]>,
    },
    /// The preceding `OffsetServed` responds to a request for stable offsets (KIP-447).
    StableOffsetServed {
        /// The consumer group's id.
        group: Name,
        /// The consumed partition.
        partition: Partition,
    },

    // ---- queues, exchanges and bindings
    /// A broker closed a channel or a connection with an error. The broker and a built-in client both record it.
    AmqpException {
        /// The node at the other end of the connection.
        peer: Name,
        /// The reply code, such as 404.
        code: u16,
        /// False if only the channel is closed.
        closes_connection: bool,
        /// The reply text.
        text: Box<str>,
    },
    /// A queue was added to the metadata.
    QueueDeclared {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The way in which the queue is stored.
        queue_type: QueueType,
        /// Whether the queue survives a restart.
        durable: bool,
        /// The brokers that hold the queue, the first leader first.
        members: BrokerList,
        /// The position of the change in the metadata log. A new leader may report a change again.
        index: u64,
    },
    /// A queue was removed from the metadata, with its messages and bindings.
    QueueDeleted {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The reason: `client`, `auto-delete`, `owner-closed`, `expired` or `node-down`.
        reason: Name,
        /// The position of the change in the metadata log. A new leader may report a change again.
        index: u64,
    },
    /// An exchange was added to the metadata, or removed with its bindings.
    ExchangeChanged {
        /// The exchange's name; empty for the default exchange.
        exchange: Name,
        /// The type: `direct`, `fanout`, `topic` or `headers`.
        exchange_type: Name,
        /// False if the exchange was removed.
        exists: bool,
        /// The position of the change in the metadata log. A new leader may report a change again.
        index: u64,
    },
    /// A binding was added to the metadata or removed.
    BindingChanged {
        /// The exchange's name; empty for the default exchange.
        exchange: Name,
        /// The name of the bound queue or exchange.
        destination: Name,
        /// Whether the destination is an exchange.
        to_exchange: bool,
        /// The binding key.
        routing_key: Name,
        /// False if the binding was removed.
        exists: bool,
        /// The position of the change in the metadata log. A new leader may report a change again.
        index: u64,
    },
    /// A broker began to serve a queue: as a classic queue's home node, an elected leader or a promoted mirror.
    QueueLeaderStarted {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The Raft term; 0 in other queues.
        term: u64,
    },
    /// A running broker stopped serving a queue. A `NodeStopped` implies this for all queues of its node.
    QueueLeaderStopped {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
    },
    /// A broker loaded a queue without Raft from its disk or its mirror. Its copy holds exactly these messages, all ready.
    QueueRecovered {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The `entry` and `message` of each message, in order.
        entries: Box<[(u64, u64)]>,
    },
    /// A channel subscribed to a queue. The channel's broker records this before the queue assigns any message.
    ConsumerAdded {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The consumer's id, unique in the cluster.
        consumer: u64,
        /// The node at the other end of the channel's connection.
        client: Name,
        /// The consumer's prefetch count; 0 for no limit.
        prefetch: u32,
        /// Whether deliveries need no acknowledgement.
        auto_ack: bool,
    },
    /// A channel's subscription ended. A `NodeStopped` implies this for all consumers of its node.
    ConsumerRemoved {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The consumer's id, unique in the cluster.
        consumer: u64,
    },
    /// A queue accepted a message, which is now ready.
    MessageEnqueued {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, unique in the queue.
        entry: u64,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The number of this change in a replicated queue, from 1. A new leader may report a change again. 0 in other queues.
        change: u64,
    },
    /// A queue gave a ready message to a consumer. The message is unacknowledged until it is removed or requeued.
    MessageAssigned {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, unique in the queue.
        entry: u64,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The consumer's id, as in its `ConsumerAdded`; 0 for Basic.Get.
        consumer: u64,
        /// The number of this change in a replicated queue, from 1. A new leader may report a change again. 0 in other queues.
        change: u64,
    },
    /// An unacknowledged message became ready again.
    MessageRequeued {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, unique in the queue.
        entry: u64,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// True after a nack, reject or Basic.Recover; false if the consumer's channel or node is gone.
        by_consumer: bool,
        /// The number of this change in a replicated queue, from 1. A new leader may report a change again. 0 in other queues.
        change: u64,
    },
    /// A ready or unacknowledged message left its queue.
    MessageRemoved {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, unique in the queue.
        entry: u64,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The reason for the removal.
        reason: RemovalReason,
        /// Whether the message goes to a dead-letter exchange.
        dead_letter: DeadLetter,
        /// The number of this change in a replicated queue, from 1. A new leader may report a change again. 0 in other queues.
        change: u64,
    },
    /// A queue stopped holding an at-least-once dead letter, because all target queues confirmed it.
    DeadLetterReleased {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, unique in the queue.
        entry: u64,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The number of this change in a replicated queue, from 1. A new leader may report a change again. 0 in other queues.
        change: u64,
    },
    /// A broker did not enqueue a published or dead-lettered message.
    MessageRefused {
        /// The target queue; for `unroutable`, the exchange.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The reason: `unroutable`, `queue-full`, `queue-down` or `cycle`.
        reason: Name,
        /// Whether the message came from another queue.
        is_dead_letter: bool,
    },
    /// A policy of RabbitMQ changes an effective argument of a queue. For a new queue, the difference is that from the
    /// definitions with which the broker has started.
    QueueArgumentChanged {
        /// The queue.
        queue: Name,
        /// The argument, such as `x-max-length`.
        argument: Name,
        /// Whether the queue has the argument from here on.
        is_set: bool,
        /// The new value: a number, a text, or an exchange's name as in other events.
        value: Name,
        /// The index of the change in the metadata log.
        index: u64,
    },
    /// A client of RabbitMQ's management API adds or removes messages.
    ManagementRequested {
        /// The client.
        peer: Name,
        /// `publish`; `get` or `reject` for a message that is fetched and not requeued; `purge` or `delete`, which
        /// precede their effect; or `end`, after which that purge or deletion has no further effect.
        operation: Name,
        /// The queue; the exchange for `publish`.
        queue: Name,
        /// The message's id for `publish`, `get` and `reject`, and otherwise 0.
        message: u64,
    },
    /// A broker ended an AMQP 1.0 link, session or connection with an error.
    AmqpError {
        /// The node at the other end of the connection.
        peer: Name,
        /// The error condition, such as `amqp:not-found`.
        condition: Name,
        /// False if only a link or a session is ended.
        closes_connection: bool,
        /// The error's description.
        text: Box<str>,
    },
    /// A shared store changed its files at a broker's request.
    StoreWritten {
        /// The broker.
        writer: Name,
        /// The number of bytes written; 0 for a deletion or truncation.
        bytes: u64,
    },
    /// A queue without Raft has become responsible for an enqueued message: it has confirmed it, or no confirm is due.
    MessageAccepted {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// The id of this copy of the message, as in its `MessageEnqueued`.
        entry: u64,
        /// Whether the message is persistent and the queue durable.
        is_persistent: bool,
        /// False if the queue does not wait for its disk, because the publisher uses no confirms.
        is_confirmed: bool,
    },
    /// A shared store flushed (fsynced) a write. Recorded only for the oracle `preconditions`.
    StoreFlushed {
        /// The broker that sent the write.
        writer: Name,
    },
    /// A broker or client recognised a message as a duplicate, and did not pass it on.
    DuplicateSuppressed {
        /// The queue, or the topic to which the message was sent.
        queue: Name,
        /// The message's id: `message_id` of its `message-id` property, or of its body if it has none.
        message: u64,
        /// The check that found it: `producer-audit`, `store` or `consumer-audit`.
        by: Name,
    },
    /// A limit or a timeout of a queue broker took effect.
    LimitReached {
        /// The name of the setting, queue argument or message property, such as `consumer_timeout`.
        setting: Name,
        /// The client, queue or broker concerned.
        subject: Name,
        /// The effect, with the limit's value.
        text: Box<str>,
    },

    // ---- the Raft groups of a queue broker
    /// A member of a quorum queue or of RabbitMQ's metadata store changed its Raft role or term.
    RaftRoleChanged {
        /// The queue's name, or `khepri` for the metadata store.
        name: Name,
        /// The Raft group's id: 0 for the metadata store, otherwise the `index` of the queue's `QueueDeclared`.
        group: u64,
        /// The new role: follower, prospective (pre-vote), candidate or leader.
        role: QuorumRole,
        /// The member's current term.
        term: u64,
        /// The index of the last entry in the member's log.
        last_index: u64,
        /// The term of that entry.
        last_term: u64,
    },
    /// A Raft member applied a committed entry. After a restart it applies entries again.
    RaftApplied {
        /// The queue's name, or `khepri` for the metadata store.
        name: Name,
        /// The Raft group's id: 0 for the metadata store, otherwise the `index` of the queue's `QueueDeclared`.
        group: u64,
        /// The entry's index, from 1.
        index: u64,
        /// The entry's term.
        term: u64,
        /// A hash of the entry's command.
        hash: u64,
    },
    /// A Raft member's log is durable up to an entry. Recorded only for the oracle `preconditions`.
    RaftFlushed {
        /// The queue's name, or `khepri` for the metadata store.
        name: Name,
        /// The Raft group's id, as in `RaftApplied`.
        group: u64,
        /// The entry's index.
        index: u64,
        /// The entry's term.
        term: u64,
    },
    /// A Raft member hashed its state machine after an entry. Recorded only for the oracle `preconditions`.
    RaftStateHashed {
        /// The queue's name, or `khepri` for the metadata store.
        name: Name,
        /// The Raft group's id, as in `RaftApplied`.
        group: u64,
        /// The index of the last applied entry.
        index: u64,
        /// A hash of the state, encoded as a snapshot.
        hash: u64,
    },
    /// A mirror of a classic queue started, got its master's state, or no longer lacks any of the master's messages.
    MirrorChanged {
        /// The queue's name; outside the default virtual host, `VHOST/NAME`.
        queue: Name,
        /// Whether the mirror has all messages.
        is_synchronised: bool,
        /// The number of messages that the mirror is known to lack.
        missing: u64,
    },
}

impl EventKind {
    /// Returns the kind's name as it appears in a trace file, such as `LeadershipDecided`.
    pub fn name(&self) -> &'static str {
        self.into()
    }

    /// Returns the doc comment of the kind with this name, ignoring case.
    pub fn documentation(name: &str) -> Option<&'static str> {
        strum::EnumMessage::get_documentation(&name.parse::<KindName>().ok()?)
    }

    /// Returns the names of all kinds, in declaration order.
    pub fn names() -> &'static [&'static str] {
        <EventKind as strum::VariantNames>::VARIANTS
    }
}
