//! Writes events as comma-separated values (RFC 4180), one per line.

use plan::System;
use state::{describe, one_line};
use trace::Event;

/// The first line of the file, which names the columns.
pub const HEADER: &str = "id,at_ns,node,cause,kind,description,fields";

/// Formats an event as a row. `fields` is the kind's JSON, as in the trace file.
pub fn row(system: System, event: &Event) -> String {
    let fields = serde_json::to_string(&event.kind).expect("every kind of event can be written as JSON");
    let [node, description, fields] = [event.node.as_str(), &describe(system, &event.kind), &fields].map(cell);
    format!("{},{},{node},{},{},{description},{fields}\r\n", event.id, event.at, event.cause, event.kind.name())
}

/// Escapes a text cell. A spreadsheet evaluates a cell that begins like a formula, even in quotes, unless an apostrophe
/// comes first.
fn cell(text: &str) -> String {
    let apostrophe = if text.trim_start().starts_with(['=', '+', '-', '@']) { "'" } else { "" };
    let cell = format!("{apostrophe}{}", one_line(text));
    // Spreadsheets in many locales split at semicolons or tabs.
    let needs_no_quotes = !cell.contains([',', '"', ';', '\t']);
    if needs_no_quotes { cell } else { format!("\"{}\"", cell.replace('"', "\"\"")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::examples::events;

    /// An independent RFC 4180 parser.
    fn parse(text: &str) -> Vec<Vec<String>> {
        let (mut rows, mut row, mut cell, mut in_quotes) = (Vec::new(), Vec::new(), String::new(), false);
        let mut characters = text.chars().peekable();
        while let Some(character) = characters.next() {
            match character {
                '"' if in_quotes && characters.peek() == Some(&'"') => cell.extend(characters.next()),
                '"' => in_quotes = !in_quotes,
                ',' if !in_quotes => row.push(std::mem::take(&mut cell)),
                '\r' if !in_quotes => {}
                '\n' if !in_quotes => {
                    row.push(std::mem::take(&mut cell));
                    rows.push(std::mem::take(&mut row));
                }
                other => cell.push(other),
            }
        }
        rows
    }

    #[test]
    fn cells_escape_formulas_and_line_breaks() {
        assert_eq!(cell("=1+1"), "'=1+1");
        assert_eq!(cell("a;=b\n\u{1b}"), "\"a;=b\\n\\u001b\"");
    }

    #[test]
    fn rows_parse_back_to_the_same_events() {
        let events = events();
        let rows =
            parse(&format!("{HEADER}\r\n{}", events.iter().map(|event| row(System::Kafka, event)).collect::<String>()));
        assert_eq!(rows[0].join(","), HEADER);
        assert_eq!(rows.len(), events.len() + 1);
        for (row, event) in rows[1..].iter().zip(&events) {
            assert_eq!(row.len(), 7);
            let kind: trace::EventKind = serde_json::from_str(&row[6]).unwrap();
            assert_eq!(
                (row[0].as_str(), row[2].as_str(), kind),
                (&*event.id.to_string(), event.node.as_str(), event.kind.clone())
            );
        }
    }
}
