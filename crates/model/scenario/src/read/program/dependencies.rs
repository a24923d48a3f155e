//! Checks the order in which programs and servers first start.

use std::collections::BTreeSet;

use plan::{Problem, Program, Server};

use crate::read::reader::Reader;

/// Checks `depends_on` and `health`, after all programs and servers have been read.
pub(crate) fn check(reader: &mut Reader, servers: &[Server]) {
    let all: Vec<&Program> = reader.plan.programs().chain(servers.iter().map(|server| &server.program)).collect();
    let find = |name: &str| all.iter().copied().find(|program| program.service == name);
    let is_server = |name: &str| servers.iter().any(|server| server.name == name);
    for Program { service, depends_on, health, is_job, .. } in &all {
        let (mut reached, mut open) = (BTreeSet::new(), Vec::from_iter(depends_on));
        while let Some(name) = open.pop() {
            open.extend(find(name).filter(|_| reached.insert(name)).iter().flat_map(|program| &program.depends_on));
        }
        let [order_span, health_span] = reader.start_keys[service];
        let mut error =
            |span, message: String, help: &str| reader.report.error(span, Problem::with_help(message, help));
        if let Some(name) = depends_on.iter().find(|name| find(name).is_none()) {
            error(
                order_span,
                format!("`{name}` is no program or server"),
                "name one; the cluster and the stubs always start before the programs",
            );
        } else if let Some(name) = depends_on.iter().find(|name| is_server(service) && !is_server(name)) {
            error(
                order_span,
                format!("a server cannot wait for the program `{name}`"),
                "servers start first; make this one a [[service]]",
            );
        } else if reached.contains(service) {
            error(
                order_span,
                format!("`{service}` would wait for itself"),
                "remove a name of this cycle from `depends_on`",
            );
        }
        if !health.is_empty()
            && !is_server(service)
            && (*is_job || !all.iter().any(|it| it.depends_on.contains(service)))
        {
            error(
                health_span,
                format!("nothing waits for the `health` of `{service}`"),
                "remove it, or name the program in `depends_on` of another; a job is ready when it has finished",
            );
        }
    }
}
