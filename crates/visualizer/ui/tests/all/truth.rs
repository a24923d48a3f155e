//! Tests that the panels say about a moment what the run's result says. `ODRADEK` names the program.

use std::fs;

use egui::Key;
use trace::Partition;
use visualizer_ui::app::command::Command;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::story::Story;
use visualizer_ui::app::{App, Settings};
use visualizer_ui::model::{Model, load};

use crate::queues::{assert_shown, screen};
use crate::runs::wait_until;
use crate::support::{focus, go_to, harness, has_label, model, new_trace, odradek, open_in, run, stored_trace};

fn trace_of(arguments: &[&str]) -> Model {
    new_trace(tempfile::tempdir().unwrap().path(), arguments)
}

#[test]
#[ignore = "slow"]
fn a_lost_record_is_lost_although_it_was_processed_and_the_search_finds_it() {
    let mut harness = open_in(trace_of(&["power-loss-of-all-replicas"]), Preset::Triage);
    run(&mut harness, Command::FindRecord("lost".into()));
    assert!(has_label(&harness, "orders/0 offset"), "{}", screen(&harness));
    run(&mut harness, Command::Clear);
    run(&mut harness, Command::FindRecord("orders/0:300".into()));
    harness.key_press(Key::Enter);
    harness.run_ok();
    assert_shown(&harness, &["lost: "]);
    assert!(!has_label(&harness, "\u{2714} processed once"));
}

#[test]
#[ignore = "slow"]
fn back_returns_to_the_layout_and_the_moment_before_a_search() {
    let mut harness = open_in(stored_trace("basics"), Preset::Watch);
    go_to(&mut harness, "20s");
    let place = |harness: &egui_kittest::Harness<App>| harness.state().view().map(|it| (it.preset, it.focus.event));
    let before = place(&harness);
    run(&mut harness, Command::FindRecord("user4".into()));
    harness.key_press(Key::Enter);
    harness.run_ok();
    assert_ne!(place(&harness), before);
    harness.key_press_modifiers(egui::Modifiers::ALT, Key::ArrowLeft);
    harness.run_ok();
    assert_eq!(place(&harness), before);
}

#[test]
#[ignore = "slow"]
fn a_producer_that_has_finished_has_not_crashed() {
    for trace in ["quorum", "failover"] {
        let mut harness = open_in(stored_trace(trace), Preset::Watch);
        run(&mut harness, Command::Last);
        assert_eq!(screen(&harness).lines().find(|line| line.contains("-0: crashed")), None, "{trace}");
    }
}

#[test]
#[ignore = "slow"]
fn a_paused_primary_is_still_the_primary_in_every_panel() {
    let mut harness = open_in(trace_of(&["activemq/frozen-primary", "--variant", "wakes"]), Preset::Log);
    go_to(&mut harness, "20s");
    assert_shown(&harness, &["row of queue mail: primary broker-1 (paused)", "the primary is broker-1"]);
}

