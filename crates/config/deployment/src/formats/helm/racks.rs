//! Gives the brokers their racks, or warns that they lack them.

use super::chart::{Chart, Generation};
use super::values::Values;
use crate::formats::kubernetes_values::{self, Pods};
use crate::formats::zones::{self, Placement};
use crate::kafka::Node;
use crate::{Location, Message};

/// Assigns racks if the values ask for them. Otherwise returns the warning for brokers that need them.
pub(super) fn assign(
    values: &Values,
    chart: &Chart,
    groups: &[Pods],
    nodes: &mut [Node],
) -> Result<Option<Message>, Message> {
    if let Some(line) = rack_awareness(values, chart)? {
        kubernetes_values::assume_zones(nodes, line);
    }
    let brokers = groups.iter().filter(|pods| pods.role.is_broker());
    let placements: Vec<Placement> = brokers.map(|pods| placement(values, chart, pods)).collect();
    let help = match chart.major {
        32.. => format!(
            "write `enabled: true` and `cloudProvider: aws-az` or `azure` below `{}`",
            values.name(&["brokerRackAwareness"])
        ),
        // Source: the chart's changelog.
        19..24 | 29..32 => format!("on AWS, set `{}` to `aws-az`", values.name(&["brokerRackAssignment"])),
        _ => "set each broker's `broker.rack` to its zone".to_owned(),
    };
    Ok(zones::missing_racks(&placements, nodes, &help))
}

/// Without an `affinity`, the chart generates an anti-affinity on `topologyKey`.
fn placement(values: &Values, chart: &Chart, pods: &Pods) -> Placement {
    let role = &chart.section(pods)[..];
    let Some(section) = values.root.path(role) else { return Placement::default() };
    let preset = section.get("podAntiAffinityPreset").map_or(Some("soft"), |preset| preset.text());
    match preset.filter(|_| values.find(&[role, &["affinity"]].concat()).is_none()) {
        Some(preset @ ("soft" | "hard")) => Placement::of(section).with_anti_affinity(section, preset == "hard"),
        _ => Placement::of(section),
    }
}

/// The line that makes each broker's zone its rack, if there is one.
fn rack_awareness<'a>(values: &'a Values, chart: &Chart) -> Result<Option<&'a Location>, Message> {
    let provider = match chart.generation() {
        Generation::Overrides if !values.is_on(&["brokerRackAwareness", "enabled"], false)? => None,
        Generation::Overrides => values.find(&["brokerRackAwareness", "cloudProvider"]),
        _ => values.find(&["brokerRackAssignment"]),
    };
    let Some(provider) = provider else { return Ok(None) };
    Ok(matches!(kubernetes_values::text(provider)?, "aws-az" | "azure").then_some(&provider.location))
}
