//! Checks that a note of a shipped scenario tells only of what has happened in its run.

use scenario::Options;

use crate::support::{plan, run};

/// The story of a shipped scenario's run with seed 1, in the order of time.
fn story(name: &str, options: &Options) -> String {
    run(&plan(name, 1, None, options)).digest().render(true)
}

fn variant(name: &str) -> Options {
    Options { variant: Some(name.to_owned()), ..Options::default() }
}

#[test]
#[ignore = "slow"]
fn a_note_follows_the_event_that_it_tells_of() {
    let cases = [
        ("acks-one-loses", "broker-1 truncated orders/0", "The old leader rejoins and truncates"),
        ("acks-all-loses-nothing", "#3 power-loss", "The third leader lost"),
        ("flaws/controller-blind-write", "#3 partition", "broker-2 is out of the ISR"),
        ("flaws/fast-failover-divergence", "leader 2 -> 3", "broker-3 leads with its own"),
        ("flaws/hw-truncation-loss", "leader 2 -> 3", "With the flaw, broker-3 now leads"),
        ("flaws/unfenced-fetch", "leader 2 -> 1", "broker-1 leads again"),
    ];
    for (name, event, note) in cases {
        let story = story(name, &Options::default());
        let (before, _) = story.split_once(&format!("note: {note}")).unwrap_or_else(|| panic!("no {note}\n{story}"));
        assert!(before.contains(event), "{name}: `{note}` precedes `{event}`\n{story}");
    }
}

#[test]
#[ignore = "slow"]
fn a_run_without_an_event_has_no_note_that_tells_of_it() {
    let control = Options { without_flaws: true, ..Options::default() };
    let cases = [
        ("mail", Options::default(), "truncat"),
        ("hazards/last-replica-standing", control.clone(), "truncat"),
        ("hazards/message-as-lock", control.clone(), "The standby has the lock"),
        ("hazards/unclean-election-aborts-committed", control, "Broker 2 leads"),
        ("rebalance-storm", variant("small-polls"), "has lost a member"),
        ("direct-call", variant("through-kafka"), "refused"),
    ];
    for (name, options, text) in cases {
        let story = story(name, &options);
        assert!(!story.contains(text), "{name}: {text}\n{story}");
    }
}
