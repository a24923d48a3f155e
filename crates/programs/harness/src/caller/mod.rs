//! Runs callers: built-in clients that send HTTP requests, and report each accepted one as a fact.

mod exchange;
mod node;
mod setup;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use callers::{Calls, MAX_OPEN_CALLS, Session};
use harness::component::{Component, FaultPeriod, StartOrder, start_service};
use harness::conclude::{CallerHistory, ComponentRecords};
use harness::context::RunContext;
use harness::judge::Judge;
use host::{BoxFuture, Host};
use plan::Endpoint;
use plan::{Caller, HttpUrl, Plan};
use sorted::Map;
use trace::{EventId, EventKind, Name};

use crate::routes::is_listening;

/// The components of the plan's callers.
pub fn components(plan: &Plan) -> impl Iterator<Item = Rc<dyn Component>> {
    plan.callers.iter().map(|caller| {
        let target = caller.target(plan).expect("the reader has checked the host");
        let history = CallerHistory { name: caller.name.clone(), target: target.clone(), calls: Calls::default() };
        Rc::new(CallerComponent(Rc::new(CallerClient {
            caller: caller.clone(),
            url: caller.parse_url(plan).expect("the reader has checked the URL"),
            target,
            history: history.into(),
            session: RefCell::default(),
            needs_setup: Cell::new(!caller.setup.is_empty()),
            ready_at: Cell::new(None),
            hosts: RefCell::default(),
        }))) as _
    })
}

/// The state that the nodes of one caller share.
struct CallerClient {
    caller: Caller,
    url: HttpUrl,
    target: Endpoint,
    history: RefCell<CallerHistory>,
    session: RefCell<Session>,
    needs_setup: Cell<bool>,
    /// The time at which the target was first seen listening, in nanoseconds.
    ready_at: Cell<Option<u64>>,
    /// The latest process of each node.
    hosts: RefCell<Map<Name, Host>>,
}

impl CallerClient {
    /// Whether the topics exist, and the target has listened at least `delay` ago.
    fn may_begin(&self, run: &RunContext) -> bool {
        let port = self.target.port.filter(|_| self.url.has_port_of(&self.target)).unwrap_or(self.url.port);
        let is_ready = || run.state.topics_ready.get().is_some() && is_listening(run, &self.target, port);
        let now = run.world.now_ns();
        self.ready_at.set(self.ready_at.get().or_else(|| is_ready().then_some(now)));
        self.ready_at.get().is_some_and(|ready_at| now - ready_at >= self.caller.delay.nanos())
    }

    /// Ends the open requests of the host's node without a response, including those of its earlier processes.
    fn abandon(&self, run: &RunContext, host: &Host, reason: http1::ResponseError) {
        let open = self.history.borrow().calls.open_calls(host.name());
        for call in open {
            let ended = host.emit(host.started(), EventKind::CallEnded { call, status: 0, error: Name::new(reason) });
            if let Some(id) = self.history.borrow_mut().calls.finish(call, &Err(reason), false, run.world.now_ns()) {
                host.emit(ended, EventKind::MayHaveDone { what: Name::new(&self.caller.fact), id: id.into() });
            }
        }
    }
}

struct CallerComponent(Rc<CallerClient>);

impl Component for CallerComponent {
    fn add_nodes(&self, run: &RunContext) {
        for (name, instance) in run.plan.first_nodes(&self.0.caller.name).iter().zip(0..) {
            let (task_run, client) = (run.clone(), self.0.clone());
            run.world.add_node(name, move |host| Box::pin(node::run(host, task_run.clone(), client.clone(), instance)));
        }
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Program
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { start_service(run, &self.0.caller.name, cause) })
    }

    fn has_recovered(&self, plan: &Plan, period: FaultPeriod) -> bool {
        self.0.history.borrow().is_settled(plan, period)
    }

    fn needs_more_time(&self, plan: &Plan, period: FaultPeriod) -> bool {
        self.0.history.borrow().needs_more_time(plan, period)
    }

    fn note_recovery(&self, period: FaultPeriod) {
        self.0.history.borrow_mut().note_recovery(period);
    }

    fn is_busy(&self) -> bool {
        self.0.history.borrow().calls.has_open_calls()
    }

    /// Any later response is ignored.
    fn end_settle(&self, run: &RunContext) {
        self.0.hosts.take().values().for_each(|host| self.0.abandon(run, host, "the run ended"));
    }

    fn record(&self, _: &RunContext, records: &mut ComponentRecords) {
        let CallerHistory { name, target, calls } = &mut *self.0.history.borrow_mut();
        records.callers.push(CallerHistory {
            name: name.clone(),
            target: target.clone(),
            calls: std::mem::take(calls),
        });
    }
}
