//! The pages that list the catalogues are current. `UPDATE_DOCS=1 cargo test -p odradek-scenario docs::` writes their tables.

use std::path::PathBuf;

use odradek_scenario as scenario;
use odradek_scenario::{Scenario, System};

fn path(page: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs").join(page)
}

#[expect(clippy::disallowed_methods, reason = "a test reads the repository's files")]
fn read(page: &str) -> String {
    std::fs::read_to_string(path(page)).expect("the page is there")
}

/// The pages that all systems share. Each system also has `keys.md` and `oracles.md` in its chapter.
const REFERENCE_PAGES: &[&str] = &[
    "crash-points",
    "scenario",
    "programs",
    "images",
    "servers",
    "original",
    "faults",
    "conditions",
    "expectations",
    "comparison",
    "allowances",
    "glossary",
];

/// The catalogues whose common rows are listed once, as `common NAME`, and left out of each system's table.
const SPLIT_CATALOGUES: [&str; 4] = ["producer", "consumer", "selectors", "conditions"];

/// First names of the terms that the glossary's page omits: labels of the output, and words that other pages define.
const TERMS_WITHOUT_ROW: &[&str] = &[
    "schedule seed",
    "before any fault",
    "healed",
    "warmup",
    "chaos",
    "settle",
    "acked-all",
    "after-election",
    "after-truncation",
    "after-metadata-loss",
    "note",
    "world",
    "new",
    "covered",
    "guided",
    "corpus",
    "ledger",
    "repeated",
    "again",
    "KAFKA_DIR",
    "placeholder",
    "fine",
    "LOST",
    "STUCK",
    "TWICE",
    "PARKED",
    "OTHER",
    "DROPPED",
    "WRONG",
    "known",
    "?",
    "reused",
    "class archive",
    "crash loop",
    "never-connected",
    "never-listened",
    "never-ready",
    "sent",
    "unreadable",
    "aborted",
    "TRANSACTION_ABORTED",
    "expired",
    "processed",
    "duplicated",
    "done twice",
    "still unread",
    "deleted unread",
    "replaced by a newer value of their key",
    "skipped",
    "skipped after failing",
    "never read",
    "committed and never processed",
    "deleted with their topic",
    "acknowledged and never processed",
    "send to ack",
    "p50",
    "NO_CONNECTION",
    "network hops",
    "cleaned",
    "resigned",
    "ZooKeeper session expired",
    "ZooKeeper leader",
    "commits",
    "mirrored queue",
    "virtual topic",
    "accepted",
    "AMQP",
    "JMS",
    "OpenWire",
    "checks",
    "without owner",
];

fn pages() -> Vec<String> {
    let chapters = System::ALL.iter().flat_map(|it| ["keys", "oracles"].map(|page| format!("{}/{page}.md", it.name())));
    REFERENCE_PAGES.iter().map(|page| format!("reference/{page}.md")).chain(chapters).collect()
}

/// A Markdown table.
fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let line = |cells: [String; N]| format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
    format!("{}|{}\n{}", line(head.map(String::from)), "---|".repeat(N), rows.map(line).collect::<String>())
}

fn code(text: &str) -> String {
    format!("`{text}`")
}

fn code_list<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.map(code).collect::<Vec<_>>().join(", ")
}

/// A key, a selector or a function of conditions.
struct Entry {
    name: &'static str,
    example: String,
    meaning: &'static str,
}

impl Entry {
    /// Whether `entries` has one with the same name and meaning. The examples may differ.
    fn is_in(&self, entries: &[Entry]) -> bool {
        entries.iter().any(|it| (it.name, it.meaning) == (self.name, self.meaning))
    }
}

/// The selectors, the functions of conditions, or the keys of the table `name`.
fn entries(system: System, name: &str) -> Vec<Entry> {
    let catalogue = system.catalogue();
    let entry = |name, example: &str, meaning| Entry { name, example: code(example), meaning };
    match name {
        "selectors" => catalogue.selectors.iter().map(|it| entry(it.name, it.form, it.meaning)).collect(),
        "conditions" => catalogue.functions.iter().map(|it| entry(it.name, it.example, it.meaning)).collect(),
        path => {
            let keys = system.keys_of(if path == "scenario" { "" } else { path });
            keys.map(|it| entry(it.name, &format!("{} = {}", it.name, it.example), it.meaning)).collect()
        }
    }
}

fn is_common(catalogue: &str, entry: &Entry) -> bool {
    SPLIT_CATALOGUES.contains(&catalogue) && System::ALL.iter().all(|system| entry.is_in(&entries(*system, catalogue)))
}

