//! Holds the scenario that the editor changes, and resolves it after each change.

pub(crate) mod document;
pub(crate) mod save;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use plan::{Plan, System};
use scenario::Scenario;
use toml_edit::{DocumentMut, InlineTable};

use self::document::{Edit, KeyPath, sections};
use super::Job;
use super::fork::{is_added_by_fork, job_for};
use super::timing::TimeChange;
use crate::system::Support;

/// The seed of `odradek test`, unless the file has another.
const TEST_SEED: u64 = 1;
/// The keys that say what a scenario is about, and so stay even at their default.
const KEPT_KEYS: [&str; 6] = [
    "cluster.brokers",
    "topic.partitions",
    "topic.replication",
    "producer.rate",
    "producer.config.acks",
    "expect.always",
];
/// With more elements than this, a key is left out of all of them or of none, which bounds the time to shorten a plan.
const MAX_SINGLE_TRIES: usize = 8;

/// A scenario's file, as it was read or last written.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    pub file: PathBuf,
    text: String,
}

#[derive(Clone, Debug)]
pub(crate) struct Draft {
    document: DocumentMut,
    /// The seed of its runs, unless the document has one.
    seed: u64,
    origin: Option<Origin>,
    /// The plan of the last valid document.
    plan: Plan,
    /// The errors of the present document.
    problems: Vec<String>,
}

impl Draft {
    fn parse(text: &str, seed: u64) -> Result<Draft, String> {
        let document: DocumentMut = text.parse().map_err(|error| format!("{error}"))?;
        let plan = resolve(&document, seed).map_err(|problems| problems.join("\n"))?;
        Ok(Draft { document, seed, origin: None, plan, problems: Vec::new() })
    }

    /// A small cluster with a producer and a consumer, and without faults.
    pub fn new(system: System) -> Draft {
        Draft::parse(Support::of(system).fault_examples.new_scenario, TEST_SEED)
            .expect("a test checks the new scenarios")
    }

    /// The scenario in a file. `None` if it needs other files, or has variants, which would hide the changes of its keys.
    pub fn of_file(file: &Path, seed: u64) -> Option<Draft> {
        let text = std::fs::read_to_string(file).ok()?;
        let draft = Draft::parse(&text, seed).ok().filter(|draft| !draft.document.contains_key("variant"))?;
        Some(Draft { origin: Some(Origin { file: file.to_owned(), text }), ..draft })
    }

    /// The draft that gives `plan`: the first of `bases` that does so with the faults that forks have added, or else
    /// the plan's own text without the keys that change nothing.
    pub fn of_plan(plan: &Plan, bases: impl IntoIterator<Item = Draft>) -> Result<Draft, String> {
        let text = plan.to_toml();
        let mut own = Draft::parse(&text, TEST_SEED)?;
        for mut base in bases {
            for fault in sections(&own.document).iter().filter(|section| section.name == "fault") {
                let is_new = |id: &str| is_added_by_fork(id) && base.plan.faults.iter().all(|known| known.id != id);
                if let Some(table) = fault.item.as_table().filter(|_| fault.text("id").is_some_and(is_new)) {
                    base.edit(Edit::Append("fault".to_owned(), table.clone().into_inline_table()));
                }
            }
            if base.plan().is_ok_and(|plan| plan.to_toml() == text) {
                return Ok(base);
            }
        }
        own.shorten(&text);
        Ok(own)
    }

    /// Removes each key without which the document still gives the plan with this text.
    fn shorten(&mut self, plan_text: &str) {
        let mut order = vec!["schedule_seed".to_owned()];
        let mut paths: BTreeMap<String, Vec<KeyPath>> = BTreeMap::new();
        for section in sections(&self.document).iter().filter(|section| section.name != "note") {
            for (path, _) in section.values() {
                order.push(path.keys());
                paths.entry(path.keys()).or_default().push(path);
            }
        }
        let mut try_without = |paths: &[KeyPath]| {
            let mut shorter = self.document.clone();
            paths.iter().for_each(|path| _ = document::apply(&mut shorter, Edit::Remove(path.clone())));
            let is_same = resolve(&shorter, self.seed).is_ok_and(|plan| plan.to_toml() == plan_text);
            if is_same {
                self.document = shorter;
            }
            is_same
        };
        for key in order.iter().filter(|key| !KEPT_KEYS.contains(&key.as_str())) {
            let Some(paths) = paths.remove(key) else { continue };
            if !try_without(&paths) && (2..=MAX_SINGLE_TRIES).contains(&paths.len()) {
                paths.chunks(1).for_each(|path| _ = try_without(path));
            }
        }
    }

    pub fn document(&self) -> &DocumentMut {
        &self.document
    }

    pub fn origin(&self) -> Option<&Origin> {
        self.origin.as_ref()
    }

    /// The plan, or the errors of the scenario.
    pub fn plan(&self) -> Result<&Plan, &[String]> {
        if self.problems.is_empty() { Ok(&self.plan) } else { Err(&self.problems) }
    }

    /// The plan from before the edits that have made the scenario invalid. Forms take their choices from it.
    pub fn last_plan(&self) -> &Plan {
        &self.plan
    }

    pub fn edit(&mut self, edit: Edit) {
        if document::apply(&mut self.document, edit).is_none() {
            return;
        }
        match resolve(&self.document, self.seed) {
            Ok(plan) => (self.plan, self.problems) = (plan, Vec::new()),
            Err(problems) => self.problems = problems,
        }
    }

