//! Paints the figures of a sweep: its tables, and a plot of one figure over the seeds. A click on a point opens its run.

use egui::{Grid, RichText, Ui, WidgetInfo, accesskit::Role};
use egui_plot::{Legend, MarkerShape, Plot, PlotPoint, Points};
use figures::table::{Figure, Table};

use super::charts::{line_colour, tick};
use crate::app::command::Command;
use crate::model::sweep::{Point, Sweep};
use crate::theme::Tokens;
use crate::typography::{Bold, prose, size};

const PLOT_HEIGHT: f32 = 230.0;
/// The pointer hits a point within this distance, in points.
const REACH: f32 = 10.0;
/// Up to this many runs, each point is a button for screen readers.
const MAX_LABELLED: usize = 200;

pub(super) fn ui(sweep: &Sweep, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.label(RichText::new("Figures").size(size::LARGE).bold());
    for (index, table) in sweep.tables.iter().enumerate() {
        ui.push_id(index, |ui| show_table(table, tokens, ui));
    }
    let id = ui.scope_id().with("plotted figure");
    let mut chosen: usize = ui.data(|data| data.get_temp(id)).filter(|index| *index < sweep.figures.len()).unwrap_or(0);
    ui.add_space(8.0);
    ui.horizontal_wrapped(|ui| {
        for (index, figure) in sweep.figures.iter().enumerate() {
            ui.selectable_value(&mut chosen, index, figure.name()).on_hover_text(figure.metric.meaning());
        }
    });
    ui.data_mut(|data| data.insert_temp(id, chosen));
    if let Some(figure) = sweep.figures.get(chosen) {
        show_plot(sweep, figure, tokens, ui, commands);
        ui.weak("Each point is the run of one seed, and a cross one that did not pass. Click it to open that run.");
    }
}

fn show_table(table: &Table, tokens: &Tokens, ui: &mut Ui) {
    let layout = table.layout(false);
    ui.weak(&layout.caption);
    // A row for each figure keeps the table narrow.
    Grid::new("figures").striped(true).spacing([24.0, 3.0]).show(ui, |ui| {
        ui.label("");
        for row in &layout.rows {
            let (mark, colour) = if row.is_weaker { (" (weaker)", tokens.waiting) } else { ("", tokens.text) };
            ui.label(RichText::new(format!("{}{mark}", row.name)).bold().color(colour));
        }
        ui.end_row();
        for (index, figure) in layout.columns.iter().enumerate() {
            ui.label(figure.name()).on_hover_text(figure.metric.meaning());
            for row in &layout.rows {
                ui.label(row.spreads[index].map_or("\u{2013}".to_owned(), |spread| spread.text(figure.metric)));
            }
            ui.end_row();
        }
    });
    layout.weaker.iter().for_each(|text| _ = ui.colored_label(tokens.waiting, prose(text)));
    layout.notes.iter().for_each(|text| _ = ui.weak(text));
}

fn show_plot(sweep: &Sweep, figure: &Figure, tokens: &Tokens, ui: &mut Ui, commands: &mut Vec<Command>) {
    // The runs of one seed stand side by side.
    let position = |series: usize, point: &Point| {
        let shift = (series as f64 + 0.5) / sweep.runs.len() as f64 - 0.5;
        Some([point.seed as f64 + 0.5 * shift, *point.values.get(figure)?])
    };
    let plot = Plot::new(figure.name())
        .height(PLOT_HEIGHT)
        .allow_scroll(false)
        .show_x(false)
        .show_y(false)
        .grid_color(tokens.line)
        .include_y(0.0)
        .x_axis_formatter(|mark, _| {
            if mark.value.fract() == 0.0 && mark.value >= 0.0 {
                format!("seed {}", tick(mark.value))
            } else {
                String::new()
            }
        })
        .custom_y_axes(vec![egui_plot::AxisHints::new_y().min_thickness(44.0).label_spacing(16.0..=20.0)]);
    let plot = if sweep.runs.len() > 1 { plot.legend(Legend::default()) } else { plot };
    let shown = plot.show(ui, |plot| {
        for (series, (name, points)) in sweep.runs.iter().enumerate() {
            for (has_passed, shape) in [(true, MarkerShape::Circle), (false, MarkerShape::Cross)] {
                let own = points.iter().filter(|point| point.has_passed == has_passed);
                let points = Points::new(name, Vec::from_iter(own.filter_map(|point| position(series, point))));
                plot.points(
                    points.shape(shape).radius(if has_passed { 3.5 } else { 6.0 }).color(line_colour(series, tokens)),
                );
            }
        }
    });
    let on_screen = |[x, y]: [f64; 2]| shown.transform.position_from_point(&PlotPoint::new(x, y));
    let all = sweep.runs.iter().enumerate().flat_map(|(series, (name, points))| {
        points.iter().filter_map(move |point| Some((name, point, on_screen(position(series, point)?))))
    });
    let mut visible = Vec::from_iter(all.filter(|(.., at)| shown.transform.frame().contains(*at)));
    // The point nearest to the pointer comes last, and so covers the others.
    let pointer = ui.ctx().pointer_latest_pos().unwrap_or_default();
    visible.sort_by(|(.., one), (.., other)| other.distance_sq(pointer).total_cmp(&one.distance_sq(pointer)));
    let skipped = if visible.len() > MAX_LABELLED { visible.len() - 1 } else { 0 };
    for (name, point, at) in &visible[skipped..] {
        let label = format!("{name}, seed {}: {}", point.seed, figure.metric.format(point.values[figure]));
        let area = egui::Rect::from_center_size(*at, egui::Vec2::splat(2.0 * REACH));
        let response = ui.interact(area, ui.scope_id().with((name, point.seed)), egui::Sense::click());
        response.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("point of {label}")));
        let response = response.on_hover_text(format!("{label}\nodradek run {}", point.arguments));
        if response.on_hover_cursor(egui::CursorIcon::PointingHand).clicked() {
            commands.extend(open(point));
        }
    }
}

/// Opens a stored run, or repeats one that has no trace.
fn open(point: &Point) -> Option<Command> {
    if let Some(folder) = &point.stored {
        return Some(Command::Open(folder.clone()));
    }
    let options = point.options.as_ref()?;
    // A setting can name a program, and the results may be someone else's. So the dialog shows the settings first.
    if !options.settings.is_empty() {
        return Some(Command::Prefill(Box::new(options.clone())));
    }
    Some(Command::Run(Box::new(options.job().ok()?)))
}
