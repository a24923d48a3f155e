//! Draws the faults that are the same for every kind of broker, on targets that the broker's generator chooses.

use plan::events::{Cause, Role};
use plan::random::Stream;
use plan::{Bandwidth, Chaos, Direction, Duration, Fault, FaultKind, FaultType, Plan, Ratio, Selector, Trigger};

/// Draws the faults of one plan for one kind of broker.
pub(crate) trait Generator {
    /// Starts the next fault on the stream of [`fault_stream`].
    fn begin(&mut self, id: &str);
    /// The random stream of the current fault.
    fn stream(&mut self) -> &mut Stream;
    /// Draws a trigger condition, or `None` for a fault at a fixed time.
    fn conditional_trigger(&mut self, plan: &Plan) -> Option<Trigger>;
    /// Draws a fault of this kind. Returns `None` if the cluster has no target for it.
    fn fault(&mut self, plan: &Plan, kind: &str, trigger: Trigger) -> Option<Fault>;
    /// Draws a node of the cluster, by name or by its role when the fault fires.
    fn machine(&mut self, plan: &Plan) -> Selector;
    /// Draws the two sides of a link.
    fn link_sides(&mut self, plan: &Plan) -> (Selector, Selector);
    /// Draws the other side of a link fault: all or one of the nodes that a node with this role talks to.
    fn peers(&self, plan: &Plan, role: Role, stream: &mut Stream) -> Selector;
    /// Whether a run can have nodes with this role.
    fn has_role(&self, _role: Role) -> bool {
        true
    }
    /// Gives some drawn faults a program or a stub as their target. Returns `None` for a fault that cannot act on its target.
    fn aim_at_programs(&self, chaos: &Chaos, plan: &Plan, fault: Fault) -> Option<Fault> {
        crate::draw::programs::aim(chaos, plan, fault)
    }
    /// Whether a node with this role keeps data on its disk.
    fn has_disk(&self, role: Role) -> bool {
        !matches!(role, Role::Client | Role::Program)
    }
    /// The APIs that the plan's cluster and clients use, for `holds = "all"`.
    fn used_apis(&self, _plan: &Plan, _stream: &mut Stream) -> Vec<UsedApi> {
        Vec::new()
    }
    /// The timeouts of the plan's cluster and clients, in any order.
    fn timeouts(&self, _plan: &Plan) -> Vec<Duration> {
        Vec::new()
    }
    /// The time after which the cluster notices the loss of this node.
    fn failover_time(&self, plan: &Plan, _node: &Selector) -> Duration {
        self.timeouts(plan).into_iter().min().unwrap_or_default()
    }
    /// Draws the node of a long outage, and then the nodes on which the recovery from it depends.
    fn related_nodes(&self, _plan: &Plan, _stream: &mut Stream) -> Vec<Selector> {
        Vec::new()
    }
    /// Draws the actions of operators during the long outage with this id.
    fn operator_actions(&mut self, _plan: &Plan, _outage: &str, _at: Duration, _lasts: Duration) -> Vec<Fault> {
        Vec::new()
    }
}

/// Each fault has its own random stream, so that removing another fault does not change its draws.
pub(crate) fn fault_stream(seed: u64, id: &str) -> Stream {
    Stream::new(seed, &format!("chaos/fault/{id}"))
}

/// The group without the nodes of the other side.
pub(crate) fn other(group: &str) -> Selector {
    Selector::Other(Box::new(Selector::Group(group.into())))
}

/// Draws the peers on a link to or from the brokers. Returns `None` if the link is to be within the cluster.
pub(crate) fn outer_peers(plan: &Plan, role: Role, stream: &mut Stream) -> Option<Selector> {
    match role {
        Role::Client | Role::Program | Role::Store => Some(other("brokers")),
        Role::Broker if stream.one_in(5) && plan.clients().next().is_some() => Some(other("clients")),
        _ => None,
    }
}

