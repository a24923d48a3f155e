//! Names the callers, services and servers of a run in its title.

use plan::{Plan, Server};
use state::{LISTED_WHEN_TRUNCATED, MAX_LISTED};

/// The end of the title, such as `; browser calls api; service api (2 nodes); server db (postgres)`. Empty without them.
pub(crate) fn application(plan: &Plan) -> String {
    let callers = plan.callers.iter().filter_map(|it| Some(format!("{} calls {}", it.name, it.target(plan)?.name)));
    let services = plan.services.iter().map(|service| match service.count {
        1 => service.name.clone(),
        count => format!("{} ({count} nodes)", service.name),
    });
    let server = |server: &Server| match server.preset {
        Some(preset) => format!("{} ({preset})", server.name),
        None => server.name.clone(),
    };
    list(["", ""], callers.collect())
        + &list(["service ", "services "], services.collect())
        + &list(["server ", "servers "], plan.servers.iter().map(server).collect())
}

/// `labels` are the singular and the plural.
fn list(labels: [&str; 2], mut items: Vec<String>) -> String {
    if items.len() > MAX_LISTED {
        let rest = items.split_off(LISTED_WHEN_TRUNCATED).len();
        items.push(format!("{rest} more"));
    }
    match items.len() {
        0 => String::new(),
        count => format!("; {}{}", labels[usize::from(count > 1)], items.join(", ")),
    }
}
