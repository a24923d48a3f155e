//! Checks the layers of the code, and that shared code can serve any broker: it uses no broker's crates, and seldom asks which system a run has.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use toml::{Table, Value};

use crate::support::imports::{Imports, Module};
use crate::support::{file, root};

/// The folders and modules that belong to one broker.
const BROKER_FOLDERS: &[&str] = &["kafka", "kafka.rs", "rdkafka", "rabbitmq", "rabbitmq.rs", "activemq", "activemq.rs"];
/// The crates that assemble the brokers' harnesses.
const ASSEMBLING: &[&str] = &["crates/run/sim"];
/// The most lines of shared code that may name or test the system. Each crate chooses a broker's table in one place.
const MAX_BRANCHES: usize = 40;
/// The most files of a layered crate that may import from each other in a cycle.
const MAX_CYCLE: usize = 5;

/// The Rust files below `folder`, except those in a broker's `own_folders`.
fn shared_sources(folder: &Path, own_folders: &[&str]) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    // benches/compare is a workspace of its own, with other dependencies.
    let is_skipped = |path: &PathBuf| own_folders.iter().chain(&["target", "compare"]).any(|name| path.ends_with(name));
    let below = |path: PathBuf| if path.is_dir() { shared_sources(&path, own_folders) } else { vec![path] };
    let files = entries.filter(|path| !is_skipped(path)).flat_map(below);
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}

/// The paths and other words in a line of code.
fn paths(line: &str) -> impl Iterator<Item = &str> {
    line.split(|it: char| !(it.is_alphanumeric() || matches!(it, '_' | ':')))
}

/// Whether the code, outside comments, has a path that begins with `name::`.
fn uses_crate(code: &str, name: &str) -> bool {
    let lines = code.lines().map(|line| line.split("//").next().unwrap_or(line));
    code.contains(&format!("{name}::"))
        && !has_module(code, name)
        && lines.flat_map(paths).any(|path| path.split_once("::").is_some_and(|(first, _)| first == name))
}

/// Whether the code declares a module of this name, or imports one in a list. Such a module hides the crate.
fn has_module(code: &str, name: &str) -> bool {
    let mut lists = code.lines().filter_map(|line| line.strip_prefix("use ")?.split_once('{'));
    let is_imported = lists.any(|(_, list)| list.split([',', ' ', '}']).any(|item| item == name));
    is_imported || code.contains(&format!("mod {name} {{"))
}

/// Asserts that only the `own_folders` use the crates in `crates/brokers/SYSTEM`, which code imports as `prefix` and the folder's name.
/// A harness and an oracle always have the system as their prefix.
fn assert_only_own_folders_use_crates(system: &str, prefix: &str, own_folders: &[&str]) {
    let crates = fs::read_dir(file(&format!("crates/brokers/{system}"))).unwrap();
    let import_name = |folder: String| match folder.as_str() {
        "harness" | "oracle" => format!("{system}_{folder}"),
        _ => format!("{prefix}{folder}"),
    };
    let crates: Vec<String> =
        crates.map(|entry| import_name(entry.unwrap().file_name().display().to_string())).collect();
    let sources = ["crates", "tests", "benches"].map(|folder| shared_sources(&file(folder), own_folders)).concat();
    assert!(crates.contains(&format!("{prefix}broker")) && sources.len() > 100, "{crates:?}, {} files", sources.len());
    let mut found = Vec::new();
    for path in sources
        .iter()
        .filter(|path| !path.ends_with(file!()) && !ASSEMBLING.iter().any(|it| path.starts_with(file(it))))
    {
        let code = fs::read_to_string(path).unwrap();
        let used = crates.iter().filter(|name| uses_crate(&code, name));
        found.extend(used.map(|name| format!("{} uses {name}", path.strip_prefix(root()).unwrap().display())));
    }
    assert!(found.is_empty(), "move this code into a `{system}` module: {found:#?}");
}

#[test]
#[ignore = "slow"]
fn no_file_outside_a_kafka_folder_uses_a_kafka_crate() {
    assert_only_own_folders_use_crates("kafka", "", &["kafka", "rdkafka"]);
}

#[test]
#[ignore = "slow"]
fn no_file_outside_a_rabbitmq_folder_uses_a_rabbitmq_crate() {
    assert_only_own_folders_use_crates("rabbitmq", "rabbitmq_", &["rabbitmq"]);
}

#[test]
#[ignore = "slow"]
fn no_file_outside_an_activemq_folder_uses_an_activemq_crate() {
    assert_only_own_folders_use_crates("activemq", "activemq_", &["activemq"]);
}

#[test]
fn imports_and_inline_paths_count_as_uses_but_comments_and_inner_modules_do_not() {
    assert!(uses_crate("use wire::{batch, kafka};", "wire"));
    assert!(uses_crate("let scanned = (log::scan(files));", "log"));
    assert!(!uses_crate("use crate::log::View; // see log::scan", "log"));
    assert!(!uses_crate("use catalog::Entry;", "log"));
}

