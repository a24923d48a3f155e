//! Decides whether a cluster may start on a data directory.
//!
//! More brokers and more log directories are safe: the new ones start empty. Every other change hides or deletes data. Brokers
//! delete the logs that their controllers do not know, and new, empty metadata nodes can form a quorum without the old ones.

use super::LOG_DIR;
use super::contents::Contents;
use super::manifest::{Manifest, MetadataMode};
use crate::Node;
use crate::directory::entries::not_empty;

/// The cluster that the options describe.
#[derive(Clone, Copy, Debug)]
pub(super) struct RequestedCluster<'a> {
    pub cluster: Manifest,
    /// The nodes that this process runs.
    pub nodes: &'a [Node],
    /// The number of log directories of each of its brokers.
    pub log_dirs: usize,
}

/// Returns the cluster that the directory holds, or `None` if the directory is new.
///
/// # Errors
/// The message that follows the directory's path, including a line of help.
pub(super) fn check(
    manifest: Option<Manifest>,
    contents: &Contents,
    requested: RequestedCluster<'_>,
) -> Result<Option<Manifest>, String> {
    if let Some(node) = contents.foreign_nodes.first() {
        return Err(format!("contains `{node}`, which `odradek serve` did not write\nhelp: choose another --data"));
    }
    let Some(stored) = detect_cluster(manifest, contents, requested)? else {
        return match contents.other_entries.first() {
            Some(other) => Err(not_empty(other)),
            None => Ok(None),
        };
    };
    let local = requested.nodes.iter().filter_map(|node| contents.nodes.get(node));
    let log_dirs = local.map(|folder| folder.log_dirs).max().unwrap_or(0);
    if let Some(difference) = find_difference(stored, log_dirs, requested) {
        let mut options = format!("{} {} --brokers {}", stored.kind.option(), stored.metadata_nodes, stored.brokers);
        if log_dirs > 1 {
            options += &format!(" --set log.dirs={}", broker::log_dirs(LOG_DIR, log_dirs).join(","));
        }
        return Err(format!("{difference}\nhelp: open it with `{options}`, or choose another --data"));
    }
    let starts_empty_metadata = requested.nodes.iter().any(is_metadata) && !contents.nodes.keys().any(is_metadata);
    if starts_empty_metadata && contents.nodes.values().any(|folder| folder.has_partitions) {
        let prefix = stored.kind.node_prefix();
        return Err(format!(
            "contains partitions of brokers, but no folder {prefix}-N with their metadata, so the topics would be lost\n\
             help: restore these folders, or choose another --data; to start without metadata, create an empty folder {prefix}-1"
        ));
    }
    Ok(Some(stored))
}

fn is_metadata(node: &Node) -> bool {
    !matches!(node, Node::Broker(_))
}

/// Detects the stored cluster from both the manifest and the folders, since older releases do not update the manifest.
fn detect_cluster(
    manifest: Option<Manifest>,
    contents: &Contents,
    requested: RequestedCluster<'_>,
) -> Result<Option<Manifest>, String> {
    let (mut members, mut controllers, mut brokers) = (0, 0, 0);
    // The nodes are sorted, so the highest id of each role comes last.
    for node in contents.nodes.keys() {
        match *node {
            Node::Member(id) => members = id,
            Node::Controller(id) => controllers = id,
            Node::Broker(id) => brokers = id.unsigned_abs(),
            Node::Store => unreachable!("a Kafka cluster has no store"),
        }
    }
    let declared = |kind| manifest.is_some_and(|manifest| manifest.kind == kind);
    let kind = match (
        members > 0 || declared(MetadataMode::ZooKeeper),
        controllers > 0 || declared(MetadataMode::KRaft),
    ) {
        (true, true) => {
            return Err("contains both a ZooKeeper and a KRaft cluster, and the brokers' logs can belong to only one\n\
                 help: move the folders of the other one (zk-N or controller-N) elsewhere, and remove odradek-data.json if it exists"
                .to_owned());
        }
        (true, false) => MetadataMode::ZooKeeper,
        (false, true) => MetadataMode::KRaft,
        (false, false) if contents.nodes.values().any(|folder| folder.has_metadata_log) => MetadataMode::KRaft,
        (false, false) if contents.nodes.values().any(|folder| folder.log_dirs > 0) => MetadataMode::ZooKeeper,
        (false, false) => return Ok(None),
    };
    if let Some(manifest) = manifest {
        return Ok(Some(Manifest::new(kind, manifest.metadata_nodes, manifest.brokers.max(brokers))));
    }
    // The number is odd: an even one means that the last node's folder was removed.
    let found = members.max(controllers) | 1;
    // With `--node`, each process may have a directory of its own, which shows only a lower bound.
    let is_partial = members.max(controllers) == 0 || (brokers == 0 && requested.nodes.len() == 1);
    let metadata_nodes = if is_partial { found.max(requested.cluster.metadata_nodes) } else { found };
    Ok(Some(Manifest::new(kind, metadata_nodes, brokers.max(1))))
}

fn find_difference(stored: Manifest, log_dirs: usize, requested: RequestedCluster<'_>) -> Option<String> {
    let wanted = requested.cluster;
    Some(if wanted.kind != stored.kind {
        format!("contains a {} cluster, and these options start a {} cluster", stored.kind, wanted.kind)
    } else if wanted.metadata_nodes != stored.metadata_nodes {
        let (option, stored) = (stored.kind.option(), stored.metadata_nodes);
        format!("was made with {option} {stored}, and the quorum cannot change to {}", wanted.metadata_nodes)
    } else if wanted.brokers < stored.brokers {
        format!("has {} brokers, and --brokers {} would leave replicas offline", stored.brokers, wanted.brokers)
    } else if requested.log_dirs < log_dirs {
        format!("has brokers with {log_dirs} log directories, and log.dirs names only {}", requested.log_dirs)
    } else {
        return None;
    })
}

