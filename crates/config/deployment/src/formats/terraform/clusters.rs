//! Decides which declarations describe one cluster, and names the clusters.
//!
//! People split a cluster and its topics among root modules, and they repeat both for each environment. Topics are of
//! different clusters if they have the same name, or if their providers or their environments differ.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::edits::keep_unambiguous;
use crate::kafka::Part;
use crate::reader::{Broker, Reader};
use crate::{Location, Message, Origin, Sourced, environment_names};

/// Each declaration is compared with each cluster.
const MAX_CLUSTERS: usize = 100;

/// A cluster of MSK, or the topics that one instance of a module sends to one provider.
pub(super) struct Declared {
    /// The folder of the root module.
    pub root: PathBuf,
    /// The names and keys of the calls that lead to the module, then the name of the resource or of the provider.
    pub labels: Vec<String>,
    /// The call in the root module, or else the resource.
    pub location: Location,
    pub subject: Subject,
    pub part: Result<Part, Message>,
    pub warnings: Vec<Message>,
}

pub(super) enum Subject {
    /// Brokers, with their cluster's name if it is known.
    Brokers(Option<String>),
    /// Topics, with the alias of their provider or the name of their cluster's resource, and the provider's servers.
    Topics { target: String, servers: BTreeSet<String> },
}

/// The declarations of one cluster.
#[derive(Default)]
struct Group {
    members: Vec<Declared>,
    /// The folders and labels of the members, from the outermost.
    words: Vec<String>,
    /// The words that all members have.
    common_words: Vec<String>,
    environment: Option<String>,
    topics: BTreeSet<String>,
    servers: BTreeSet<String>,
    /// The target of the topics in each root module.
    targets: BTreeMap<PathBuf, String>,
}

impl Group {
    /// `common` is the folder that has all root modules.
    fn new(declared: Declared, common: &Path, lookalikes: &BTreeSet<PathBuf>) -> Group {
        let folders = declared.root.strip_prefix(common).unwrap_or(&declared.root).iter();
        let words: Vec<String> =
            folders.map(|folder| folder.to_string_lossy().into_owned()).chain(declared.labels.clone()).collect();
        let environment = environment_names::find(&declared.root.join("main.tf"), common, lookalikes);
        let environment = environment.map(|mention| environment_names::canonical(&mention.name));
        let mut group = Group { common_words: words.clone(), words, environment, ..Group::default() };
        group.topics = declared.part.iter().flat_map(|part| &part.topics).map(|topic| topic.name.clone()).collect();
        if let Subject::Topics { target, servers } = &declared.subject {
            group.servers = servers.clone();
            group.targets.insert(declared.root.clone(), target.clone());
        }
        Group { members: vec![declared], ..group }
    }

    fn conflicts_with(&self, other: &Group) -> bool {
        let has_other_target = |(root, target)| self.targets.get(root).is_some_and(|own| own != target);
        let has_other_servers = !self.servers.is_empty() && !other.servers.is_empty();
        let has_other_environment =
            self.environment.as_ref().zip(other.environment.as_ref()).is_some_and(|(a, b)| a != b);
        // A common server outweighs a folder that only looks like an environment, such as `dev-tools`.
        !self.topics.is_disjoint(&other.topics)
            || other.targets.iter().any(has_other_target)
            || (self.servers.is_disjoint(&other.servers) && (has_other_servers || has_other_environment))
    }

    /// Whether the groups begin in one root module, and the number of their common words.
    fn closeness(&self, other: &Group) -> (bool, usize) {
        let is_same_root = self.members[0].root == other.members[0].root;
        (is_same_root, self.words.iter().filter(|word| other.words.contains(word)).count())
    }

    /// Adds the members of a group. The words stay those of the first member.
    fn join(&mut self, other: Group) {
        self.members.extend(other.members);
        self.common_words.retain(|word| other.words.contains(word));
        self.environment = self.environment.take().or(other.environment);
        self.topics.extend(other.topics);
        self.servers.extend(other.servers);
        self.targets.extend(other.targets);
    }

    /// The names by which `--cluster` may choose the group, from the best.
    fn names(&self) -> Vec<String> {
        let first = &self.members[0];
        let declared = if let Subject::Brokers(name) = &first.subject { name.clone() } else { None };
        let paths = [self.words.join("/"), first.root.display().to_string()];
        declared
            .into_iter()
            .chain(self.common_words.clone())
            .chain(self.words.clone())
            .chain(paths)
            .filter(|name| !name.is_empty())
            .collect()
    }
}