/// Whether a line of code names one system, as a variant of any enum, or tests for one.
fn branches_on_system(line: &str) -> bool {
    let code = line.split("//").next().unwrap_or(line);
    let is_variant = |path: &str| {
        // The name of an enum has a capital, and that of a module has none.
        let variant = path
            .rsplit_once("::")
            .filter(|(owner, _)| owner.contains(char::is_uppercase) && !owner.ends_with("Protocol"));
        variant.is_some_and(|(_, name)| matches!(name, "Kafka" | "RabbitMq" | "ActiveMq"))
    };
    let tests = [
        "has_queues",
        "is_kafka",
        "is_rabbitmq",
        "is_activemq",
        "store.is_in_use()",
        "summary.queues.is_empty()",
        "match context.queues",
        "queues.is_some()",
        "queues.is_none()",
        "activemq.is_some()",
        "activemq.is_none()",
        "system == \"",
        "system != \"",
    ];
    paths(code).any(is_variant) || tests.iter().any(|test| code.contains(test))
}

/// The lines of shared production code in `crates/` that branch on the system, each with its location.
fn shared_branches() -> Vec<String> {
    // `deployment` has no run: it recognises products in people's files, and its tables must name them.
    let skipped = [BROKER_FOLDERS, &["deployment", "tests", "tests.rs", "testing", "testing.rs"]].concat();
    let mut found = Vec::new();
    for path in shared_sources(&file("crates"), &skipped) {
        let (code, name) = (fs::read_to_string(&path).unwrap(), path.strip_prefix(root()).unwrap().display());
        let lines = code.lines().take_while(|line| *line != "mod tests {").zip(1..);
        let branches = lines.filter(|(line, _)| branches_on_system(line));
        found.extend(branches.map(|(line, number)| format!("{name}:{number}: {}", line.trim())));
    }
    found
}

#[test]
#[ignore = "slow"]
fn shared_code_branches_on_the_system_in_few_lines() {
    let branches = shared_branches();
    println!("{}", branches.join("\n"));
    assert!(!branches.is_empty(), "the choice of a broker's table was not found");
    assert!(
        branches.len() <= MAX_BRANCHES,
        "{} lines branch on the system; put the difference into the table that each broker's module defines",
        branches.len()
    );
}

#[test]
fn variants_and_predicates_of_a_system_count_as_branches_but_comments_and_protocols_do_not() {
    assert!(branches_on_system("System::RabbitMq | System::ActiveMq => 5672,"));
    assert!(branches_on_system("if let Setup::Kafka(setup) = setup {"));
    assert!(branches_on_system("let item = if plan.has_queues() { a } else { b };"));
    assert!(!branches_on_system("use original::kafka::release::Kafka;"));
    assert!(!branches_on_system("let port = table.port; // not System::Kafka"));
    assert!(!branches_on_system("Protocol::Kafka => kafka::KafkaChanges::new(),"));
}

#[test]
#[ignore = "slow"]
fn every_ignored_test_is_run_by_a_script_of_ci() {
    let sources = ["crates", "tests", "examples/billing"].map(|folder| shared_sources(&file(folder), &[])).concat();
    for path in sources {
        let (code, is_unit_test) =
            (fs::read_to_string(&path).unwrap(), path.strip_prefix(root()).unwrap().iter().any(|it| it == "src"));
        for (line, next) in
            code.lines().zip(code.lines().skip(1)).filter(|(line, _)| line.trim().starts_with("#[ignore"))
        {
            let is_known = line.trim().starts_with("#[ignore = \"slow\"]") || next.starts_with("fn nightly_");
            assert!(is_known && !is_unit_test, "{}: see \"Slow tests\" in tests/README.md: {next}", path.display());
        }
    }
}

/// The folders of the workspace's crates that the crate in `folder` needs for its build, directly or not.
fn dependencies(folder: &str) -> BTreeSet<String> {
    let manifest =
        |folder: &str| fs::read_to_string(file(folder).join("Cargo.toml")).unwrap().parse::<Table>().unwrap();
    let workspace = manifest(".");
    let folder_of = |name: &str| workspace["workspace"]["dependencies"].get(name)?.get("path")?.as_str();
    let mut found = BTreeSet::new();
    let mut unread = vec![folder];
    while let Some(folder) = unread.pop() {
        let manifest = manifest(folder);
        let targets = manifest.get("target").and_then(Value::as_table).into_iter().flat_map(Table::values);
        let sections = targets.filter_map(Value::as_table).chain([&manifest]);
        for table in sections.filter_map(|section| section.get("dependencies")?.as_table()) {
            let folders = table.keys().filter_map(|name| folder_of(name));
            unread.extend(folders.filter(|folder| found.insert((*folder).to_owned())));
        }
    }
    found
}

#[test]
fn the_generic_harness_depends_on_no_oracle_of_a_broker() {
    let found = dependencies("crates/run/harness");
    assert!(found.contains("crates/check/judge"), "{found:?}");
    assert!(!found.iter().any(|folder| folder.ends_with("/oracle")), "{found:?}");
}

