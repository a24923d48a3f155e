//! Faults on command: while a cluster is served, programs ask over HTTP for faults, for its state, and for a verdict.
//!
//! [`api`] is what they say. [`http`] reads it on threads of its own; the thread that tends the cluster answers, so that nothing here is
//! shared. [`faults`] decides who is down until when, [`status`] reports the state.

pub mod api;
mod faults;
mod http;
mod links;
mod status;

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::net::SocketAddr;
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

use host::real::{LinkFault, SharedRecorder};
use oracle::{Finding, Judge};
use scenario::{FaultType, Problem, Selector};
use state::{ClusterState, Roles};
use trace::{Event, EventId, EventKind, Name};

use self::api::{Begun, Healed, State, Verdict, Violation, Wanted};
use self::faults::{Fault, Faults};
use self::http::{Answer, Call, Question};
use crate::kafka::control::{NODE_GROUPS, new_judge, nodes_in_group};
use crate::node::find;
use crate::{Cluster, Node, ServeError};

/// What listens for requests, and all that is needed to answer them.
pub struct Control {
    address: SocketAddr,
    calls: Receiver<Call>,
    recorder: SharedRecorder,
    nodes: Vec<Node>,
    faults: Faults,
    /// Nodes that a fault has ended and that do not run again yet.
    ended: BTreeSet<Node>,
    paused: BTreeSet<Node>,
    state: ClusterState,
    judge: Judge,
    findings: Vec<Finding>,
}

