//! Paints the legend in the help.

use egui::{Color32, RichText, Ui};

use crate::panels::{Scene, crown, small};
use crate::theme::Tokens;

/// A sign, its colour, and its meaning.
pub(super) type Row = (&'static str, Color32, &'static str);
/// A title and its rows.
pub(super) type Section = (&'static str, Vec<Row>);

/// The sign that is painted as a crown, for which the fonts have no glyph.
const CROWN: &str = "crown";
/// The sign that is painted as the colours of the first brokers.
const BROKERS: &str = "brokers";

/// Paints the legend for the trace's kind of broker.
pub fn ui(scene: &Scene, ui: &mut Ui) {
    let tokens = scene.tokens;
    let sections = [
        ("Everywhere", everywhere(tokens)),
        ("Map", map(tokens)),
        ("Timeline", timeline(tokens)),
        (scene.panels().contents_legend)(tokens),
    ];
    for (title, rows) in sections {
        ui.add_space(4.0);
        ui.label(RichText::new(title).font(small()).color(tokens.muted));
        egui::Grid::new(title).num_columns(2).min_col_width(56.0).spacing([8.0, 1.0]).show(ui, |ui| {
            for (sign, colour, meaning) in rows {
                show_sign(ui, sign, colour, tokens);
                let meaning = meaning.replace("leader", scene.model.terms().leader);
                ui.label(RichText::new(meaning).font(small()));
                ui.end_row();
            }
        });
    }
}

fn show_sign(ui: &mut Ui, sign: &str, colour: Color32, tokens: &Tokens) {
    if sign != CROWN && sign != BROKERS {
        ui.label(RichText::new(sign).font(small()).color(colour));
        return;
    }
    let (_, rect) = ui.allocate_space(egui::vec2(48.0, 12.0));
    let centre = |index: i32| rect.left_center() + egui::vec2(6.0 + 14.0 * index as f32, 0.0);
    if sign == CROWN {
        return crown(ui.painter(), centre(0), 12.0, true, colour);
    }
    for index in 0..3 {
        ui.painter().circle_filled(centre(index), 5.0, tokens.broker(index + 1));
    }
}

fn everywhere(tokens: &Tokens) -> Vec<Row> {
    vec![
        (BROKERS, tokens.text, "each broker has one colour; anything else that is healthy is grey"),
        (CROWN, tokens.text, "the leader"),
        ("\u{25b2}", tokens.waiting, "amber: a wait, or a warning"),
        ("\u{26a1} \u{2716}", tokens.fault, "red: a fault, or a node that is down"),
        ("\u{26a0}", tokens.violation_text, "a violation: a check of the run failed"),
    ]
}

fn map(tokens: &Tokens) -> Vec<Row> {
    vec![
        ("\u{2501}\u{2501}\u{25b8}", tokens.broker(1), "traffic, in its broker's colour; a wider one is faster"),
        ("- - -", tokens.waiting, "traffic that has stopped; what waits piles up at the client"),
        ("- \u{d7} -", tokens.fault, "a link that is cut"),
    ]
}

fn timeline(tokens: &Tokens) -> Vec<Row> {
    vec![
        ("\u{2588}\u{2588}\u{2588}", tokens.broker(1), "this broker is the leader; with an amber frame: two at once"),
        ("/////", tokens.waiting, "a service waits, or there is no leader"),
        ("/////", tokens.fault, "a fault lasts, or a node is down"),
        ("\u{270f}", tokens.link, "a note of yours"),
    ]
}
