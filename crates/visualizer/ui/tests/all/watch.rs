//! Tests of the layout Watch and the frame around it: the toolbar, the story, paced playback and live traces.

use std::io::Write as _;

use egui::{Key, Rect, accesskit::Role, vec2};
use egui_kittest::Harness;
use egui_kittest::kittest::Queryable as _;
use trace::{BrokerList, EventKind, Header, Partition};
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::{Pane, Preset};
use visualizer_ui::app::view::ViewState;
use visualizer_ui::app::{App, Settings, Start, apply};
use visualizer_ui::model::Model;
use visualizer_ui::theme::Theme;

use crate::robustness::{TraceBuilder, folder, header, open_and_wait, run_until, write_trace};
use crate::support::{focus, harness, has_label, mail, model, run};

const SECOND: u64 = 1_000_000_000;

/// Opens the bundled example with the default settings.
fn example() -> Harness<'static, App> {
    let mut app = App::new(Settings::default(), Start::default());
    app.show_example();
    harness(app)
}

fn view<'a>(harness: &'a Harness<'_, App>) -> &'a ViewState {
    harness.state().view().unwrap()
}

#[test]
fn settings_saved_before_watch_load_and_open_watch_once() {
    let mut settings: Settings = serde_json::from_str(r#"{"theme":"light","preset":"Triage","zoom":125}"#).unwrap();
    assert_eq!((settings.preset, settings.theme, settings.zoom), (Preset::Watch, Theme::Light, 125));
    settings.preset = Preset::Triage;
    let saved: Settings = serde_json::from_str(&serde_json::to_string(&settings).unwrap()).unwrap();
    assert_eq!(saved.preset, Preset::Triage);
}

#[test]
#[ignore = "slow"]
fn a_link_to_a_violation_or_record_opens_investigate_unless_a_layout_is_given() {
    for (at, focus, layout, expected) in [
        (Some("20s"), Some("orders/0"), None, Preset::Watch),
        (Some("violation:1"), None, None, Preset::Triage),
        (None, Some("orders/0:283"), None, Preset::Triage),
        (Some("violation:1"), None, Some(Preset::Log), Preset::Log),
    ] {
        let start = Start { at: at.map(|at| at.parse().unwrap()), focus: focus.map(|focus| focus.parse().unwrap()) };
        let mut app = App::new(Settings::default(), start);
        layout.into_iter().for_each(|layout| app.start_in(layout));
        app.show_example();
        assert_eq!((app.view().unwrap().preset, app.settings().preset), (expected, Preset::Watch));
    }
}

#[test]
#[ignore = "slow"]
fn the_toolbar_is_one_row_and_nothing_moves_when_time_passes_or_a_notice_appears() {
    let mut harness = example();
    let positions = |harness: &Harness<App>| -> [Rect; 3] {
        [harness.get_by_label("Play").rect(), harness.get_by_label("More").rect(), view(harness).places[&Pane::Map]]
    };
    for (width, labels) in
        [(1280.0, &["Open\u{2026}", "Go to"][..]), (900.0, &["Scenarios", "Edit", "Find", "Investigate"])]
    {
        harness.set_size(vec2(width, 800.0));
        run(&mut harness, Command::First);
        let before = positions(&harness);
        assert!(before[1].right() <= width);
        for label in labels.iter().chain(&["More", "Help"]) {
            assert_eq!(harness.get_by_label(label).rect().y_range(), before[0].y_range(), "{label} at {width}");
        }
        run(&mut harness, Command::Last);
        harness.key_press(Key::X);
        harness.run_ok();
        harness.get_by_label("No later fault.");
        assert_eq!(positions(&harness), before);
    }
}

#[test]
#[ignore = "slow"]
fn show_me_why_opens_investigate_at_the_violation_and_its_causes() {
    let mut harness = example();
    run(&mut harness, Command::First);
    harness.get_by_label("Show me why").click();
    harness.run_ok();
    assert_eq!((view(&harness).preset, view(&harness).focus.violation), (Preset::Triage, Some(0)));
    assert_eq!(Some(focus(&harness)), model(&harness).outline().violations[0].commits);
    assert!(has_label(&harness, "why 1:"));
}

#[test]
fn a_click_on_a_line_of_the_story_goes_to_its_time() {
    let mut harness = example();
    harness.get_by_label_contains("story at 40.0 s: The old leader rejoins").click();
    harness.run_ok();
    assert_eq!(model(&harness).at(focus(&harness)) / 1_000_000, 40_000);
}

#[test]
#[ignore = "slow"]
fn the_caption_shows_the_note_of_an_election_at_the_leader_change() {
    let mut harness = example();
    for command in [Command::Layout(Preset::Log), Command::GoTo("16s".parse().unwrap())] {
        run(&mut harness, command);
    }
    harness.key_press(Key::L);
    harness.run_ok();
    harness
        .get_by(|node| node.role() == Role::Label && node.value().is_some_and(|it| it.starts_with("Another broker")));
}

#[test]
#[ignore = "slow"]
fn notes_without_a_font_are_shown_in_english_with_the_package_to_install() {
    let example = Model::example();
    let plan = example.header().plan.replace("text = { en", "text = { ko = \"똠얌꿍\", en");
    let mut app = App::new(Settings::default(), Start::default());
    app.show(Model::new(Header { plan, ..example.header().clone() }, example.events().to_vec(), None), None);
    // The harness has only the built-in fonts.
    let mut harness = harness(app);
    run(&mut harness, Command::Language("ko".into()));
    harness.get_by_label_contains("No font for Korean is installed");
    assert!(has_label(&harness, "fonts-noto-cjk") && has_label(&harness, "Another broker leads now"));
    assert_eq!(harness.state().settings().language, "ko");
    harness.get_by_label("Keep English").click();
    harness.run_ok();
    assert!(!has_label(&harness, "fonts-noto-cjk"));
}

/// Plays to the end at ten frames per second, and returns the simulated second of each frame.
fn play(view: &mut ViewState, model: &Model) -> Vec<u64> {
    apply::apply(view, model, Command::First);
    apply::apply(view, model, Command::Play);
    let mut seconds = Vec::new();
    while view.playing {
        apply::tick(view, model, 0.1);
        assert_eq!((view.focus.partition, view.focus.offset), (Some(Partition::new("email", 0)), None));
        seconds.push(view.clock as u64 / SECOND);
    }
    seconds
}

#[test]
fn playback_slows_down_at_a_crash_and_keeps_the_selection() {
    let harness = mail();
    let model = model(&harness);
    let mut view = ViewState::open(model, Theme::Dark);
    view.follows = true;
    let frames_in = |seconds: &[u64], second| seconds.iter().filter(|it| **it == second).count();
    let paced = play(&mut view, model);
    assert!(frames_in(&paced, 12) > 20 && frames_in(&paced, 5) < 5, "{paced:?}");
    apply::apply(&mut view, model, Command::Speed(2.0));
    assert!(play(&mut view, model).len().abs_diff(paced.len() / 2) <= 1);
    apply::apply(&mut view, model, Command::Pace);
    let linear = play(&mut view, model);
    assert_eq!((frames_in(&linear, 12), frames_in(&linear, 5)), (5, 5));
}

#[test]
fn a_growing_trace_opens_at_its_end_is_followed_and_has_a_badge_until_it_stops() {
    let (folder, mut builder) = (folder("live"), TraceBuilder::default());
    let path = folder.join("trace.jsonl");
    builder.emit("broker-1", EventKind::NodeStarted { incarnation: 0 });
    let internal = Partition::new("__consumer_offsets", 0);
    builder.emit("broker-1", EventKind::PartitionCreated { partition: internal, replicas: BrokerList::new([1]) });
    let written = write_trace(&path, &header(), &builder.0).len();
    let mut harness = open_and_wait(&path, Settings::default());
    assert_eq!(focus(&harness), 1);
    assert!(harness.query_by_label("live").is_none());

    builder.partition(Partition::new("orders", 0), &[1]);
    let all = write_trace(&folder.join("whole.jsonl"), &header(), &builder.0);
    std::fs::File::options().append(true).open(&path).unwrap().write_all(&all[written..]).unwrap();
    run_until(&mut harness, |harness| harness.query_by_label("live").is_some());
    assert_eq!(focus(&harness), builder.0.len() - 1);
    assert_eq!(view(&harness).focus.partition, Some(Partition::new("orders", 0)));
    run_until(&mut harness, |harness| harness.query_by_label("live").is_none());
    std::fs::remove_dir_all(&folder).unwrap();
}

#[test]
#[ignore = "slow"]
fn enter_advances_the_tour_and_its_button_stays_in_place() {
    let mut harness = example();
    assert!(view(&harness).overlays.tour.is_none());
    run(&mut harness, Command::TourNext);
    let button = harness.get_by_label("Next").rect();
    for (number, step) in visualizer_ui::app::tour::STEPS.iter().enumerate() {
        assert_eq!(view(&harness).overlays.tour, Some(number));
        assert!(step.pane.is_none_or(|pane| view(&harness).places.contains_key(&pane)));
        assert_eq!(harness.query_by_label("Next").or(harness.query_by_label("Done")).unwrap().rect(), button);
        harness.key_press(Key::Enter);
        harness.run_ok();
    }
    assert!(view(&harness).overlays.tour.is_none());
}