impl Control {
    /// Listens at `address` for who may ask for faults of these nodes. Beyond this machine a `token` is needed.
    ///
    /// # Errors
    /// If the address cannot be listened on, or needs a token.
    pub fn listen(
        address: SocketAddr,
        token: Option<String>,
        nodes: Vec<Node>,
        recorder: SharedRecorder,
    ) -> Result<Control, ServeError> {
        let (address, calls) = http::listen(address, token)?;
        let judge = new_judge(&nodes);
        Ok(Control {
            address,
            calls,
            recorder,
            nodes,
            faults: Faults::default(),
            ended: BTreeSet::new(),
            paused: BTreeSet::new(),
            state: ClusterState::default(),
            judge,
            findings: Vec::new(),
        })
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Takes in what happened.
    pub fn observe(&mut self, events: &[Event]) {
        for event in events {
            self.state.apply(event);
            self.judge.observe(event, &mut self.findings);
        }
    }

    /// Whether a node has ended because a fault wants it down.
    pub fn has_ended(&self, node: Node) -> bool {
        self.ended.contains(&node)
    }

    /// Answers what was asked, ends faults whose time is over, and starts what may run again.
    ///
    /// # Errors
    /// If a node cannot be started.
    pub fn tend(&mut self, cluster: &mut Cluster) -> Result<(), ServeError> {
        while let Ok(Call { question, answer }) = self.calls.try_recv() {
            let answered = self.answer(&question, cluster);
            // Who asked may have gone away.
            let _ = answer.send(answered);
        }
        let over = self.faults.end_due(Instant::now());
        self.end(&over, cluster);
        for node in &self.paused - &self.faults.paused() {
            cluster.pause(node, false);
            self.paused.remove(&node);
        }
        for node in &self.ended - &self.faults.down() {
            if !cluster.is_running(node) {
                cluster.start(node)?;
                self.ended.remove(&node);
            }
        }
        Ok(())
    }

    /// What the oracles say so far.
    pub fn verdict(&self) -> Verdict {
        let facts = self.judge.report().iter().map(|report| report.facts).sum();
        let violations: Vec<Violation> = self
            .findings
            .iter()
            .map(|it| Violation { oracle: it.oracle.into(), summary: it.summary.clone(), at: it.at as f64 / 1e9 })
            .collect();
        let verdict = match (violations.is_empty(), facts) {
            (false, _) => "fail",
            (true, 0) => "nothing",
            _ => "pass",
        };
        Verdict { verdict: verdict.into(), facts, violations }
    }

    fn answer(&mut self, question: &Question, cluster: &mut Cluster) -> Answer {
        match (question.method.as_str(), question.path.as_str()) {
            ("POST", api::FAULTS) => match serde_json::from_str(&question.body) {
                Ok(wanted) => match self.begin(&wanted, cluster) {
                    Ok(begun) => Answer::good(&begun),
                    Err(problem) => Answer::refused(400, problem),
                },
                Err(error) => Answer::refused(400, format!("this is no fault: {error}")),
            },
            ("DELETE", api::FAULTS) => {
                let ended = self.faults.end_all();
                self.end(&ended, cluster);
                Answer::good(&Healed { ended: ended.into_iter().map(|fault| fault.name).collect() })
            }
            ("GET", api::STATE) => Answer::good(&self.state()),
            ("GET", api::VERDICT) => Answer::good(&self.verdict()),
            (_, api::FAULTS | api::STATE | api::VERDICT) => {
                Answer::refused(405, format!("{} takes no {}", question.path, question.method))
            }
            _ => {
                let known = [api::FAULTS, api::STATE, api::VERDICT].join(", ");
                Answer::refused(404, format!("there is no {}, only {known}", question.path))
            }
        }
    }

    fn begin(&mut self, wanted: &Wanted, cluster: &mut Cluster) -> Result<Begun, String> {
        let until = match &wanted.lasts {
            Some(text) => {
                let lasts = scenario::Duration::parse(text).map_err(|problem| told("for", problem))?;
                Some(Instant::now().checked_add(Duration::from(lasts)).ok_or("for: this is too long")?)
            }
            None => None,
        };
        let nodes = self.select("node", &wanted.node)?;
        let to = wanted.to.as_ref().map(|to| self.select("to", to)).transpose()?;
        let fault_type = FaultType::from(wanted.kind);
        let harm = links::harm(fault_type, wanted.latency.as_deref(), &nodes, to.as_deref())?;
        for node in &nodes {
            let hit = match fault_type {
                FaultType::Crash => cluster.kill(*node),
                FaultType::Shutdown => cluster.stop(*node),
                FaultType::Pause => cluster.pause(*node, true),
                _ => false,
            };
            if hit && fault_type == FaultType::Pause {
                self.paused.insert(*node);
            } else if hit {
                self.ended.insert(*node);
            }
        }
        let names: Vec<String> = nodes.iter().map(Node::to_string).collect();
        let fault = self.faults.name();
        let begun = self.say(EventKind::FaultBegan {
            fault: Name::new(&fault),
            kind: Name::new(fault_type.name()),
            target: Name::new(&names.join(", ")),
        });
        let link = harm.map(|(hit, harm)| LinkFault { fault: begun, hit, harm });
        let harms = link.is_some();
        self.faults.begin(Fault { name: fault.clone(), fault_type, nodes, link, until });
        if harms {
            cluster.harm_links(self.faults.links());
        }
        Ok(Begun { fault, nodes: names })
    }

    /// The nodes that a selector in `field` means now.
    fn select(&self, field: &str, text: &str) -> Result<Vec<Node>, String> {
        let selector = Selector::parse(text).map_err(|problem| told(field, problem))?;
        let nodes_of = |group: &str| nodes_in_group(&self.nodes, group);
        let roles = Roles { state: &self.state, nodes_of: &nodes_of, includes_deleted: false };
        let mut draw = |bound: usize| (RandomState::new().hash_one(0) % bound as u64) as usize;
        let names = selector.resolve(&roles, &mut draw, &[]);
        if names.is_empty() {
            let groups = NODE_GROUPS.into_iter().filter(|group| !nodes_of(group).is_empty());
            let groups = groups.collect::<Vec<_>>().join(" and ");
            return Err(format!("{field}: no node is `{text}` now; name one, such as {}, or {groups}", self.nodes[0]));
        }
        names.iter().map(|name| find(&self.nodes, name).map_err(|error| format!("{field}: {error}"))).collect()
    }

    fn state(&self) -> State {
        let (nodes, partitions) =
            (status::node_states(&self.state, &self.nodes), status::partition_states(&self.state));
        let all_run = nodes.iter().all(|node| node.state == "up");
        let told = |fault: &Fault| Begun {
            fault: fault.name.clone(),
            nodes: fault.nodes.iter().map(Node::to_string).collect(),
        };
        State {
            controller: self.state.controller.map(|(name, _)| name.to_string()),
            healthy: all_run
                && self.faults.links().is_empty()
                && partitions.iter().all(|it| it.isr.len() == it.replicas.len()),
            faults: self.faults.active().iter().map(told).collect(),
            nodes,
            partitions,
        }
    }

    /// Heals the links that these faults harmed, and records that they are over.
    fn end(&self, faults: &[Fault], cluster: &mut Cluster) {
        if faults.iter().any(|fault| fault.link.is_some()) {
            cluster.harm_links(self.faults.links());
        }
        for fault in faults {
            self.say(EventKind::FaultEnded { fault: Name::new(&fault.name) });
        }
    }

    fn say(&self, kind: EventKind) -> EventId {
        self.recorder.record(Name::new("world"), EventId::ROOT, kind)
    }
}

/// What is wrong with a field, and what to write instead.
fn told(field: &str, problem: Problem) -> String {
    let help = problem.help.map(|help| format!("; {help}")).unwrap_or_default();
    format!("{field}: {}{help}", problem.message)
}
