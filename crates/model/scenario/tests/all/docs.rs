//! The generated tables of the manual and of the crates' READMEs are current, and `odradek explain` prints what they leave out.
//! `UPDATE_DOCS=1 cargo test -p odradek-scenario docs::` writes the tables.

use std::path::{Path, PathBuf};

use odradek_scenario as scenario;
use odradek_scenario::Scenario;
use plan::System;

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

#[expect(clippy::disallowed_methods, reason = "a test reads the repository's files")]
fn read(path: &Path) -> String {
    std::fs::read_to_string(path).expect("the file is there")
}

/// The catalogues whose common rows are listed once, as `common NAME`, and left out of each system's table.
const SPLIT_CATALOGUES: [&str; 4] = ["producer", "consumer", "selectors", "conditions"];

/// The Markdown files below a folder, without following links.
fn pages_below(folder: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(folder).expect("the folder is there").flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|it| it.is_dir()) && entry.file_name() != "target" {
            pages.extend(pages_below(&path));
        } else if path.extension() == Some("md".as_ref()) {
            pages.push(path);
        }
    }
    pages
}

/// A Markdown table.
fn table(head: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let line = |cells: Vec<String>| {
        format!("| {} |\n", Vec::from_iter(cells.iter().map(|cell| cell.replace('|', "\\|"))).join(" | "))
    };
    let titles = line(head.iter().map(|title| title.to_string()).collect());
    format!("{titles}|{}\n{}", "---|".repeat(head.len()), rows.map(line).collect::<String>())
}

fn code(text: &str) -> String {
    format!("`{text}`")
}

fn code_list<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.map(code).collect::<Vec<_>>().join(", ")
}

/// A key, a kind of fault, or another entry of a catalogue.
struct Entry {
    name: &'static str,
    meaning: &'static str,
    /// The cells of the entry's row.
    cells: Vec<String>,
}

impl Entry {
    /// An entry whose row has an example and the meaning.
    fn new(name: &'static str, example: &str, meaning: &'static str) -> Entry {
        Entry { name, meaning, cells: vec![code(example), meaning.into()] }
    }

    /// Adds a cell before the meaning.
    fn with_cell(mut self, cell: String) -> Entry {
        self.cells.insert(1, cell);
        self
    }
}

/// The catalogues other than the tables of the grammar, each with the word for which `odradek explain` lists it.
const CATALOGUES: [(&str, &str); 10] = [
    ("faults", "faults"),
    ("selectors", "selectors"),
    ("conditions", "conditions"),
    ("marks", "marks"),
    ("events", "events"),
    ("errors", "errors"),
    ("arguments", "arguments"),
    ("client oracles", "oracles"),
    ("cluster oracles", "oracles"),
    ("allowances", "allowances"),
];

/// The titles of the columns of a catalogue, or of a table of the grammar.
fn head(name: &str) -> &'static [&'static str] {
    match name {
        "faults" => &["kind", "parameters", "what happens"],
        "selectors" => &["selector", "nodes"],
        "conditions" => &["example", "what is compared"],
        "marks" => &["mark", "the run has reached it when"],
        "events" | "errors" => &["name", "meaning"],
        "arguments" => &["argument", "queues", "meaning"],
        "settings" => &["setting", "default", "meaning"],
        "client oracles" | "cluster oracles" => &["oracle", "property"],
        "allowances" => &["in `allow`", "meaning", "versions", "shown on"],
        "flow anomalies" => &["signature", "meaning"],
        _ => &["key", "meaning"],
    }
}

/// The entries of a catalogue, or the keys of the table `name`.
fn entries(system: System, name: &str) -> Vec<Entry> {
    let catalogue = system.catalogue();
    let named = |name, meaning| Entry::new(name, name, meaning);
    match name {
        "faults" => plan::FAULTS.iter().map(fault_entry).collect(),
        "selectors" => catalogue.selectors.iter().map(|it| Entry::new(it.name, it.form, it.meaning)).collect(),
        "conditions" => catalogue.functions.iter().map(|it| Entry::new(it.name, it.example, it.meaning)).collect(),
        "marks" => catalogue.marks.iter().map(|it| named(it.slug, it.meaning)).collect(),
        "events" => system.events().map(|it| named(it.name, it.meaning)).collect(),
        "errors" => scenario::WRITE_ERRORS.iter().map(|it| named(it.name, it.meaning)).collect(),
        "arguments" => scenario::QUEUE_ARGUMENTS.iter().map(argument_entry).collect(),
        "settings" => catalogue.settings.iter().copied().flatten().map(setting_entry).collect(),
        "client oracles" | "cluster oracles" => {
            let is_listed = |it: &&plan::Oracle| it.implemented && it.number.is_empty() == (name == "client oracles");
            catalogue.oracles.iter().filter(is_listed).map(|it| named(it.slug, it.meaning)).collect()
        }
        "allowances" => allowance_entries(system),
        "flow anomalies" => plan::Flow::ANOMALIES.iter().map(|it| named(it.slug, it.meaning)).collect(),
        path => {
            let keys = system.keys_of(if path == "scenario" { "" } else { path });
            keys.map(|it| Entry::new(it.name, &format!("{} = {}", it.name, it.example), it.meaning)).collect()
        }
    }
}

