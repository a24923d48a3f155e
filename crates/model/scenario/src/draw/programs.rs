//! Aims some of the faults that `[chaos]` draws at programs and stubs.

use plan::random::Stream;
use plan::{Chaos, Duration, Fault, FaultKind, Plan, Selector, Trigger};

/// The largest jump of a program's clock. Runtimes wait for deadlines of the wall clock, so a correct program may stand
/// still for as long as the clock has jumped back.
pub(crate) const MAX_JUMP: Duration = Duration::from_secs(5);

/// Gives one drawn fault in three a program or a stub as its target, if its kind can act on one. Returns `None` for a
/// fault that cannot act on its target. A plan without programs keeps all faults as they are.
pub(crate) fn aim(chaos: &Chaos, plan: &Plan, mut fault: Fault) -> Option<Fault> {
    if plan.lasting_programs().is_empty() {
        return Some(fault);
    }
    if crate::names::program_faults::check(&fault.kind, plan, &|name| plan.stub(name).is_some()).is_err() {
        return None;
    }
    let mut stream = Stream::new(plan.seed, &format!("chaos/program/{}", fault.id));
    let is_aimed = match fault.kind {
        FaultKind::KillClient { .. } => !stream.one_in(3),
        // A fault that waits for a state of the cluster keeps the target that this state concerns.
        _ => stream.one_in(3) && matches!(fault.trigger, Trigger::At(_)),
    };
    if is_aimed && let Some(kind) = retarget(plan, fault.kind.clone(), &mut stream) {
        let is_kill = matches!(kind, FaultKind::KillClient { .. });
        (fault.kind, fault.max_down) = (kind, chaos.max_down.get("clients").copied().filter(|_| is_kill));
    }
    Some(fault)
}

fn retarget(plan: &Plan, mut kind: FaultKind, stream: &mut Stream) -> Option<FaultKind> {
    let nodes = plan.first_nodes(&stream.pick(&plan.lasting_programs()).service);
    let program = Selector::Node(stream.pick(&nodes).clone());
    let has_stub = !plan.stubs.is_empty() && stream.one_in(2);
    let stub = has_stub.then(|| Selector::Group(stream.pick(&plan.stubs).name.clone()));
    match &mut kind {
        FaultKind::Crash { down, .. } if stub.is_none() => kind = FaultKind::KillClient { node: program, down: *down },
        FaultKind::KillClient { node, .. } => *node = program,
        FaultKind::Crash { node, .. } | FaultKind::Shutdown { node, .. } | FaultKind::Pause { node, .. } => {
            *node = stub.unwrap_or(program);
        }
        FaultKind::Isolate { node, except, .. } => (*node, *except) = (stub.unwrap_or(program), None),
        FaultKind::Clock { node, jump, .. } => (*node, *jump) = (program, MAX_JUMP.min(*jump)),
        FaultKind::Partition { from, to, .. }
        | FaultKind::Flap { from, to, .. }
        | FaultKind::SlowLink { from, to, .. }
        | FaultKind::LossyLink { from, to, .. }
        | FaultKind::ResetConnections { from, to } => {
            let brokers = || if stream.one_in(2) { stream.broker(plan) } else { Selector::Group("brokers".into()) };
            (*from, *to) = (program, stub.unwrap_or_else(brokers));
        }
        _ => return None,
    }
    Some(kind)
}