    /// Makes a change that is written as for `--set`.
    pub fn set(&mut self, flag: &str) -> Result<(), String> {
        let edit = document::edit_of_flag(&self.document, flag);
        self.edit(edit.ok_or_else(|| format!("The scenario has no place for {flag}. Make the change in its forms."))?);
        Ok(())
    }

    /// Adds a fault that begins this long after the warm-up. `fault` is TOML as in a scenario.
    pub fn add_fault(&mut self, at: plan::Duration, fault: &str) {
        let text = format!("at = \"{at}\"\n{fault}");
        let table: DocumentMut = text.parse().expect("the app writes its faults as valid TOML");
        let table: InlineTable = table.as_table().clone().into_inline_table();
        self.edit(Edit::Append("fault".to_owned(), table));
    }

    /// Changes a time of a fault. If the seed drew that fault, the draft becomes the plan's own text, which lists it.
    pub fn move_fault(&mut self, id: &str, change: TimeChange) -> Result<(), String> {
        if document::path_of_fault(&self.document, id).is_none() && self.plan.faults.iter().any(|it| it.id == id) {
            *self = Draft::of_plan(self.plan().map_err(|problems| problems.join("\n"))?, [])?;
        }
        let path = document::path_of_fault(&self.document, id);
        let path = path.ok_or_else(|| format!("The editor's scenario has no fault {id}. Add a fault there."))?;
        self.edit(Edit::Set(path.key(change.key), change.value.to_string().into()));
        Ok(())
    }

    /// The job that runs the scenario, unless that has errors.
    pub fn job(&self) -> Option<Job> {
        let plan = self.plan().ok()?;
        Some(Job { title: plan.name.clone(), ..job_for(plan, plan.to_toml(), "") })
    }
}

fn resolve(document: &DocumentMut, seed: u64) -> Result<Plan, Vec<String>> {
    let number = |key: &str| u64::try_from(document.get(key)?.as_integer()?).ok();
    let scenario = Scenario::parse("the scenario", &document.to_string(), &Default::default());
    let plan = scenario.and_then(|scenario| scenario.resolve(number("seed").unwrap_or(seed), number("schedule_seed")));
    plan.map_err(|error| {
        let describe = |it: &plan::Diagnostic| match &it.suggestion {
            Some(help) => format!("{} ({help})", it.message),
            None => it.message.clone(),
        };
        error.diagnostics.iter().map(describe).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Model;

    #[test]
    fn the_new_scenario_of_each_broker_is_valid_and_has_no_warning() {
        for system in System::ALL {
            let draft = Draft::new(*system);
            assert_eq!(draft.plan().unwrap().system(), *system);
            assert_eq!(scenario::warnings(draft.last_plan()).len(), 0, "{system}");
        }
    }

    #[test]
    fn a_plan_becomes_a_short_scenario_that_gives_the_same_plan() {
        let plan = Model::example().plan().unwrap().clone();
        let draft = Draft::of_plan(&plan, []).unwrap();
        let text = draft.document.to_string();
        assert_eq!(resolve(&draft.document, TEST_SEED).unwrap().to_toml(), plan.to_toml());
        assert!(!text.contains("seed") && !text.contains("[network]") && !text.contains("count ="), "{text}");
    }

    #[test]
    fn the_draft_of_a_fork_is_its_base_with_the_added_fault() {
        let base = Draft::new(System::Kafka);
        let mut forked = base.clone();
        forked.add_fault(plan::Duration::from_secs(3), "id = \"fork-1\"\nkind = \"crash\"\nnode = \"broker-1\"\n");
        let draft = Draft::of_plan(forked.plan().unwrap(), [Draft::new(System::RabbitMq), base]).unwrap();
        assert!(draft.document.to_string().contains("[[fault]]\nid = \"fork-1\"\nat = \"3s\""), "{}", draft.document);
    }

    #[test]
    fn moving_a_written_or_a_drawn_fault_changes_only_that_fault() {
        let written = Draft::new(System::Kafka).document.to_string();
        let mut draft = Draft::parse(&format!("{written}\n[chaos]\ngap = \"exp(2s)\"\n"), TEST_SEED).unwrap();
        for (seconds, node) in [(9, "broker-1"), (3, "broker-2")] {
            draft.add_fault(plan::Duration::from_secs(seconds), &format!("kind = \"crash\"\nnode = \"{node}\"\n"));
        }
        let change = TimeChange { key: "at", value: plan::Duration::from_secs(7) };
        let drawn = draft.plan.faults.iter().find(|it| it.id.starts_with("chaos")).unwrap().id.clone();
        for (id, keeps_chaos) in [("crash-2", true), (&drawn, false)] {
            let mut expected = draft.plan.faults.clone();
            expected.iter_mut().find(|it| it.id == id).unwrap().trigger = plan::Trigger::At(change.value);
            draft.move_fault(id, change).unwrap();
            let faults = &draft.plan().unwrap().faults;
            assert!(faults.len() == expected.len() && faults.iter().all(|it| expected.contains(it)), "{id}");
            assert_eq!(draft.document.contains_key("chaos"), keeps_chaos);
        }
        assert!(draft.move_fault("pause-9", change).unwrap_err().contains("no fault pause-9"));
    }

    #[test]
    fn an_invalid_value_is_reported_and_cannot_run_until_it_is_corrected() {
        let mut draft = Draft::new(System::Kafka);
        draft.set("topic.orders.replication=9").unwrap();
        assert!(draft.job().is_none() && draft.plan().unwrap_err()[0].contains('9'), "{:?}", draft.problems);
        draft.set("topic.orders.replication=2").unwrap();
        assert!(draft.job().unwrap().input.unwrap().contains("replication = 2"));
    }
}
