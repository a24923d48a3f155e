//! Plain words for the events and changes of Kafka and ZooKeeper.

use figures::text::{broker_ids, counted};
use state::Change;
use trace::{BrokerList, EventKind, GroupState};

const GROUP_STATES: [GroupState; 7] = [
    GroupState::Empty,
    GroupState::PreparingRebalance,
    GroupState::CompletingRebalance,
    GroupState::Stable,
    GroupState::Assigning,
    GroupState::Reconciling,
    GroupState::Dead,
];

/// Describes the events whose text in `odradek show` has abbreviations or encoded numbers.
pub(super) fn describe(kind: &EventKind) -> Option<String> {
    use EventKind as K;
    Some(match kind {
        K::ZabProposed { zxid } => format!("proposes {}", zab_change(*zxid)),
        K::ZabDelivered { zxid, .. } => format!("applies {}", zab_change(*zxid)),
        K::ZabSynchronized { zxid } => format!("has caught up to {}", zab_change(*zxid)),
        K::SessionView { zxid, .. } => format!("its session has seen {}", zab_change(*zxid)),
        K::ZnodeChanged { path, change, version, .. } => match change {
            trace::ZnodeChange::Created => format!("creates {path}"),
            trace::ZnodeChange::DataChanged => format!("sets {path} (version {version})"),
            trace::ZnodeChange::Deleted => format!("deletes {path}"),
        },
        K::LeadershipDecided { partition, leader, leader_epoch, isr, unclean, .. } => {
            let leader = if *leader < 0 { "no broker".to_owned() } else { format!("broker-{leader}") };
            let unclean = if *unclean { " (unclean election)" } else { "" };
            format!("decides that {leader} leads {partition}{unclean}, epoch {leader_epoch}, {}", in_sync(*isr))
        }
        K::BecameLeader { partition, leader_epoch, log_end, isr, .. } => {
            format!("leads {partition} from offset {log_end}, epoch {leader_epoch}, {}", in_sync(*isr))
        }
        K::BecameFollower { partition, leader_epoch, leader: leader @ 0.., log_end } => {
            format!("follows broker-{leader} for {partition}, epoch {leader_epoch}, end offset {log_end}")
        }
        K::IsrProposed { partition, isr, .. } => format!("proposes for {partition}, {}", in_sync(*isr)),
        K::IsrChanged { partition, isr, .. } => format!("{partition} now has {}", in_sync(*isr)),
        K::IsrRefused { partition, .. } => format!("a change of the in-sync replicas of {partition} is rejected"),
        K::GroupStateChanged { group, state, generation, members } => {
            let members = counted(u64::from(*members), "member");
            format!("group {group} is {}, generation {generation}, {members}", group_state(*state))
        }
        _ => return None,
    })
}

/// Splits a zxid into its counter and its epoch.
fn zab_change(zxid: u64) -> String {
    format!("change {} of epoch {}", zxid & 0xffff_ffff, zxid >> 32)
}

fn in_sync(isr: BrokerList) -> String {
    format!("in sync: {}", broker_ids(isr))
}

/// Turns `3,1` into `1, 3`.
fn sorted_ids(list: &str) -> String {
    let mut ids: Vec<&str> = list.split(',').collect();
    ids.sort_by_key(|id| (id.len(), *id));
    ids.join(", ")
}

/// The state of a group, as a phrase that follows `is`.
pub(crate) fn group_state(state: GroupState) -> &'static str {
    match state {
        GroupState::Empty => "empty",
        GroupState::PreparingRebalance => "preparing a rebalance",
        GroupState::CompletingRebalance => "completing a rebalance",
        GroupState::Stable => "stable",
        GroupState::Assigning => "computing an assignment",
        GroupState::Reconciling => "moving partitions",
        GroupState::Dead => "dead",
    }
}

pub(super) fn reword_change(change: Change) -> Change {
    let (field, reword): (_, fn(&str) -> Option<String>) = match change.field {
        "ISR" => ("in sync", |list| Some(sorted_ids(list))),
        "own ISR" => ("considers in sync", |list| Some(sorted_ids(list))),
        "assignment" => ("replicas", |list| Some(list.replace(',', ", "))),
        "log end" => ("end offset", |_| None),
        "leader" => ("leader", |id| id.parse::<u32>().ok().map(|id| format!("broker-{id}"))),
        "zxid" => ("has applied", |hex| u64::from_str_radix(hex.strip_prefix("0x")?, 16).ok().map(zab_change)),
        "state" => ("state", |name| {
            GROUP_STATES.into_iter().find(|state| format!("{state:?}") == name).map(|it| group_state(it).to_owned())
        }),
        field => (field, |_| None),
    };
    let value = |text: String| if text == "-" { "none".to_owned() } else { reword(&text).unwrap_or(text) };
    Change { subject: change.subject, field, before: value(change.before), after: value(change.after) }
}
