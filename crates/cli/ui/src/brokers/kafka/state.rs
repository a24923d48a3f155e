//! Prints Kafka's controller, partitions, groups and clients for `odradek show --at`.

use std::io;
use std::io::Write;

use state::{ClusterState, ConsumerGroup, ReplicaRole};
use trace::{Name, Partition, broker_name};

use crate::brokers::state_listing::{print_problems, retain_node};

pub(super) fn print(out: &mut dyn Write, mut state: ClusterState, node: Option<&str>) -> io::Result<()> {
    retain_node(&mut state, node, retain_partitions_and_groups);
    let controller = state.controller.map_or("none".to_owned(), |(name, epoch)| format!("{name} (epoch {epoch})"));
    let leader = state.zookeeper_leader().map_or("none", |name| name.as_str());
    writeln!(out, "controller {controller}; ZooKeeper leader {leader}; {} sessions", state.sessions.len())?;
    print_problems(out, &state)?;
    print_partitions(out, &state)
}

fn retain_partitions_and_groups(state: &mut ClusterState, keep: &dyn Fn(&Name) -> bool) {
    state.partitions.values_mut().for_each(|it| it.replicas.retain(|id, _| keep(&broker_name(*id))));
    state.partitions.retain(|_, it| !it.replicas.is_empty());
    state.groups.retain(|_, it| keep(&it.coordinator) || it.members.values().any(|member| keep(&member.client)));
}

/// Prints the partitions, groups and clients.
fn print_partitions(out: &mut dyn Write, state: &ClusterState) -> io::Result<()> {
    for (partition, it) in &state.partitions {
        let leader = it.leader.map_or("none".to_owned(), |id| id.to_string());
        writeln!(
            out,
            "\n{partition}  leader {leader}, epoch {}, ISR {} of {}",
            it.leader_epoch, it.isr, it.assignment
        )?;
        for (id, replica) in &it.replicas {
            let role = match replica.role {
                ReplicaRole::Offline => "offline".to_owned(),
                ReplicaRole::Leader => "leads".to_owned(),
                ReplicaRole::Follower(leader) => format!("follows {leader}"),
            };
            writeln!(
                out,
                "   broker-{id:<3} {role:<10} epoch {:<3} log {}..{}, high watermark {}, fsynced below {}",
                replica.leader_epoch,
                replica.log_start,
                replica.log_end,
                replica.high_watermark,
                replica.recovery_point
            )?;
        }
    }
    for (name, group) in &state.groups {
        print_group(out, *name, group)?;
        if let Some(share) = state.share_groups.get(name) {
            writeln!(out, "   share group: {} ready, {} unacknowledged", state.share_ready(share), share.unacked())?;
        }
    }
    writeln!(out)?;
    for (name, client) in &state.clients {
        writeln!(
            out,
            "{name}: sent {}, acknowledged {}, failed {}, unknown {}, polled {}, processed {}",
            client.sent, client.acked, client.failed, client.unknown, client.polled, client.processed
        )?;
    }
    Ok(())
}

fn print_group(out: &mut dyn Write, name: Name, group: &ConsumerGroup) -> io::Result<()> {
    let ConsumerGroup { coordinator, state, generation, .. } = group;
    let state = format!("{state:?}");
    writeln!(out, "\ngroup {name}  coordinated by {coordinator}, generation {generation}, {state}")?;
    for (id, member) in &group.members {
        let partitions: Vec<String> = member.assigned.iter().map(Partition::to_string).collect();
        let owns = if partitions.is_empty() { "nothing".to_owned() } else { partitions.join(" ") };
        writeln!(out, "   {:<18} owns {owns}   ({id})", member.client.as_str())?;
    }
    let committed: Vec<String> = group.committed.iter().map(|(at, it)| format!("{at}:{}", it.offset)).collect();
    if !committed.is_empty() {
        writeln!(out, "   committed {}", committed.join(" "))?;
    }
    Ok(())
}
