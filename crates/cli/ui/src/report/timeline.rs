//! Draws the lanes of a run as inline SVG.

use console::truncate_str;
use figures::text::format_time;
use maud::{Html, html};

use super::chart;
use super::lanes::{Bar, Lane, Lanes, Segment};

const LABEL_WIDTH: f64 = 170.0;
const WIDTH: f64 = 900.0;
const ROW_HEIGHT: f64 = 20.0;
const BAR_HEIGHT: f64 = 14.0;
/// The approximate width of a character of a label.
const CHARACTER_WIDTH: f64 = 6.2;

/// Renders the lanes with phases, violations and a time axis.
pub fn render(lanes: &Lanes) -> Html {
    let x = |at: u64| LABEL_WIDTH + WIDTH * at as f64 / lanes.end.max(1) as f64;
    let top = 22.0;
    let row_height = |lane: &Lane| if lane.chart.is_some() { chart::HEIGHT } else { ROW_HEIGHT };
    let row_top = |row: usize| top + lanes.lanes[..row].iter().map(row_height).sum::<f64>();
    let height = row_top(lanes.lanes.len()) + 26.0;
    let bottom = rounded(height - 20.0);
    html! {
        svg.lanes viewBox={ "0 0 " (LABEL_WIDTH + WIDTH + 30.0) " " (height) } role="img" aria-label={ "Faults, machines, " (lanes.subjects) " over time" } {
            @for (index, (at, phase)) in lanes.phases.iter().enumerate() {
                @let width = x(lanes.phases.get(index + 1).map_or(lanes.end, |(next, _)| *next)) - x(*at);
                rect class={ "phase phase-" (phase) } x=(rounded(x(*at))) y="0" width=(rounded(width)) height=(bottom) {}
                @if width > 40.0 { text.quiet x=(rounded(x(*at) + 4.0)) y="14" { (phase) } }
            }
            @for (row, lane) in lanes.lanes.iter().enumerate() {
                @let y = row_top(row);
                text.name x=(LABEL_WIDTH - 8.0) y=(y + 11.0) { (shorten_name(&lane.name)) }
                @if let Some(chart) = &lane.chart {
                    (chart.render(LABEL_WIDTH, y, WIDTH))
                } @else {
                    line.rail x1=(LABEL_WIDTH) x2=(LABEL_WIDTH + WIDTH) y1=(y + BAR_HEIGHT / 2.0) y2=(y + BAR_HEIGHT / 2.0) {}
                }
                @for segment in &lane.segments { (bar(segment, x(segment.from), x(segment.to), y)) }
                "\n"
            }
            @for (at, oracle) in &lanes.violations {
                line.violation x1=(rounded(x(*at))) x2=(rounded(x(*at))) y1="0" y2=(bottom) {
                    title { "violation of " (oracle) ", " (format_time(*at)) }
                }
            }
            @for tick in ticks(lanes.end) {
                text.tick x=(rounded(x(tick))) y=(height - 5.0) { (tick / 1_000_000_000) " s" }
            }
        }
    }
}

fn bar(segment: &Segment, left: f64, right: f64, y: f64) -> Html {
    let width = (right - left).max(1.5);
    let (chars, max_chars) = (segment.bar.text.chars().count(), (width / CHARACTER_WIDTH) as usize);
    // A fault has its row to itself, so a label that does not fit goes beside the bar.
    let beside_width = chars as f64 * CHARACTER_WIDTH + 4.0;
    let has_room = |x: &f64| *x >= LABEL_WIDTH && x + beside_width <= LABEL_WIDTH + WIDTH;
    let needs_label_beside = segment.bar.class == "fault" && chars > max_chars;
    let beside =
        if needs_label_beside { [left + width + 4.0, left - beside_width].into_iter().find(has_room) } else { None };
    html! {
        rect class=(segment.bar.class) x=(rounded(left)) y=(y) width=(rounded(width)) height=(BAR_HEIGHT) {
            title { (segment.bar.tooltip) ", " (format_time(segment.from)) " to " (format_time(segment.to)) }
        }
        @if let Some(x) = beside {
            text x=(rounded(x)) y=(y + 10.5) { (segment.bar.text) }
        } @else if max_chars >= 3 && (chars <= max_chars || max_chars >= 8) {
            text.on x=(rounded(left + 3.0)) y=(y + 10.5) { (shorten(&segment.bar, max_chars)) }
        }
    }
}

/// Fits a lane's name. The end stays, because it has the partition.
fn shorten_name(name: &str) -> String {
    const KEPT_END: usize = "/999 old leader".len();
    const MAX_CHARS: usize = 24;
    if name.chars().count() <= MAX_CHARS {
        return name.to_owned();
    }
    let (end, _) = name.char_indices().nth_back(KEPT_END - 1).expect("the name is longer than its kept end");
    format!("{}{}", truncate_str(&name[..end], MAX_CHARS - KEPT_END, "…"), &name[end..])
}

/// Fits a bar's label: `broker-1 (epoch 2)` loses its remark, and `no leader` becomes `none`.
fn shorten(bar: &Bar, max_chars: usize) -> String {
    let text = if bar.text.chars().count() > max_chars { &bar.short_text } else { &bar.text };
    truncate_str(text, max_chars, "…").into_owned()
}

fn rounded(coordinate: f64) -> String {
    format!("{coordinate:.1}")
}

/// Chooses round times for the axis, with at most 12 intervals.
fn ticks(end: u64) -> Vec<u64> {
    let second = 1_000_000_000;
    let steps = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 36_000, 86_400];
    let step = steps.into_iter().map(|step| step * second).find(|step| end / step <= 12).unwrap_or(end.max(1));
    (0..=end / step).map(|tick| tick * step).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortened_name_keeps_its_partition() {
        assert_eq!(shorten_name("prod.payments.order-events.v1/12 old leader"), "prod.pay…1/12 old leader");
    }

    #[test]
    fn ticks_are_round_and_few() {
        assert_eq!(ticks(10_500_000_000).len(), 11);
        assert!((1..200).all(|minutes| (1..=13).contains(&ticks(minutes * 60_000_000_000).len())));
    }
}
