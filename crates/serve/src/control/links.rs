//! What a fault that was asked for does to the network.

use std::collections::BTreeSet;
use std::time::Duration;

use host::real::{Harm, Hit, Latency};
use scenario::{Direction, FaultGroup, FaultType};

use super::told;
use crate::Node;

/// Which links are hit and how; None if the fault is none of the network. `from` and `to` are the nodes of both sides.
///
/// # Errors
/// If a field is missing, or makes no sense for this kind.
pub(super) fn harm(
    fault_type: FaultType,
    latency: Option<&str>,
    from: &[Node],
    to: Option<&[Node]>,
) -> Result<Option<(Hit, Harm)>, String> {
    let harm = match (fault_type, latency) {
        (FaultType::SlowLink, Some(text)) => Some(Harm::Slow(parse_latency(text)?)),
        (FaultType::SlowLink, None) => return Err("latency: `slow-link` needs one, such as 200ms".into()),
        (_, Some(_)) => return Err("latency: only `slow-link` takes one".into()),
        (_, None) => (fault_type.group() == FaultGroup::Link).then_some(Harm::Cut),
    };
    let names = |nodes: &[Node]| nodes.iter().map(|node| node.name()).collect::<Vec<_>>();
    let hit = match (fault_type, to) {
        (FaultType::Partition | FaultType::SlowLink, Some(to)) => {
            let links: BTreeSet<_> = Direction::Both.links(&names(from), &names(to)).into_iter().collect();
            if links.is_empty() {
                return Err("to: both sides are the same node".into());
            }
            Hit::Links(links)
        }
        (FaultType::Partition, None) => {
            return Err(
                "to: `partition` needs the other side, such as `controller`; `isolate` cuts a node off from all".into(),
            );
        }
        (_, Some(_)) => return Err("to: only `partition` and `slow-link` take it".into()),
        (_, None) => Hit::AllOf(from.iter().map(|node| node.name()).collect()),
    };
    Ok(harm.map(|harm| (hit, harm)))
}

/// The longest latency: what takes longer is cut.
const LONGEST: Duration = Duration::from_secs(3600);

fn parse_latency(text: &str) -> Result<Latency, String> {
    let each = Duration::from(scenario::Duration::parse(text).map_err(|problem| told("latency", problem))?);
    if each > LONGEST {
        return Err("latency: more than an hour is a `partition`".into());
    }
    let each = u64::try_from(each.as_nanos()).expect("an hour has fewer nanoseconds than that");
    Ok(Latency { p50_ns: each, p99_ns: each })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_cuts_both_ways_between_its_sides_alone() {
        let [one, two, three] = [1, 2, 3].map(Node::Broker);
        let harmed = harm(FaultType::Partition, None, &[one], Some(&[one, two])).unwrap().unwrap();
        let links = BTreeSet::from([(one.name(), two.name()), (two.name(), one.name())]);
        assert_eq!(harmed, (Hit::Links(links), Harm::Cut));
        assert_eq!(harm(FaultType::Crash, None, &[three], None), Ok(None));
    }

    #[test]
    fn a_field_that_a_kind_does_not_take_is_named() {
        let one = [Node::Broker(1)];
        for (fault_type, latency, to, words) in [
            (FaultType::SlowLink, None, None, "latency: `slow-link` needs one"),
            (FaultType::SlowLink, Some("slow"), None, "latency: "),
            (FaultType::SlowLink, Some("2h"), None, "more than an hour"),
            (FaultType::Crash, Some("1s"), None, "latency: only"),
            (FaultType::Partition, None, None, "to: `partition` needs the other side"),
            (FaultType::Partition, None, Some(&one[..]), "same node"),
            (FaultType::Isolate, None, Some(&one[..]), "to: only"),
        ] {
            let said = harm(fault_type, latency, &one, to).unwrap_err();
            assert!(said.contains(words), "{said}");
        }
    }
}
