//! Paints the charts. They share the timeline's range, and a click or a drag on one moves the time.

use egui::text::LayoutJob;
use egui::{Color32, Rect, Sense, Ui, UiBuilder, WidgetInfo, accesskit::Role, vec2};
use egui_plot::{GridMark, Plot, Span};

use super::events::text_format;
use super::{Scene, grid, small};
use crate::app::command::Command;
use crate::layout::Axis;
use crate::layout::charts::{Chart, Ink};
use crate::model::{ChannelCounts, Condition};
use crate::theme::{Tokens, thin};

/// The least size of a chart with its title and legend, in points.
const MIN_SIZE: egui::Vec2 = vec2(250.0, 120.0);
const CAPTION_HEIGHT: f32 = 42.0;

/// Paints the panel.
pub(crate) fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let charts = scene.view.charts(scene.model);
    if charts.is_empty() {
        ui.weak("The trace has nothing to chart.");
        return;
    }
    let room = ui.available_size();
    let rows = charts.len().div_ceil(((room.x / MIN_SIZE.x) as usize).max(1));
    let columns = charts.len().div_ceil(rows);
    let size = vec2(room.x / columns as f32, (room.y / rows as f32).floor().max(MIN_SIZE.y));
    egui::ScrollArea::vertical().auto_shrink(false).show(ui, |ui| {
        let (_, area) = ui.allocate_space(vec2(room.x, size.y * rows as f32));
        for (index, chart) in charts.iter().enumerate() {
            let corner = area.min + size * vec2((index % columns) as f32, (index / columns) as f32);
            let rect = Rect::from_min_size(corner, size).shrink2(vec2(5.0, 2.0));
            show_chart(scene, chart, &mut ui.new_child(UiBuilder::new().max_rect(rect).id_salt(index)), commands);
        }
    });
}

/// The colour of the line with this index. The first few differ most in their hue.
pub(super) fn line_colour(index: usize, tokens: &Tokens) -> Color32 {
    const OF_BROKERS: [i32; 12] = [1, 10, 9, 11, 3, 2, 7, 8, 4, 5, 6, 12];
    tokens.broker(OF_BROKERS[index % OF_BROKERS.len()])
}

fn colour_of(ink: Ink, index: usize, tokens: &Tokens) -> Color32 {
    match ink {
        Ink::Any => line_colour(index, tokens),
        // Both worse problems are red in the grid, where their shapes differ.
        Ink::Problem(Condition::Leaderless) => tokens.text,
        Ink::Problem(problem) => grid::colour_of(problem, tokens),
        Ink::Loss => tokens.violation_text,
    }
}

