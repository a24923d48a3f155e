//! The legend, search examples and names of commands for a trace of queues.

use egui::Color32;

use crate::app::command::Command;
use crate::model::Model;
use crate::theme::Tokens;

/// Valid event searches.
const EXAMPLES: &[&str] = &[
    "violation",
    "shop-0:17",
    "queue:mail dead-letter",
    "kind:MessageRequeued",
    "node:broker-1 at:12s..15s",
    "leader-change after crash within 10s",
    "severity:warning node:broker-2",
];

const ACTIVEMQ_EXAMPLES: &[&str] = &[
    "violation",
    "shop-0:17",
    "queue:mail dead-letter",
    "kind:DuplicateSuppressed",
    "node:broker-1 at:12s..15s",
    "kind:PrimaryChanged after crash within 10s",
    "severity:warning node:broker-2",
];

/// Event searches to begin with.
pub fn examples(model: &Model) -> &'static [&'static str] {
    if model.is_activemq() { ACTIVEMQ_EXAMPLES } else { EXAMPLES }
}

/// Each sign with its colour and meaning.
pub fn legend(model: &Model, tokens: &Tokens) -> Vec<(&'static str, Color32, &'static str)> {
    let choose = |activemq, rabbitmq| if model.is_activemq() { activemq } else { rabbitmq };
    let mut legend = vec![
        ("\u{26a0}", tokens.violation_text, "a violation: what an oracle found"),
        ("\u{26a1}", tokens.fault, "a fault; hatched while it lasts"),
        (
            "\u{25b2}",
            tokens.waiting,
            choose("a limit is reached, or a warning", "a queue lacks a member, or a warning"),
        ),
        ("\u{2716}", tokens.fault, choose("down, or without a primary", "down, or without a leader")),
        (
            "crown",
            tokens.text,
            choose("the primary; the other brokers are standbys", "the leader of the metadata store"),
        ),
        (
            "8.1 s",
            tokens.waiting,
            choose(
                "hatched on the timeline: a service waits, or there is no primary",
                "hatched on the timeline: a service waits, or a queue has no leader",
            ),
        ),
        ("ready", tokens.kafka, "top of a depth chart: messages that wait for a consumer"),
        ("unacked", tokens.good, "bottom of a depth chart: messages that consumers hold"),
        ("dead", tokens.waiting, "strip below a depth chart: messages are dead-lettered"),
        ("\u{270f}", tokens.link, "a note of yours"),
        ("\u{25b6}", tokens.kafka, "triangle on the map: a frame; cross: lost; bar before it: held"),
        ("| |", tokens.fault, "two bars across a dashed line: cut both ways; one bar: cut one way"),
    ];
    let store = ("\u{25c6}", tokens.zookeeper, "diamond on the map: the store, or its frame; line: its lock");
    legend.extend(model.is_activemq().then_some(store));
    legend
}

/// Adapts a row of the table of keys. `None` if the keys do nothing with queues.
pub fn key_action(model: &Model, keys: &str, action: &'static str) -> Option<&'static str> {
    Some(match keys {
        "P" | "G" => return None,
        "V  L  X" if model.is_activemq() => "next violation, failover, fault; with Shift the one before",
        "< >" => "previous, next event of the same queue",
        "Ctrl+F" => "find a message by its name or body, and see its life",
        "E" => "node and queue follow each event, or stay",
        "1  2  3  4" => "layout Watch, Investigate, Queues, Output (of programs)",
        _ => action,
    })
}

/// Adapts an entry of the command palette. `None` if the command does nothing with queues.
pub fn palette_entry(model: &Model, (name, command): (String, Command)) -> Option<(String, Command)> {
    let name = match command {
        Command::Pin | Command::Graveyard => return None,
        Command::FindRecord(_) => "Find a message by its name or body".to_owned(),
        Command::Jump(..) => name.replace("leader change", model.terms().leader_change),
        Command::Follow => "Node and queue follow the event, or stay".to_owned(),
        _ => name,
    };
    Some((name, command))
}
