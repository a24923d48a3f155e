//! The znode tree and its sessions (ZooKeeper's `DataTree`). All members reach the same state by applying the same
//! transactions in the same order.

mod digest;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trace::ZnodeChange;

use wire::jute::{Acl, permission};

use crate::acl::{AccessControl, Credentials};
use crate::codec::{Decoder, Encoder, MALFORMED, Malformed};
use crate::path::{has_parent, is_special, is_valid, name_of, parent_of};
use crate::txn::{Action, Operation, Txn};
use crate::types::{CreateMode, ErrorCode, Stat, Zxid, fnv};
use digest::Digest;

/// A change to one znode, which triggers watches and is recorded in the trace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// The path of the changed znode.
    pub path: String,
    /// Whether the znode was created, deleted or given new data.
    pub kind: ZnodeChange,
    /// The znode's data version after the change.
    pub version: i32,
    /// The owning session of an ephemeral znode, or 0.
    pub owner: u64,
}

/// The error of a failed transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The index of the failed operation in a multi; 0 otherwise.
    pub index: usize,
    /// The error to return to the client.
    pub error: ErrorCode,
}

/// The result of a successful [`Operation`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// A znode was created, with this path and stat.
    Created(String, Stat),
    /// The znode was deleted.
    Deleted,
    /// The znode's data was replaced.
    DataSet(Stat),
    /// The version check passed.
    Checked,
    /// The znode's ACL was replaced.
    AclSet(Stat),
}

/// The result of applying a transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Applied {
    /// One outcome per operation, or the failure. A failed transaction changes nothing.
    pub result: Result<Vec<Outcome>, Failure>,
    /// The znode changes, in order.
    pub changes: Vec<Change>,
}

#[derive(Clone, PartialEq, Debug)]
struct Node {
    data: Option<Bytes>,
    acl: AccessControl,
    /// Here `cversion` counts only child creations, because it numbers sequential znodes. [`Node::stat`] converts it to
    /// the value that clients see, which also counts deletions.
    stat: Stat,
    children: BTreeSet<String>,
}

impl Node {
    fn new(data: Option<Bytes>, acl: AccessControl, owner: u64, zxid: Zxid, time: i64) -> Node {
        let stat = Stat {
            czxid: zxid.0,
            mzxid: zxid.0,
            pzxid: zxid.0,
            ctime: time,
            mtime: time,
            ephemeral_owner: owner,
            ..Stat::default()
        };
        Node { data, acl, stat, children: BTreeSet::new() }
    }

    fn data_length(&self) -> usize {
        self.data.as_ref().map_or(0, Bytes::len)
    }

    fn hash(&self, path: &str) -> u64 {
        let Stat { czxid, mzxid, pzxid, ephemeral_owner, version, cversion, .. } = self.stat;
        let numbers = [czxid, mzxid, pzxid, ephemeral_owner, version as u64, cversion as u64];
        let hash = fnv(fnv(0, path.as_bytes()), self.data.as_deref().unwrap_or_default());
        numbers.iter().fold(hash, |hash, number| fnv(hash, &number.to_be_bytes()))
    }

    fn to_undo_record(&self, path: &str) -> UndoRecord {
        UndoRecord::Changed { path: path.to_owned(), data: self.data.clone(), acl: self.acl.clone(), stat: self.stat }
    }

    fn stat(&self) -> Stat {
        let children = self.children.len() as i32;
        Stat {
            cversion: self.stat.cversion.wrapping_mul(2).wrapping_sub(children),
            data_length: self.data_length() as i32,
            num_children: children,
            ..self.stat
        }
    }
}

#[derive(Clone, PartialEq, Debug)]
struct Session {
    timeout_ms: u32,
    ephemerals: BTreeSet<String>,
}

/// The replicated state.
#[derive(Clone, PartialEq, Debug)]
pub struct Tree {
    nodes: BTreeMap<String, Node>,
    sessions: BTreeMap<u64, Session>,
    last_zxid: Zxid,
    digest: Digest,
}

