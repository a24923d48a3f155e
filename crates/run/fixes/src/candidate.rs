//! Defines a change of a scenario that may prevent a harm.

use outcome::ViolationRecord;
use plan::{Plan, Signature};
use scenario::{Options, Scenario};

/// A change to the cluster, or to one topic, queue or client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// The section of the scenario, such as `producer`.
    pub section: &'static str,
    /// The name of the section's element. Empty for `cluster`.
    pub name: String,
    /// The keys below the element, each with its new value as TOML.
    pub settings: Vec<(String, String)>,
    /// The sentence that explains the harm if this change prevents it. `None` if the run has shown the cause already.
    pub cause: Option<String>,
    /// The aspect of the guarantees that the change may weaken, since it is stronger than is usual.
    pub relaxes: Option<&'static str>,
}

impl Candidate {
    /// A change that has no settings yet.
    pub fn of(section: &'static str, name: &str) -> Candidate {
        Candidate { section, name: name.to_owned(), settings: Vec::new(), cause: None, relaxes: None }
    }

    pub fn of_cluster() -> Candidate {
        Candidate::of("cluster", "")
    }

    /// Sets a key of the scenario. A value that is no number and no boolean becomes a string.
    pub fn key(mut self, key: &str, value: &str) -> Candidate {
        let is_bare = value.parse::<i64>().is_ok() || value.parse::<bool>().is_ok();
        self.settings.push((key.to_owned(), if is_bare { value.to_owned() } else { format!("\"{value}\"") }));
        self
    }

    /// Sets a setting of the broker or of its client.
    pub fn config(self, (name, value): (&str, &str)) -> Candidate {
        self.key(&format!("config.{name}"), value)
    }

    pub fn because(self, cause: String) -> Candidate {
        Candidate { cause: Some(cause), ..self }
    }

    /// Whether both change the same keys of the same element.
    pub fn has_keys_of(&self, other: &Candidate) -> bool {
        let keys = |candidate: &Candidate| Vec::from_iter(candidate.settings.iter().map(|(key, _)| key.clone()));
        (self.section, &self.name, keys(self)) == (other.section, &other.name, keys(other))
    }

    /// The values of `--set`.
    pub fn changes(&self) -> impl Iterator<Item = String> {
        self.settings.iter().map(|(key, value)| format!("{}={value}", self.path(key)))
    }

    /// The path of one of the element's keys.
    pub fn path(&self, key: &str) -> String {
        if self.name.is_empty() {
            format!("{}.{key}", self.section)
        } else {
            format!("{}.{}.{key}", self.section, self.name)
        }
    }

    /// For example `acks = "all" for shop`.
    pub fn describe(&self) -> String {
        let settings =
            self.settings.iter().map(|(key, value)| format!("{} = {value}", key.trim_start_matches("config.")));
        let owner = if self.name.is_empty() { "the cluster" } else { &self.name };
        format!("{} for {owner}", settings.collect::<Vec<_>>().join(" and "))
    }
}

/// The plan with these changes. `None` if that is invalid.
pub fn apply(plan: &Plan, candidates: &[Candidate]) -> Option<Plan> {
    let options = Options { set: candidates.iter().flat_map(Candidate::changes).collect(), ..Options::default() };
    let scenario = Scenario::parse("plan.toml", &plan.to_toml(), &options).ok()?;
    scenario.resolve(plan.seed, Some(plan.schedule_seed)).ok()
}

/// Whether a violation's signature begins with one of these.
pub fn is_one_of(violation: &ViolationRecord, signatures: &[&str]) -> bool {
    signatures.iter().any(|beginning| Signature(&violation.signature).begins_with(beginning))
}