#[cfg(test)]
mod tests {
    use super::super::contents::NodeContents;
    use super::*;
    use MetadataMode::{KRaft, ZooKeeper};
    use Node::{Broker, Controller, Member};

    fn contents(nodes: &[Node]) -> Contents {
        let folder = |node: &Node| match node {
            Broker(_) => NodeContents { log_dirs: 1, has_partitions: true, has_metadata_log: false },
            _ => NodeContents::default(),
        };
        Contents { nodes: nodes.iter().map(|node| (*node, folder(node))).collect(), ..Contents::default() }
    }

    fn all_nodes(cluster: Manifest) -> Vec<Node> {
        let metadata = (1..=cluster.metadata_nodes).map(if cluster.kind == KRaft { Controller } else { Member });
        metadata.chain((1..=cluster.brokers as i32).map(Broker)).collect()
    }

    fn check_all_nodes(manifest: Option<Manifest>, contents: &Contents, cluster: Manifest) -> Result<(), String> {
        check(manifest, contents, RequestedCluster { cluster, nodes: &all_nodes(cluster), log_dirs: 1 }).map(drop)
    }

    #[test]
    fn only_the_same_quorum_with_at_least_as_many_brokers_is_accepted() {
        let sizes = [1, 3, 5].into_iter().flat_map(|quorum| (1..=4).map(move |brokers| (quorum, brokers)));
        let all: Vec<Manifest> = sizes
            .flat_map(|(quorum, brokers)| [ZooKeeper, KRaft].map(|kind| Manifest::new(kind, quorum, brokers)))
            .collect();
        for (stored, wanted) in all.iter().flat_map(|stored| all.iter().map(move |wanted| (*stored, *wanted))) {
            let is_safe =
                Manifest::new(stored.kind, stored.metadata_nodes, wanted.brokers.max(stored.brokers)) == wanted;
            let options = format!("`{} {} --brokers {}`", stored.kind.option(), stored.metadata_nodes, stored.brokers);
            for manifest in [None, Some(stored)] {
                match check_all_nodes(manifest, &contents(&all_nodes(stored)), wanted) {
                    Ok(()) => assert!(is_safe, "{stored:?} {wanted:?}"),
                    Err(problem) => assert!(!is_safe && problem.contains(&options), "{stored:?} {wanted:?}: {problem}"),
                }
            }
        }
    }

    #[test]
    fn log_directories_can_be_added_but_not_left_out() {
        let cluster = Manifest::new(ZooKeeper, 1, 1);
        let nodes = all_nodes(cluster);
        let mut contents = contents(&nodes);
        contents.nodes.get_mut(&Broker(1)).unwrap().log_dirs = 2;
        let with = |log_dirs| check(Some(cluster), &contents, RequestedCluster { cluster, nodes: &nodes, log_dirs });
        assert!(with(1).unwrap_err().contains("--brokers 1 --set log.dirs=data,data-2`"));
        assert!(with(2).is_ok() && with(3).is_ok());
    }

    #[test]
    fn a_lost_folder_of_one_node_is_tolerated_but_not_the_loss_of_all_metadata() {
        let cluster = Manifest::new(ZooKeeper, 3, 3);
        for manifest in [None, Some(cluster)] {
            assert_eq!(check_all_nodes(manifest, &contents(&[Member(1), Member(2), Broker(2)]), cluster), Ok(()));
            let problem = check_all_nodes(manifest, &contents(&[Broker(1)]), cluster).unwrap_err();
            assert!(problem.contains("no folder zk-N"), "{problem}");
        }
    }

    #[test]
    fn a_directory_of_one_node_opens_for_that_node_in_a_cluster_of_its_kind() {
        for node in [Member(1), Broker(2)] {
            let with =
                |cluster| check(None, &contents(&[node]), RequestedCluster { cluster, nodes: &[node], log_dirs: 1 });
            assert!(with(Manifest::new(ZooKeeper, 3, 3)).is_ok());
            assert!(with(Manifest::new(KRaft, 3, 3)).unwrap_err().contains("contains a ZooKeeper cluster"));
        }
    }

    #[test]
    fn folders_missing_from_the_manifest_count_as_part_of_the_cluster() {
        let cluster = Manifest::new(ZooKeeper, 1, 1);
        let problem = |nodes: &[Node]| check_all_nodes(Some(cluster), &contents(nodes), cluster).unwrap_err();
        assert!(problem(&[Member(1), Broker(1), Broker(2)]).contains("--brokers 2"));
        assert!(problem(&[Member(1), Controller(1), Broker(1)]).contains("both a ZooKeeper and a KRaft cluster"));
    }

    #[test]
    fn other_files_are_accepted_only_beside_a_cluster() {
        let cluster = Manifest::new(ZooKeeper, 1, 1);
        let with_notes = |nodes: &[Node]| Contents { other_entries: vec!["notes.txt".into()], ..contents(nodes) };
        assert!(check_all_nodes(None, &with_notes(&[]), cluster).unwrap_err().contains("`notes.txt`"));
        assert_eq!(check_all_nodes(None, &with_notes(&all_nodes(cluster)), cluster), Ok(()));
        assert_eq!(check_all_nodes(Some(cluster), &with_notes(&[]), cluster), Ok(()));
    }
}
