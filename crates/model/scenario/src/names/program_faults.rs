//! Decides which faults can act on programs and stubs.

use plan::{FaultGroup, FaultKind, Plan, Problem, Selector};

/// Checks that the fault can act on each program and stub that it names.
pub(crate) fn check(kind: &FaultKind, plan: &Plan, is_stub: &dyn Fn(&str) -> bool) -> Result<(), Problem> {
    let (targets, other_side) = kind.selectors();
    let refuse = |role: &str, name: &str, help: &str| {
        Err(Problem::with_help(format!("`{}` cannot act on the {role} `{name}`", kind.name()), help))
    };
    let is_program = |name: &str| plan.program(name).is_some();
    if let Some((name, help)) = find_named(targets, &is_program).zip(refusal_for_program(kind)) {
        return refuse("program", &name, help);
    }
    let held = other_side.filter(|_| matches!(kind, FaultKind::Hold { .. }));
    let stub = find_named(targets, is_stub).or_else(|| find_named(held?, is_stub));
    stub.zip(refusal_for_stub(kind)).map_or(Ok(()), |(name, help)| refuse("stub", &name, help))
}

/// Checks that the fault can act on each server that it names.
pub(crate) fn check_servers(kind: &FaultKind, is_server: &dyn Fn(&str) -> bool) -> Result<(), Problem> {
    let help = match kind {
        FaultKind::NewAddress { .. } => Some("a server keeps its address: write `crash`"),
        FaultKind::BitRot { .. } | FaultKind::LogDirError { .. } => refusal_for_program(kind),
        _ => None,
    };
    find_named(kind.selectors().0, is_server).zip(help).map_or(Ok(()), |(name, help)| {
        Err(Problem::with_help(format!("`{}` cannot act on the server `{name}`", kind.name()), help))
    })
}

/// The first client or stub that the selector names, as a whole or by one of its nodes, and that `is_wanted`.
pub(crate) fn find_named(selector: &Selector, is_wanted: &dyn Fn(&str) -> bool) -> Option<String> {
    let mut found = None;
    selector.walk(&mut |part| {
        let name = match part {
            Selector::Node(node) => node.rsplit_once('-').map(|(service, _)| service),
            Selector::Group(name) => Some(name.as_str()),
            _ => None,
        };
        found = found.take().or(name.filter(|name| is_wanted(name)).map(str::to_owned));
    });
    found
}

fn refusal_for_program(kind: &FaultKind) -> Option<&'static str> {
    match kind {
        FaultKind::SlowConsumer { .. } => {
            Some("a program decides how long it works: write `pause`, or `slow-link` to the brokers or to a stub")
        }
        FaultKind::RepeatInput { .. } => Some("name the caller or the built-in producer that sends its inputs"),
        FaultKind::NewAddress { .. } => Some("only a broker has an address that others know: write `kill-client`"),
        FaultKind::BitRot { .. } => Some("`bit-rot` damages a partition's log: name a broker, or write `power-loss`"),
        FaultKind::LogDirError { .. } => Some("only a broker has `log.dirs`: write `disk-error`"),
        _ => None,
    }
}

fn refusal_for_stub(kind: &FaultKind) -> Option<&'static str> {
    match kind {
        FaultKind::Hold { .. } => Some("`hold` delays the frames of a broker's protocol: write `slow-link` or `pause`"),
        FaultKind::NewAddress { .. } => Some("a stub keeps its address: write `crash`"),
        FaultKind::Clock { .. } => Some("a stub's responses do not depend on the time: name a program or a broker"),
        _ if kind.fault_type().group() == FaultGroup::Disk => Some("a stub has no disk: write `crash` or `pause`"),
        _ => None,
    }
}
