//! Decides whether the data of a node outlives its pod.

use crate::edit::Operation;
use crate::formats::kubernetes_values::{self, find, instruction};
use crate::kafka::{Role, Storage};
use crate::syntax::yaml::{Entry, Node};
use crate::{Location, Message, Origin, Sourced};

const FIX: &str =
    "write `type: persistent-claim` and a `size` (a running cluster must move to a new node pool for this)";

/// The size in Strimzi's examples, for a volume without a `sizeLimit`.
const DEFAULT_SIZE: &str = "100Gi";

/// Reads a `storage` entry. A node with one ephemeral volume in use is simulated as if all were ephemeral.
pub(super) fn read(storage: &Entry, role: Role, warnings: &mut Vec<Message>) -> Result<Sourced<Storage>, Message> {
    let (mut volumes, mut operations) = (Vec::new(), Vec::new());
    for volume in volumes_in_use(storage, role)? {
        let (name, location) = type_of(volume)?;
        let value = match name {
            "persistent-claim" => Storage::Persistent,
            "ephemeral" => Storage::Pod,
            _ => return Err(Message::new(location.clone(), "`type` must be `persistent-claim` or `ephemeral`")),
        };
        operations.extend((value == Storage::Pod).then(|| make_persistent(volume)));
        volumes.push((value, location));
    }
    let no_volume = || Message::new(storage.location.clone(), "storage of the type `jbod` needs `volumes`");
    let ephemeral = volumes.iter().find(|(value, _)| *value == Storage::Pod);
    let &(value, location) = ephemeral.or(volumes.first()).ok_or_else(no_volume)?;
    if volumes.iter().any(|(other, _)| *other != value) {
        let text = "only some volumes are ephemeral, but the simulation loses all data of a replaced pod";
        warnings.push(Message::new(location.clone(), text).help("a real pod loses the partitions on this volume only"));
    }
    let operations = operations.into_iter().collect::<Option<Vec<_>>>().unwrap_or_default();
    let site = instruction(location, FIX).edited_by(operations.concat());
    Ok(Sourced { value, origin: Origin::Line(location.clone()), site: Some(site) })
}

/// The total size of the volumes, if each has one.
pub(super) fn size(storage: &Entry, role: Role) -> Option<Sourced<u64>> {
    let size_of = |volume: &Node| kubernetes_values::quantity(volume.get("size").or(volume.get("sizeLimit"))?);
    let sizes: Vec<Sourced<u64>> = volumes_in_use(storage, role).ok()?.iter().map(size_of).collect::<Option<_>>()?;
    let total = sizes.iter().fold(0, |total: u64, size| total.saturating_add(size.value));
    Some(sizes.into_iter().next()?.map(|_| total))
}

/// Turns an ephemeral volume into a claim. An anchor is changed too, since its aliases are ephemeral volumes as well.
fn make_persistent(volume: &Node) -> Option<Vec<Operation>> {
    let size = match (volume.entry("sizeLimit"), find(volume, &["size"])) {
        (None, Some(_)) => None,
        (None, None) => Some(Operation::set(volume, &["size"], DEFAULT_SIZE)),
        (Some(limit), None) if !limit.node.is_shared && limit.node.text().is_some() => {
            Some(Operation::replace_in_line(&limit.location, "sizeLimit", "size"))
        }
        (Some(_), _) => return None,
    };
    Some([Operation::set(volume, &["type"], "persistent-claim")].into_iter().chain(size).collect())
}

/// A broker puts partitions on every volume. A controller uses the one with `kraftMetadata`, else that of the lowest id.
fn volumes_in_use(storage: &Entry, role: Role) -> Result<&[Node], Message> {
    storage.node.text().map(|_| kubernetes_values::text(storage)).transpose()?;
    if type_of(&storage.node)?.0 != "jbod" {
        return Ok(std::slice::from_ref(&storage.node));
    }
    let volumes = storage.node.get("volumes").map_or(&[][..], Node::items);
    let id = |volume: &Node| volume.get("id")?.text()?.parse::<u32>().ok();
    let metadata = volumes.iter().min_by_key(|volume| (find(volume, &["kraftMetadata"]).is_none(), id(volume)));
    Ok(metadata.filter(|_| role == Role::Controller).map_or(volumes, std::slice::from_ref))
}

fn type_of(volume: &Node) -> Result<(&str, &Location), Message> {
    let entry =
        find(volume, &["type"]).ok_or_else(|| Message::new(volume.location.clone(), "this storage has no `type`"))?;
    Ok((kubernetes_values::text(entry)?, &entry.location))
}