fn fault_entry(form: &plan::FaultForm) -> Entry {
    let parameter = |it: &plan::Parameter| if it.required { code(it.name) } else { format!("[{}]", code(it.name)) };
    let parameters = Vec::from_iter(form.parameters.iter().map(parameter));
    Entry::new(form.name, form.name, form.meaning).with_cell(parameters.join(" "))
}

fn argument_entry(argument: &scenario::QueueArgument) -> Entry {
    let types = Vec::from_iter(argument.queue_types.iter().map(|queue_type| queue_type.name()));
    let example = format!("{} = {}", argument.name, argument.example);
    Entry::new(argument.name, &example, argument.meaning).with_cell(types.join(", "))
}

fn setting_entry(setting: &plan::Setting) -> Entry {
    let default = match (setting.default.value(), setting.kind) {
        (plan::Value::Unset, _) => "none".to_owned(),
        (value, plan::Kind::Seconds) => format!("{value} s"),
        (value, plan::Kind::Milliseconds) => format!("{value} ms"),
        (value, plan::Kind::Bytes) => format!("{value} bytes"),
        (value, _) => value.to_string(),
    };
    Entry::new(setting.name, setting.name, setting.meaning).with_cell(default)
}

fn allowance_entries(system: System) -> Vec<Entry> {
    let evidence = read(&root().join(format!("tests/external/originals/allowances/{system}.toml")));
    let evidence: toml::Table = evidence.parse().expect("the evidence is TOML");
    let entry = |rule: &plan::AllowanceRule| {
        let release = evidence.get(rule.slug).and_then(|row| row.get("release")?.as_str());
        let mut entry = Entry::new(rule.slug, rule.slug, rule.meaning);
        entry.cells.extend([rule.releases.to_string(), release.unwrap_or("unconfirmed").into()]);
        entry
    };
    system.allowance_rules().iter().map(entry).collect()
}

/// Whether every system has an entry with this name and meaning. The examples may differ.
fn is_common(catalogue: &str, entry: &Entry) -> bool {
    let has_entry =
        |system| entries(system, catalogue).iter().any(|it| (it.name, it.meaning) == (entry.name, entry.meaning));
    SPLIT_CATALOGUES.contains(&catalogue) && System::ALL.iter().copied().all(has_entry)
}

/// A table of the entries that `selection` names, followed by the names of the others. An empty selection stands for all entries.
fn entry_table(name: &str, entries: Vec<Entry>, selection: &[&str]) -> String {
    assert!(!entries.is_empty(), "a page lists `{name}`, which the grammar does not have");
    if selection.is_empty() {
        return table(head(name), entries.into_iter().map(|it| it.cells));
    }
    let row = |selected: &&str| {
        let entry = entries.iter().find(|it| it.name == *selected);
        entry.unwrap_or_else(|| panic!("`{name}` has no `{selected}`")).cells.clone()
    };
    let mut text = table(head(name), selection.iter().map(row));
    let others = Vec::from_iter(entries.iter().filter(|it| !selection.contains(&it.name)));
    for Entry { name, meaning, .. } in &others {
        let explanation = scenario::explain(name).unwrap_or_default();
        assert!(explanation.contains(meaning), "`{name}` needs a row, because `odradek explain {name}` omits it");
    }
    if !others.is_empty() {
        let sentence =
            format!("`odradek explain NAME` describes the others: {}.", code_list(others.iter().map(|it| it.name)));
        text += &format!("\n{}\n", wrapped(&sentence));
    }
    text
}

fn wrapped(sentence: &str) -> String {
    let mut lines = vec![String::new()];
    for word in sentence.split_inclusive(' ') {
        match lines.last_mut() {
            Some(line) if line.len() + word.len() <= 150 => *line += word,
            _ => lines.push(word.to_owned()),
        }
    }
    Vec::from_iter(lines.iter().map(|line| line.trim_end())).join("\n")
}

