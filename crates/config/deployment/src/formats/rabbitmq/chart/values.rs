//! Recognises the values of Bitnami's RabbitMQ chart, and looks them up as `helm install -f FIRST -f SECOND` merges them.

use crate::formats::kubernetes_values::{self, find, quote};
use crate::formats::rabbitmq::{configuration, sites};
use crate::rabbitmq::Dialect;
use crate::syntax::yaml::{Entry, Node, Value};
use crate::{EditSite, Location, Message};

const SECTION: &str = "rabbitmq";
/// Paths that only charts for RabbitMQ have.
const OWN_PATHS: &str = "auth.erlangCookie auth.existingErlangSecret clustering.addressType clustering.forceBoot \
    clustering.partitionHandling clustering.rebalance communityPlugins loadDefinition memoryHighWatermark";
/// Paths that many charts have, and that suffice below `rabbitmq:`.
const COMMON_PATHS: &str = "auth.username clustering.enabled extraConfiguration extraPlugins image.tag \
    persistence.enabled persistence.size replicaCount";
/// Paths of other charts for RabbitMQ, and of Bitnami's before version 7, which had other keys.
const FOREIGN_PATHS: &str = "clustering.address_type clustering.k8s_domain config definitions erlangCookie \
    loadDefinition.secretName peerDiscoveryK8sPlugin rabbitmqErlangCookie replicas setUlimitNofiles storage";

/// A document of values.
pub(super) struct Layer<'a> {
    document: &'a Node,
    /// Whether the values are below `rabbitmq:` of an umbrella chart.
    is_nested: bool,
}

impl<'a> Layer<'a> {
    pub fn new(document: &'a Node) -> Layer<'a> {
        Layer { document, is_nested: document.get(SECTION).is_some_and(|values| !values.entries().is_empty()) }
    }

    fn path<'p>(&self, dotted: &'p str) -> Vec<&'p str> {
        self.is_nested.then_some(SECTION).into_iter().chain(dotted.split('.')).collect()
    }

    fn find(&self, dotted: &str) -> Option<&'a Entry> {
        find(self.document, &self.path(dotted))
    }

    fn first_of(&self, paths: &str) -> Option<&'a Entry> {
        paths.split(' ').find_map(|path| self.find(path))
    }

    /// Whether the values are those of a chart for RabbitMQ. The file itself does not name its chart.
    pub fn has_signature(&self) -> bool {
        let text = |path| self.find(path).and_then(|entry| entry.node.text()).unwrap_or_default();
        let repository = text("image.repository");
        self.first_of(OWN_PATHS).is_some()
            || self.is_nested && self.first_of(COMMON_PATHS).is_some()
            || repository.contains("bitnami") && repository.ends_with("/rabbitmq")
            || ["plugins", "extraPlugins"].into_iter().any(|path| text(path).contains("rabbitmq_"))
            || configuration::recognises(text("extraConfiguration"))
    }

    /// The line of a key that Bitnami's chart does not have.
    pub fn foreign_key(&self) -> Option<&'a Location> {
        self.first_of(FOREIGN_PATHS).map(|entry| &entry.location)
    }
}

/// The documents of one release, of which there is at least one. A later one overrides an earlier one.
pub(super) struct Values<'a>(pub Vec<Layer<'a>>);

impl<'a> Values<'a> {
    pub fn location(&self) -> &'a Location {
        &self.0[0].document.location
    }

    /// Refuses documents of which only some are those of an umbrella chart.
    pub fn check_nesting(&self) -> Result<(), Message> {
        let Some(other) = self.0.iter().find(|layer| layer.is_nested != self.0[0].is_nested) else { return Ok(()) };
        let text = format!("only one of this document and {} has its values below `{SECTION}`", self.location());
        Err(Message::new(other.document.location.clone(), text).help("name only the values of one release"))
    }

    /// The last document that gives a path, even as null, or else the last of all.
    fn layer(&self, path: &str) -> &Layer<'a> {
        let last = &self.0[self.0.len() - 1];
        self.0.iter().rfind(|layer| layer.document.path(&layer.path(path)).is_some()).unwrap_or(last)
    }

    /// The entry at a path, unless it is empty. The templates treat an empty value like a missing one.
    pub fn find(&self, path: &str) -> Option<&'a Entry> {
        let is_empty = |entry: &Entry| matches!(&entry.node.value, Value::Text(text) if text.trim().is_empty());
        self.layer(path).find(path).filter(|entry| !is_empty(entry))
    }

    /// The entries of a map in all documents, from the last.
    pub fn entries(&self, path: &str) -> impl Iterator<Item = &'a Entry> {
        self.0.iter().rev().filter_map(move |layer| layer.find(path)).flat_map(|entry| entry.node.entries())
    }

    /// A Boolean with its line. Helm reads YAML 1.1, in which `no` and `off` are false.
    pub fn switch(&self, path: &str) -> Result<Option<(bool, &'a Location)>, Message> {
        let Some(entry) = self.find(path) else { return Ok(None) };
        match kubernetes_values::text(entry)?.to_ascii_lowercase().as_str() {
            "true" | "yes" | "y" | "on" => Ok(Some((true, &entry.location))),
            "false" | "no" | "n" | "off" => Ok(Some((false, &entry.location))),
            _ => Err(Message::new(entry.location.clone(), format!("{} must be true or false", quote(path)))),
        }
    }

    /// The line that switches something off.
    pub fn switched_off(&self, path: &str) -> Result<Option<&'a Location>, Message> {
        Ok(self.switch(path)?.and_then(|(is_on, location)| (!is_on).then_some(location)))
    }

    /// The site that sets a path to a fragment.
    pub fn site(&self, path: &str, fragment: &str) -> EditSite {
        let layer = self.layer(path);
        sites::set(Dialect::Resources, layer.document, &layer.path(path), fragment)
    }

    /// The site that adds a setting to the text at a path.
    pub fn setting_site(&self, path: &str) -> EditSite {
        let layer = self.layer(path);
        sites::add_setting(layer.document, &layer.path(path))
    }
}
