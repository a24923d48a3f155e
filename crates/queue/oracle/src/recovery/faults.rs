//! Reads from a `FaultBegan` which nodes and links the fault impairs or cuts.

use scenario::FaultType;
use trace::{Name, broker_id};

use super::timeouts::RecoveryTimeouts;

/// The effect of faults on the link between two nodes. A greater one hides a smaller one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) enum Effect {
    #[default]
    None,
    /// Some frames may be late or lost.
    Impaired,
    /// No frame arrives in either direction.
    Cut,
}

/// The scope of a fault that is not healed yet.
pub(super) enum ActiveFault {
    /// The fault's whole effect shows in other events, or in the steps of a swizzle.
    Reported,
    Nodes(Vec<Name>),
    Links {
        from: Vec<Name>,
        to: Vec<Name>,
        effect: Effect,
    },
    /// The links from these nodes to the other brokers, and to all other nodes.
    Isolation {
        nodes: Vec<Name>,
        to_brokers: Effect,
        to_others: Effect,
    },
}

/// Parses a list such as `broker-1, broker-2`.
pub(super) fn parse_nodes(list: &str) -> Vec<Name> {
    list.split(", ").map(Name::new).collect()
}

impl ActiveFault {
    pub fn new(id: Name, kind: Name, target: Name, timeouts: &RecoveryTimeouts) -> ActiveFault {
        use FaultType as T;
        let (kind, target) = (FaultType::parse(kind.as_str()), target.as_str());
        for arrow in [" <-> ", " -> ", " <- "] {
            if let Some((from, to)) = target.split_once(arrow) {
                let effect =
                    if kind == Some(T::Partition) && arrow == " <-> " { Effect::Cut } else { Effect::Impaired };
                return ActiveFault::Links { from: parse_nodes(from), to: parse_nodes(to), effect };
            }
        }
        match kind {
            Some(T::Crash | T::KillClient | T::PowerLoss | T::Pause | T::Swizzle) => ActiveFault::Reported,
            Some(T::Isolate) => {
                // The event does not name the nodes that `except` resolved to.
                let (to_brokers, to_others) = match timeouts.exceptions.get(&id) {
                    None => (Effect::Cut, Effect::Cut),
                    Some(true) => (Effect::Cut, Effect::Impaired),
                    Some(false) => (Effect::Impaired, Effect::Impaired),
                };
                ActiveFault::Isolation { nodes: parse_nodes(target), to_brokers, to_others }
            }
            _ => ActiveFault::Nodes(parse_nodes(target)),
        }
    }

    pub fn impairs(&self, node: Name) -> bool {
        matches!(self, ActiveFault::Nodes(nodes) if nodes.contains(&node))
    }

    pub fn effect_on(&self, a: Name, b: Name) -> Effect {
        match self {
            ActiveFault::Links { from, to, effect }
                if (from.contains(&a) && to.contains(&b)) || (from.contains(&b) && to.contains(&a)) =>
            {
                *effect
            }
            ActiveFault::Isolation { nodes, to_brokers, to_others } if nodes.contains(&a) != nodes.contains(&b) => {
                let outside = if nodes.contains(&a) { b } else { a };
                if broker_id(outside).is_some() { *to_brokers } else { *to_others }
            }
            _ => Effect::None,
        }
    }
}