/// Adds the parts of all clusters. Only a cluster that may be assessed has its errors and warnings reported.
pub(super) fn add(declared: Vec<Declared>, reader: &mut Reader<'_>) -> Result<(), Message> {
    let (groups, shared) = group(declared)?;
    let (option, count) = (reader.options.cluster.as_deref(), groups.len());
    let is_only_choice = count == 1 && option.is_none_or(|name| Broker::named(name) == Some(Broker::Kafka));
    let names = names(&groups, reader);
    for (group, name) in groups.into_iter().zip(names.into_iter().map(Some)).chain(shared.map(|group| (group, None))) {
        let is_assessed = is_only_choice || name.is_none() || name.as_deref() == option;
        let origin = Origin::Line(group.members[0].location.clone());
        let cluster = name.map(|value| Sourced { value, origin, site: None });
        let first = reader.kafka.len();
        for Declared { part, warnings, .. } in group.members {
            reader.warnings.extend(warnings.into_iter().filter(|_| is_assessed));
            let part = if is_assessed { part? } else { part.unwrap_or_default() };
            reader.kafka.push(Part { cluster: cluster.clone(), ..part });
        }
        keep_unambiguous(reader.kafka[first..].iter_mut());
    }
    Ok(())
}

/// Returns the clusters, and the topics that belong to no particular one.
fn group(declared: Vec<Declared>) -> Result<(Vec<Group>, Option<Group>), Message> {
    let mut folders = declared.first().into_iter().flat_map(|first| first.root.ancestors());
    let common = folders.find(|folder| declared.iter().all(|it| it.root.starts_with(folder))).unwrap_or(Path::new(""));
    let common = common.to_owned();
    let files: Vec<PathBuf> = declared.iter().map(|it| it.root.join("main.tf")).collect();
    let lookalikes = environment_names::lookalikes(files.iter().map(PathBuf::as_path));
    let groups = declared.into_iter().map(|declared| Group::new(declared, &common, &lookalikes));
    let (mut clusters, mut topics): (Vec<Group>, Vec<Group>) =
        groups.partition(|group| matches!(group.members[0].subject, Subject::Brokers(_)));
    topics.sort_by_key(|group| group.servers.is_empty());
    let mut others: Vec<Group> = Vec::new();
    for group in topics {
        check_count(&clusters)?;
        check_count(&others)?;
        let ranking = |candidates: &[Group]| {
            let fitting = candidates.iter().enumerate().filter(|(_, it)| !it.conflicts_with(&group));
            let mut ranking: Vec<_> = fitting.map(|(index, it)| (it.closeness(&group), index)).collect();
            ranking.sort_by_key(|(closeness, _)| std::cmp::Reverse(*closeness));
            ranking
        };
        // Topics with unknown servers could belong to any of several known ones.
        let is_open = group.servers.is_empty() && others.iter().filter(|it| !it.servers.is_empty()).count() > 1;
        let other = ranking(&others).into_iter().find(|(_, index)| !is_open || others[*index].servers.is_empty());
        match (&*ranking(&clusters), other) {
            (&[(closeness, index)], _) if closeness > (false, 0) => clusters[index].join(group),
            (&[(best, index), (second, _), ..], _) if best > second => clusters[index].join(group),
            (_, Some((_, index))) => others[index].join(group),
            _ => others.push(group),
        }
    }
    let fits_all = |group: &mut Group| clusters.iter().all(|cluster| !cluster.conflicts_with(group));
    let shared = if others.len() == 1 { others.pop_if(fits_all) } else { None };
    clusters.extend(others);
    check_count(&clusters)?;
    Ok((clusters, shared))
}

fn check_count(groups: &[Group]) -> Result<(), Message> {
    let Some(excess) = groups.get(MAX_CLUSTERS) else { return Ok(()) };
    let text = format!("the files have more than the limit of {MAX_CLUSTERS} clusters");
    Err(Message::new(excess.members[0].location.clone(), text).help("name the folders of one cluster"))
}

/// Gives each cluster a name of its own: that of `--cluster` if only this cluster has it, and else its best.
fn names(groups: &[Group], reader: &Reader<'_>) -> Vec<String> {
    let candidates: Vec<Vec<String>> = groups.iter().map(Group::names).collect();
    if let [only] = groups {
        let declared = if let Subject::Brokers(name) = &only.members[0].subject { name.as_ref() } else { None };
        return vec![declared.or(only.words.last()).cloned().unwrap_or_default()];
    }
    // Parts with one name are merged, also with those of other formats.
    let mut taken: BTreeSet<String> = reader.kafka.iter().filter_map(|it| Some(it.cluster.clone()?.value)).collect();
    let option = reader.options.cluster.as_ref().filter(|name| Broker::named(name).is_none());
    let name = |own: &Vec<String>| {
        let is_unique = |name: &&String| candidates.iter().filter(|names| names.contains(name)).count() == 1;
        let mut unique = option.filter(|name| own.contains(name)).into_iter().chain(own).filter(is_unique);
        let stem = own.first().map_or("cluster", String::as_str);
        let mut numbered = (1..).map(|number| format!("{stem}-{number}"));
        let name = unique.find(|name| !taken.contains(*name)).cloned();
        let name = name.or_else(|| numbered.find(|name| !taken.contains(name))).unwrap_or_default();
        taken.insert(name.clone());
        name
    };
    candidates.iter().map(name).collect()
}
