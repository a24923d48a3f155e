//! Runs callers: built-in clients that send HTTP requests, and report each accepted one as a fact.

mod exchange;
mod node;
mod recovery;
mod setup;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

pub use callers::CallerRecord;
pub(crate) use callers::CallerResult;
use callers::{Calls, Session};
use host::{BoxFuture, Host};
use plan::program::Endpoint;
use plan::{Caller, HttpUrl, Plan};
use sorted::Map;
use trace::{EventId, EventKind, Name};

use crate::component::{Component, StartOrder, start_service};
use crate::judge::Judge;
use crate::phases::RunData;
use crate::program::is_listening;
use crate::run_state::RunContext;
use crate::warnings::Warning;

/// The number of unfinished requests at which a node leaves out further ones.
const MAX_OPEN_CALLS: usize = 256;

/// The components of the plan's callers.
pub fn components(plan: &Plan) -> impl Iterator<Item = Rc<dyn Component>> {
    plan.callers.iter().map(|caller| {
        let url = caller.parse_url(plan).expect("the reader has checked the URL");
        let target = caller.target(plan).expect("the reader has checked the host");
        let (calls, ready_at, hosts, session) = Default::default();
        let needs_setup = Cell::new(!caller.setup.is_empty());
        Rc::new(CallerComponent(Rc::new(CallerClient {
            caller: caller.clone(),
            url,
            target,
            calls,
            ready_at,
            hosts,
            session,
            needs_setup,
        }))) as _
    })
}

/// The state of a run's callers.
#[derive(Default)]
pub(crate) struct Callers(RefCell<Vec<Rc<CallerClient>>>);

impl Callers {
    /// Ends the requests that are open at the end of settle, and ignores any later response to them.
    pub fn stop(&self, run: &RunContext) {
        for client in self.0.borrow().iter() {
            for host in client.hosts.take().values() {
                client.abandon(run, host, "the run ended");
            }
        }
    }

    pub fn have_open_calls(&self) -> bool {
        self.0.borrow().iter().any(|client| client.calls.borrow().has_open_calls())
    }

    pub fn results(&self) -> BTreeMap<String, CallerResult> {
        self.0.borrow().iter().map(|client| (client.caller.name.clone(), client.calls.borrow().result())).collect()
    }
}

/// The state that the nodes of one caller share.
struct CallerClient {
    caller: Caller,
    url: HttpUrl,
    target: Endpoint,
    calls: RefCell<Calls>,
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
        let open = self.calls.borrow().open_calls(host.name());
        for call in open {
            let ended = host.emit(host.started(), EventKind::CallEnded { call, status: 0, error: Name::new(reason) });
            if let Some(id) = self.calls.borrow_mut().finish(call, &Err(reason), false, run.world.now_ns()) {
                host.emit(ended, EventKind::MayHaveDone { what: Name::new(&self.caller.fact), id: id.into() });
            }
        }
    }
}

struct CallerComponent(Rc<CallerClient>);

impl Component for CallerComponent {
    fn add_nodes(&self, run: &RunContext) {
        run.state.callers.0.borrow_mut().push(self.0.clone());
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

    fn warnings(&self, _: &Plan, run_data: &RunData) -> Vec<Warning> {
        let name = &self.0.caller.name;
        let skipped = run_data.callers[name].record.skipped;
        let message = format!(
            "{name} left out {skipped} requests, because a node had {MAX_OPEN_CALLS} unfinished ones. \
             Lower its `rate`, `timeout` or `retries`, or raise its `count`."
        );
        (skipped > 0).then(|| Warning::new("skipped-requests", name, message)).into_iter().collect()
    }
}
