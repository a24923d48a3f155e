//! Tests of the result, the banner and the story: their figures are those of the verdict, or unknown.

use std::path::Path;

use egui_kittest::kittest::Queryable as _;
use figures::outcome::Outcome;
use figures::story::{Entry, Kind};
use plan::System;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::story::Story;
use visualizer_ui::model::{Model, load};
use visualizer_ui::theme::Theme;

use crate::support::{example, model, run};

#[test]
#[ignore = "slow"]
fn the_banner_and_the_result_lead_with_the_number_of_lost_records() {
    let mut harness = example(true, Theme::Dark);
    run(&mut harness, Command::Layout(Preset::Events));
    let banner = "507 of 1,283 acknowledged records were lost, as the scenario expects.";
    assert_eq!(Story::of(model(&harness)).sentence, banner);
    harness.get_by_label("507 lost");
    harness.get_by_label("0 processed again");
}

#[test]
fn a_headline_names_each_figure_above_zero_and_a_check_that_failed_or_was_not_made() {
    let fates = r#""fates": [{"reader": "billing", "fates": {"processed": 6, "processed_again": 4}}]"#;
    let violation = |expected| format!(r#""violations": [{{"oracle": "aborted-read", "expected": {expected}}}]"#);
    for (fields, headline) in [
        (r#""verdict": "pass""#.to_owned(), "No acknowledged record was lost."),
        (
            r#""verdict": "pass", "records": {"acked": 2, "lost": 1}"#.to_owned(),
            "1 of 2 acknowledged records was lost.",
        ),
        (
            format!(r#""verdict": "pass", "records": {{"aborted": 3}}, {fates}"#),
            "No acknowledged record was lost; 4 processed again, 3 aborted.",
        ),
        (
            format!(r#""verdict": "pass", {}"#, violation(true)),
            "No acknowledged record was lost; the check aborted-read failed as expected.",
        ),
        (
            format!(r#""verdict": "fail", {}"#, violation(false)),
            "No acknowledged record was lost; the check aborted-read failed.",
        ),
        (
            format!(r#""verdict": "fail", {fates}"#),
            "No acknowledged record was lost; 4 processed again; the run failed an expectation.",
        ),
        (
            format!(r#""verdict": "fail", "incomplete": true, {fates}"#),
            "No acknowledged record was lost; 4 processed again; the run is incomplete, because a check was not made.",
        ),
        (
            format!(r#""verdict": "fail", "incomplete": true, {}"#, violation(true)),
            "No acknowledged record was lost; the check aborted-read failed as expected; the run is incomplete, because a \
             check was not made.",
        ),
        (r#""verdict": "error""#.to_owned(), "The run ended before its final checks, so losses are unknown."),
    ] {
        let outcome: Outcome = serde_json::from_str(&format!("{{{fields}}}")).unwrap();
        assert_eq!(outcome.headline(System::Kafka), headline);
    }
}

#[test]
fn a_growing_trace_has_no_figures_but_gets_the_story_of_the_whole() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/failover/trace.jsonl.zst");
    let whole = load(&path).wait().unwrap().model;
    let (first, rest) = whole.events().split_at(whole.len() / 2);
    let mut growing = Model::new(whole.header().clone(), first.to_vec(), None);
    let lines = |model: &Model| model.story("en").into_iter().map(|it| (it.at, it.text)).collect::<Vec<_>>();
    assert_ne!(lines(&growing), lines(&whole));
    growing.extend(rest.to_vec());
    assert_eq!(lines(&growing), lines(&whole));
    assert_eq!(Story::of(&growing).sentence, "The trace shows no violation; without a verdict, losses are unknown.");
}

#[test]
fn the_story_has_every_note_in_the_chosen_language_or_else_in_english() {
    let example = Model::example();
    let mut header = example.header().clone();
    header.plan = header.plan.replacen("{ en = ", "{ ko = \"첫째\", en = ", 1);
    let story = Model::new(header, example.events().to_vec(), None).story("ko");
    let notes: Vec<&Entry> = story.iter().filter(|entry| entry.kind == Kind::Note).collect();
    assert_eq!((notes.len(), notes[0].text.as_str()), (3, "note: 첫째"));
    assert!(notes[1].text.starts_with("note: Another broker leads now") && notes[1].time() == "22.064s", "{notes:?}");
}
