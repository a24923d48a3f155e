//! Compares a properties file with its scenario, for the Kafka settings whose equivalent is a key of the scenario.

use plan::{Commit, Consumer, Diagnostic, OFFSETS_TOPIC, Problem, Producer, TRANSACTIONS_TOPIC};

use super::{AUTO_COMMIT, GROUP_ID, Properties, TRANSACTIONAL_ID};
use crate::Scenario;

/// A line of the file that the scenario contradicts.
pub(super) struct Conflict {
    pub line: usize,
    problem: Problem,
    /// The setting, if the run differs from the file in durability or replication.
    pub ignored: Option<&'static str>,
}

impl Conflict {
    fn new(line: usize, problem: Problem) -> Conflict {
        Conflict { line, problem, ignored: None }
    }

    fn ignoring(setting: &'static str, line: usize, problem: Problem) -> Conflict {
        Conflict { line, problem, ignored: Some(setting) }
    }
}

impl Properties {
    /// Warnings about settings of the file that the scenario contradicts. `path` is the file's destination; `file` is
    /// used only in the messages.
    pub fn conflicts(&self, file: &str, path: &str, scenario: &Scenario) -> Vec<Diagnostic> {
        let found = self.find_conflicts(path, scenario);
        found.iter().map(|conflict| super::diagnostic(file, conflict.line, &conflict.problem)).collect()
    }

    pub(super) fn find_conflicts(&self, path: &str, scenario: &Scenario) -> Vec<Conflict> {
        let plan = &scenario.draft;
        match path.split_once('.') {
            None => self.cluster_conflicts(scenario),
            Some(("producer", name)) => plan
                .producers
                .iter()
                .filter(|it| it.name == name)
                .filter_map(|it| self.producer_conflict(path, it))
                .collect(),
            Some(("consumer", name)) => plan
                .consumers
                .iter()
                .filter(|it| it.name == name)
                .filter_map(|it| self.consumer_conflict(path, it))
                .collect(),
            Some(_) => Vec::new(),
        }
    }

    fn cluster_conflicts(&self, scenario: &Scenario) -> Vec<Conflict> {
        let (plan, mut found) = (&scenario.draft, Vec::new());
        let cluster = plan.machines();
        let quorum = plan.quorum();
        if let Some(topology) = self.topology
            && let Some(message) = topology.difference(quorum.zookeepers, quorum.controllers, quorum.combined)
        {
            let (key, value) = (topology.key(), topology.value(cluster.brokers));
            let help = match topology.is_kraft && !quorum.combined && value == quorum.controllers.to_string() {
                true => "a scenario has no combined mode with this number of brokers and voters".to_owned(),
                false => format!("add --set cluster.{key}={value}, or write that in the scenario"),
            };
            found.push(Conflict::ignoring(
                "the nodes that store the metadata",
                topology.line,
                Problem::with_help(message, help),
            ));
        }
        for (name, topic, is_used) in [
            ("offsets.topic.replication.factor", OFFSETS_TOPIC, scenario.has_group()),
            ("transaction.state.log.replication.factor", TRANSACTIONS_TOPIC, scenario.has_transactions()),
        ] {
            // The plan's own warnings cover a topic that it declares.
            let is_created = is_used && !plan.topics().iter().any(|declared| declared.name == topic);
            if let Some(setting) = self.setting(name).filter(|setting| is_created && setting.value != "1") {
                let message = format!(
                    "{name} is applied as in a new cluster: Kafka reads it only when it creates `{topic}`, so an older cluster may \
                     have fewer replicas"
                );
                let help = format!(
                    "declare `{topic}` as a [[topic]] with the replication that it has, as `odradek new --topics` does"
                );
                found.push(Conflict::new(setting.line, Problem::with_help(message, help)));
            }
        }
        found
    }

    fn producer_conflict(&self, path: &str, producer: &Producer) -> Option<Conflict> {
        let id = self.setting(TRANSACTIONAL_ID).filter(|id| !id.value.is_empty() && producer.transactions.is_none())?;
        let message =
            format!("{TRANSACTIONAL_ID} is not applied: `{}` uses no transactions in the scenario", producer.name);
        Some(Conflict::ignoring(
            TRANSACTIONAL_ID,
            id.line,
            Problem::with_help(message, format!("add --set {path}.transaction=10 for 10 records in each")),
        ))
    }

    fn consumer_conflict(&self, path: &str, consumer: &Consumer) -> Option<Conflict> {
        let (name, commit_flag) = (&consumer.name, format!("add --set {path}.commit="));
        if let Some(id) = self.setting(GROUP_ID).filter(|id| !id.value.is_empty() && consumer.group.is_none()) {
            let message = format!("{GROUP_ID} is not applied: `{name}` has no group in the scenario");
            return Some(Conflict::ignoring(
                GROUP_ID,
                id.line,
                Problem::with_help(message, format!("add --set {path}.group=NAME")),
            ));
        }
        match (self.setting(AUTO_COMMIT), consumer.commit == Commit::Auto) {
            (Some(switch), true) if !self.commits_automatically() => {
                let message =
                    format!("{AUTO_COMMIT}=false is not applied: `{name}` has commit = \"auto\" in the scenario");
                Some(Conflict::ignoring(
                    AUTO_COMMIT,
                    switch.line,
                    Problem::with_help(message, format!("{commit_flag}after-processing, or before-processing")),
                ))
            }
            (None, false) => {
                let interval = self.setting("auto.commit.interval.ms")?;
                let message = format!(
                    "auto.commit.interval.ms has no effect: `{name}` does not commit automatically in the scenario"
                );
                Some(Conflict::new(
                    interval.line,
                    Problem::with_help(message, format!("{commit_flag}auto, which is Kafka's default")),
                ))
            }
            _ => None,
        }
    }
}
