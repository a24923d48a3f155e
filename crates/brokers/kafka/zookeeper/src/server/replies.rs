//! Builds the reply and watch event frames that a member sends to clients.

use bytes::Bytes;
use wire::jute::{
    self, EventType, KeeperState, Operation, OperationResult, Request, Response, WatcherEvent, permission,
};

use crate::acl::Credentials;
use crate::tree::{Failure, Outcome, Tree};
use crate::types::{ErrorCode, WatchKind, Zxid};
use crate::watches::{Watcher, Watches};

/// The form of the reply to a request that goes through the leader.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum ReplyKind {
    /// The operation's usual result, which for `create` has no stat.
    Plain,
    /// `create2`: the result includes the new znode's stat.
    WithStat,
    /// One result for each of this many operations. As in ZooKeeper, a `create2` in a multi gets a `create` result.
    Multi(usize),
    /// `closeSession`: an empty reply.
    Close,
    /// `sync`: the reply repeats the path.
    Sync(String),
}

impl ReplyKind {
    pub(super) fn of(operation: &Operation) -> ReplyKind {
        if matches!(operation, Operation::Create2 { .. }) { ReplyKind::WithStat } else { ReplyKind::Plain }
    }
}

pub(super) fn error(xid: i32, zxid: Zxid, error: ErrorCode) -> Bytes {
    let code = jute::ErrorCode::from_code(error.code()).unwrap_or(jute::ErrorCode::SystemError);
    jute::encode_error(xid, zxid.0 as i64, code)
}

fn ok(xid: i32, zxid: Zxid, response: &Response) -> Bytes {
    jute::encode_reply(xid, zxid.0 as i64, response)
}

pub(super) fn empty(xid: i32, zxid: Zxid) -> Bytes {
    ok(xid, zxid, &Response::Empty)
}

pub(super) fn watch_added(xid: i32, zxid: Zxid) -> Bytes {
    ok(xid, zxid, &Response::AddWatch)
}

pub(super) fn event(kind: WatchKind, path: &str) -> Bytes {
    let event = match kind {
        WatchKind::Created => EventType::NodeCreated,
        WatchKind::Deleted => EventType::NodeDeleted,
        WatchKind::DataChanged => EventType::NodeDataChanged,
        WatchKind::ChildrenChanged => EventType::NodeChildrenChanged,
    };
    let state = KeeperState::SyncConnected.code();
    jute::encode_event(&WatcherEvent { event_type: event.code(), state, path: path.to_owned() })
}

/// Builds the reply to a write, right after its transaction was applied.
pub(super) fn write(xid: i32, zxid: Zxid, kind: &ReplyKind, result: &Result<Vec<Outcome>, Failure>) -> Bytes {
    let response = match (result, kind) {
        (Ok(_), ReplyKind::Close) => Response::Empty,
        (Ok(outcomes), ReplyKind::Multi(_)) => {
            Response::Multi(outcomes.iter().map(|outcome| operation(outcome, &ReplyKind::Plain)).collect())
        }
        (Ok(outcomes), kind) => match &outcomes[0] {
            Outcome::AclSet(stat) => Response::SetAcl { stat: (*stat).into() },
            outcome => Response::Write(operation(outcome, kind)),
        },
        // As in ZooKeeper: OK before the failed operation, then its error, then `RuntimeInconsistency`. The header has
        // no error.
        (Err(failure), ReplyKind::Multi(count)) if is_operation_error(failure.error) => {
            let code = |index| match index {
                index if index < failure.index => 0,
                index if index == failure.index => failure.error.code(),
                _ => ErrorCode::RuntimeInconsistency.code(),
            };
            Response::Multi((0..*count).map(|index| OperationResult::Error(code(index))).collect())
        }
        (Err(failure), _) => return error(xid, zxid, failure.error),
    };
    ok(xid, zxid, &response)
}

/// Whether an error concerns one operation rather than the whole request.
fn is_operation_error(error: ErrorCode) -> bool {
    !matches!(error, ErrorCode::SessionExpired | ErrorCode::SessionMoved)
}