#[test]
fn the_harness_of_kafka_does_not_depend_on_the_tracer() {
    let found = dependencies("crates/brokers/kafka/harness");
    assert!(found.contains("crates/check/flows"), "{found:?}");
    assert!(!found.contains("crates/programs/harness") && !found.contains("crates/programs/tracer"), "{found:?}");
}

#[test]
fn neither_the_reader_of_scenarios_nor_the_app_depends_on_the_encoders() {
    for folder in ["crates/model/scenario", "crates/visualizer/ui"] {
        let found = dependencies(folder);
        assert!(found.contains("crates/model/plan") && !found.contains("crates/base/formats"), "{folder}: {found:?}");
    }
    assert!(dependencies("crates/cli").contains("crates/base/formats"));
}

/// Asserts that a crate has exactly these top-level modules, and that each imports only from those before it.
fn assert_layers(source: &str, modules: &str) {
    let layers: Vec<&str> = modules.split(' ').collect();
    let imports = Imports::of_folder(&file(source));
    let found: BTreeSet<&str> = imports.0.keys().filter_map(|module| module.first()).map(String::as_str).collect();
    assert_eq!(found, layers.iter().copied().collect(), "give each module of {source} a place in its list");
    let layer_of = |module: &Module| layers.iter().position(|layer| module.first().is_some_and(|top| top == layer));
    for (module, used) in imports.0.iter().filter(|(module, _)| !module.is_empty()) {
        let later: Vec<&Module> = used.iter().filter(|other| layer_of(other) > layer_of(module)).collect();
        assert!(later.is_empty(), "{source}/{} imports from the later modules {later:?}", module.join("/"));
    }
}

#[test]
fn plan_scenario_and_flows_have_no_large_cycle_of_files() {
    for source in ["crates/model/plan/src", "crates/model/scenario/src", "crates/check/flows/src"] {
        let cycle = Imports::of_folder(&file(source)).largest_cycle();
        assert!(cycle.len() <= MAX_CYCLE, "these files of {source} import from each other: {cycle:?}");
    }
}

#[test]
fn each_module_of_plan_uses_only_earlier_ones() {
    let modules = "diagnostics values settings checks expressions keys fault tables plan write secrets systems";
    assert_layers("crates/model/plan/src", modules);
}

#[test]
fn each_module_of_scenario_uses_only_earlier_ones() {
    let modules = "options syntax help table names draw read lint systems expand templates api import";
    assert_layers("crates/model/scenario/src", modules);
}

#[test]
fn each_module_of_flows_uses_only_earlier_ones() {
    let modules =
        "item ids history collect unreached matching reference evidence fate cause describe verdict inventory";
    assert_layers("crates/check/flows/src", modules);
}

#[test]
fn each_module_of_state_uses_only_earlier_ones() {
    let modules = "printed table fold causes text lists columns describe obstacles dialect explain difference divergence story stalls digest";
    assert_layers("crates/check/state/src", modules);
}

#[test]
fn each_module_of_deployment_uses_only_earlier_ones() {
    let modules = "message paths input environment_names syntax pod_timing edit origin settings shell table part \
                   kafka rabbitmq activemq deployment import reader application formats read";
    assert_layers("crates/config/deployment/src", modules);
}

#[test]
fn each_module_of_confirm_uses_only_earlier_ones() {
    let modules = "error machines events plan startup outage row installation system brokers \
                   simulation real_time simulated_time run compare answer testing";
    assert_layers("crates/programs/confirm/src", modules);
}

/// `System::catalogue` is a method, so no import shows that it leads to the last module.
#[test]
fn no_module_before_plan_reaches_a_catalogue() {
    for module in ["diagnostics", "values", "settings", "checks", "expressions", "fault", "keys", "tables"] {
        for path in shared_sources(&file("crates/model/plan/src").join(module), &[]) {
            let text = fs::read_to_string(&path).unwrap();
            let code = text.split("#[cfg(test)]").next().unwrap();
            assert!(!code.contains(".catalogue()"), "{}", path.display());
        }
    }
}

#[test]
fn each_module_of_the_harness_uses_only_earlier_ones() {
    let modules = "progress options services topology coverage meter judge conclude context component faults phases";
    assert_layers("crates/run/harness/src", modules);
}

#[test]
fn each_module_of_the_command_line_uses_only_earlier_ones() {
    let modules = "output deployment_files arguments input report brokers snapshot screens shrinking assess commands";
    assert_layers("crates/cli/ui/src", modules);
}

#[test]
fn no_broker_of_the_command_line_uses_another() {
    let imports = Imports::of_folder(&file("crates/cli/ui/src"));
    let brokers = ["kafka", "rabbitmq", "activemq"];
    for broker in brokers {
        let own = imports.0.iter().filter(|(module, _)| module.starts_with(&["brokers".to_owned(), broker.to_owned()]));
        let siblings = own.flat_map(|(_, used)| used).filter(|other| other.len() > 1 && other[0] == "brokers");
        let mut used: Vec<&str> = siblings.map(|other| other[1].as_str()).collect();
        assert!(used.contains(&"served"), "{used:?}");
        used.retain(|name| *name != broker && brokers.contains(name));
        assert!(used.is_empty(), "{broker} uses {used:?}");
    }
}
