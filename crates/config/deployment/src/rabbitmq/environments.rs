//! Recognises folders whose files contradict each other, such as `prod` and `staging`, as different clusters.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::Part;
use super::conflicts::{self, Subject, policy_text};
use crate::part::ClusterPart;
use crate::{Location, Origin, Sourced};

/// Names the parts of each environment after its folder, so that `--cluster` has to choose one. The parts outside all
/// environments belong to each.
pub(crate) fn name_environments(mut parts: Vec<Part>) -> Vec<Part> {
    let roots = roots(&parts);
    let root_of = |part: &Part| {
        let own = folder(part.location()?);
        let root = roots.iter().rfind(|root| own.starts_with(root))?;
        // An application beside the folder of another environment is deployed to both.
        let has_others = roots.iter().any(|other| other != root && other.starts_with(root));
        (part.describes_cluster() || !has_others).then_some(root)
    };
    let mut names: BTreeMap<&PathBuf, BTreeSet<String>> = BTreeMap::new();
    for (root, name) in parts.iter().filter_map(|part| Some((root_of(part)?, part.cluster.as_ref()?))) {
        names.entry(root).or_default().insert(name.value.clone());
    }
    for part in &mut parts {
        let (Some(root), Some(location)) = (root_of(part), part.location().cloned()) else { continue };
        let has_several = names.get(root).is_some_and(|names| names.len() > 1);
        let value = match &part.cluster {
            Some(name) if has_several => format!("{}/{}", label(root, &roots), name.value),
            None if has_several => continue,
            _ => label(root, &roots),
        };
        part.cluster = Some(Sourced { value, origin: Origin::Line(location), site: None });
    }
    parts
}

/// The folders of the environments: for two contradicting files, the first folders in which their paths differ.
fn roots(parts: &[Part]) -> BTreeSet<PathBuf> {
    let folders: BTreeSet<PathBuf> = parts.iter().filter_map(Part::location).map(folder).collect();
    let mut roots = BTreeSet::new();
    if folders.len() < 2 {
        return roots;
    }
    let mut separate = |one: &Part, other: &Part| {
        // Different names tell the clusters apart already.
        let may_be_same = one.name().zip(other.name()).is_none_or(|(one, other)| one.value == other.value);
        let (Some(one), Some(other)) = (one.location().map(folder), other.location().map(folder)) else { return };
        if may_be_same && one != other {
            let common = one.iter().zip(&other).take_while(|(one, other)| one == other).count();
            roots.extend([one, other].map(|folder| folder.iter().take(common + 1).collect::<PathBuf>()));
        }
    };
    let with_nodes: Vec<&Part> = parts.iter().filter(|part| part.storage.is_some()).collect();
    for (index, part) in with_nodes.iter().enumerate() {
        with_nodes[..index].iter().for_each(|earlier| separate(earlier, part));
    }
    for (subject, mut claims) in conflicts::claims(parts) {
        // An application's declaration is no environment, and the nodes of one cluster may have a folder each.
        claims.retain(|claim| claim.part.first_client().is_none() && !folder(claim.location).ends_with("conf.d"));
        if claims.len() < 2 || with_nodes.len() == 1 && matches!(subject, Subject::Setting(_) | Subject::Nodes) {
            continue;
        }
        let values: Vec<_> = claims.iter().map(|claim| (&claim.value, policies_of(subject, claim.part))).collect();
        if values.iter().any(|value| *value != values[0]) {
            claims[1..].iter().for_each(|claim| separate(claims[0].part, claim.part));
        }
    }
    roots
}

/// The policies that a part has for a queue. Merged, those of one environment would hide their absence in another.
fn policies_of(subject: Subject<'_>, part: &Part) -> BTreeSet<String> {
    let Subject::Queue { vhost, name } = subject else { return BTreeSet::new() };
    let policies = part.definitions.policies.iter();
    policies.filter(|policy| policy.vhost == vhost && policy.pattern.matches(name)).map(policy_text).collect()
}

fn folder(location: &Location) -> PathBuf {
    let parent = Path::new(&*location.file).parent().unwrap_or(Path::new(""));
    parent.components().filter(|component| *component != Component::CurDir).collect()
}

/// The folder's own name if no other environment has it, and else its path.
fn label(root: &Path, roots: &BTreeSet<PathBuf>) -> String {
    let is_unique = roots.iter().filter(|other| other.file_name() == root.file_name()).count() == 1;
    match root.file_name().filter(|_| is_unique) {
        Some(name) => name.to_string_lossy().into_owned(),
        None if root.as_os_str().is_empty() => ".".into(),
        None => root.display().to_string(),
    }
}
