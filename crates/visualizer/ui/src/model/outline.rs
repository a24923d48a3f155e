//! Collects the lists of the outline panel: violations, faults, nodes, topics and marks.

use figures::journey::is_flow;
use plan::Plan;
use trace::{Event, EventKind, FaultTarget, Name, NodeName};

use crate::system::Support;
use crate::typography::prose;

/// A violation in the outline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ViolationItem {
    /// The index of the `Violation` event that reports it.
    pub index: usize,
    /// The time of the report, in ns.
    pub at: u64,
    /// The oracle's slug.
    pub oracle: Name,
    /// The key by which equal failures are grouped: oracle, evidence and protocol step.
    pub signature: Name,
    /// The partition, queue or flow in which the violation occurred.
    pub subject: trace::Subject,
    /// The evidence in a sentence.
    pub summary: String,
    /// The index of the event that committed the violation.
    pub commits: Option<usize>,
    /// Whether the scenario expects the violation.
    pub expected: bool,
}

/// A fault in the outline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FaultItem {
    /// The index of the event that began the fault.
    pub index: usize,
    /// The start time, in ns.
    pub at: u64,
    /// The fault's id in the plan.
    pub fault: Name,
    /// The fault's kind as written in a scenario. Empty if the fault had no effect.
    pub kind: Name,
    /// The fault's target, such as `broker-1 <-> broker-2`. Has no node if the fault had no effect.
    pub target: FaultTarget,
    /// The index and time (ns) of the event that healed the fault.
    pub ended: Option<(usize, u64)>,
    /// The reason why the fault had no effect, if it had none.
    pub without_effect: Option<Name>,
}

/// A node's role in the run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum NodeRole {
    /// A Kafka broker.
    Broker,
    /// A member of the ensemble, or a controller of a cluster without ZooKeeper.
    ZooKeeper,
    /// A producer, a consumer, or the auditor that reads the logs at the end.
    Client,
    /// The store that ActiveMQ's brokers share.
    Store,
}

/// A node in the outline.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NodeItem {
    /// The node's name, such as `broker-1`.
    pub name: Name,
    /// The role, derived from the name.
    pub role: NodeRole,
}

/// A topic in the outline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TopicItem {
    /// The topic's name.
    pub name: Name,
    /// The partition numbers, in order.
    pub partitions: Vec<i32>,
}

/// A mark that the run reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MarkItem {
    /// The mark's name.
    pub mark: Name,
    /// The index of the `Mark` event.
    pub index: usize,
}

/// Limits the partitions listed per topic, so that a corrupt trace cannot exhaust memory.
const MAX_PARTITIONS: usize = 4096;

/// The lists of the outline panel.
#[derive(Clone, Default, Debug)]
pub struct Outline {
    /// In the order in which they were reported.
    pub violations: Vec<ViolationItem>,
    /// Sorted by start.
    pub faults: Vec<FaultItem>,
    /// Brokers, then the ensemble or the store, then clients, each sorted by number.
    pub nodes: Vec<NodeItem>,
    /// Sorted by name.
    pub topics: Vec<TopicItem>,
    /// In trace order.
    pub marks: Vec<MarkItem>,
    /// The `NoteShown` events, in order.
    pub notes: Vec<u32>,
}

impl Outline {
    /// Creates an outline with the nodes that the plan names.
    pub fn new(plan: Option<&Plan>) -> Outline {
        let mut outline = Outline::default();
        if let Some(plan) = plan {
            Support::of(plan.system()).indexing.stores.iter().for_each(|store| outline.add_store(Name::new(store)));
            plan.nodes().iter().for_each(|node| outline.add_node(Name::new(node)));
        }
        outline
    }

    /// Indexes the next event.
    pub fn push(&mut self, index: usize, event: &Event, cause: Option<usize>, plan: Option<&Plan>) {
        if let Some(partition) = event.kind.partition() {
            self.add_partition(partition.topic, partition.index);
        }
        match &event.kind {
            EventKind::NodeStarted { .. } => self.add_node(event.node),
            EventKind::StoreLockChanged { .. } => self.add_store(event.node),
            EventKind::Violation { oracle, signature, subject, summary, .. } => {
                let expected =
                    plan.is_some_and(|plan| plan.expect.violation.iter().any(|slug| slug == oracle.as_str()));
                // The violations of flows come first, as in the terminal.
                let position = match is_flow(oracle.as_str()) {
                    true => self.violations.partition_point(|item| is_flow(item.oracle.as_str())),
                    false => self.violations.len(),
                };
                self.violations.insert(
                    position,
                    ViolationItem {
                        index,
                        at: event.at,
                        oracle: *oracle,
                        signature: *signature,
                        subject: *subject,
                        summary: prose(summary),
                        commits: cause,
                        expected,
                    },
                );
            }
            EventKind::FaultBegan { fault, kind, target } => {
                self.faults.push(FaultItem {
                    index,
                    at: event.at,
                    fault: *fault,
                    kind: *kind,
                    target: *target,
                    ended: None,
                    without_effect: None,
                });
            }
            EventKind::FaultEnded { fault } => {
                let open = self.faults.iter_mut().rev().find(|item| item.fault == *fault && item.ended.is_none());
                if let Some(item) = open {
                    item.ended = Some((index, event.at));
                }
            }
            EventKind::FaultWithoutEffect { fault, reason } => self.faults.push(FaultItem {
                index,
                at: event.at,
                fault: *fault,
                kind: Name::new(""),
                target: FaultTarget::Nodes(trace::NodeList::new(&[])),
                ended: Some((index, event.at)),
                without_effect: Some(*reason),
            }),
            EventKind::Mark { mark } => self.marks.push(MarkItem { mark: *mark, index }),
            EventKind::NoteShown { .. } => self.notes.push(index as u32),
            _ => {}
        }
    }

    /// A service may be called `store` too, so the name does not tell this role.
    fn add_store(&mut self, name: Name) {
        self.nodes.retain(|node| node.name != name);
        self.insert_node(NodeItem { name, role: NodeRole::Store });
    }

    fn add_node(&mut self, name: Name) {
        let role = match name.as_str() {
            "world" => return,
            _ if trace::broker_id(name).is_some() => NodeRole::Broker,
            _ if NodeName::of(name).is_metadata_node() => NodeRole::ZooKeeper,
            _ => NodeRole::Client,
        };
        if !self.nodes.contains(&NodeItem { name, role: NodeRole::Store }) {
            self.insert_node(NodeItem { name, role });
        }
    }

    fn insert_node(&mut self, item: NodeItem) {
        let key = |item: &NodeItem| (item.role == NodeRole::Client, item.role, natural_key(item.name.as_str()));
        if let Err(position) = self.nodes.binary_search_by_key(&key(&item), key) {
            self.nodes.insert(position, item);
        }
    }

    fn add_partition(&mut self, topic: Name, index: i32) {
        let position = match self.topics.binary_search_by_key(&topic, |item| item.name) {
            Ok(position) => position,
            Err(position) => {
                self.topics.insert(position, TopicItem { name: topic, partitions: Vec::new() });
                position
            }
        };
        let partitions = &mut self.topics[position].partitions;
        if let Err(position) = partitions.binary_search(&index)
            && partitions.len() < MAX_PARTITIONS
        {
            partitions.insert(position, index);
        }
    }
}

/// A sort key that puts `broker-2` before `broker-10`.
fn natural_key(name: &str) -> (&str, u64, &str) {
    let digits = name.len() - name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let (stem, number) = name.split_at(name.len() - digits);
    (stem, number.parse().unwrap_or(0), number)
}