/// Draws all or one of the nodes of [`other`].
pub(crate) fn all_or_one(group: &str, stream: &mut Stream) -> Selector {
    if stream.one_in(3) { Selector::Any(Box::new(other(group))) } else { other(group) }
}

/// Whether `max_down` limits the fault.
pub(crate) fn takes_machine_down(kind: &FaultKind) -> bool {
    use FaultType::*;
    let stops_process = matches!(kind.fault_type(), Crash | Shutdown | PowerLoss | Pause | ReplaceDisk | NewAddress);
    stops_process || matches!(kind.fault_type(), BitRot | StallDisk | FullDisk | DiskError | LogDirError)
}

/// Draws a fault on one machine, one client or a link. Returns `None` for other kinds.
pub(crate) fn draw_kind(
    generator: &mut dyn Generator,
    plan: &Plan,
    kind: FaultType,
    time: Duration,
) -> Option<FaultKind> {
    let lasts = Some(time);
    Some(match kind {
        FaultType::Crash => FaultKind::Crash { node: generator.machine(plan), down: lasts },
        FaultType::Pause => FaultKind::Pause { node: generator.machine(plan), lasts },
        FaultType::SlowDisk => {
            let (node, stream) = (generator.machine(plan), generator.stream());
            let sync = stream.latency(20, 2_000);
            let bandwidth = stream.one_in(2).then(|| Bandwidth(stream.log_uniform(50_000, 50_000_000)));
            FaultKind::SlowDisk { node, sync, bandwidth, lasts }
        }
        FaultType::StallDisk => FaultKind::StallDisk { node: generator.machine(plan), lasts },
        FaultType::FullDisk => FaultKind::FullDisk { node: generator.machine(plan), lasts },
        FaultType::DiskError => FaultKind::DiskError { node: generator.machine(plan), lasts },
        FaultType::Clock => {
            let stream = generator.stream();
            let jump = if stream.one_in(2) { Duration::ZERO } else { stream.duration(10, 3_600_000) };
            let drift = Ratio(stream.log_uniform(10, 50_000) as u32);
            FaultKind::Clock { node: generator.machine(plan), jump, drift, back: generator.stream().one_in(2), lasts }
        }
        FaultType::KillClient => {
            plan.clients().next()?;
            FaultKind::KillClient { node: generator.stream().client(plan), down: lasts }
        }
        _ => return draw_link(generator, plan, kind, lasts),
    })
}

fn draw_link(
    generator: &mut dyn Generator,
    plan: &Plan,
    kind: FaultType,
    lasts: Option<Duration>,
) -> Option<FaultKind> {
    let (from, to) = generator.link_sides(plan);
    let stream = generator.stream();
    let direction = *stream.pick(&[Direction::Both, Direction::Both, Direction::Outbound, Direction::Inbound]);
    Some(match kind {
        FaultType::Partition => FaultKind::Partition { from, to, direction, lasts },
        FaultType::Flap => {
            let (down, up) = (stream.duration(50, 5_000), stream.duration(50, 5_000));
            FaultKind::Flap { from, to, direction, down, up, lasts }
        }
        FaultType::SlowLink => FaultKind::SlowLink { from, to, latency: stream.latency(20, 2_000), direction, lasts },
        FaultType::LossyLink => {
            let loss = Ratio(stream.log_uniform(1_000, 500_000) as u32);
            FaultKind::LossyLink { from, to, loss, direction, lasts }
        }
        FaultType::ResetConnections => FaultKind::ResetConnections { from, to },
        _ => return None,
    })
}

/// An API with its senders and receivers in one plan.
pub(crate) struct UsedApi {
    pub(crate) api: &'static str,
    /// The senders of the request.
    pub(crate) from: Selector,
    /// The receivers of the request.
    pub(crate) to: Selector,
    pub(crate) side: Side,
    pub(crate) cause: Cause,
    /// The time between two requests, if the traffic causes them.
    pub(crate) period: Duration,
}

/// The frames of an API that may be held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Side {
    Request,
    Response,
    Both,
}
