//! Reads the resources of the Messaging Topology Operator.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use super::Resource;
use crate::edit::Operation;
use crate::formats::rabbitmq::entries;
use crate::formats::rabbitmq::json::{get, required};
use crate::rabbitmq::{Additions, Definitions, Dialect};
use crate::syntax::yaml::Node;
use crate::{EditKind, EditSite, Message};

pub(super) const KINDS: [&str; 6] = ["Queue", "Exchange", "Binding", "Policy", "OperatorPolicy", "Vhost"];
const DIALECT: Dialect = Dialect::Resources;

/// Reads the resources of one cluster.
#[derive(Default)]
pub(super) struct Topology<'a> {
    /// The places for new resources, by file.
    additions: BTreeMap<&'a Path, Arc<Additions>>,
}

impl<'a> Topology<'a> {
    pub fn read(&mut self, resource: &Resource<'a>, definitions: &mut Definitions) -> Result<(), Message> {
        let spec = get(resource.object, "spec").unwrap_or(resource.object);
        let additions = self.additions.entry(&resource.input.path).or_insert_with(|| {
            let [queue, policy] = ["Queue", "Policy"].map(|kind| addition(kind, resource));
            Arc::new(Additions { dialect: DIALECT, queue, policy })
        });
        definitions.additions.get_or_insert_with(|| additions.clone());
        match resource.kind {
            "Queue" => definitions.queues.push(entries::queue(spec, additions)?),
            "Exchange" => definitions.exchanges.push(entries::exchange(spec)?),
            "Binding" => definitions.bindings.push(entries::binding(DIALECT, spec)?),
            "Vhost" => {
                let (name, kind) =
                    (required(spec, "name")?, entries::default_type(DIALECT, spec, &["defaultQueueType"])?);
                definitions.default_types.extend(kind.map(|kind| (name, kind)));
            }
            kind => definitions.policies.push(entries::policy(DIALECT, spec, spec, kind == "OperatorPolicy")?),
        }
        Ok(())
    }
}

/// The site that adds a document before `beside`, with its namespace and cluster.
fn addition(kind: &str, beside: &Resource<'_>) -> EditSite {
    let line = |indent: usize, path: &[&str]| {
        let value = serde_json::Value::from(beside.object.path(path).and_then(Node::text)?);
        Some(format!("{:indent$}{}: {value}\n", "", path.last()?))
    };
    let reference = |keys: &[&'static str]| [&["spec", "rabbitmqClusterReference"], keys].concat();
    let lines = [
        Some(format!("apiVersion: rabbitmq.com/v1beta1\nkind: {kind}\nmetadata:\n  name: {{name}}\n")),
        line(2, &["metadata", "namespace"]),
        Some("spec:\n{value}\n  rabbitmqClusterReference:\n".into()),
        line(4, &reference(&["name"])),
        line(4, &reference(&["namespace"])),
        line(6, &reference(&["connectionSecret", "name"])).map(|name| format!("    connectionSecret:\n{name}")),
    ];
    let document = lines.into_iter().flatten().collect::<String>() + "---\n";
    let location = beside.object.location.clone();
    let lines: Vec<&str> = beside.input.text.split_inclusive('\n').take(location.line).collect();
    // An item of a list, or an object of JSON, has no place for a document before it.
    let above = lines.split_last().filter(|(own, _)| own.starts_with(char::is_alphabetic)).map(|(_, above)| above);
    let offset = above.map(|above| above.iter().rev().skip_while(|it| it.starts_with('#')).map(|it| it.len()).sum());
    let operation = offset.map(|offset: usize| Operation::splice(&location.file, offset..offset, &document));
    let template = format!("add this document to the file:\n{}", document.trim_end_matches(['-', '\n']));
    EditSite::new(location, EditKind::Instruction, template).edited_by(operation)
}