/// Size statistics of a tree, for the four-letter words.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Size {
    /// The number of znodes.
    pub nodes: usize,
    /// The number of ephemeral znodes.
    pub ephemerals: usize,
    /// The total length of all paths and data.
    pub bytes: usize,
}

/// The transaction and the credentials under which an operation is applied.
#[derive(Clone, Copy)]
struct Context<'a> {
    zxid: Zxid,
    txn: &'a Txn,
    credentials: &'a Credentials,
}

/// The state needed to roll back one operation of a multi. Its size does not depend on the number of children of a
/// znode.
enum UndoRecord {
    /// A znode was created. `parent` is the parent's previous stat.
    Created { path: String, parent: Stat },
    /// A znode was deleted. `parent` is the parent's previous stat.
    Removed { path: String, node: Node, parent: Stat },
    /// A znode's previous data, ACL and stat.
    Changed { path: String, data: Option<Bytes>, acl: AccessControl, stat: Stat },
}

/// The operations to roll back if a later one fails, oldest first.
type UndoLog = Vec<UndoRecord>;

impl Default for Tree {
    /// The tree of a new ensemble: the root and ZooKeeper's system znodes.
    fn default() -> Tree {
        let mut nodes = BTreeMap::new();
        for (path, child) in [("/", Some("zookeeper")), ("/zookeeper", Some("quota")), ("/zookeeper/quota", None)] {
            let mut node = Node::new(Some(Bytes::new()), AccessControl::default(), 0, Zxid::ZERO, 0);
            node.children.extend(child.map(str::to_owned));
            nodes.insert(path.to_owned(), node);
        }
        let (sessions, last_zxid, digest) = (BTreeMap::new(), Zxid::ZERO, Digest::default());
        let mut tree = Tree { nodes, sessions, last_zxid, digest };
        tree.hash_all();
        tree
    }
}

impl Tree {
    /// The last transaction applied.
    pub fn last_zxid(&self) -> Zxid {
        self.last_zxid
    }

    /// Overrides the last zxid without applying a transaction, for the flaw `snapshot_ahead_of_its_tree`.
    pub(crate) fn with_last_zxid(mut self, zxid: Zxid) -> Tree {
        self.last_zxid = zxid;
        self
    }

    /// A znode's data and stat.
    pub fn get(&self, path: &str) -> Option<(Option<Bytes>, Stat)> {
        self.nodes.get(path).map(|node| (node.data.clone(), node.stat()))
    }

    /// A znode's stat.
    pub fn stat(&self, path: &str) -> Option<Stat> {
        self.nodes.get(path).map(Node::stat)
    }

    /// The names of a znode's children, sorted, and its stat.
    pub fn children(&self, path: &str) -> Option<(Vec<String>, Stat)> {
        self.nodes.get(path).map(|node| (node.children.iter().cloned().collect(), node.stat()))
    }

    /// Checks that the credentials have at least one of these permissions on a znode.
    ///
    /// # Errors
    /// `NoNode`, `NoAuth`.
    pub fn check_access(&self, path: &str, permissions: i32, credentials: &Credentials) -> Result<(), ErrorCode> {
        self.node(path)?.acl.check(permissions, credentials)
    }

    /// A znode's ACL, as visible to a client with these credentials.
    ///
    /// # Errors
    /// `NoNode`, `NoAuth`.
    pub fn acl(&self, path: &str, credentials: &Credentials) -> Result<Vec<Acl>, ErrorCode> {
        self.node(path)?.acl.visible(credentials)
    }

    /// Counts the znodes and their bytes, by walking the whole tree.
    pub fn size(&self) -> Size {
        let bytes = self.nodes.iter().map(|(path, node)| path.len() + node.data_length()).sum();
        let ephemerals = self.sessions.values().map(|session| session.ephemerals.len()).sum();
        Size { nodes: self.nodes.len(), ephemerals, bytes }
    }

