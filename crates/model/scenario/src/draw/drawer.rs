//! Turns one draw of `[chaos]` into faults: a single one, or several that belong together.

use plan::activemq::STORE;
use plan::events::Role;
use plan::random::Stream;
use plan::{Chaos, Duration, Fault, FaultGroup, FaultKind, FaultType, Plan, Selector, Trigger};

use super::dialect::Drawing;
use super::generator::{Generator, takes_machine_down};
use super::weights::{Weights, scenario_weights};

/// Draws the faults of one plan.
pub(super) struct Drawer<'a> {
    pub(super) dialect: &'a dyn Drawing,
    pub(super) chaos: &'a Chaos,
    pub(super) generator: Box<dyn Generator + 'a>,
    /// Whether a fault may wait for a state of the cluster. Such a fault changes the run's schedule from the start of chaos.
    pub(super) draws_state_triggers: bool,
    /// The end of the last long outage.
    pub(super) outage_ends: Duration,
}

/// The position of one draw in a plan.
#[derive(Clone, Copy)]
pub(super) struct Slot<'a> {
    pub(super) plan: &'a Plan,
    pub(super) id: &'a str,
    /// The time after the start of chaos before which none of the draw's faults starts.
    pub(super) at: Duration,
}

impl Slot<'_> {
    /// The rest of chaos, in milliseconds.
    pub(super) fn remaining_ms(&self) -> u64 {
        self.plan.phases.chaos.millis().saturating_sub(self.at.millis())
    }

    /// A random stream that belongs to this draw and purpose alone.
    pub(super) fn stream(&self, purpose: &str) -> Stream {
        Stream::new(self.plan.seed, &format!("chaos/{purpose}/{}", self.id))
    }
}

