//! Compares the voters and the members of the ensemble that the settings list with the services.

use std::collections::BTreeSet;

use plan::limits::NODES;

use super::member::Member;
use crate::kafka::quorum::{VOTERS, items};
use crate::kafka::{Node, Role};
use crate::reader::Reader;
use crate::{Message, Origin};

/// Adds the voters that no service declares. They run elsewhere if each machine has a compose file of its own.
pub(super) fn complete(nodes: &mut Vec<Node>, members: &[Member<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    check_ensemble(members, reader);
    let Some(model) = nodes.iter().find(|node| matches!(node.role, Role::Controller | Role::Combined)).cloned() else {
        return Ok(());
    };
    let Some(list) = model.settings.get(VOTERS) else { return Ok(()) };
    let Some(location) = list.origin.location().filter(|_| !list.value.is_empty()) else { return Ok(()) };
    let error = |text: String| Message::new(location.clone(), text);
    let ids = items(&list.value).map(|it| it.split_once('@')?.0.trim().parse().ok());
    let voters =
        ids.collect::<Option<BTreeSet<u32>>>().filter(|voters| voters.len() <= NODES as usize).ok_or_else(|| {
            error("controller.quorum.voters is invalid".to_owned())
                .help(format!("write at most {NODES} voters as ID@HOST:PORT, with commas between them"))
        })?;
    for node in nodes.iter() {
        match (node.id.map(|id| voters.contains(&id)), node.role) {
            (Some(false), Role::Controller | Role::Combined) => {
                let message = error(format!("`{}` is a controller and no voter, so it does not start", node.name));
                return Err(message.help("add it to the voters, or give it only the role broker"));
            }
            (Some(true), Role::Broker) => {
                let message = error(format!("`{}` is a voter and no controller, so it does not start", node.name));
                return Err(message.help("remove it from the voters, or give it the role controller"));
            }
            (None, Role::Controller | Role::Combined) => return Ok(()),
            _ => {}
        }
    }
    let declared: BTreeSet<u32> = nodes.iter().filter_map(|node| node.id).collect();
    for id in voters.difference(&declared) {
        let text =
            format!("no service is the voter {id}: it is assumed to run elsewhere, configured as `{}`", model.name);
        reader.warnings.push(error(text).help("add the file that declares it, or remove it from the voters"));
        let origin = Origin::Assumed(format!("{location} lists it as a voter"));
        let node = Node { name: format!("voter-{id}"), origin, id: Some(*id), ..model.copy(nodes.len()) };
        nodes.push(node);
    }
    Ok(())
}

/// Warns if the ZooKeeper services are not the ensemble that they list.
fn check_ensemble(members: &[Member<'_>], reader: &mut Reader<'_>) {
    let ensemble: Vec<&Member<'_>> = members.iter().filter(|member| member.role == Role::ZooKeeper).collect();
    let Some(first) = ensemble.first() else { return };
    let in_file = first.settings.entries.keys().filter(|name| name.starts_with("server.")).count();
    let count = |list: &str| list.split([',', ';', ' ', '\n']).filter(|item| item.matches(':').count() > 1).count();
    let listed = super::zookeeper::servers(first.service()).map_or(in_file, |it| count(&it.text.value)).max(1);
    if listed != ensemble.len() {
        let Member { container, .. } = first;
        let text = format!(
            "the ensemble of `{}` has a size of {listed}, and is simulated with the {} that the files declare",
            container.service.name,
            ensemble.len()
        );
        let help = "declare every server, and list all of them in each one's ZOO_SERVERS or ZOOKEEPER_SERVERS";
        reader.warnings.push(Message::new(container.service.location.clone(), text).help(help));
    }
}