    /// The open sessions and their timeouts in milliseconds.
    pub fn sessions(&self) -> impl Iterator<Item = (u64, u32)> + '_ {
        self.sessions.iter().map(|(id, session)| (*id, session.timeout_ms))
    }

    /// A session's timeout in milliseconds, while it is open.
    pub fn session_timeout(&self, session: u64) -> Option<u32> {
        self.sessions.get(&session).map(|session| session.timeout_ms)
    }

    /// The paths of a session's ephemeral znodes.
    pub fn ephemerals(&self, session: u64) -> Vec<String> {
        self.sessions.get(&session).map(|session| session.ephemerals.iter().cloned().collect()).unwrap_or_default()
    }

    /// Validates and applies the transaction `zxid`. Every member does so with the same result.
    ///
    /// # Panics
    /// If transactions arrive out of order, which indicates a bug in Zab.
    pub fn apply(&mut self, zxid: Zxid, txn: &Txn) -> Applied {
        assert!(zxid > self.last_zxid, "{zxid} delivered after {}", self.last_zxid);
        self.last_zxid = zxid;
        let mut changes = Vec::new();
        let result = self.apply_action(zxid, txn, &mut changes);
        assert!(result.is_ok() || changes.is_empty(), "a failed transaction changes nothing");
        for change in &changes {
            self.hash_node(&change.path);
            self.hash_node(parent_of(&change.path));
        }
        if matches!(txn.action, Action::CreateSession { .. } | Action::CloseSession { .. }) {
            self.hash_session(txn.session);
        }
        Applied { result, changes }
    }

    fn apply_action(&mut self, zxid: Zxid, txn: &Txn, changes: &mut Vec<Change>) -> Result<Vec<Outcome>, Failure> {
        let fail = |error| Failure { index: 0, error };
        match &txn.action {
            Action::Fail(error) => Err(fail(*error)),
            Action::CreateSession { timeout_ms } => {
                if self.sessions.contains_key(&txn.session) {
                    return Err(fail(ErrorCode::BadArguments));
                }
                self.sessions.insert(txn.session, Session { timeout_ms: *timeout_ms, ephemerals: BTreeSet::new() });
                Ok(Vec::new())
            }
            _ if !self.sessions.contains_key(&txn.session) => Err(fail(ErrorCode::SessionExpired)),
            Action::CloseSession { .. } => {
                for path in self.ephemerals(txn.session) {
                    self.remove(&path, zxid, &mut Vec::new(), changes);
                }
                self.sessions.remove(&txn.session);
                Ok(Vec::new())
            }
            Action::One(operation, credentials) => {
                let outcome =
                    self.apply_operation(Context { zxid, txn, credentials }, operation, &mut Vec::new(), changes);
                outcome.map(|outcome| vec![outcome]).map_err(fail)
            }
            Action::Multi(operations, credentials) => {
                self.apply_multi(Context { zxid, txn, credentials }, operations, changes)
            }
        }
    }

    fn apply_multi(
        &mut self,
        context: Context<'_>,
        operations: &[Operation],
        changes: &mut Vec<Change>,
    ) -> Result<Vec<Outcome>, Failure> {
        let mut undo = UndoLog::new();
        let mut outcomes = Vec::new();
        for (index, operation) in operations.iter().enumerate() {
            match self.apply_operation(context, operation, &mut undo, changes) {
                Ok(outcome) => outcomes.push(outcome),
                Err(error) => {
                    self.roll_back(undo);
                    changes.clear();
                    return Err(Failure { index, error });
                }
            }
        }
        Ok(outcomes)
    }

    fn roll_back(&mut self, undo: UndoLog) {
        for record in undo.into_iter().rev() {
            match record {
                UndoRecord::Created { path, parent } => {
                    let node = self.nodes.remove(&path).expect("it was created");
                    self.remove_ephemeral(node.stat.ephemeral_owner, &path);
                    let parent_node = self.parent_mut(&path);
                    parent_node.children.remove(name_of(&path));
                    parent_node.stat = parent;
                }
                UndoRecord::Removed { path, node, parent } => {
                    self.add_ephemeral(node.stat.ephemeral_owner, &path);
                    let parent_node = self.parent_mut(&path);
                    parent_node.children.insert(name_of(&path).to_owned());
                    parent_node.stat = parent;
                    self.nodes.insert(path, node);
                }
                UndoRecord::Changed { path, data, acl, stat } => {
                    let node = self.nodes.get_mut(&path).expect("it was changed");
                    (node.data, node.acl, node.stat) = (data, acl, stat);
                }
            }
        }
    }

    fn parent_mut(&mut self, path: &str) -> &mut Node {
        self.nodes.get_mut(parent_of(path)).expect("a znode has a parent")
    }

    fn add_ephemeral(&mut self, owner: u64, path: &str) {
        if owner != 0 {
            self.sessions.get_mut(&owner).expect("an ephemeral has a session").ephemerals.insert(path.to_owned());
        }
    }

    fn remove_ephemeral(&mut self, owner: u64, path: &str) {
        if owner != 0 {
            let owned = &mut self.sessions.get_mut(&owner).expect("an ephemeral has a session").ephemerals;
            assert!(owned.remove(path), "a session knows its ephemerals");
        }
    }

    fn apply_operation(
        &mut self,
        context: Context<'_>,
        operation: &Operation,
        undo: &mut UndoLog,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, ErrorCode> {
        let Context { zxid, txn, credentials } = context;
        match operation {
            Operation::Refused(error) => Err(*error),
            Operation::Create { path, data, acl, mode } => {
                self.create(context, (path, *mode), (data.clone(), acl.clone()), undo, changes)
            }
            Operation::Delete { path, version } => {
                if !has_parent(path) || is_special(path) {
                    return Err(ErrorCode::BadArguments);
                }
                self.check_access(parent_of(path), permission::DELETE, credentials)?;
                let node = self.node(path)?;
                check_version(*version, node.stat.version)?;
                if !node.children.is_empty() {
                    return Err(ErrorCode::NotEmpty);
                }
                self.remove(path, zxid, undo, changes);
                Ok(Outcome::Deleted)
            }
            Operation::SetData { path, data, version } => {
                let before = self.authorized_node(path, permission::WRITE, credentials)?;
                check_version(*version, before.stat.version)?;
                undo.push(before.to_undo_record(path));
                let node = self.nodes.get_mut(path).expect("found above");
                node.data = data.clone();
                node.stat.version = node.stat.version.wrapping_add(1);
                node.stat.mzxid = zxid.0;
                node.stat.mtime = txn.time;
                let (version, owner) = (node.stat.version, node.stat.ephemeral_owner);
                let stat = node.stat();
                changes.push(Change { path: path.clone(), kind: ZnodeChange::DataChanged, version, owner });
                Ok(Outcome::DataSet(stat))
            }
            Operation::Check { path, version } => {
                check_version(*version, self.authorized_node(path, permission::READ, credentials)?.stat.version)?;
                Ok(Outcome::Checked)
            }
            Operation::SetAcl { path, acl, version } => {
                let before = self.authorized_node(path, permission::ADMIN, credentials)?;
                check_version(*version, before.stat.aversion)?;
                undo.push(before.to_undo_record(path));
                let node = self.nodes.get_mut(path).expect("found above");
                node.acl = acl.clone();
                node.stat.aversion = node.stat.aversion.wrapping_add(1);
                Ok(Outcome::AclSet(node.stat()))
            }
        }
    }

    fn node(&self, path: &str) -> Result<&Node, ErrorCode> {
        self.nodes.get(path).ok_or(ErrorCode::NoNode)
    }

    /// Looks up a znode after validating the path, and checks its ACL.
    fn authorized_node(&self, path: &str, permissions: i32, credentials: &Credentials) -> Result<&Node, ErrorCode> {
        if !is_valid(path) {
            return Err(ErrorCode::BadArguments);
        }
        let node = self.node(path)?;
        node.acl.check(permissions, credentials)?;
        Ok(node)
    }

    /// Runs the checks in ZooKeeper's order, so that a request with several errors fails with the same one.
    fn create(
        &mut self,
        Context { zxid, txn, credentials }: Context<'_>,
        (path, mode): (&str, CreateMode),
        (data, acl): (Option<Bytes>, AccessControl),
        undo: &mut UndoLog,
        changes: &mut Vec<Change>,
    ) -> Result<Outcome, ErrorCode> {
        if !has_parent(path) {
            return Err(ErrorCode::BadArguments);
        }
        let parent_path = parent_of(path).to_owned();
        let parent = self.node(&parent_path)?;
        parent.acl.check(permission::CREATE, credentials)?;
        let mut path = path.to_owned();
        if mode.is_sequential() {
            // The last component may be empty: "/queue/" creates "/queue/0000000000".
            path = format!("{path}{:010}", parent.stat.cversion);
        }
        if !is_valid(&path) {
            return Err(ErrorCode::BadArguments);
        }
        if self.nodes.contains_key(&path) {
            return Err(ErrorCode::NodeExists);
        }
        if parent.stat.ephemeral_owner != 0 {
            return Err(ErrorCode::NoChildrenForEphemerals);
        }
        undo.push(UndoRecord::Created { path: path.clone(), parent: parent.stat });
        let parent = self.nodes.get_mut(&parent_path).expect("found above");
        parent.children.insert(name_of(&path).to_owned());
        parent.stat.cversion = parent.stat.cversion.wrapping_add(1);
        parent.stat.pzxid = zxid.0;
        let owner = if mode.is_ephemeral() { txn.session } else { 0 };
        self.add_ephemeral(owner, &path);
        let node = Node::new(data, acl, owner, zxid, txn.time);
        let stat = node.stat();
        self.nodes.insert(path.clone(), node);
        changes.push(Change { path: path.clone(), kind: ZnodeChange::Created, version: 0, owner });
        Ok(Outcome::Created(path, stat))
    }

    fn remove(&mut self, path: &str, zxid: Zxid, undo: &mut UndoLog, changes: &mut Vec<Change>) {
        let node = self.nodes.remove(path).expect("only what exists is removed");
        assert!(node.children.is_empty(), "only leaves are removed");
        let (version, owner) = (node.stat.version, node.stat.ephemeral_owner);
        self.remove_ephemeral(owner, path);
        let parent = self.parent_mut(path);
        undo.push(UndoRecord::Removed { path: path.to_owned(), node, parent: parent.stat });
        assert!(parent.children.remove(name_of(path)), "a parent knows its children");
        parent.stat.pzxid = zxid.0;
        changes.push(Change { path: path.to_owned(), kind: ZnodeChange::Deleted, version, owner });
    }

    /// Serializes the whole state for a snapshot. ACLs other than the open one are appended at the end.
    pub fn encode(&self) -> Bytes {
        let mut encoder = Encoder::new();
        encoder.u64(self.last_zxid.0).u32(self.sessions.len() as u32);
        for (id, session) in &self.sessions {
            encoder.u64(*id).u32(session.timeout_ms);
        }
        encoder.u32(self.nodes.len() as u32);
        for (path, node) in &self.nodes {
            let stat = &node.stat;
            encoder.text(path).nullable_bytes(node.data.as_deref());
            encoder.u64(stat.czxid).u64(stat.mzxid).u64(stat.pzxid).i64(stat.ctime).i64(stat.mtime);
            encoder.i32(stat.version).i32(stat.cversion).i32(stat.aversion).u64(stat.ephemeral_owner);
        }
        let acls: Vec<(&String, &AccessControl)> =
            self.nodes.iter().map(|(path, node)| (path, &node.acl)).filter(|(_, acl)| !acl.is_open()).collect();
        if !acls.is_empty() {
            encoder.list(&acls, |encoder, (path, acl)| acl.encode(encoder.text(path)));
        }
        encoder.finish()
    }

    /// Reads what [`Tree::encode`] wrote. Children and ephemerals are rebuilt from the paths and owners.
    pub fn decode(bytes: Bytes) -> Result<Tree, Malformed> {
        let mut decoder = Decoder::new(bytes);
        let last_zxid = Zxid(decoder.u64()?);
        let sessions = decoder.list(|decoder| {
            Ok((decoder.u64()?, Session { timeout_ms: decoder.u32()?, ephemerals: BTreeSet::new() }))
        })?;
        let nodes = decoder.list(|decoder| {
            let (path, data) = (decoder.text()?, decoder.nullable_bytes()?);
            let stat = Stat {
                czxid: decoder.u64()?,
                mzxid: decoder.u64()?,
                pzxid: decoder.u64()?,
                ctime: decoder.i64()?,
                mtime: decoder.i64()?,
                version: decoder.i32()?,
                cversion: decoder.i32()?,
                aversion: decoder.i32()?,
                ephemeral_owner: decoder.u64()?,
                data_length: 0,
                num_children: 0,
            };
            Ok((path, Node { data, acl: AccessControl::default(), stat, children: BTreeSet::new() }))
        })?;
        let (nodes, sessions) = (nodes.into_iter().collect(), sessions.into_iter().collect());
        let mut tree = Tree { nodes, sessions, last_zxid, digest: Digest::default() };
        if !decoder.is_empty() {
            let acls = decoder.list(|decoder| Ok((decoder.text()?, AccessControl::decode(decoder)?)))?;
            for (path, acl) in acls {
                tree.nodes.get_mut(&path).ok_or(MALFORMED)?.acl = acl;
            }
        }
        tree.rebuild_children_and_ephemerals()?;
        tree.hash_all();
        Ok(tree)
    }

    fn rebuild_children_and_ephemerals(&mut self) -> Result<(), Malformed> {
        let owner_by_path: Vec<(String, u64)> =
            self.nodes.iter().map(|(path, node)| (path.clone(), node.stat.ephemeral_owner)).collect();
        for (path, owner) in owner_by_path {
            if path != "/" {
                let parent = self.nodes.get_mut(parent_of(&path)).ok_or(MALFORMED)?;
                parent.children.insert(name_of(&path).to_owned());
            }
            if owner != 0 {
                self.sessions.get_mut(&owner).ok_or(MALFORMED)?.ephemerals.insert(path);
            }
        }
        if self.nodes.contains_key("/") { Ok(()) } else { Err(MALFORMED) }
    }

    /// A hash of the whole state, except access control lists.
    pub fn digest(&self) -> u64 {
        self.digest.sum()
    }

    fn hash_all(&mut self) {
        self.nodes.keys().cloned().collect::<Vec<_>>().iter().for_each(|path| self.hash_node(path));
        self.sessions.keys().copied().collect::<Vec<_>>().into_iter().for_each(|session| self.hash_session(session));
    }

    fn hash_node(&mut self, path: &str) {
        let hash = self.nodes.get(path).map(|node| node.hash(path));
        self.digest.set(path.to_owned(), hash);
    }

    fn hash_session(&mut self, id: u64) {
        let hash = self.sessions.get(&id).map(|session| fnv(id, &session.timeout_ms.to_be_bytes()));
        // This key cannot collide with a path.
        self.digest.set(format!("session {id:x}"), hash);
    }
}

fn check_version(expected: i32, version: i32) -> Result<(), ErrorCode> {
    if expected == -1 || expected == version { Ok(()) } else { Err(ErrorCode::BadVersion) }
}

#[cfg(test)]
mod tests;
