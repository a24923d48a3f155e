//! The legend, search examples and names of commands for a trace of queues.

use crate::app::command::Command;
use crate::model::Model;
use crate::panels::legend::Row;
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

/// The signs that only queues have.
pub(in crate::panels) fn legend(model: &Model, tokens: &Tokens) -> Vec<Row> {
    let warning = if model.is_activemq() { "a limit is reached" } else { "a queue lacks a member, or an alarm is on" };
    vec![
        ("\u{25b2}", tokens.waiting, warning),
        ("ready", tokens.muted, "pale top of a depth chart: messages that wait for a consumer"),
        ("unacked", tokens.text, "strong bottom of a depth chart: messages that consumers hold"),
        ("dead", tokens.waiting, "strip below a depth chart: messages are dead-lettered"),
    ]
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
