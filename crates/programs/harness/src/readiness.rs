//! Delays the first start of a program until those in its `depends_on` are ready, and runs their health checks.

use std::rc::Rc;
use std::time::Duration;

use harness::context::RunContext;
use host::Host;
use processes::Failure;
use trace::EventId;

use super::exec::Exec;
use super::node::Node;
use crate::HasPrograms;

/// The time before each health check.
const HEALTH_INTERVAL: Duration = Duration::from_millis(500);
/// Docker's default for the timeout of a health check.
const HEALTH_TIMEOUT: Duration = Duration::from_secs(30);

/// Whether each program or server that the node depends on has been ready on one of its nodes.
pub fn may_start(run: &RunContext, node: &Node) -> bool {
    node.program.depends_on.iter().all(|name| is_ready(run, name))
}

fn is_ready(run: &RunContext, service: &str) -> bool {
    run.programs().all_nodes().iter().any(|node| node.program.service == service && node.has_been_ready.get())
}

/// Repeats the node's `health` beside its current process until it succeeds, and then calls `on_healthy`.
pub fn spawn_health_checks(host: &Host, run: &RunContext, node: &Rc<Node>, on_healthy: impl FnOnce(&Host) + 'static) {
    let command = Vec::from_iter(node.program.health.iter().map(|word| node.expand(&run.plan, word)));
    let exec = Exec::new(host.clone(), run.clone(), node.clone()).for_health_checks();
    let (task_host, node) = (host.clone(), node.clone());
    host.spawn("health", async move {
        loop {
            task_host.sleep(HEALTH_INTERVAL).await;
            let check = exec.execute(command[0].clone(), command.clone(), &[]);
            node.health_error.replace(match task_host.timeout(HEALTH_TIMEOUT, check).await {
                Ok(Ok(_)) => return on_healthy(&task_host),
                Ok(Err(error)) => error.in_one_line(),
                Err(_) => format!("the command did not end within {} s", HEALTH_TIMEOUT.as_secs()),
            });
        }
    });
}

/// Fails the run if a program has started, and has not been ready on any node.
pub fn check(run: &RunContext, service: &str, cause: EventId) {
    let nodes = run.programs().all_nodes();
    if let Some(node) =
        nodes.iter().find(|node| node.program.service == service && node.has_run() && !is_ready(run, service))
    {
        let check = (!node.program.is_job).then(|| node.health_error.take());
        let seconds = run.world.now_ns() / 1_000_000_000;
        let failure = Failure::never_ready(node.name.as_str(), seconds, check.as_deref(), &run.programs().log.borrow());
        node.fail(run, cause, failure);
    }
}
