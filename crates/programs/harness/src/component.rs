//! Makes a component of each program and each stub.

use crate::HasPrograms;
use std::rc::Rc;

use host::BoxFuture;
use oracle::Context;
use plan::{Plan, Program, Stub};
use trace::{EventId, Name};

use super::all_programs::AllPrograms;
use super::node::Node;
use super::{caller, listeners, process, stub};
use harness::component::{Component, ServiceIndex, StartOrder, start_service};
use harness::context::Listener;
use harness::context::RunContext;
use harness::judge::Judge;

/// The components of the plan's programs, stubs, servers and callers, in that order.
pub fn components(plan: &Plan) -> impl Iterator<Item = Rc<dyn Component>> {
    let programs = plan.programs.iter().map(|program| {
        let index = ServiceIndex::all(plan).find(|index| index.name(plan) == program.service);
        Rc::new(ProgramService { index, program: program.clone() }) as _
    });
    let servers = (!plan.servers.is_empty()).then(|| Rc::new(super::server::AllServers) as _);
    programs
        .chain(plan.stubs.iter().map(stub_component))
        .chain(servers)
        .chain(caller::components(plan))
        .chain([Rc::new(AllPrograms) as _])
}

/// A service whose nodes run the user's program.
struct ProgramService {
    /// `None` for a `[[service]]`.
    index: Option<ServiceIndex>,
    program: Program,
}

impl ProgramService {
    fn nodes(&self, plan: &Plan) -> Vec<Name> {
        plan.group(&self.program.service).unwrap_or_default().iter().map(|node| Name::new(node)).collect()
    }
}

impl Component for ProgramService {
    fn extend_context(&self, run: &RunContext, context: &mut Context) {
        context.programs.extend(self.nodes(&run.plan));
    }

    fn add_nodes(&self, run: &RunContext) {
        let is_producer = matches!(self.index, Some(ServiceIndex::Producer(_)));
        let container = run.state.programs().containers.borrow().get(&self.program.service).cloned();
        for (instance, name) in self.nodes(&run.plan).into_iter().enumerate() {
            let node = Rc::new(Node::new(name, instance, &self.program, is_producer).with_container(container.clone()));
            run.state.programs().nodes.borrow_mut().insert(name, node.clone());
            let task_run = run.clone();
            run.world.add_node(name, move |host| Box::pin(process::run_process(host, task_run.clone(), node.clone())));
        }
    }

    fn start_order(&self) -> StartOrder {
        self.index.map_or(StartOrder::Program, StartOrder::Service)
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        if self.program.port.is_some()
            || run.plan.programs.iter().any(|it| it.depends_on.contains(&self.program.service))
        {
            run.world.spawn(listeners::watch_start(run.clone(), self.program.service.clone()));
        }
        Box::pin(async move { start_service(run, &self.program.service, cause) })
    }
}

fn stub_component(stub: &Stub) -> Rc<dyn Component> {
    stub::smtp::component(stub).unwrap_or_else(|| Rc::new(HttpStub(Rc::new(stub.clone()))))
}

/// One node that responds to HTTP requests as its routes say.
struct HttpStub(Rc<Stub>);

impl Component for HttpStub {
    fn listeners(&self, _: &Plan) -> Vec<Listener> {
        vec![Listener {
            nodes: vec![Name::new(&self.0.name)],
            port: self.0.port,
            framing: stub::framing(),
            is_balanced: false,
            observer: None,
            steps: None,
            required_address: None,
        }]
    }

    fn add_nodes(&self, run: &RunContext) {
        let (state, stub) = (run.state.clone(), self.0.clone());
        run.world.add_node(self.0.name.as_str(), move |host| Box::pin(stub::serve(host, stub.clone(), state.clone())));
    }

    fn start_order(&self) -> StartOrder {
        StartOrder::Stub
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        Box::pin(async move { _ = run.world.start(self.0.name.as_str(), cause) })
    }
}
