//! Evaluates the conditions on the use of network cards and disks.

use plan::Function;
use state::{Obstacle, ResourceState};
use trace::{Name, Resource};

use super::View;

/// The most used of the resources that the function measures, on a node or on the nodes of a group.
pub(super) fn most_used<'a>(view: &View<'a>, function: &Function, target: &str) -> Option<(Name, &'a ResourceState)> {
    let resources: &[Resource] = match function.name {
        "disk-used" => &[Resource::DiskSpace],
        "disk-busy" => &[Resource::DiskBandwidth],
        _ => &[Resource::NetworkOut, Resource::NetworkIn],
    };
    let nodes = view.plan.group(target).unwrap_or_else(|| vec![target.to_owned()]);
    let pairs = nodes.iter().map(Name::from).flat_map(|node| resources.iter().map(move |resource| (node, *resource)));
    let measured = pairs.filter_map(|(node, resource)| Some((node, view.state.resource(node, resource)?)));
    measured.max_by_key(|(_, resource)| resource.usage.percent())
}

pub(super) fn obstacle(view: &View<'_>, function: &Function, target: &str) -> Option<Obstacle> {
    let (node, resource) = most_used(view, function, target)?;
    Some(Obstacle { event: resource.event, words: format!("{node} {}", state::resources::describe(&resource.usage)) })
}
