//! Finds the brokers that a Helm chart installs, as itself or as a dependency.

use super::detection::is_broker_chart;
use crate::formats::File;
use crate::syntax::yaml::Node;

/// Returns the names of the brokers' charts in a Chart.yaml, without dependencies that its values switch off.
pub(super) fn find_brokers<'a>(file: &'a File<'_>, files: &[File<'_>]) -> Vec<&'a Node> {
    let Some(chart) = file.yaml().unwrap_or_default().first() else { return Vec::new() };
    let path = file.input.path.with_file_name("values.yaml");
    let values = files.iter().find(|other| other.input.path == path).and_then(|it| it.yaml().ok()?.first());
    let is_enabled = |dependency: &&Node| {
        let conditions = dependency.get("condition").and_then(Node::text).unwrap_or_default();
        let value_of = |condition: &str| values?.path(&condition.trim().split('.').collect::<Vec<_>>())?.text();
        // The first condition that has a value decides.
        conditions.split(',').find_map(value_of) != Some("false")
    };
    let dependencies = chart.get("dependencies").map_or(&[][..], Node::items).iter().filter(is_enabled);
    let names = dependencies.chain([chart]).filter_map(|it| it.get("name"));
    names.filter(|name| name.text().is_some_and(is_broker_chart)).collect()
}
