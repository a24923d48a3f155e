//! The pages that list the catalogues are current. `UPDATE_DOCS=1 cargo test -p odradek-scenario docs::` writes their tables.

use std::path::PathBuf;

use odradek_scenario as scenario;
use odradek_scenario::{Scenario, System};

fn path(page: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(page)
}

#[expect(clippy::disallowed_methods, reason = "a test reads the repository's files")]
fn read(page: &str) -> String {
    std::fs::read_to_string(path(page)).expect("the page is there")
}

/// A Markdown table.
fn table(head: &str, rows: impl Iterator<Item = String>) -> String {
    let columns = head.matches('|').count() + 1;
    let rule = vec!["---"; columns].join("|");
    let rows: Vec<String> = rows.map(|row| format!("| {row} |\n")).collect();
    format!("| {head} |\n|{rule}|\n{}", rows.concat())
}

fn code(text: &str) -> String {
    format!("`{}`", text.replace('|', "\\|"))
}

/// Generates the table between `<!-- NAME -->` and `<!-- end -->`.
/// A name may begin with a system, as in `rabbitmq queue`.
fn generate_table(name: &str) -> String {
    let of_system = name.split_once(' ').and_then(|(system, name)| Some((System::parse(system)?, name)));
    let (system, name) = of_system.unwrap_or((System::Kafka, name));
    let catalogue = system.catalogue();
    let parameters = |form: &scenario::FaultForm| {
        let name = |it: &scenario::Parameter| if it.required { code(it.name) } else { format!("[{}]", code(it.name)) };
        form.parameters.iter().map(name).collect::<Vec<_>>().join(" ")
    };
    match name {
        "faults" => {
            let forms = scenario::FAULTS.iter();
            let row =
                |form: &scenario::FaultForm| format!("{} | {} | {}", code(form.name), parameters(form), form.meaning);
            table("kind | parameters | what happens", forms.map(row))
        }
        "selectors" => {
            let row = |it: &scenario::SelectorForm| format!("{} | {}", code(it.form), it.meaning);
            table("selector | nodes", catalogue.selectors.iter().map(row))
        }
        "conditions" => {
            let row = |it: &scenario::Function| format!("{} | {}", code(it.example), it.meaning);
            table("example | what is compared", catalogue.functions.iter().map(row))
        }
        "arguments" => {
            let row = |it: &scenario::QueueArgument| {
                let types: Vec<&str> = it.queue_types.iter().map(|queue_type| queue_type.name()).collect();
                format!("{} | {} | {}", code(&format!("{} = {}", it.name, it.example)), types.join(", "), it.meaning)
            };
            table("argument | queues | meaning", scenario::QUEUE_ARGUMENTS.iter().map(row))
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
                format!("{} | {default} | {}", code(it.name), it.meaning)
            };
            table("setting | default | meaning", catalogue.settings.iter().copied().flatten().map(row))
        }
        "limits" => {
            table("what | limit", scenario::limits::table().iter().map(|(label, limit)| format!("{label} | {limit}")))
        }
        "marks" => {
            let row = |it: &scenario::Mark| format!("{} | {}", code(it.slug), it.meaning);
            table("mark | the run has reached it when", catalogue.marks.iter().map(row))
        }
        "events" => {
            let row = |it: &scenario::EventForm| format!("{} | {}", code(it.name), it.meaning);
            table("kind | event", system.events().map(row))
        }
        "errors" => {
            let row = |it: &scenario::WriteError| format!("{} | {}", code(it.name), it.meaning);
            table("error | meaning", scenario::WRITE_ERRORS.iter().map(row))
        }
        "cluster oracles" | "client oracles" => {
            let is_listed =
                |it: &&scenario::Oracle| it.implemented && it.number.is_empty() == (name == "client oracles");
            let row = |it: &scenario::Oracle| format!("{} | {}", code(it.slug), it.meaning);
            table("oracle | property", catalogue.oracles.iter().filter(is_listed).map(row))
        }
        "allowances" => {
            let row = |it: &scenario::AllowanceRule| {
                let scenario::AllowanceRule { slug, meaning, scope, lasts, releases, .. } = it;
                format!("{} | {meaning} | {} | {scope} | {lasts} | {releases}", code(slug), it.coverage())
            };
            table("in `allow` | meaning | covers | scope | lasts | versions", system.allowance_rules().iter().map(row))
        }
        "effects" => {
            let row = |it: &scenario::Effect| {
                format!("{} | {}", it.name(), it.signatures().iter().copied().map(code).collect::<Vec<_>>().join(", "))
            };
            table("effect | signatures", scenario::Effect::ALL.iter().map(row))
        }
        "flow anomalies" => {
            let row = |it: &scenario::Allowance| format!("{} | {}", code(it.slug), it.meaning);
            table("signature | meaning", scenario::Flow::ANOMALIES.iter().map(row))
        }
        "glossary" => {
            let row = |it: &scenario::Term| format!("{} | {}", it.names.join(", "), it.meaning);
            let section = |(title, terms): &(&str, &[scenario::Term])| {
                format!("## {title}\n\n{}", table("term | meaning", terms.iter().map(row)))
            };
            scenario::GLOSSARY.iter().map(section).collect::<Vec<_>>().join("\n")
        }
        path => {
            let path = if path == "scenario" { "" } else { path };
            let row =
                |key: &scenario::Key| format!("{} | {}", code(&format!("{} = {}", key.name, key.example)), key.meaning);
            let keys: Vec<String> = system.keys_of(path).map(row).collect();
            assert!(!keys.is_empty(), "docs/reference/scenario.md lists `{name}`, which the grammar does not have");
            table("key | meaning", keys.into_iter())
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

/// Checks or updates the generated tables of a page, and returns the page.
fn assert_current(page: &str) -> String {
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
    text
}

#[test]
fn the_glossary_and_the_page_of_oracles_match_the_catalogues() {
    assert_eq!(blocks(&assert_current("reference/glossary.md")).len(), 1);
    assert_eq!(blocks(&assert_current("reference/oracles.md")).len(), 6);
    assert_eq!(blocks(&assert_current("reference/allowances.md")).len(), 4);
}

#[test]
fn the_scenario_page_lists_exactly_the_tables_and_keys_of_the_grammar() {
    let text = assert_current("reference/scenario.md");
    let names: Vec<&str> = blocks(&text).into_iter().map(|(name, _)| name).collect();
    for table in scenario::TABLES.iter() {
        let name = if table.name.is_empty() { "scenario" } else { table.name };
        assert!(names.contains(&name), "docs/reference/scenario.md has no `<!-- {name} -->`");
    }
    for table in ["cluster", "cluster.broker", "queue", "exchange", "binding", "producer", "consumer"] {
        assert!(
            names.contains(&format!("rabbitmq {table}").as_str()),
            "docs/reference/scenario.md has no `{table}` for RabbitMQ"
        );
    }
    for table in ["cluster", "cluster.broker", "queue", "topic", "producer", "consumer"] {
        assert!(
            names.contains(&format!("activemq {table}").as_str()),
            "docs/reference/scenario.md has no `{table}` for ActiveMQ"
        );
    }
    for name in ["faults", "selectors", "conditions", "marks", "errors", "limits"] {
        assert!(names.contains(&name), "docs/reference/scenario.md has no `<!-- {name} -->`");
    }
}

#[test]
fn every_complete_scenario_in_the_docs_resolves_without_warnings() {
    let text = read("reference/scenario.md");
    let examples: Vec<&str> = text.split("```toml\n").skip(1).filter_map(|block| block.split("```").next()).collect();
    let complete_scenarios: Vec<&&str> = examples.iter().filter(|example| example.contains("schema = 1")).collect();
    assert!(!complete_scenarios.is_empty());
    for example in complete_scenarios {
        let scenario = Scenario::parse("docs/reference/scenario.md", example).unwrap_or_else(|error| panic!("{error}"));
        let variant = |it: &scenario::Variant| scenario.with_variant(&it.name).expect("the variant is valid");
        let variants: Vec<Scenario> = scenario.variants.iter().map(variant).collect();
        for runnable in variants.iter().chain([&scenario]).filter(|it| !it.needs_variant()) {
            assert_eq!(runnable.resolve(1, None).expect("1 is a seed").warnings(), []);
        }
    }
}
