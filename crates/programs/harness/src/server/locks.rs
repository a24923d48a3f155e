//! Carries out the fault `lock-tables`: a real session holds the locks, so the server's own timeouts end the statements that wait.

use std::rc::Rc;
use std::time::Duration;

use harness::context::{AdminTask, RunContext};
use servers::Client as _;
use trace::Name;

/// The interval at which the session looks whether its fault has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Locks all tables of a server until the task expires. If that fails, the task has the reason.
pub fn lock_tables(run: &RunContext, name: Name, task: Rc<AdminTask>) {
    let node = super::nodes(run).into_iter().find(|node| node.node.name == name && run.world.is_up(name));
    let Some(node) = node else {
        task.last_error.replace(Some(format!("{name} is no running server")));
        return;
    };
    let client = node.client(run);
    client.host.clone().spawn("locks", async move {
        let Some(session) = client.server.preset.as_ref().and_then(|preset| preset.lock_tables(&client)) else {
            task.last_error.replace(Some(format!("{name} is neither PostgreSQL nor MySQL")));
            return;
        };
        let expiry = async {
            while !task.expired.get() {
                client.sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            () = expiry => {}
            result = session => { task.last_error.replace(result.err().map(|problem| problem.to_string())); }
        }
    });
}
