//! Lays out the chips below each queue broker on the cluster map.

use state::ClusterState;
use trace::Name;

use super::table::MemberRole;
use crate::layout::{activemq, rabbitmq};

/// The height of a chip, in points.
pub const CHIP_HEIGHT: f32 = 14.0;
/// The height of a broker with its name and the badge of a fault, from its centre down, in points.
pub const NAME_HEIGHT: f32 = 38.0;
/// With more brokers than this, there is no room for chips.
pub const MAX_BROKERS: usize = 7;
/// The height of the clients' row with their names.
pub(in crate::layout) const CLIENTS_HEIGHT: f32 = 48.0;

/// A line of text below a broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chip {
    /// The text, such as `mail: leader, 12`.
    pub text: String,
    /// The queue and the broker's role in it. `None` for an alarm or a count of further queues.
    pub member: Option<(Name, MemberRole)>,
    /// Whether the chip reports an alarm or a pause.
    pub is_warning: bool,
}

/// At most `limit` chips of a broker, the most important first. A broker that shares a store has a role instead of
/// members of queues.
pub fn chips(state: &ClusterState, broker: Name, selected: Option<Name>, limit: usize) -> Vec<Chip> {
    let mut chips = match state.queueing.store.is_in_use() {
        true => activemq::cluster::chips(state, broker, selected),
        false => rabbitmq::cluster::chips(state, broker, selected),
    };
    if limit > 1 && chips.len() > limit {
        let rest = chips.split_off(limit - 1).len();
        chips.push(Chip { text: format!("and {rest} more"), member: None, is_warning: false });
    }
    chips.truncate(limit);
    chips
}
