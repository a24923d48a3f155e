//! The legend, search examples and names of commands for a trace of queues.

use egui::Color32;

use crate::app::command::Command;
use crate::theme::Tokens;

/// Valid event searches.
pub const EXAMPLES: &[&str] = &[
    "violation",
    "shop-0:17",
    "queue:mail dead-letter",
    "kind:MessageRequeued",
    "node:broker-1 at:12s..15s",
    "leader-change after crash within 10s",
    "severity:warning node:broker-2",
];

/// Each sign with its colour and meaning.
pub fn legend(tokens: &Tokens) -> [(&'static str, Color32, &'static str); 12] {
    [
        ("\u{26a0}", tokens.violation_text, "a violation: what an oracle found"),
        ("\u{26a1}", tokens.fault, "a fault; hatched while it lasts"),
        ("\u{25b2}", tokens.waiting, "a queue lacks a member, or a warning"),
        ("\u{2716}", tokens.fault, "down, or without a leader"),
        ("crown", tokens.text, "the leader of the metadata store"),
        ("8.1 s", tokens.waiting, "hatched on the timeline: a service waits, or a queue has no leader"),
        ("ready", tokens.kafka, "top of a depth chart: messages that wait for a consumer"),
        ("unacked", tokens.good, "bottom of a depth chart: messages that consumers hold"),
        ("dead", tokens.waiting, "strip below a depth chart: messages are dead-lettered"),
        ("\u{270f}", tokens.link, "a note of yours"),
        ("\u{25b6}", tokens.kafka, "triangle on the map: a frame; cross: lost; bar before it: held"),
        ("| |", tokens.fault, "two bars across a dashed line: cut both ways; one bar: cut one way"),
    ]
}

/// Adapts a row of the table of keys. `None` if the keys do nothing with queues.
pub fn key_action(keys: &str, action: &'static str) -> Option<&'static str> {
    Some(match keys {
        "P" | "G" => return None,
        "< >" => "previous, next event of the same queue",
        "Ctrl+F" => "find a message by its name or body, and see its life",
        "E" => "node and queue follow each event, or stay",
        "1  2" => "layout Triage, Queues",
        _ => action,
    })
}

/// Adapts an entry of the command palette. `None` if the command does nothing with queues.
pub fn palette_entry((name, command): (String, Command)) -> Option<(String, Command)> {
    let name = match command {
        Command::Pin | Command::Graveyard | Command::TourNext => return None,
        Command::FindRecord(_) => "Find a message by its name or body".to_owned(),
        Command::Follow => "Node and queue follow the event, or stay".to_owned(),
        _ => name,
    };
    Some((name, command))
}
