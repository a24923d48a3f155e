//! Writes the lines of a snapshot about flows, and compares with snapshots of releases that wrote none.

use sim::FlowRecord;

/// The end of the line of a flow in which each input has one output.
const EXACTLY_ONCE: &str = ": without output none, repeated none";

/// Describes a flow without counts, which depend on the machine.
pub fn line(flow: &FlowRecord) -> String {
    let share = |count: u64| match count {
        0 => "none",
        _ if count <= flow.inputs / 2 => "some",
        _ => "most",
    };
    format!("flow {}: without output {}, repeated {}", flow.flow, share(flow.without_output), share(flow.duplicates))
}

/// Whether a snapshot without lines about flows stands for this text. It does if each input has one output.
pub fn matches_earlier_format(stored: &str, current: &str) -> bool {
    stored.lines().eq(current.lines().filter(|line| !line.ends_with(EXACTLY_ONCE)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_without_flows_matches_until_an_output_is_repeated() {
        let text = |duplicates| {
            let mut flow = FlowRecord::default();
            (flow.inputs, flow.duplicates) = (10, duplicates);
            format!("title\n{}\nPASS", line(&flow))
        };
        assert_eq!([0, 1, 20].map(|count| matches_earlier_format("title\nPASS", &text(count))), [true, false, false]);
        assert!(text(1).contains("repeated some") && text(20).contains("repeated most"));
    }
}
