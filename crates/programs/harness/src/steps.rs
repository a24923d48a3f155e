//! Finds and records the steps of one process.

use bytes::Bytes;
use harness::conclude::is_allowed;
use harness::context::RunContext;
use harness::topology::service_of;
use host::Host;
use plan::{AtStep, FaultType, Program};
use processes::frames::FrameBuffer;
use processes::{Connections, Failure, Peer};
use sorted::Map;
use steps::{ErrorSeries, Item, LoggedStep, Refusal, Role, Step, StepName, StepReader, Stream, protocols, without_ids};
use trace::{Name, Protocol};
use tracer::ConnectionId;

use crate::HasPrograms;
use crate::node::Node;
use crate::protocol_errors::ProtocolCheck;

/// The steps that one write, arrival, output or sync completes. No fault can come between them.
#[derive(Default)]
pub struct Found {
    steps: Vec<Step>,
    /// The connection, and the node at its other end.
    pub connection: Option<(ConnectionId, Name)>,
    is_received: bool,
}

struct ConnectionSteps {
    peer: Name,
    reader: Box<dyn StepReader>,
    /// The written bytes of a connection to a broker, until they are a whole frame.
    frames: Option<FrameBuffer>,
    /// Whether a step of the latest write can be refused.
    is_refusable: bool,
    /// The start of a request that the server gets only when it is complete, so that a fault can still refuse it.
    withheld: Vec<u8>,
    /// The request that a server has got a substitute for, until its response is complete.
    refusal: Option<Refusal>,
}

/// The readers of one process's connections. A server and its clients have no steps.
pub struct ProcessSteps<'a> {
    host: &'a Host,
    run: &'a RunContext,
    node: &'a Node,
    readers: Map<ConnectionId, ConnectionSteps>,
    errors: ErrorSeries,
    protocol: ProtocolCheck,
}

