//! Translates a requested fault into its effect on network links.

use std::collections::BTreeSet;
use std::time::Duration;

use host::real::{Latency, LinkEffect, LinkSelector};
use plan::{Direction, FaultGroup, FaultType};

use super::field_error;
use crate::Node;

/// Returns the links that a fault affects and its effect on them, or `None` for a process fault. `from` and `to` are
/// the nodes on the two sides.
///
/// # Errors
/// If a field is missing, or does not apply to this type of fault.
pub(super) fn link_fault(
    fault_type: FaultType,
    latency: Option<&str>,
    from: &[Node],
    to: Option<&[Node]>,
) -> Result<Option<(LinkSelector, LinkEffect)>, String> {
    let effect = match (fault_type, latency) {
        (FaultType::SlowLink, Some(text)) => Some(LinkEffect::Slow(parse_latency(text)?)),
        (FaultType::SlowLink, None) => return Err("latency: `slow-link` needs one, such as 200ms".into()),
        (_, Some(_)) => return Err("latency: only `slow-link` takes one".into()),
        (_, None) => (fault_type.group() == FaultGroup::Link).then_some(LinkEffect::Cut),
    };
    let names = |nodes: &[Node]| nodes.iter().map(|node| node.name()).collect::<Vec<_>>();
    let selector = match (fault_type, to) {
        (FaultType::Partition | FaultType::SlowLink, Some(to)) => {
            let links: BTreeSet<_> = Direction::Both.links(&names(from), &names(to)).into_iter().collect();
            if links.is_empty() {
                return Err("to: both sides are the same node".into());
            }
            LinkSelector::Links(links)
        }
        (FaultType::Partition, None) => {
            return Err(
                "to: `partition` needs the other side, such as `controller`; `isolate` cuts a node off from all".into(),
            );
        }
        (_, Some(_)) => return Err("to: only `partition` and `slow-link` take it".into()),
        (_, None) => LinkSelector::AllOf(from.iter().map(|node| node.name()).collect()),
    };
    Ok(effect.map(|effect| (selector, effect)))
}

/// A longer latency is rejected, since it amounts to a partition.
const MAX_LATENCY: Duration = Duration::from_secs(3600);

fn parse_latency(text: &str) -> Result<Latency, String> {
    let latency = Duration::from(plan::Duration::parse(text).map_err(|problem| field_error("latency", problem))?);
    if latency > MAX_LATENCY {
        return Err("latency: more than an hour is a `partition`".into());
    }
    let nanos = u64::try_from(latency.as_nanos()).expect("an hour in nanoseconds fits in u64");
    Ok(Latency { p50_ns: nanos, p99_ns: nanos })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_cuts_only_the_links_between_its_sides_in_both_directions() {
        let [one, two, three] = [1, 2, 3].map(Node::Broker);
        let fault = link_fault(FaultType::Partition, None, &[one], Some(&[one, two])).unwrap().unwrap();
        let links = BTreeSet::from([(one.name(), two.name()), (two.name(), one.name())]);
        assert_eq!(fault, (LinkSelector::Links(links), LinkEffect::Cut));
        assert_eq!(link_fault(FaultType::Crash, None, &[three], None), Ok(None));
    }

    #[test]
    fn the_error_for_a_missing_or_invalid_field_names_it() {
        let one = [Node::Broker(1)];
        for (fault_type, latency, to, expected) in [
            (FaultType::SlowLink, None, None, "latency: `slow-link` needs one"),
            (FaultType::SlowLink, Some("slow"), None, "latency: "),
            (FaultType::SlowLink, Some("2h"), None, "more than an hour"),
            (FaultType::Crash, Some("1s"), None, "latency: only"),
            (FaultType::Partition, None, None, "to: `partition` needs the other side"),
            (FaultType::Partition, None, Some(&one[..]), "same node"),
            (FaultType::Isolate, None, Some(&one[..]), "to: only"),
        ] {
            let error = link_fault(fault_type, latency, &one, to).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
