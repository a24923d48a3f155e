//! Stops a run at the moment of an inspection, and takes the stacks of a program or runs a query.
//!
//! Nothing here spawns a task or sets a timer before that moment, since that would change the order of all later tasks.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use harness::conclude::Abort;
use harness::context::RunContext;
use stacks::{Inspected, Inspection, Moment, Process, Subject};
use trace::EventId;

use crate::node::Node;
use crate::{HasPrograms, server};

/// The simulated time in which the inspected programs notice their turn, in nanoseconds.
const NOTICE_NS: u64 = 1_000_000_000;

#[derive(Default)]
pub struct Inspector {
    pub request: OnceCell<Inspection>,
    /// `None` until the moment has come.
    pub result: RefCell<Option<Inspected>>,
}

impl Inspector {
    fn moment(&self) -> Option<Moment> {
        self.request.get().map(|it| it.moment)
    }

    fn has_subject(&self, node: &Node) -> bool {
        let is_named = |name: &String| *name == node.program.service || name == node.name.as_str();
        node.owner.is_none()
            && self.request.get().is_some_and(|it| matches!(&it.subject, Subject::Stacks(name) if is_named(name)))
    }

    /// Whether the node's program must list its stacks before it runs on.
    pub fn is_due(&self, node: &Node) -> bool {
        self.result.borrow().is_some() && self.has_subject(node)
    }
}

/// Waits for the event of an inspection, if it has one.
pub fn watch_events(run: &RunContext) {
    let Some(Moment::Event(event)) = run.programs().inspector.moment() else { return };
    let watched = run.clone();
    run.world.after_each_task(move || {
        let has_come = watched.world.last_event() >= EventId(event);
        if has_come {
            begin(&watched);
        }
        !has_come
    });
}

/// Notes the step with this position.
pub fn on_step(run: &RunContext, position: (usize, u64)) {
    if run.programs().inspector.moment() == Some(Moment::Step(position)) {
        run.programs().inspector.result.replace(Some(Inspected { at: position.1, ..Inspected::default() }));
    }
}

/// Never returns if the end of settle is the moment.
pub async fn on_end(run: &RunContext) {
    if run.programs().inspector.moment() == Some(Moment::End) {
        begin(run);
        std::future::pending().await
    }
}

/// Wakes the inspected programs, or pauses all programs for a query. Then ends the run.
fn begin(run: &RunContext) {
    let (inspector, world) = (&run.programs().inspector, &run.world);
    inspector.result.replace(Some(Inspected { at: world.now_ns(), ..Inspected::default() }));
    let subject = inspector.request.get().expect("the moment is that of a request").subject.clone();
    let is_service = |node: &&Rc<Node>| node.owner.is_none() && world.is_up(node.name);
    for node in run.programs().all_nodes().iter().filter(is_service) {
        match (inspector.has_subject(node), world.is_paused(node.name)) {
            (true, true) => _ = world.resume(node.name, EventId::ROOT),
            (false, false) => _ = world.pause(node.name, EventId::ROOT),
            _ => {}
        }
        node.signalled.notify_waiters();
    }
    let run = run.clone();
    world.spawn(async move {
        match subject {
            Subject::Stacks(_) => run.world.sleep(NOTICE_NS).await,
            Subject::Query { server, query } => {
                let rows = server::query(&run, &server, query).await;
                run.programs().inspector.result.borrow_mut().iter_mut().for_each(|it| it.rows = Some(rows.clone()));
            }
        }
        end(&run);
    });
}

/// Takes the stacks of a node's program, which ends it.
pub fn take_stacks(run: &RunContext, node: &Node, program: tracer::Program) {
    let inspector = &run.programs().inspector;
    let is_at_step = matches!(inspector.moment(), Some(Moment::Step(_)));
    let locations = &node.created_folder().expect("a node that runs a program has its folder").locations;
    let dumps = program.into_stacks(is_at_step).into_iter();
    let processes = dumps.map(|dump| Process::parse(dump.runtime, &locations.restore(&dump.text)));
    inspector
        .result
        .borrow_mut()
        .as_mut()
        .expect("the moment has come")
        .nodes
        .push((node.name.to_string(), processes.collect()));
    if is_at_step {
        end(run);
    }
}

fn end(run: &RunContext) {
    _ = run.state.abort.set(Abort::Error("the run was stopped for an inspection".to_owned()));
}