impl<'a> ProcessSteps<'a> {
    pub fn new(host: &'a Host, run: &'a RunContext, node: &'a Node) -> ProcessSteps<'a> {
        ProcessSteps {
            host,
            run,
            node,
            readers: Map::new(),
            errors: ErrorSeries::default(),
            protocol: ProtocolCheck::default(),
        }
    }

    fn connection(&mut self, id: ConnectionId, connections: &Connections) -> Option<&mut ConnectionSteps> {
        if !self.readers.contains_key(&id) && self.node.owner.is_none() {
            let Peer { node: peer, listener, framing, is_accepted } = connections.peer(id)?;
            let plan = &self.run.plan;
            let name = if plan.group(peer.as_str()).is_some() { peer.as_str() } else { service_of(peer) };
            let (reader, frames) = match listener.and_then(|index| self.run.listeners[index].steps.as_ref()) {
                Some(new) => (new(name), (framing.protocol != Protocol::Tcp).then(|| FrameBuffer::new(framing))),
                None => (protocols::reader(plan, name, is_accepted), None),
            };
            if let Some(client) = reader.client() {
                self.run.state.steps.log.borrow_mut().add_client(self.node.name, self.host.started(), client);
            }
            let steps =
                ConnectionSteps { peer, reader, frames, is_refusable: false, withheld: Vec::new(), refusal: None };
            self.readers.insert(id, steps);
        }
        self.readers.get_mut(&id)
    }

    pub fn in_write(&mut self, id: ConnectionId, bytes: &[u8], connections: &Connections) -> Found {
        self.note_traffic(id, connections);
        let Some(ConnectionSteps { peer, reader, frames, is_refusable, .. }) = self.connection(id, connections) else {
            return Found::default();
        };
        let steps: Vec<Step> = match frames {
            Some(frames) => {
                frames.push(bytes);
                std::iter::from_fn(|| frames.next_frame().ok()?).flat_map(|frame| reader.on_sent(&frame)).collect()
            }
            None => reader.on_sent(&Bytes::copy_from_slice(bytes)),
        };
        *is_refusable = steps.iter().any(|step| step.is_refusable);
        let connection = Some((id, *peer));
        self.without_secrets(Found { steps, connection, is_received: false })
    }

    /// Lets the fault `error-response` act on the write that [`ProcessSteps::in_write`] has just read. Returns the bytes that replace it.
    pub fn intercept_write(&mut self, id: ConnectionId, bytes: &[u8]) -> Option<Vec<u8>> {
        let RunContext { plan, state, .. } = self.run;
        let connection = self.readers.get_mut(&id)?;
        let may_refuse = (!state.request_faults.is_empty() || state.steps.triggers.is_waiting())
            && plan.faults.iter().any(|fault| fault.kind.fault_type() == FaultType::ErrorResponse)
            && plan.server(connection.peer.as_str()).is_some();
        if !may_refuse && connection.withheld.is_empty() {
            return None;
        }
        let mut unsent = std::mem::take(&mut connection.withheld);
        unsent.extend_from_slice(bytes);
        if may_refuse {
            connection.withheld = unsent.split_off(unsent.len().saturating_sub(connection.reader.unfinished_bytes()));
        }
        if !connection.is_refusable || connection.refusal.is_some() {
            return Some(unsent);
        }
        let refusals = connection.reader.refusals(&unsent);
        let codes: Vec<u16> = refusals.iter().map(|refusal| refusal.code).collect();
        let code = state.request_faults.refuse((self.host.name(), connection.peer), "statement", &codes);
        connection.refusal = refusals.into_iter().find(|refusal| Some(refusal.code) == code);
        Some(connection.refusal.as_ref().map_or(unsent, |refusal| refusal.request.clone()))
    }

    /// Holds back the response to a replaced write until it is complete, and then puts the temporary error into it.
    pub fn intercept_arrival(&mut self, id: ConnectionId, bytes: &mut Vec<u8>) {
        let Some(ConnectionSteps { refusal: pending, .. }) = self.readers.get_mut(&id) else { return };
        let Some(refusal) = pending else { return };
        match refusal.on_arrival(bytes) {
            Some(response) => (*bytes, *pending) = (response, None),
            None => bytes.clear(),
        }
    }

    /// Notes the peer of a connection that carries bytes after the warm-up, so that a table can say if it has no row for it.
    fn note_traffic(&mut self, id: ConnectionId, connections: &Connections) {
        let RunContext { world, plan, state, .. } = self.run;
        let is_observed = world.now_ns() >= plan.phases.chaos_starts().nanos() && !state.services_stopped.get();
        let service = &self.node.program.service;
        if is_observed && let Some(connection) = self.connection(id, connections) {
            state.steps.peers.borrow_mut().insert((Name::new(service), connection.peer));
        }
    }

    pub fn in_arrival(&mut self, id: ConnectionId, bytes: &[u8], connections: &Connections) -> Found {
        self.note_traffic(id, connections);
        let Some(ConnectionSteps { peer, reader, .. }) = self.connection(id, connections) else {
            return Found::default();
        };
        let steps = reader.on_received(&Bytes::copy_from_slice(bytes));
        let connection = Some((id, *peer));
        self.without_secrets(Found { steps, connection, is_received: true })
    }

    /// Hides the secrets in the names of the steps, which plans, tables and the names of folders store.
    fn without_secrets(&self, mut found: Found) -> Found {
        let masker = self.run.programs().masker();
        for step in &mut found.steps {
            if let Some(hidden) = masker.hide_in_name(step.name.as_str()) {
                step.name = StepName::parse(&hidden);
            }
        }
        found
    }

    pub fn in_lines(&self, lines: &[String]) -> Found {
        let step = |(fact, id): (Name, &str)| Step {
            items: vec![Item {
                content: id.to_owned().into(),
                stream: Stream::Connection(0),
                index: 0,
                body_hash: None,
            }],
            ..Step::new(StepName::of_fact(fact.as_str()), Role::Fact)
        };
        Found {
            steps: lines.iter().flat_map(|line| self.node.facts.find(line)).map(step).collect(),
            ..Found::default()
        }
    }

    pub fn in_sync(&self, file: &str) -> Found {
        let step = Step::new(StepName::of_sync(&without_ids(file)), Role::Sync);
        self.without_secrets(Found { steps: vec![step], ..Found::default() })
    }

    pub fn on_closed(&mut self, id: ConnectionId) {
        if self.readers.remove(&id).is_some() && !self.run.plan.expect.flows.is_empty() {
            self.run.state.steps.log.borrow_mut().add_close(self.host.started(), id.0);
        }
    }

    /// Returns the faults that fire before or after these steps, each with its index.
    pub fn due_faults(&self, found: &Found, is_before: bool) -> Vec<(usize, AtStep)> {
        let triggers = &self.run.state.steps.triggers;
        triggers.count(&self.node.program.service, &found.steps, is_before, self.run.world.now_ns())
    }

    /// Ends the run at a request loop that no fault explains, since each of its seconds costs several of CPU time.
    fn check_for_loop(&mut self, step: &Step, now_ns: u64) {
        let RunContext { world, plan, state, .. } = self.run;
        if state.has_active_fault.get() {
            self.errors = ErrorSeries::default();
        } else if let Some((count, seconds)) = self.errors.add(step, now_ns)
            && !is_allowed(plan, &format!("{}/{}", Program::REQUEST_LOOP, self.node.program.service))
        {
            let failure = Failure::request_loop(self.node.name.as_str(), step, count, seconds);
            self.node.fail(self.run, world.last_event(), failure);
        }
    }

    /// Ends the process after this turn, and starts it again as if it had exited.
    fn restart(&self) {
        let (run, host) = (self.run.clone(), self.host.clone());
        let cause = run.world.last_event();
        self.run.world.spawn(async move {
            if run.world.is_up(host.name()) {
                run.world.kill(host.name(), cause);
                run.state.report_failure(&host);
            }
        });
    }

    /// Records steps that have taken effect.
    pub fn record(&mut self, Found { steps, connection, is_received }: Found) {
        let RunContext { world, plan, state, .. } = self.run;
        let (all, at) = (&state.steps, world.now_ns());
        let in_chaos = at.checked_sub(plan.phases.chaos_starts().nanos()).filter(|_| !state.services_stopped.get());
        let timeout_ms = connection.and_then(|(id, _)| self.readers.get(&id)).map_or(0, |it| it.reader.timeout_ms());
        for step in steps {
            self.check_for_loop(&step, at);
            if step.role == Role::Error
                && self.node.program.restart_after_error.as_deref() == Some(step.name.request_text())
            {
                self.restart();
            }
            if matches!(step.role, Role::Input | Role::Write | Role::Fact) {
                all.last_work.set(at);
            }
            // A delivery may count towards a limit, such as that of a quorum queue. A fetch from an offset does not.
            if step.role == Role::Input && !step.items.iter().any(|item| matches!(item.stream, Stream::Process(_))) {
                self.node.exits_without_input.set(0);
                self.node.crashes_in_fault.set(0);
            }
            if let Some(time) = in_chaos {
                let occurrence = (time, connection.map(|(_, peer)| peer));
                all.counts.borrow_mut().add(&self.node.program.service, &step, is_received, timeout_ms, occurrence);
            }
            self.protocol.on_step(self.run, self.node, &step);
            if plan.keeps_contents() {
                let (event, node, process) = (world.last_event(), self.node.name, self.host.started());
                let connection = connection.map(|(id, peer)| (id.0, peer));
                crate::inspection::on_step(self.run, (all.log.borrow().steps.len(), at));
                all.log.borrow_mut().add(LoggedStep { step, at, event, node, process, connection, is_received });
            }
        }
    }
}
