//! Defines what results keep of programs: the hashes of their files, their last lines and their warnings.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// The hash of each file, by its path: relative to the current folder if it is below it, and otherwise absolute.
/// A path that was only listed or looked up has its name and its state as the run has logged them.
pub type Hashes = BTreeMap<String, String>;

/// Whether an entry of [`Hashes`] is the listing of a folder. Shards of one version can differ in those, since each
/// machine may have its own logs there.
pub fn is_listing(path: &str) -> bool {
    path.ends_with('/')
}

/// The facts about the programs of a run that a sweep stores.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ProgramSummary {
    /// The hashes of the programs' files. A sweep repeats a run that has none.
    pub files: Hashes,
    /// The lines of output that come with a failure.
    pub last_lines: Vec<String>,
    /// The warnings of the programs.
    pub warnings: Warnings,
}

/// The number of subjects that are named for one service and problem.
const MAX_SUBJECTS: usize = 5;

/// The subjects of warnings, by problem and service. Keeps one more than it names, to know that there are more.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Warnings(BTreeMap<String, BTreeMap<String, BTreeSet<String>>>);

impl Warnings {
    /// Adds a warning of a service.
    pub fn add(&mut self, problem: &str, service: &str, subject: &str) {
        let subjects = self.0.entry(problem.to_owned()).or_default().entry(service.to_owned()).or_default();
        subjects.insert(subject.to_owned());
        if subjects.len() > MAX_SUBJECTS + 1 {
            subjects.pop_last();
        }
    }

    /// Adds the warnings of another run. The result does not depend on the order of the runs.
    pub fn merge(&mut self, other: &Warnings) {
        for (problem, services) in &other.0 {
            for (service, subjects) in services {
                subjects.iter().for_each(|subject| self.add(problem, service, subject));
            }
        }
    }

    /// Describes each kind of problem, and says what to do.
    pub fn paragraphs(&self) -> Vec<String> {
        let paragraph = |(problem, services): (&String, &BTreeMap<String, BTreeSet<String>>)| {
            let clause = |(service, subjects): (&String, &BTreeSet<String>)| {
                let named: Vec<&str> = subjects.iter().take(MAX_SUBJECTS).map(String::as_str).collect();
                let more = if subjects.len() > MAX_SUBJECTS { " and more" } else { "" };
                format!("{service} {}", state::describe_program_warning(problem, &(named.join(", ") + more)))
            };
            let clauses: Vec<String> = services.iter().map(clause).collect();
            format!("{}. {}", clauses.join("; "), state::program_warning_help(problem).unwrap_or_default())
        };
        self.0.iter().map(paragraph).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_warnings_name_the_same_few_subjects_in_any_order() {
        let merge = |ports: &mut dyn Iterator<Item = u32>| {
            let mut all = Warnings::default();
            for port in ports {
                let mut run = Warnings::default();
                run.add("address-refused", "billing", &format!("db:{port}"));
                all.merge(&run);
            }
            all.paragraphs()
        };
        let paragraphs = merge(&mut (1..=9));
        assert_eq!(paragraphs, merge(&mut (1..=9).rev()));
        assert!(
            paragraphs[0].contains("to db:1, db:2, db:3, db:4, db:5 and more. Only the scenario"),
            "{paragraphs:?}"
        );
    }
}