impl<'a> Drawer<'a> {
    /// `kinds` are the kinds of fault that the plan's seed has drawn.
    pub(super) fn new(dialect: &'a dyn Drawing, chaos: &'a Chaos, plan: &Plan, kinds: &Weights) -> Drawer<'a> {
        let generator = dialect.generator(chaos, plan, kinds);
        Drawer { dialect, chaos, generator, draws_state_triggers: chaos.at_events.0 == 0, outage_ends: Duration::ZERO }
    }

    /// Draws the faults of one slot. `kind` is a key of `weights`.
    pub(super) fn draw(&mut self, slot: Slot<'_>, kind: &str) -> Vec<Fault> {
        let faults = self.fault_on_application(slot, kind).or_else(|| self.long_outage(slot, kind));
        let faults = faults.or_else(|| self.hold_of_any_api(slot, kind)).or_else(|| self.fault_at_event(slot, kind));
        faults.unwrap_or_else(|| self.single_fault(slot, kind).into_iter().collect())
    }

    fn single_fault(&mut self, Slot { plan, id, at }: Slot<'_>, kind: &str) -> Option<Fault> {
        self.generator.begin(id);
        let trigger = if self.draws_state_triggers { self.generator.conditional_trigger(plan) } else { None };
        let fault = self.generator.fault(plan, kind, trigger.unwrap_or(Trigger::At(at)))?;
        self.generator.aim_at_programs(self.chaos, plan, fault)
    }

    /// Draws a fault with the target that the system's generator chooses.
    pub(super) fn fault(&mut self, plan: &Plan, id: &str, kind: &str, trigger: Trigger) -> Option<Fault> {
        self.generator.begin(id);
        self.generator.fault(plan, kind, trigger)
    }

    /// Whether the scenario's `weights` permit this kind, even if the seed has not drawn it.
    pub(super) fn allows(&self, plan: &Plan, kind: FaultType) -> bool {
        let changes_members = matches!(kind, FaultType::AddMember | FaultType::RemoveMember | FaultType::KillClient);
        let is_named = |name: &str| name == kind.name() || (changes_members && name == plan::kafka::REBALANCE);
        scenario_weights(self.dialect, self.chaos, plan).into_keys().any(is_named)
    }

    /// Draws one of these kinds that the scenario permits.
    pub(super) fn pick_allowed(&self, plan: &Plan, kinds: &[FaultType], stream: &mut Stream) -> Option<FaultType> {
        let allowed: Vec<FaultType> = kinds.iter().copied().filter(|kind| self.allows(plan, *kind)).collect();
        (!allowed.is_empty()).then(|| *stream.pick(&allowed))
    }

    /// The limit of `max_down` for a node with this role.
    pub(super) fn limit(&self, plan: &Plan, role: Role) -> Option<u32> {
        let groups: &[&str] = match resolve_controller(plan, role) {
            Role::Client | Role::Program => &["clients"],
            Role::Store => &[STORE],
            Role::Broker if !plan.quorum().combined => &["brokers"],
            Role::MetadataNode if !plan.quorum().combined => &["zookeepers", "controllers"],
            _ => &["brokers", "zookeepers", "controllers"],
        };
        groups.iter().filter_map(|group| self.chaos.max_down.get(*group).copied()).min()
    }

    /// Gives a fault this target. Returns `None` if its kind cannot act on a single node with this role.
    pub(super) fn aim(&self, plan: &Plan, mut fault: Fault, target: Selector, role: Role) -> Option<Fault> {
        let role = resolve_controller(plan, role);
        let is_client = matches!(role, Role::Client | Role::Program);
        if fault.kind.fault_type().group() == FaultGroup::Disk && !self.generator.has_disk(role) {
            return None;
        }
        match &mut fault.kind {
            FaultKind::Crash { down, .. } | FaultKind::KillClient { down, .. } if is_client => {
                let may_be_killed = role == Role::Program || self.allows(plan, FaultType::KillClient);
                fault.kind = may_be_killed.then_some(FaultKind::KillClient { node: target, down: *down })?;
            }
            FaultKind::Shutdown { node, .. } if !is_client && role != Role::Store => *node = target,
            FaultKind::PowerLoss { node, .. } if !is_client => *node = target,
            FaultKind::LogDirError { node, .. } | FaultKind::NewAddress { node, .. } if role == Role::Broker => {
                *node = target;
            }
            FaultKind::Crash { node, .. }
            | FaultKind::Pause { node, .. }
            | FaultKind::SlowDisk { node, .. }
            | FaultKind::StallDisk { node, .. }
            | FaultKind::FullDisk { node, .. }
            | FaultKind::DiskError { node, .. } => *node = target,
            FaultKind::Isolate { node, except, .. } => (*node, *except) = (target, None),
            FaultKind::Partition { from, to, .. }
            | FaultKind::Flap { from, to, .. }
            | FaultKind::SlowLink { from, to, .. }
            | FaultKind::LossyLink { from, to, .. }
            | FaultKind::ResetConnections { from, to } => {
                let mut stream = Stream::new(plan.seed, &format!("chaos/peers/{}", fault.id));
                (*from, *to) = (target, self.generator.peers(plan, role, &mut stream));
            }
            _ => return None,
        }
        let is_limited =
            if is_client { fault.kind.fault_type() == FaultType::KillClient } else { takes_machine_down(&fault.kind) };
        fault.max_down = self.limit(plan, role).filter(|_| is_limited);
        Some(fault)
    }

    /// Draws a fault of this kind on `node`, at a fixed time and of a given duration.
    pub(super) fn fault_on(
        &mut self,
        slot: Slot<'_>,
        kind: FaultType,
        node: &Selector,
        lasts_ms: u64,
    ) -> Option<Fault> {
        let fault = self.fault(slot.plan, slot.id, kind.name(), Trigger::At(slot.at))?;
        let mut fault = self.aim(slot.plan, fault, node.clone(), role_of(slot.plan, node))?;
        fault.kind.set_lasts(Duration::from_millis(lasts_ms));
        Some(fault)
    }
}

fn resolve_controller(plan: &Plan, role: Role) -> Role {
    match role {
        Role::Controller if plan.quorum().controllers > 0 => Role::MetadataNode,
        Role::Controller => Role::Broker,
        _ => role,
    }
}

/// The role of the node that a drawn selector names.
pub(super) fn role_of(plan: &Plan, node: &Selector) -> Role {
    let name = match node {
        Selector::ZkLeader | Selector::QuorumLeader => return Role::MetadataNode,
        Selector::Controller => return resolve_controller(plan, Role::Controller),
        Selector::Any(inner) => return role_of(plan, inner),
        Selector::Node(name) => name.rsplit_once('-').map_or(name.as_str(), |(stem, _)| stem),
        Selector::Group(name) => name,
        _ => return Role::Broker,
    };
    match name {
        _ if plan.program(name).is_some() => Role::Program,
        _ if plan.clients().any(|(client, _)| client == name) => Role::Client,
        "zk" | "zookeepers" | "controller" | "controllers" => Role::MetadataNode,
        STORE => Role::Store,
        _ => Role::Broker,
    }
}

/// Whether nodes with these roles may count against the same limit of `max_down`.
pub(super) fn share_limit(plan: &Plan, first: Role, second: Role) -> bool {
    let is_machine = |role| matches!(role, Role::Broker | Role::MetadataNode | Role::Machine);
    match (resolve_controller(plan, first), resolve_controller(plan, second)) {
        (first, second) if first == second => true,
        (Role::Machine, other) | (other, Role::Machine) => is_machine(other),
        (first, second) => plan.quorum().combined && is_machine(first) && is_machine(second),
    }
}