#[test]
#[ignore = "slow"]
fn a_verdict_of_another_run_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let verdict = || fs::read_to_string(folder.path().join("run/verdict.json")).unwrap();
    let events = new_trace(folder.path(), &["acks-one-loses"]).len();
    let own = verdict();
    let other = own.replacen(&events.to_string(), &(events + 1).to_string(), usize::MAX);
    let trace = fs::read(folder.path().join("run/trace.jsonl.zst")).unwrap();
    for (verdict, is_refused) in [(&*own, false), (&other, true), (&own[..50], true)] {
        let mut app = App::for_recordings(Settings::default(), false);
        app.add_recording("run", &trace, Some(verdict.to_owned()));
        app.run(Command::Open("run".into()));
        let mut harness = harness(app);
        wait_until(&mut harness, "the trace", |harness| harness.state().model().is_some());
        let (message, outcome) = (harness.state().message(), harness.state().model().unwrap().outcome());
        assert_eq!(
            (message.is_some_and(|it| it.contains("verdict.json")), outcome.is_none()),
            (is_refused, is_refused)
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_trace_that_is_cut_at_the_end_of_a_line_claims_no_result() {
    let (model, folder) = (stored_trace("basics"), tempfile::tempdir().unwrap());
    let events = model.events()[..model.len() / 2].iter().map(|event| serde_json::to_string(event).unwrap());
    let lines = Vec::from_iter(std::iter::once(serde_json::to_string(model.header()).unwrap()).chain(events));
    let file = folder.path().join("trace.jsonl");
    fs::write(&file, lines.join("\n") + "\n").unwrap();
    let mut app = App::for_recordings(Settings::default(), false);
    app.add_recording("run", &fs::read(&file).unwrap(), None);
    app.run(Command::Open("run".into()));
    let mut harness = harness(app);
    wait_until(&mut harness, "the warning", |harness| harness.state().message().is_some());
    assert!(harness.state().message().unwrap().contains("cut off"));
    let sentence = Story::of(harness.state().model().unwrap()).sentence;
    assert!(sentence.starts_with("The trace is cut off"), "{sentence}");
    assert_eq!(load(&file).wait().unwrap().model.lost_at(0), None);
}

#[test]
#[ignore = "slow"]
fn the_map_counts_lost_records_from_the_moment_of_their_loss() {
    let mut harness = open_in(Model::example(), Preset::Watch);
    go_to(&mut harness, "12s");
    assert_shown(&harness, &["count: 0 lost"]);
    run(&mut harness, Command::Last);
    assert_shown(&harness, &["count: 507 lost"]);
    run(&mut harness, Command::Partition(Partition::new("orders", 0)));
    assert!(!has_label(&harness, "auditor"));
}

#[test]
#[ignore = "slow"]
fn unread_messages_are_shown_before_the_final_read_with_the_waits_of_the_result() {
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/backlog.toml");
    let folder = tempfile::tempdir().unwrap();
    let printed = odradek(folder.path(), &["run", scenario, "--seed", "5", "--out", "run"]);
    let mut harness = open_in(load(&folder.path().join("run/trace.jsonl.zst")).wait().unwrap().model, Preset::Watch);
    run(&mut harness, Command::ShowWhy);
    let state = model(&harness).state_at(focus(&harness));
    assert!(state.queue("mail").unwrap().depth() > 0, "{printed}");

    let line = printed.lines().find(|line| line.starts_with("longest wait: ")).unwrap();
    assert_shown(
        &harness,
        &[&line.replace(" (support)", "").replace("to read (warehouse)", "from sending to processing")],
    );
    // Its publisher has no confirms, and so does not wait itself.
    assert!(printed.contains("warehouse  reads nothing from orders"), "{printed}");
    let waits = model(&harness).waits("warehouse".into());
    assert!(waits.iter().any(|wait| wait.lasted() >= 10_000_000_000), "{waits:?}");
    go_to(&mut harness, "30s");
    assert_shown(&harness, &["count: 1 without a majority"]);
}

#[test]
#[ignore = "slow"]
fn the_longest_wait_in_a_readers_lane_is_that_of_the_story() {
    for (scenario, variant, service) in
        [("rebalance-storm", "eager", "mail-service"), ("rabbitmq/mirrored-split-brain", "ignore", "warehouse")]
    {
        let model = trace_of(&[scenario, "--variant", variant]);
        let longest = model.waits(service.into()).iter().map(|wait| wait.lasted()).max().unwrap();
        let lines = Vec::from_iter(
            model.story("en").into_iter().map(|entry| entry.text).filter(|it| it.contains("reads nothing")),
        );
        let has_length = |seconds: u64| lines.iter().any(|line| line.contains(&format!(" for {seconds} s")));
        let seconds = longest / 1_000_000_000;
        assert!(has_length(seconds) || has_length(seconds + 1), "{longest} ns, {lines:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_reader_does_not_wait_for_the_marker_of_a_transaction() {
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/rare-transactions.toml");
    let model = trace_of(&[scenario]);
    assert!(!model.services().work[&"billing".into()].got.is_empty());
    assert_eq!(model.waits("billing".into()), []);
}

#[test]
#[ignore = "slow"]
fn a_reader_that_waits_at_a_former_leader_says_so() {
    let mut harness = open_in(stored_trace("quorum"), Preset::Watch);
    go_to(&mut harness, "13.5s");
    assert_shown(&harness, &["mailer-0 reads through broker-2, and broker-2 is cut off"]);

    let mut harness = open_in(Model::example(), Preset::Watch);
    go_to(&mut harness, "23s");
    assert_shown(&harness, &["mail-service-0 last read from broker-1, which still thinks that it leads"]);
}

#[test]
#[ignore = "slow"]
fn no_layout_shows_the_backticks_of_a_sentence() {
    let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/backlog.toml");
    let mut harness =
        open_in(trace_of(&[scenario, "--seed", "5", "--set", "intent=No `mail` is lost."]), Preset::Watch);
    for preset in [Preset::Watch, Preset::Triage, Preset::Topics, Preset::Health, Preset::Events] {
        run(&mut harness, Command::Layout(preset));
        for command in [Command::First, Command::Last] {
            run(&mut harness, command);
            assert_eq!(screen(&harness).lines().find(|line| line.contains('`')), None, "{preset:?}");
        }
    }
}