fn show_chart(scene: &Scene, chart: &Chart, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (model, tokens, rect) = (scene.model, scene.tokens, ui.max_rect());
    let range = scene.view.timeline.on(model, Axis::Time);
    let (from, to, now) = (range.from as u64, range.to as u64, scene.view.now(model));
    let columns = (rect.width() as usize / 2).max(1);
    let inputs = ("chart", &chart.title, scene.view.focus.partition, from, to, columns);
    let lines = scene.cached(inputs, || Vec::from_iter(chart.series.iter().map(|it| it.points((from, to), columns))));
    let peak = lines.iter().flatten().map(|[_, value]| *value).fold(1.0, f64::max);
    let caption = caption(scene, chart, now, rect.width(), ui);
    let plot_rect = rect.with_min_y(rect.top() + caption_height(chart, rect.width()));
    let plot_width = f64::from(plot_rect.width() - 28.0).max(1.0);
    let plot = Plot::new("plot")
        .sense(Sense::click_and_drag())
        .allow_drag(false)
        .allow_zoom(false)
        .allow_scroll(false)
        .allow_boxed_zoom(false)
        .allow_axis_zoom_drag(false)
        .allow_double_click_reset(false)
        .show_x(false)
        .show_y(false)
        .show_background(false)
        .grid_color(thin(tokens.line, 0.8))
        .grid_spacing(12.0..=120.0)
        .x_grid_spacer(|axis| round_marks(axis.bounds, (axis.bounds.1 - axis.bounds.0) * 36.0 / plot_width))
        .y_grid_spacer(|axis| round_marks(axis.bounds, (peak / 3.5).max(1.0)))
        .custom_x_axes(vec![
            egui_plot::AxisHints::new_x()
                .label_spacing(28.0..=32.0)
                .formatter(|mark, _| format!("{}s", tick(mark.value))),
        ])
        .custom_y_axes(vec![
            egui_plot::AxisHints::new_y()
                .min_thickness(28.0)
                .label_spacing(13.0..=15.0)
                .formatter(|mark, _| tick(mark.value)),
        ])
        .min_size(egui::Vec2::ZERO)
        .width(plot_rect.width())
        .height(plot_rect.height());
    let mut plot_ui = ui.new_child(UiBuilder::new().max_rect(plot_rect));
    plot_ui.style_mut().text_styles.insert(egui::TextStyle::Body, small());
    let shown = plot.show(&mut plot_ui, |plot| {
        plot.set_plot_bounds_x(range.from / 1e9..=range.to / 1e9);
        plot.set_plot_bounds_y(-0.03 * peak..=1.1 * peak);
        for fault in model.outline().faults.iter().filter(|fault| fault.without_effect.is_none()) {
            let end = fault.ended.map_or(model.span().1, |(_, at)| at);
            plot.span(
                Span::new("", fault.at as f64 / 1e9..=end as f64 / 1e9)
                    .fill(thin(tokens.fault, 0.07))
                    .border_width(0.0),
            );
        }
    });
    // The lines are painted as single segments, because egui_plot's `Line` fills the corners of steps.
    let (transform, painter) = (&shown.transform, ui.painter_at(*shown.transform.frame()));
    for (index, (series, points)) in chart.series.iter().zip(lines.iter()).enumerate() {
        let stroke = egui::Stroke::new(1.5, colour_of(series.ink, index, tokens));
        for ends in points.array_windows() {
            painter.line_segment(ends.map(|point| transform.position_from_point(&point.into())), stroke);
        }
    }
    let cursor = transform.position_from_point_x(now as f64 / 1e9);
    painter.vline(cursor, transform.frame().y_range(), egui::Stroke::new(1.0, tokens.cursor));
    ui.painter_at(rect.with_max_y(plot_rect.top())).galley(rect.min, caption.clone(), tokens.text);
    let response = shown.response;
    response.widget_info(|| {
        WidgetInfo::labeled(Role::Image, true, format!("chart: {}", caption.text().replace('\u{a0}', " ")))
    });
    let Some(pointer) = response.interact_pointer_pos().or(response.hover_pos()) else { return };
    let time = ((shown.transform.value_from_position(pointer).x * 1e9).max(0.0) as u64).min(to).max(from);
    if response.clicked() || response.dragged() {
        commands.push(Command::Scrub(model.index_at(time)));
    }
    let zoom = ui.input(egui::InputState::zoom_delta);
    if zoom != 1.0 {
        commands.push(Command::Zoom(1.0 / f64::from(zoom)));
    }
    ui.painter().vline(pointer.x, shown.transform.frame().y_range(), egui::Stroke::new(1.0, tokens.muted));
    response.on_hover_ui_at_pointer(|ui| {
        ui.weak(crate::layout::format_time(time));
        for (index, series) in chart.series.iter().enumerate() {
            let text = format!("{}: {}", series.name, chart.format(series.value_at(time)));
            ui.colored_label(colour_of(series.ink, index, tokens), text);
        }
    });
}

/// Marks at round values, at least `least_step` apart. egui_plot's own are powers of ten, of which a small chart shows too few.
fn round_marks((from, to): (f64, f64), least_step: f64) -> Vec<GridMark> {
    const MAX_MARKS: u32 = 50;
    let mut steps = (-6..18).flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10f64.powi(power)));
    let step_size = steps.find(|step| *step >= least_step).unwrap_or(least_step);
    let values = (0..MAX_MARKS).map(|index| ((from / step_size).ceil() + f64::from(index)) * step_size);
    values.take_while(|value| *value <= to).map(|value| GridMark { value, step_size }).collect()
}

/// A value of an axis without the error of its multiplication.
pub(super) fn tick(value: f64) -> String {
    ((value * 1e6).round() / 1e6 + 0.0).to_string()
}

/// The height of the title and the legend. It does not depend on the values, so that the plot keeps its size.
fn caption_height(chart: &Chart, width: f32) -> f32 {
    let legend: f32 = chart.series.iter().map(|series| (series.name.len() + 9) as f32 * 5.8).sum();
    if legend > width { CAPTION_HEIGHT } else { CAPTION_HEIGHT - 13.0 }
}

/// The title, and the name of each line with its value at `now` (ns).
fn caption(scene: &Scene, chart: &Chart, now: u64, width: f32, ui: &Ui) -> std::sync::Arc<egui::Galley> {
    let mut job = LayoutJob::default();
    job.append(&format!("{}\n", chart.title), 0.0, text_format(small(), scene.tokens.text));
    for (index, series) in chart.series.iter().enumerate() {
        // The line of a count is sampled, and may be later than the count above the map.
        let value = match series.ink {
            Ink::Problem(problem) => scene.cached("totals", || ChannelCounts::of(&scene.channels)).get(problem) as f64,
            _ => series.value_at(now),
        };
        let entry = format!("{}: {}", series.name, chart.format(value)).replace(' ', "\u{a0}");
        job.append(&format!("{entry}   "), 0.0, text_format(small(), colour_of(series.ink, index, scene.tokens)));
    }
    job.wrap.max_width = width;
    job.wrap.max_rows = 3;
    ui.painter().layout_job(job)
}