/// Generates the text between `<!-- NAME -->` and `<!-- end -->`.
///
/// A name may begin with a system, as in `rabbitmq queue`, or with `common`. With `NAME: a b`, only the entries `a` and `b` get a row.
fn generate_table(marker: &str) -> String {
    let (name, selection) = marker.split_once(':').unwrap_or((marker, ""));
    let selection = Vec::from_iter(selection.split_whitespace());
    if let Some(name) = name.strip_prefix("common ") {
        let common = entries(System::Kafka, name).into_iter().filter(|it| is_common(name, it));
        return entry_table(name, common.collect(), &selection);
    }
    let of_system = name.split_once(' ').and_then(|(system, name)| Some((System::parse(system)?, name)));
    let (system, name) = of_system.unwrap_or((System::Kafka, name));
    match name {
        "limits" => {
            let limits = plan::limits::table();
            table(&["what", "limit"], limits.iter().map(|(label, limit)| vec![label.to_string(), limit.to_string()]))
        }
        "effects" => {
            let row = |it: &plan::Effect| vec![it.name().into(), code_list(it.signatures().iter().copied())];
            table(&["effect", "signatures"], plan::Effect::ALL.iter().map(row))
        }
        _ => {
            let own = entries(system, name).into_iter().filter(|it| !is_common(name, it));
            entry_table(name, own.collect(), &selection)
        }
    }
}

/// The names between `<!--` and `-->`, with the text that follows each up to `<!-- end -->`.
fn blocks(page: &str) -> Vec<(&str, &str)> {
    page.split("<!-- ")
        .skip(1)
        .filter_map(|part| part.split_once(" -->\n"))
        .filter(|(name, _)| *name != "end")
        .collect()
}

/// Checks or updates the generated tables of a page, and returns their markers.
fn assert_current(page: &Path) -> Vec<String> {
    let text = read(page);
    let mut updated = text.clone();
    for (name, found) in blocks(&text) {
        updated = updated
            .replace(&format!("<!-- {name} -->\n{found}"), &format!("<!-- {name} -->\n{}", generate_table(name)));
    }
    if std::env::var_os("UPDATE_DOCS").is_some() && updated != text {
        #[expect(clippy::disallowed_methods, reason = "it updates the repository's page")]
        std::fs::write(page, &updated).expect("the page can be written");
    } else {
        assert_eq!(text, updated, "write the tables of {} with UPDATE_DOCS=1", page.display());
    }
    blocks(&text).into_iter().map(|(name, _)| name.to_owned()).collect()
}

#[test]
fn the_generated_tables_are_current_and_include_those_that_explain_does_not_print() {
    let pages = ["docs", "crates"].into_iter().flat_map(|folder| pages_below(&root().join(folder)));
    let listed = Vec::from_iter(pages.flat_map(|page| assert_current(&page)));
    // Only the tables of allowances have the evidence from the original brokers.
    let allowances = System::ALL.iter().map(|system| format!("{system} allowances"));
    for name in allowances.chain(["limits", "effects"].map(String::from)) {
        assert!(listed.contains(&name), "no page has `<!-- {name} -->`");
    }
}

#[test]
fn every_table_of_the_grammar_and_every_catalogue_is_in_the_manual_or_printed_by_explain() {
    // The other test may be writing the pages.
    if std::env::var_os("UPDATE_DOCS").is_some() {
        return;
    }
    let manual = String::from_iter(pages_below(&root().join("docs")).iter().map(|page| read(page)));
    for system in System::ALL.iter().copied() {
        let tables = system.tables().map(|it| if it.name.is_empty() { "scenario" } else { it.name });
        for (name, word) in tables.map(|name| (name, name)).chain(CATALOGUES) {
            let listing = scenario::explain(word).unwrap_or_default();
            for entry in entries(system, name) {
                let is_described = listing.contains(entry.meaning) || manual.contains(entry.meaning);
                assert!(is_described, "neither the manual nor `explain {word}` has `{}` of {system}", entry.name);
            }
        }
    }
}

#[test]
fn every_complete_scenario_in_the_reference_resolves_without_warnings() {
    let keys = System::ALL.iter().map(|system| root().join(format!("docs/{system}/keys.md")));
    let text =
        String::from_iter(pages_below(&root().join("docs/reference")).into_iter().chain(keys).map(|it| read(&it)));
    let examples: Vec<&str> = text.split("```toml\n").skip(1).filter_map(|block| block.split("```").next()).collect();
    let complete_scenarios: Vec<&&str> = examples.iter().filter(|example| example.contains("schema = 1")).collect();
    assert!(!complete_scenarios.is_empty());
    for example in complete_scenarios {
        let scenario =
            Scenario::parse("the manual", example, &Default::default()).unwrap_or_else(|error| panic!("{error}"));
        let variant = |it: &scenario::Variant| scenario.with_variant(&it.name).expect("the variant is valid");
        let variants: Vec<Scenario> = scenario.variants.iter().map(variant).collect();
        for runnable in variants.iter().chain([&scenario]).filter(|it| !it.needs_variant()) {
            assert_eq!(odradek_scenario::warnings(&runnable.resolve(1, None).expect("1 is a seed")), []);
        }
    }
}
