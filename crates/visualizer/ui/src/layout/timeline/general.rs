//! Builds the rows that every kind of broker has: phases, faults, services, programs, nodes, lags and outcomes.

use trace::{Name, Phase};

use super::row::{Bar, Chart, ROW_HEIGHT, Row, Section, Style, Target};
use super::{Marker, OperationColumn, counts_by_column, markers, phases};
use crate::layout::{Axis, LagLane, ServiceLane, Span, View, WaitBar, format_time, grouped};
use crate::model::wording::node::is_final_stop;
use crate::model::{CaptionKind, Downtime, FaultItem, Interval, Model, service_of};
use crate::run::plan_of;
use crate::run::timing::Timing;

/// The width of a column of activity, in points.
pub(super) const COLUMN_WIDTH: f32 = 3.0;
/// The estimated width of a character of a fault's label, in points.
const CHARACTER_WIDTH: f32 = 5.4;

/// The phases, under the glyphs of captions of these kinds and of the first difference from another run. Of glyphs that
/// would overlap, only the most important and then the first is kept.
pub(super) fn phase_row(
    model: &Model,
    view: &View,
    language: &str,
    kinds: &[CaptionKind],
    parts_at: Option<usize>,
) -> Row {
    let phases = phases(model, view).into_iter().map(|band| {
        let (name, meaning) = match band.phase {
            Phase::Warmup => ("warm-up", "no faults yet"),
            Phase::Chaos => ("chaos", "faults may happen"),
            Phase::Settle => ("settle", "the cluster must recover"),
            Phase::Verify => ("verify", "everything is read to its end"),
        };
        let span = Span { x: band.x, width: band.width, index: band.index, lasted: 0 };
        Bar::new(span, Style::Plain, [name.to_owned()], format!("phase {name}: {meaning}"))
    });
    let mut markers = markers(model, view, language);
    markers.retain(|marker| kinds.contains(&marker.kind));
    let (violations, notes): (Vec<_>, Vec<_>) = markers.into_iter().partition(|it| it.kind == CaptionKind::Violation);
    let glyph = |it: Marker| Bar {
        labels: Vec::from_iter((it.kind == CaptionKind::Violation).then(|| "violation".to_owned())),
        ..Bar::glyph(it.x, it.index, Style::Caption(it.kind), format!("{:?}: {}", it.kind, it.text))
    };
    let divergence = parts_at.map(|index| (view.x_of(model, index), index));
    let divergence = divergence.filter(|(x, _)| (0.0..=view.width).contains(x));
    let divergence = divergence
        .map(|(x, index)| Bar::glyph(x, index, Style::Divergence, "from here on the two traces differ".into()));
    let mut glyphs: Vec<Bar> = Vec::new();
    for bar in violations.into_iter().map(glyph).chain(divergence).chain(notes.into_iter().map(glyph)) {
        if glyphs.iter().all(|kept| (kept.span.x - bar.span.x).abs() >= Bar::GLYPH_WIDTH) {
            glyphs.push(bar);
        }
    }
    Row::new(Section::Phases, "phases", phases.chain(glyphs).collect())
}

/// The faults in at most `max_rows` rows. Rows are added to make room for labels while there are fewer than
/// `label_rows`.
pub(super) fn fault_rows(model: &Model, view: &View, label_rows: usize, max_rows: usize) -> Vec<Row> {
    // Rows come from the whole trace, so that a bar keeps its row when the view moves.
    let whole = View::whole(model, Axis::Time, view.width);
    // Each row with the right edges of its last bar and of that bar's label.
    let mut rows: Vec<(Row, f32, f32)> = Vec::new();
    for fault in &model.outline().faults {
        let in_view = |view: &View| Span::of(model, view, fault.index, fault.ended.map(|(index, _)| index));
        let Some(placed) = in_view(&whole).map(|span| fault_bar(model, fault, span)) else { continue };
        let (x, end) = (placed.span.x, placed.span.end());
        let label_width = placed.labels[0].chars().count() as f32 * CHARACTER_WIDTH + 6.0;
        let earliest = (0..rows.len()).min_by(|a, b| rows[*a].1.total_cmp(&rows[*b].1));
        let crowded = earliest.filter(|row| rows.len() >= if rows[*row].1 <= x { label_rows } else { max_rows });
        let number = rows.iter().position(|(_, _, label_end)| *label_end <= x).or(crowded).unwrap_or(rows.len());
        if number == rows.len() {
            let name = if number == 0 { "faults" } else { "" };
            rows.push((Row::new(Section::Faults(number), name, Vec::new()), 0.0, 0.0));
        }
        let (row, bar_end, label_end) = &mut rows[number];
        *bar_end = end.max(*bar_end);
        *label_end = bar_end.max(if label_width > end - x { end + label_width } else { end });
        row.bars.extend(in_view(view).map(|span| fault_bar(model, fault, span)));
    }
    rows.into_iter().map(|(row, ..)| row).collect()
}

