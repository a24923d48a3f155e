//! Draws the lanes in which two runs differ as text, on one time axis.

use crate::brokers::View;
use crate::input::StoredRun;
use crate::report::application;
use crate::report::lanes::{Lane, Lanes, lanes};

/// The number of characters of the time axis.
const COLUMNS: u64 = 60;
const MAX_LANES: usize = 6;
const MAX_NAME: usize = 26;
const FAULTS: &str = "faults";
const LEGEND: &str =
    "# fault   . down, or no leader   ~ paused or failing   digit: the leader, or the replicas in sync";

/// Returns the lines of the faults and of the first lanes that differ. Empty if no lane differs.
pub fn stacked(sides: [(&str, &StoredRun); 2]) -> Vec<String> {
    let all = sides.map(|(_, run)| lanes_of(run));
    let end = all.iter().map(|lanes| lanes.end).max().unwrap_or(0);
    let mut known = sorted::Set::new();
    let names = all.iter().flat_map(|it| &it.lanes).map(|lane| lane.name.as_str()).filter(|name| known.insert(*name));
    let draw_both = |name| (name, all.each_ref().map(|it| draw(it.lanes.iter().find(|lane| lane.name == name), end)));
    let (faults, others): (Vec<_>, Vec<_>) = names.map(draw_both).partition(|(name, _)| *name == FAULTS);
    let differing: Vec<_> = others.into_iter().filter(|(_, [one, other])| one != other).collect();
    if differing.is_empty() {
        return Vec::new();
    }
    let shown: Vec<_> = faults.iter().chain(differing.iter().take(MAX_LANES)).collect();
    let name_width = shown.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0).min(MAX_NAME);
    let side_width = sides.iter().map(|(side, _)| side.len()).max().unwrap_or(0);
    let line = |name: &str, side: &str, text: &str| {
        format!("{name:<name_width$.name_width$}  {side:<side_width$}  {text}").trim_end().to_owned()
    };
    let axis = format!("0 s{:>1$}", format!("{:.0} s", end as f64 / 1e9), COLUMNS as usize - 3);
    let mut lines = vec![line("", "", &axis)];
    for (name, texts) in shown {
        lines.extend([line(name, sides[0].0, &texts[0]), line("", sides[1].0, &texts[1])]);
    }
    lines.extend((differing.len() > MAX_LANES).then(|| format!("... and {} more lanes", differing.len() - MAX_LANES)));
    lines.push(LEGEND.to_owned());
    lines
}

/// The lanes of the HTML report, with all faults in one.
fn lanes_of(StoredRun { plan, record, events, .. }: &StoredRun) -> Lanes {
    let own_nodes: Vec<String> =
        plan.iter().flat_map(application::own_nodes).map(|(node, _)| node.to_string()).collect();
    let mut all = lanes(events, &own_nodes);
    if let (Some(plan), Some(record)) = (plan, record) {
        (View::of(plan).new_report)(plan, record, events, None, Some(&mut all));
    }
    let faults = all.lanes.extract_if(.., |lane| lane.segments.iter().any(|segment| segment.bar.class == "fault"));
    let faults = Lane::of_bars(FAULTS.to_owned(), faults.flat_map(|lane| lane.segments).collect());
    all.lanes.push(faults);
    all
}

/// Each column shows the shortest segment that touches it, so that a brief outage stays visible.
fn draw(lane: Option<&Lane>, end: u64) -> String {
    let step = end.div_ceil(COLUMNS).max(1);
    let column = |index: u64| {
        let segments = lane.iter().flat_map(|lane| &lane.segments);
        let touching = segments.filter(|it| it.from < (index + 1) * step && it.to >= index * step);
        touching.min_by_key(|it| it.to - it.from).map_or(' ', |segment| segment.bar.symbol)
    };
    (0..COLUMNS).map(column).collect()
}
