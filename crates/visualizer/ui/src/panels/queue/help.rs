//! The legend and the names of commands for a trace of queues.

use crate::app::command::Command;
use crate::model::{Direction, Jump, Model};
use crate::panels::legend::Section;
use crate::panels::palette::Entry;
use crate::theme::Tokens;

/// The signs that only queues have. `warning` is the meaning of the warning sign.
pub fn legend(tokens: &Tokens, warning: &'static str) -> Section {
    let rows = vec![
        ("\u{25b2}", tokens.waiting, warning),
        ("ready", tokens.muted, "pale top of a depth chart: messages that wait for a consumer"),
        ("unacked", tokens.text, "strong bottom of a depth chart: messages that consumers hold"),
        ("dead", tokens.waiting, "strip below a depth chart: messages are dead-lettered"),
    ];
    ("Queues", rows)
}

/// Adapts a row of the table of keys. `None` if the keys do nothing with queues.
pub fn key_action(keys: &str, action: &'static str) -> Option<&'static str> {
    Some(match keys {
        "P" | "G" => return None,
        "< >" => "previous, next event of the same queue",
        "Ctrl+F" => "find a message by its name, body or id, and see its journey",
        "E" => "node and queue follow each event, or stay",
        "1  to  8" => "layout Watch, Investigate, Queues, Output, Journey, Messages, Health, Events",
        _ => action,
    })
}

/// Adapts an entry of the command palette. `None` if the command does nothing with queues.
pub fn palette_entry(model: &Model, (name, command): Entry) -> Option<Entry> {
    let name = match command {
        Command::Pin | Command::Graveyard => return None,
        Command::FindRecord(_) => "Find a message by its name or body".to_owned(),
        Command::Jump(Jump::LeaderChange, Direction::Forward) => format!("Next {}", model.terms().leader_change),
        Command::Jump(Jump::LeaderChange, Direction::Backward) => format!("Previous {}", model.terms().leader_change),
        Command::Follow => "Node and queue follow the event, or stay".to_owned(),
        _ => name,
    };
    Some((name, command))
}