fn fault_bar(model: &Model, fault: &FaultItem, span: Span) -> Bar {
    let (id, began) = (fault.fault, format_time(fault.at));
    let timing = plan_of(model).ok().and_then(|plan| Timing::of(plan, id, span.lasted));
    let bar = |labels: [String; 2], description| Bar {
        noun: Some("fault bar"),
        fault: timing.map(|timing| (id, timing)),
        ..Bar::new(span, Style::Fault, labels, description)
    };
    if let Some(reason) = fault.without_effect {
        let labels = [format!("{id}: no effect"), "no effect".to_owned()];
        return bar(labels, format!("{id}: no effect at {began}: {reason}"));
    }
    let label = format!("{} {}", fault.kind, fault.target);
    let ended = fault.ended.map_or(", never healed".to_owned(), |(_, at)| format!(" to {}", format_time(at)));
    let description = format!("{id}: {label}, from {began}{ended}");
    bar([label, fault.kind.to_string()], description)
}

/// A service's sent and received records, under its waits.
pub(super) fn service_row(model: &Model, view: &View, lane: &ServiceLane) -> Row {
    let bar = |wait: &WaitBar| {
        let span = Span { x: wait.x, width: wait.width, index: wait.index, lasted: wait.longest() };
        let labels = [wait.label(), format!("waits {}", span.seconds()), span.seconds()];
        Bar::new(span, Style::Waiting, labels, format!("{}: {}", lane.service, wait.label()))
    };
    let mut bars: Vec<Bar> = lane.waits.iter().map(bar).collect();
    // A service may wait for records and for acknowledgements at once. The shorter wait must stay visible.
    bars.sort_by(|a, b| b.span.width.total_cmp(&a.span.width));
    let busy = busy_periods(model, lane.service);
    let busy_bar = |period: &Interval| {
        let span = span_of(model, view, period)?;
        let label = format!("busy for {}", span.seconds());
        let description = format!("{} works on records that it has polled, for {}", lane.service, span.seconds());
        Some(Bar::new(span, Style::Degraded, [label, "busy".to_owned()], description))
    };
    bars.splice(..0, busy.iter().filter_map(busy_bar));
    Row {
        target: Some(Target::Service(lane.service)),
        chart: Chart::activity(lane.activity.iter().map(|it| (it.sent + it.got) as usize)),
        is_quiet: model.waits(lane.service).is_empty() && busy.is_empty(),
        ..Row::new(Section::Services, lane.service.as_str(), bars)
    }
}

/// The periods in which any node of a service is busy.
fn busy_periods(model: &Model, service: Name) -> Vec<Interval> {
    /// Two polls this close together are one period, in ns.
    const GAP: u64 = 500_000_000;
    let nodes = model.activity().busy.iter().filter(|(node, _)| service_of(**node) == Some(service));
    let mut periods: Vec<Interval> = nodes.flat_map(|(_, periods)| periods).copied().collect();
    periods.sort_by_key(|period| period.from);
    periods.dedup_by(|next, kept| {
        let continues = next.from <= kept.to.saturating_add(GAP);
        kept.to = if continues { kept.to.max(next.to) } else { kept.to };
        continues
    });
    periods
}

