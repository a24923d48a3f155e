//! Makes a component of each program and each stub.

use std::rc::Rc;

use harness::component::{Component, ServiceIndex, StartOrder, start_service};
use harness::context::RunContext;
use harness::judge::Judge;
use harness::topology::nodes_of;
use host::BoxFuture;
use judge::Context;
use plan::{Plan, Program};
use trace::EventId;

use super::all_programs::AllPrograms;
use super::node::Node;
use super::stub::StubComponent;
use super::{caller, listeners, process};
use crate::HasPrograms;

/// The components of the plan's programs, stubs, servers and callers, in that order.
pub fn components(plan: &Plan) -> impl Iterator<Item = Rc<dyn Component>> {
    let programs = plan.programs().map(|program| {
        let index = ServiceIndex::all(plan).find(|index| index.name(plan) == program.service);
        Rc::new(ProgramService { index, program: program.clone() }) as _
    });
    let servers = (!plan.servers.is_empty()).then(|| Rc::new(super::server::AllServers) as _);
    programs
        .chain(plan.stubs.iter().map(|stub| Rc::new(StubComponent(Rc::new(stub.clone()))) as _))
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

impl Component for ProgramService {
    fn extend_context(&self, run: &RunContext, context: &mut Context) {
        context.programs.extend(nodes_of(&run.plan, &self.program.service));
    }

    fn add_nodes(&self, run: &RunContext) {
        let is_producer = matches!(self.index, Some(ServiceIndex::Producer(_)));
        let container = run.programs().containers.borrow().get(&self.program.service).cloned();
        for (instance, name) in nodes_of(&run.plan, &self.program.service).into_iter().enumerate() {
            let node = Rc::new(Node::new(name, instance, &self.program, is_producer).with_container(container.clone()));
            run.programs().nodes.borrow_mut().insert(name, node.clone());
            let task_run = run.clone();
            run.world.add_node(name, move |host| Box::pin(process::run_process(host, task_run.clone(), node.clone())));
        }
    }

    fn start_order(&self) -> StartOrder {
        self.index.map_or(StartOrder::Program, StartOrder::Service)
    }

    fn start<'a>(&'a self, run: &'a RunContext, _: &'a Judge, cause: EventId) -> BoxFuture<'a, ()> {
        if self.program.port.is_some() || run.plan.programs().any(|it| it.depends_on.contains(&self.program.service)) {
            run.world.spawn(listeners::watch_start(run.clone(), self.program.service.clone()));
        }
        Box::pin(async move { start_service(run, &self.program.service, cause) })
    }
}