fn entry_table(name: &str, entries: impl Iterator<Item = Entry>) -> String {
    let head = match name {
        "selectors" => ["selector", "nodes"],
        "conditions" => ["example", "what is compared"],
        _ => ["key", "meaning"],
    };
    let rows: Vec<[String; 2]> = entries.map(|it| [it.example, it.meaning.into()]).collect();
    assert!(!rows.is_empty(), "the manual lists `{name}`, which the grammar does not have");
    table(head, rows.into_iter())
}

/// The keys of the table `name` that differ from `others`, and then the names of those that are as in `place`.
fn table_of_differences(system: System, name: &str, others: &[Entry], place: &str) -> String {
    let keys = entries(system, name).into_iter().filter(|it| !is_common(name, it));
    let (shared, own): (Vec<_>, Vec<_>) = keys.partition(|it| it.is_in(others));
    let shared = code_list(shared.iter().map(|it| it.name));
    format!("{}\nThese keys are as {place}: {shared}.\n", entry_table(name, own.into_iter()))
}

/// Generates the text between `<!-- NAME -->` and `<!-- end -->`.
/// A name may begin with a system, as in `rabbitmq queue`, or with `common`.
fn generate_table(name: &str) -> String {
    if let Some(name) = name.strip_prefix("common ") {
        return entry_table(name, entries(System::Kafka, name).into_iter().filter(|it| is_common(name, it)));
    }
    let of_system = name.split_once(' ').and_then(|(system, name)| Some((System::parse(system)?, name)));
    let (system, name) = of_system.unwrap_or((System::Kafka, name));
    let catalogue = system.catalogue();
    match name {
        "faults" => {
            let parameter =
                |it: &scenario::Parameter| if it.required { code(it.name) } else { format!("[{}]", code(it.name)) };
            let row = |it: &scenario::FaultForm| {
                [code(it.name), it.parameters.iter().map(parameter).collect::<Vec<_>>().join(" "), it.meaning.into()]
            };
            table(["kind", "parameters", "what happens"], scenario::FAULTS.iter().map(row))
        }
        "arguments" => {
            let row = |it: &scenario::QueueArgument| {
                let types: Vec<&str> = it.queue_types.iter().map(|queue_type| queue_type.name()).collect();
                [code(&format!("{} = {}", it.name, it.example)), types.join(", "), it.meaning.into()]
            };
            table(["argument", "queues", "meaning"], scenario::QUEUE_ARGUMENTS.iter().map(row))
        }
        "settings" => {
            let row = |it: &scenario::Setting| {
                let default = match (it.default.value(), it.kind) {
                    (scenario::Value::Unset, _) => "none".to_owned(),
                    (value, scenario::Kind::Seconds) => format!("{value} s"),
                    (value, scenario::Kind::Milliseconds) => format!("{value} ms"),
                    (value, scenario::Kind::Bytes) => format!("{value} bytes"),
                    (value, _) => value.to_string(),
                };
                [code(it.name), default, it.meaning.into()]
            };
            table(["setting", "default", "meaning"], catalogue.settings.iter().copied().flatten().map(row))
        }
        "limits" => {
            let limits = scenario::limits::table();
            table(["what", "limit"], limits.iter().map(|(label, limit)| [label.to_string(), limit.to_string()]))
        }
        "marks" => {
            let rows = catalogue.marks.iter().map(|it| [code(it.slug), it.meaning.into()]);
            table(["mark", "the run has reached it when"], rows)
        }
        "events" => code_list(system.events().map(|it| it.name)) + "\n",
        "errors" => code_list(scenario::WRITE_ERRORS.iter().map(|it| it.name)) + "\n",
        "cluster oracles" | "client oracles" => {
            let is_listed =
                |it: &&scenario::Oracle| it.implemented && it.number.is_empty() == (name == "client oracles");
            let rows = catalogue.oracles.iter().filter(is_listed).map(|it| [code(it.slug), it.meaning.into()]);
            table(["oracle", "property"], rows)
        }
        "allowances" => {
            let evidence = read(&format!("../tests/external/originals/allowances/{system}.toml"));
            let evidence: toml::Table = evidence.parse().expect("the evidence is TOML");
            let row = |it: &scenario::AllowanceRule| {
                let release = evidence.get(it.slug).and_then(|row| row.get("release")?.as_str());
                [code(it.slug), it.meaning.into(), it.releases.to_string(), release.unwrap_or("unconfirmed").into()]
            };
            table(["in `allow`", "meaning", "versions", "shown on"], system.allowance_rules().iter().map(row))
        }
        "effects" => {
            let row = |it: &scenario::Effect| [it.name().into(), code_list(it.signatures().iter().copied())];
            table(["effect", "signatures"], scenario::Effect::ALL.iter().map(row))
        }
        "flow anomalies" => {
            let rows = scenario::Flow::ANOMALIES.iter().map(|it| [code(it.slug), it.meaning.into()]);
            table(["signature", "meaning"], rows)
        }
        "glossary" => {
            let row = |it: &scenario::Term| [it.names.join(", "), it.meaning.into()];
            let section = |(title, terms): &(&str, &[scenario::Term])| {
                let listed = terms.iter().filter(|it| !TERMS_WITHOUT_ROW.contains(&it.names[0]));
                format!("## {title}\n\n{}", table(["term", "meaning"], listed.map(row)))
            };
            scenario::GLOSSARY.iter().map(section).collect::<Vec<_>>().join("\n")
        }
        "processor" => table_of_differences(system, name, &entries(system, "consumer"), "in a `[[consumer]]`"),
        "producer" | "consumer" if system == System::ActiveMq => {
            let place = format!("[on RabbitMQ](../rabbitmq/keys.md#{name}s)");
            table_of_differences(system, name, &entries(System::RabbitMq, name), &place)
        }
        _ => entry_table(name, entries(system, name).into_iter().filter(|it| !is_common(name, it))),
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

/// Checks or updates the generated tables of a page, and returns their names.
fn assert_current(page: &str) -> Vec<String> {
    let text = read(page);
    let mut updated = text.clone();
    for (name, found) in blocks(&text) {
        updated = updated
            .replace(&format!("<!-- {name} -->\n{found}"), &format!("<!-- {name} -->\n{}", generate_table(name)));
    }
    if std::env::var_os("UPDATE_DOCS").is_some() {
        #[expect(clippy::disallowed_methods, reason = "it updates the repository's page")]
        std::fs::write(path(page), &updated).expect("the page can be written");
    } else {
        assert_eq!(text, updated, "write the tables of {page} with UPDATE_DOCS=1");
    }
    blocks(&text).into_iter().map(|(name, _)| name.to_owned()).collect()
}

#[test]
fn the_manual_lists_every_table_of_the_grammar_and_every_catalogue_and_is_current() {
    let listed: Vec<String> = pages().iter().flat_map(|page| assert_current(page)).collect();
    let assert_listed = |name: &str| assert!(listed.iter().any(|it| it == name), "the manual has no `<!-- {name} -->`");
    for system in System::ALL.iter().copied() {
        let of_system = |name: &str| format!("{} {name}", system.name());
        for table in system.tables() {
            let name = if table.name.is_empty() { "scenario" } else { table.name };
            // A table without a system in its name stands for all systems, and must have the keys of each.
            let documented = entries(System::Kafka, name);
            let is_shared = listed.iter().any(|it| it == name)
                && entries(system, name).iter().all(|key| documented.iter().any(|it| it.name == key.name));
            if !is_shared {
                assert_listed(&of_system(name));
            }
        }
        for name in ["selectors", "conditions", "marks", "events", "client oracles", "cluster oracles", "allowances"] {
            assert_listed(&of_system(name));
        }
    }
    for name in SPLIT_CATALOGUES {
        assert_listed(&format!("common {name}"));
    }
    for name in ["kafka errors", "rabbitmq arguments", "rabbitmq settings", "activemq settings"] {
        assert_listed(name);
    }
    for name in ["faults", "limits", "effects", "flow anomalies", "glossary"] {
        assert_listed(name);
    }
}

#[test]
fn every_complete_scenario_in_the_docs_resolves_without_warnings() {
    let text: String = pages().iter().map(|page| read(page)).collect();
    let examples: Vec<&str> = text.split("```toml\n").skip(1).filter_map(|block| block.split("```").next()).collect();
    let complete_scenarios: Vec<&&str> = examples.iter().filter(|example| example.contains("schema = 1")).collect();
    assert!(!complete_scenarios.is_empty());
    for example in complete_scenarios {
        let scenario = Scenario::parse("the manual", example).unwrap_or_else(|error| panic!("{error}"));
        let variant = |it: &scenario::Variant| scenario.with_variant(&it.name).expect("the variant is valid");
        let variants: Vec<Scenario> = scenario.variants.iter().map(variant).collect();
        for runnable in variants.iter().chain([&scenario]).filter(|it| !it.needs_variant()) {
            assert_eq!(runnable.resolve(1, None).expect("1 is a seed").warnings(), []);
        }
    }
}
