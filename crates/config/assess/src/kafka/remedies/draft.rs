//! Collects the changes of a remedy.

use std::collections::BTreeSet;

use deployment::kafka::{Cluster, Topic};
use deployment::{Edit, EditKind, Location, Origin};

use super::Context;
use super::rollout::DEPLOY;
use crate::kafka::effective::is_internal;
use crate::subject::Remedy;
use crate::{Change, Rollout};

type Apply = Box<dyn Fn(&mut Cluster)>;

/// A remedy without its rollout, title and metric.
pub(super) struct Draft<'a> {
    pub cluster: &'a Cluster,
    rule: &'static str,
    /// The client that the id names.
    client: Option<String>,
    /// The topics that have an id each.
    members: Vec<&'a str>,
    cause: Option<Location>,
    changes: Vec<Change>,
    applies: Vec<Apply>,
    /// The step without which deploying the edited files does harm.
    precondition: Option<String>,
    /// The steps that a running cluster needs after the edited files are deployed.
    later_steps: Vec<String>,
    caveats: Vec<String>,
    is_optional: bool,
}

impl<'a> Draft<'a> {
    /// Begins a remedy for the value with the origin `cause`.
    pub fn new(context: &Context<'a>, rule: &'static str, cause: &Origin) -> Self {
        Draft {
            cluster: context.cluster,
            rule,
            client: None,
            members: Vec::new(),
            cause: cause.location().cloned(),
            changes: Vec::new(),
            applies: Vec::new(),
            precondition: None,
            later_steps: Vec::new(),
            caveats: Vec::new(),
            is_optional: false,
        }
    }

    /// Names the client that the id ends with.
    pub fn for_client(self, name: &str) -> Self {
        Draft { client: Some(name.split_whitespace().collect::<Vec<_>>().join("-")), ..self }
    }

    /// Gives each of these topics an id. The first topic of all names the remedy.
    pub fn for_topics(mut self, topics: &[&'a Topic]) -> Self {
        self.members.extend(topics.iter().filter(|topic| !is_internal(topic)).map(|topic| topic.name.as_str()));
        self
    }

    pub fn names_topics(&self) -> bool {
        !self.members.is_empty()
    }

    /// See [`Remedy::is_optional`].
    pub fn optional(self, is_optional: bool) -> Self {
        Draft { is_optional, ..self }
    }

    /// Adds a cost of the change. An action belongs in the rollout.
    pub fn caveat(mut self, text: impl Into<String>) -> Self {
        self.caveats.push(text.into());
        self
    }

    /// Sets a step that comes before all others.
    pub fn first_of_all(self, step: Option<String>) -> Self {
        Draft { precondition: self.precondition.or(step), ..self }
    }

    /// Adds steps without which the edited files do not take effect in a running cluster.
    pub fn after_deploying(mut self, steps: impl IntoIterator<Item = String>) -> Self {
        self.later_steps.extend(steps);
        self
    }

    /// Adds a change with its edits, and the function that makes it in the simulated cluster.
    pub fn change(
        mut self,
        summary: String,
        edits: impl IntoIterator<Item = Edit>,
        apply: impl Fn(&mut Cluster) + 'static,
    ) -> Self {
        if self.changes.iter().all(|change| change.summary != summary) {
            let known: BTreeSet<&Edit> = self.changes.iter().flat_map(|change| &change.edits).collect();
            let edits: BTreeSet<Edit> = edits.into_iter().filter(|edit| !known.contains(edit)).collect();
            self.changes.push(Change { summary, edits: edits.into_iter().collect() });
            self.applies.push(Box::new(apply));
        }
        self
    }

    /// Completes the remedy. The steps before and after deploying can make its rollout stricter than `rollout`.
    pub fn finish(
        self,
        rollout: Rollout,
        title: impl Into<String>,
        metric: impl Into<String>,
    ) -> Option<Remedy<Cluster>> {
        let Draft {
            rule,
            client,
            members,
            cause,
            changes,
            applies,
            precondition,
            later_steps,
            caveats,
            is_optional,
            ..
        } = self;
        let id_of = |subject: &str| format!("{rule}/{subject}");
        let member_ids: Vec<String> = distinct(members).into_iter().map(id_of).collect();
        let (first, later_steps) = (Vec::from_iter(precondition), distinct(later_steps));
        let rollout = match rollout {
            Rollout::InPlace if !(first.is_empty() && later_steps.is_empty()) => {
                Rollout::Procedure { steps: [first, vec![DEPLOY.to_owned()], later_steps].concat() }
            }
            Rollout::Procedure { steps } => Rollout::Procedure { steps: [first, steps, later_steps].concat() },
            unchanged => unchanged,
        };
        let first_edit = changes.iter().flat_map(|change| &change.edits).next();
        Some(Remedy {
            id: member_ids.first().cloned().or(client.as_deref().map(id_of)).unwrap_or_else(|| rule.to_owned()),
            member_ids,
            rollout,
            rule,
            title: title.into(),
            location: cause.or_else(|| first_edit.map(|edit| edit.location.clone())),
            changes,
            caveat: (!caveats.is_empty()).then(|| distinct(caveats).join(" ")),
            metric: metric.into(),
            is_optional,
            apply: Box::new(move |cluster| applies.iter().for_each(|apply| apply(cluster))),
        })
    }
}

/// An edit for a person at the first of `origins` that is a line, for a value that has no place in the files.
pub(super) fn by_hand<'a>(origins: impl IntoIterator<Item = &'a Origin>, text: String) -> Option<Edit> {
    let location = origins.into_iter().find_map(Origin::location)?;
    Some(Edit::new(location.clone(), EditKind::Instruction, text))
}

/// The first of all equal items, in their order.
fn distinct<T: Ord + Clone>(mut items: Vec<T>) -> Vec<T> {
    let mut seen = BTreeSet::new();
    items.retain(|item| seen.insert(item.clone()));
    items
}
