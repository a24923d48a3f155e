//! Identifies Kubernetes objects.

use crate::message::Location;
use crate::syntax::yaml::Node;

/// Identifies an object by its line, kind and name. One line of JSON may have several objects.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ObjectId {
    pub location: Location,
    pub kind: Option<String>,
    pub name: Option<String>,
}

impl ObjectId {
    pub fn of(object: &Node) -> ObjectId {
        let name = object.path(&["metadata", "name"]).and_then(Node::text);
        ObjectId {
            location: object.location.clone(),
            kind: kind_of(object).map(str::to_owned),
            name: name.map(str::to_owned),
        }
    }
}

pub(crate) fn kind_of(object: &Node) -> Option<&str> {
    object.get("kind")?.text()
}
