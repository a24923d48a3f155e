//! Warns of brokers that Kubernetes spreads over zones while Kafka, without racks, places replicas regardless of them.

use std::collections::BTreeSet;

use crate::formats::kubernetes_values::ASSUMED_ZONES;
use crate::kafka::Node;
use crate::syntax::yaml::{self, Entry};
use crate::{Location, Message};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// The rules by which one group of brokers is put into zones.
#[derive(Default)]
pub(crate) struct Placement {
    /// The line that spreads the pods over zones.
    spread: Option<Location>,
    /// Whether no zone may have two of the pods.
    is_exclusive: bool,
    /// The zones to which the pods are restricted, with the line that names them.
    zones: Option<(BTreeSet<String>, Location)>,
}

impl Placement {
    /// Reads a map with the keys of a pod's `spec`: `topologySpreadConstraints`, `affinity` and `nodeSelector`.
    pub fn of(pod: &yaml::Node) -> Placement {
        let items = |path: &[&str]| pod.path(path).map_or(&[][..], yaml::Node::items).iter();
        let required = items(&["affinity", "podAntiAffinity", REQUIRED]).find_map(zone_key);
        let preferred = items(&["affinity", "podAntiAffinity", PREFERRED]).filter_map(|it| it.get("podAffinityTerm"));
        let spread = required.or_else(|| items(&["topologySpreadConstraints"]).chain(preferred).find_map(zone_key));
        let terms = items(&["affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms"]);
        let expressions = terms.filter_map(|term| term.get("matchExpressions")).flat_map(yaml::Node::items);
        let lists = expressions.filter(|it| text(it, "key").is_some_and(is_zone) && text(it, "operator") == Some("In"));
        let selector = pod.get("nodeSelector").map_or(&[][..], yaml::Node::entries).iter().find(|it| is_zone(&it.key));
        let names: Vec<&yaml::Node> = match selector {
            Some(entry) => vec![&entry.node],
            None => lists.filter_map(|it| it.get("values")).flat_map(yaml::Node::items).collect(),
        };
        let zones = names.iter().filter_map(|name| name.text()).map(str::to_owned).collect();
        Placement {
            spread: spread.map(|entry| entry.location.clone()),
            is_exclusive: required.is_some(),
            zones: names.first().map(|first| (zones, first.location.clone())),
        }
    }

    /// Adds an anti-affinity on the `topologyKey` of a map, as Bitnami's charts generate it.
    pub fn with_anti_affinity(self, map: &yaml::Node, is_required: bool) -> Placement {
        let Some(key) = zone_key(map) else { return self };
        Placement { spread: Some(key.location.clone()), is_exclusive: is_required, ..self }
    }
}

fn text<'a>(map: &'a yaml::Node, key: &str) -> Option<&'a str> {
    map.get(key)?.text()
}

/// Whether a label of machines names their zone, as `topology.kubernetes.io/zone` and those of cloud providers do.
fn is_zone(label: &str) -> bool {
    label.ends_with("zone") || label.ends_with("zone-id")
}

fn zone_key(map: &yaml::Node) -> Option<&Entry> {
    map.entry("topologyKey").filter(|entry| entry.node.text().is_some_and(is_zone))
}

/// The name of a zone that the files only count, from 0: `a`, `b` and so on.
pub(crate) fn name(index: usize) -> String {
    ('a'..='z').nth(index).map_or_else(|| format!("zone-{}", index + 1), String::from)
}

/// The warning for brokers without racks of which several share a zone. `placements` has one item for each group of
/// brokers, and `help` says how the format switches rack awareness on.
pub(crate) fn missing_racks(placements: &[Placement], nodes: &[Node], help: &str) -> Option<Message> {
    let brokers: Vec<&Node> = nodes.iter().filter(|node| node.role.is_broker()).collect();
    let has_racks = brokers.iter().any(|node| node.rack.is_some() || node.settings.get("broker.rack").is_some());
    let named: Option<Vec<_>> = placements.iter().map(|it| it.zones.as_ref()).collect();
    let count =
        |named: &Vec<&(BTreeSet<String>, Location)>| BTreeSet::from_iter(named.iter().flat_map(|it| &it.0)).len();
    let zones = named.as_ref().map_or(ASSUMED_ZONES, count);
    let is_exclusive = matches!(placements, [only] if only.is_exclusive);
    if has_racks || is_exclusive || zones < 2 || brokers.len() <= zones {
        return None;
    }
    let location = placements.iter().find_map(|it| it.spread.as_ref()).or_else(|| Some(&named?.first()?.1))?;
    let text = format!(
        "the {} brokers are spread over zones but have no racks, so two replicas of a partition can share a zone; \
         the failure of a zone is not simulated",
        brokers.len()
    );
    Some(Message::new(location.clone(), text).help(format!("{help}, and then reassign the existing topics")))
}
