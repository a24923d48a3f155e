//! Part of `liveness`: proves that a partition cannot recover although the live core is healed. Only such a proof
//! excuses a partition.
//!
//! When settle heals only a live core, a node outside it may stay half broken forever: unreachable for its peers, but
//! with a live ZooKeeper session. Kafka in ZooKeeper mode deposes only brokers whose session ends, so such a broker can
//! block a partition. KRaft's active controller has no session: it stays leader while a quorum follows it, even if the
//! core's brokers cannot reach it. Each proof names the node and the rule. A node outside the core that runs, and on
//! which no fault remains, proves nothing.
//!
//! Sources: TigerBeetle's liveness mode, which also requires a proof.

use sorted::Set;
use trace::Name;

use crate::fold::{PartitionFold, World};

/// The proof that `fold` cannot recover; `None` if it should. `kraft` is whether the cluster runs in KRaft mode.
pub(super) fn prove_unrecoverable(
    (world, kraft): (&World, bool),
    core: &Set<Name>,
    controller: Option<Name>,
    min_insync: i32,
    fold: &PartitionFold,
) -> Option<String> {
    let is_alive_outside =
        |name: &Name| !must_work(world, core, *name) && world.node(*name).is_some_and(|it| it.alive && it.registered);
    let is_kraft_node_outside =
        |name: &Name| kraft && !core.contains(name) && world.node(*name).is_some_and(|it| it.alive);
    if let Some(controller) = controller.filter(is_kraft_node_outside) {
        let is_unreachable = |name: &Name| {
            let faults = &world.faults;
            must_work(world, core, *name)
                && (faults.affects_link(*name, controller)
                    || faults.affects_node(*name)
                    || faults.affects_node(controller))
        };
        if let Some(broker) = fold.assigned.iter().filter_map(|id| world.broker_name(id)).find(is_unreachable) {
            return Some(format!(
                "{broker} cannot reach the controller, {controller}, which is outside the live core and leads on"
            ));
        }
    }
    if let Some(controller) = controller.filter(is_alive_outside) {
        return Some(format!("the controller, {controller}, is outside the live core and its session lives"));
    }
    let decision = fold.decided.as_ref()?;
    if let Some(leader) = world.broker_name(decision.leader).filter(is_alive_outside) {
        return Some(format!("its leader, {leader}, is outside the live core and its session lives"));
    }
    if !decision.isr.iter().any(|id| is_in_core(world, core, id)) {
        return Some(format!("its in-sync copies are on brokers {} alone, all outside the live core", decision.isr));
    }
    prove_under_min_isr(world, core, min_insync, fold)
}

/// Whether a node is in the live core, or runs outside it without a fault on itself or its links.
pub(super) fn must_work(world: &World, core: &Set<Name>, node: Name) -> bool {
    core.contains(&node) || (world.node(node).is_some_and(|it| it.alive) && !world.faults.involves(node))
}

fn is_in_core(world: &World, core: &Set<Name>, id: i32) -> bool {
    world.broker_name(id).is_some_and(|name| must_work(world, core, name))
}

/// The proof that the core has fewer replicas of `fold` than `min.insync.replicas`. The high watermark then cannot
/// advance, and a new leader cannot report its end offset (KAFKA-15583, KIP-207).
fn prove_under_min_isr(world: &World, core: &Set<Name>, min_insync: i32, fold: &PartitionFold) -> Option<String> {
    let replicas = fold.assigned.iter().filter(|id| is_in_core(world, core, *id)).count();
    (replicas < min_insync.max(0) as usize).then(|| {
        format!("the live core has {replicas} of its replicas, and its high watermark waits for min.insync.replicas={min_insync}")
    })
}