fn operation(outcome: &Outcome, kind: &ReplyKind) -> OperationResult {
    match outcome {
        Outcome::Created(path, stat) if *kind == ReplyKind::WithStat => {
            OperationResult::Create2 { path: path.clone(), stat: (*stat).into() }
        }
        Outcome::Created(path, _) => OperationResult::Create { path: path.clone() },
        Outcome::Deleted => OperationResult::Delete,
        Outcome::DataSet(stat) => OperationResult::SetData { stat: (*stat).into() },
        Outcome::Checked => OperationResult::Check,
        Outcome::AclSet(_) => panic!("an access control list is set by itself"),
    }
}

pub(super) fn synced(tree: &Tree, xid: i32, kind: &ReplyKind) -> Bytes {
    let ReplyKind::Sync(path) = kind else { panic!("only a sync is answered by the leader's word") };
    ok(xid, tree.last_zxid(), &Response::Sync { path: path.clone() })
}

/// Builds the reply to a read from this member's tree, and sets the requested watch.
pub(super) fn read(
    tree: &Tree,
    watches: &mut Watches,
    watcher: Watcher,
    credentials: &Credentials,
    xid: i32,
    request: &Request,
) -> Bytes {
    match read_response(tree, watches, watcher, credentials, request) {
        Ok(response) => ok(xid, tree.last_zxid(), &response),
        Err(code) => error(xid, tree.last_zxid(), code),
    }
}

fn read_response(
    tree: &Tree,
    watches: &mut Watches,
    watcher: Watcher,
    credentials: &Credentials,
    request: &Request,
) -> Result<Response, ErrorCode> {
    let stat = |path: &str| tree.stat(path).map(jute::Stat::from).ok_or(ErrorCode::NoNode);
    let stat_if_readable =
        |path: &str| tree.check_access(path, permission::READ, credentials).and_then(|()| stat(path));
    let mut children = |path: &str, watch: bool| {
        let stat = stat_if_readable(path)?;
        if watch {
            watches.watch_children(watcher, path);
        }
        Ok((tree.children(path).expect("it has a stat").0, stat))
    };
    Ok(match request {
        Request::GetChildren { path, watch } => Response::GetChildren { children: children(path, *watch)?.0 },
        Request::GetChildren2 { path, watch } => {
            let (children, stat) = children(path, *watch)?;
            Response::GetChildren2 { children, stat }
        }
        Request::GetAcl { path } => Response::GetAcl { acl: tree.acl(path, credentials)?, stat: stat(path)? },
        Request::GetData { path, watch } => {
            let stat = stat_if_readable(path)?;
            if *watch {
                watches.watch_data(watcher, path);
            }
            Response::GetData { data: tree.get(path).expect("it has a stat").0, stat }
        }
        Request::Exists { path, .. } if path.contains('\0') => return Err(ErrorCode::BadArguments),
        // `exists` does not require `READ` permission.
        Request::Exists { path, watch } => {
            if *watch {
                watches.watch_data(watcher, path);
            }
            Response::Exists { stat: stat(path)? }
        }
        _ => return Err(ErrorCode::Unimplemented),
    })
}

/// The data watch event that a client has missed since the zxid `seen`, if any.
pub(super) fn missed_data(tree: &Tree, seen: Zxid, path: &str) -> Option<WatchKind> {
    let Some(stat) = tree.stat(path) else { return Some(WatchKind::Deleted) };
    (stat.mzxid > seen.0).then_some(WatchKind::DataChanged)
}

/// The child watch event that a client has missed since the zxid `seen`, if any.
pub(super) fn missed_children(tree: &Tree, seen: Zxid, path: &str) -> Option<WatchKind> {
    let Some(stat) = tree.stat(path) else { return Some(WatchKind::Deleted) };
    (stat.pzxid > seen.0).then_some(WatchKind::ChildrenChanged)
}