fn span_of(model: &Model, view: &View, period: &Interval) -> Option<Span> {
    Span::of(model, view, model.index_at(period.from), Some(model.index_at(period.to)))
}

/// The times in which a caller's requests fail.
pub(super) fn caller_row(model: &Model, view: &View, node: Name) -> Row {
    let periods = model.activity().failing.get(&node).map_or(&[][..], Vec::as_slice);
    let bar = |period: &Interval| {
        let (span, failure) = (span_of(model, view, period)?, period.describe_failure());
        let label = format!("{failure} for {}", span.seconds());
        let description = format!("{node} {label}");
        Some(Bar::new(span, Style::Waiting, [label, failure, "fails".to_owned()], description))
    };
    let row = Row::new(Section::Programs, node.as_str(), periods.iter().filter_map(bar).collect());
    Row { chart: Chart::Uptime(node), is_quiet: periods.is_empty(), ..row }
}

/// The times in which a node was paused or down.
pub(super) fn node_row(model: &Model, view: &View, node: Name) -> Row {
    let downtimes = model.history().downtimes.get(&node).map_or(&[][..], Vec::as_slice);
    let bar = |downtime: &Downtime| {
        let span = Span::of(model, view, downtime.from, downtime.to)?;
        let (style, status) =
            if downtime.reason.is_none() { (Style::Waiting, "paused") } else { (Style::Down, "down") };
        let label = format!("{status} for {}", span.seconds());
        Some(Bar::new(span, style, [label.clone(), status.to_owned()], format!("{node} {label}")))
    };
    let downtimes = Vec::from_iter(downtimes.iter().filter(|downtime| !is_final_stop(model, downtime.from)));
    let bars = downtimes.iter().copied().filter_map(bar).collect();
    Row { chart: Chart::Uptime(node), is_quiet: downtimes.is_empty(), ..Row::new(Section::Nodes, node.as_str(), bars) }
}

/// The downtimes of a program or stub, with its output or requests and its problems.
pub(super) fn program_row(model: &Model, view: &View, node: Name) -> Row {
    let mut row = Row { section: Section::Programs, is_quiet: false, ..node_row(model, view, node) };
    if let Some(events) = model.programs().activity.get(&node) {
        let counts = counts_by_column(model, view, (view.width / COLUMN_WIDTH) as usize, events);
        row.chart = Chart::activity(counts.into_iter());
    }
    for index in model.programs().problems.iter().map(|index| *index as usize) {
        let (event, x) = (&model.events()[index], view.x_of(model, index));
        if event.node == node && (0.0..=view.width).contains(&x) {
            let description = format!("{node} {}", model.describe(event));
            row.bars.push(Bar::glyph(x, index, Style::Problem(model.severity(index)), description));
        }
    }
    row
}

pub(super) fn lag_row(lane: &LagLane) -> Row {
    let summary = format!("at most {}", grouped(lane.most.max(0) as u64));
    let name = format!("{} lag", lane.reader);
    Row { chart: Chart::Lag(lane.columns.clone()), summary, ..Row::new(Section::Lags, name, Vec::new()) }
}

/// The outcomes of sent records, unless the trace has none.
pub(super) fn outcome_row(model: &Model, columns: &[OperationColumn]) -> Option<Row> {
    let [acked, failed, unknown] = model.history().operations.each_ref().map(Vec::len);
    let sum = |count: fn(&OperationColumn) -> u32| columns.iter().map(|column| u64::from(count(column))).sum::<u64>();
    let sums =
        [(sum(|it| it.acked), "acknowledged"), (sum(|it| it.failed), "failed"), (sum(|it| it.unknown), "unknown")];
    let parts = sums.iter().filter(|(sum, _)| *sum > 0).map(|(sum, outcome)| format!("{} {outcome}", grouped(*sum)));
    (acked + failed + unknown > 0).then(|| Row {
        height: 2.0 * ROW_HEIGHT,
        chart: Chart::Outcomes(columns.to_vec()),
        summary: parts.collect::<Vec<_>>().join(", "),
        is_quiet: failed + unknown == 0,
        ..Row::new(Section::Outcomes, "outcomes of sends", Vec::new())
    })
}
