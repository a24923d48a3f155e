use super::*;
use crate::txn::Origin;
use wire::jute::Id;

struct Fixture {
    tree: Tree,
    next_counter: u32,
}

impl Fixture {
    fn new(sessions: &[u64]) -> Fixture {
        let mut fixture = Fixture { tree: Tree::default(), next_counter: 1 };
        for session in sessions {
            fixture
                .apply_action(*session, Action::CreateSession { timeout_ms: 6000 })
                .result
                .expect("cannot open the session");
        }
        fixture
    }

    fn apply_action(&mut self, session: u64, action: Action) -> Applied {
        let zxid = Zxid::new(1, self.next_counter);
        self.next_counter += 1;
        self.tree.apply(zxid, &Txn { time: 100, session, origin: Origin { member: 1, tag: 0 }, action })
    }

    fn apply(&mut self, session: u64, operation: Operation) -> Result<Outcome, ErrorCode> {
        self.apply_as(&Credentials::default(), session, operation)
    }

    fn apply_as(
        &mut self,
        credentials: &Credentials,
        session: u64,
        operation: Operation,
    ) -> Result<Outcome, ErrorCode> {
        let applied = self.apply_action(session, Action::One(operation, credentials.clone()));
        applied.result.map(|mut outcomes| outcomes.remove(0)).map_err(|failure| failure.error)
    }

    fn create(&mut self, path: &str, mode: CreateMode) -> Result<String, ErrorCode> {
        match self.apply(1, create(path, mode))? {
            Outcome::Created(path, stat) => {
                assert_eq!(self.tree.stat(&path), Some(stat));
                Ok(path)
            }
            other => panic!("{other:?}"),
        }
    }
}

fn create(path: &str, mode: CreateMode) -> Operation {
    create_with(path, mode, &AccessControl::default())
}

fn create_with(path: &str, mode: CreateMode, acl: &AccessControl) -> Operation {
    Operation::Create { path: path.into(), data: Some(Bytes::from_static(b"x")), acl: acl.clone(), mode }
}

fn set_acl(path: &str, acl: &AccessControl, version: i32) -> Operation {
    Operation::SetAcl { path: path.into(), acl: acl.clone(), version }
}

/// The credentials of a client that has authenticated with `user:password`.
fn user(auth: &'static str) -> Credentials {
    let mut credentials = Credentials::default();
    credentials.authenticate("digest", Some(&Bytes::from_static(auth.as_bytes()))).unwrap();
    credentials
}

/// An ACL with `permissions` for everyone and all permissions for `owner`.
fn acl_owned_by(owner: &Credentials, permissions: i32) -> AccessControl {
    let acl =
        |permissions, scheme: &str, id: &str| Acl { permissions, id: Id { scheme: scheme.into(), id: id.into() } };
    AccessControl::resolve(&[acl(permissions, "world", "anyone"), acl(permission::ALL, "auth", "")], owner).unwrap()
}

fn delete(path: &str, version: i32) -> Operation {
    Operation::Delete { path: path.into(), version }
}

fn set(path: &str, version: i32) -> Operation {
    Operation::SetData { path: path.into(), data: Some(Bytes::from_static(b"longer")), version }
}

fn check(path: &str, version: i32) -> Operation {
    Operation::Check { path: path.into(), version }
}

#[test]
fn stats_count_versions_children_and_zxids() {
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/a", CreateMode::Persistent).unwrap(); // 1:2
    fixture.create("/a/b", CreateMode::Persistent).unwrap(); // 1:3
    fixture.apply(1, set("/a", 0)).unwrap(); // 1:4
    fixture.apply(1, delete("/a/b", -1)).unwrap(); // 1:5
    let stat = fixture.tree.stat("/a").unwrap();
    let zxid = |counter| Zxid::new(1, counter).0;
    assert_eq!((stat.czxid, stat.mzxid, stat.pzxid), (zxid(2), zxid(4), zxid(5)));
    assert_eq!((stat.version, stat.cversion, stat.num_children, stat.data_length), (1, 2, 0, 6));
}

#[test]
fn invalid_operations_fail_with_zookeepers_error_codes() {
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    fixture.create("/a/b", CreateMode::Persistent).unwrap();
    fixture.create("/e", CreateMode::Ephemeral).unwrap();
    let cases = [
        (create("/a", CreateMode::Persistent), ErrorCode::NodeExists),
        (create("/x/y", CreateMode::Persistent), ErrorCode::NoNode),
        (create("/e/y", CreateMode::Persistent), ErrorCode::NoChildrenForEphemerals),
        (create("no-slash", CreateMode::Persistent), ErrorCode::BadArguments),
        (create("/a/", CreateMode::Persistent), ErrorCode::BadArguments),
        (create("/a/..", CreateMode::Persistent), ErrorCode::BadArguments),
        (create("/x/y/", CreateMode::Persistent), ErrorCode::NoNode),
        (create("/a/\n", CreateMode::Persistent), ErrorCode::BadArguments),
        (create("/", CreateMode::Persistent), ErrorCode::NodeExists),
        (delete("/a", -1), ErrorCode::NotEmpty),
        (delete("/x", -1), ErrorCode::NoNode),
        (delete("/a/b", 1), ErrorCode::BadVersion),
        (delete("/", -1), ErrorCode::BadArguments),
        (delete("/zookeeper", -1), ErrorCode::BadArguments),
        (delete("a", -1), ErrorCode::BadArguments),
        (delete("/a/", -1), ErrorCode::NoNode),
        (delete("/x/y", -1), ErrorCode::NoNode),
        (set("/a/", -1), ErrorCode::BadArguments),
        (check("a", -1), ErrorCode::BadArguments),
        (check("/x", -1), ErrorCode::NoNode),
        (set_acl("/x", &AccessControl::default(), -1), ErrorCode::NoNode),
        (set_acl("/a", &AccessControl::default(), 1), ErrorCode::BadVersion),
        (Operation::Refused(ErrorCode::InvalidAcl), ErrorCode::InvalidAcl),
        (set("/a", 1), ErrorCode::BadVersion),
        (set("/x", -1), ErrorCode::NoNode),
        (check("/a", 1), ErrorCode::BadVersion),
    ];
    for (op, error) in cases {
        assert_eq!(fixture.apply(1, op.clone()), Err(error), "{op:?}");
    }
    assert_eq!(fixture.apply(9, check("/a", -1)), Err(ErrorCode::SessionExpired), "no such session");
}

#[test]
fn sequential_names_are_never_reused() {
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/q", CreateMode::Persistent).unwrap();
    assert_eq!(fixture.create("/q/n-", CreateMode::PersistentSequential).unwrap(), "/q/n-0000000000");
    assert_eq!(fixture.create("/q/", CreateMode::EphemeralSequential).unwrap(), "/q/0000000001");
    fixture.apply(1, delete("/q/n-0000000000", -1)).unwrap();
    assert_eq!(fixture.create("/q/n-", CreateMode::PersistentSequential).unwrap(), "/q/n-0000000002");
}

#[test]
fn closing_a_session_deletes_only_its_own_ephemerals() {
    let mut fixture = Fixture::new(&[1, 2]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    fixture.apply(1, create("/a/one", CreateMode::Ephemeral)).unwrap();
    fixture.apply(2, create("/a/two", CreateMode::Ephemeral)).unwrap();
    let applied = fixture.apply_action(1, Action::CloseSession { expired: true });
    assert_eq!(applied.changes.iter().map(|change| change.path.as_str()).collect::<Vec<_>>(), ["/a/one"]);
    assert_eq!(applied.changes[0].owner, 1);
    assert_eq!(fixture.tree.children("/a").unwrap().0, ["two"]);
    let again = fixture.apply_action(1, Action::CloseSession { expired: true });
    assert_eq!(again.result, Err(Failure { index: 0, error: ErrorCode::SessionExpired }));
}

#[test]
fn a_failed_multi_changes_only_the_last_zxid() {
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    fixture.create("/a/old", CreateMode::Ephemeral).unwrap();
    let before = fixture.tree.clone();
    let applied = fixture.apply_action(
        1,
        Action::Multi(
            vec![
                create("/a/new", CreateMode::Ephemeral),
                set("/a", 0),
                set("/a", 1),
                delete("/a/old", -1),
                create("/a/old", CreateMode::Persistent),
                create("/a/new/er", CreateMode::Persistent),
            ],
            Credentials::default(),
        ),
    );
    let error = ErrorCode::NoChildrenForEphemerals;
    assert_eq!(applied, Applied { result: Err(Failure { index: 5, error }), changes: vec![] });
    let after = Tree { last_zxid: before.last_zxid, ..fixture.tree.clone() };
    assert_eq!(after, before);
    assert!(fixture.tree.last_zxid > before.last_zxid);
}

#[test]
fn a_multi_sees_its_own_earlier_operations() {
    let mut fixture = Fixture::new(&[1]);
    let ops = vec![
        create("/a", CreateMode::Persistent),
        create("/a/b", CreateMode::Persistent),
        set("/a", 0),
        check("/a", 1),
        delete("/a/b", 0),
    ];
    let applied = fixture.apply_action(1, Action::Multi(ops, Credentials::default()));
    assert_eq!(applied.result.unwrap().len(), 5);
    assert_eq!(applied.changes.len(), 4);
}

#[test]
fn a_tree_round_trips_through_a_snapshot() {
    let mut fixture = Fixture::new(&[1, 2]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    fixture.create("/a/b", CreateMode::EphemeralSequential).unwrap();
    fixture.apply(1, set("/a", -1)).unwrap();
    let copy = Tree::decode(fixture.tree.encode()).unwrap();
    assert_eq!(copy, fixture.tree);
    assert_eq!(copy.digest(), fixture.tree.digest());
    assert_eq!(copy.ephemerals(1), ["/a/b0000000000"]);
}

#[test]
fn each_operation_needs_its_permission_on_the_znode_or_its_parent() {
    let (me, anonymous) = (user("me:secret"), Credentials::default());
    let open = AccessControl::default();
    // Everyone has all permissions but one.
    let cases = [
        (permission::CREATE, create("/n/new", CreateMode::PersistentSequential)),
        (permission::DELETE, delete("/n/child", -1)),
        (permission::WRITE, set("/n", -1)),
        (permission::READ, check("/n", -1)),
        (permission::ADMIN, set_acl("/n", &open, -1)),
    ];
    for (missing, operation) in cases {
        let mut fixture = Fixture::new(&[1]);
        fixture
            .apply_as(&me, 1, create_with("/n", CreateMode::Persistent, &acl_owned_by(&me, permission::ALL & !missing)))
            .unwrap();
        fixture.apply_as(&me, 1, create("/n/child", CreateMode::Persistent)).unwrap();
        for other_user in [&anonymous, &user("me:other")] {
            assert_eq!(fixture.apply_as(other_user, 1, operation.clone()), Err(ErrorCode::NoAuth), "{operation:?}");
        }
        assert!(fixture.apply_as(&me, 1, operation.clone()).is_ok(), "{operation:?}");
    }
    let mut fixture = Fixture::new(&[1]);
    fixture.apply_as(&me, 1, create_with("/n", CreateMode::Persistent, &acl_owned_by(&me, permission::READ))).unwrap();
    assert_eq!(fixture.tree.check_access("/n", permission::READ, &anonymous), Ok(()));
    assert_eq!(fixture.tree.check_access("/n", permission::WRITE, &anonymous), Err(ErrorCode::NoAuth));
    assert_eq!(fixture.tree.check_access("/x", permission::READ, &anonymous), Err(ErrorCode::NoNode));
}

#[test]
fn error_precedence_matches_zookeeper() {
    let me = user("me:secret");
    let mut fixture = Fixture::new(&[1]);
    fixture.apply_as(&me, 1, create_with("/mine", CreateMode::Persistent, &acl_owned_by(&me, 0))).unwrap();
    let cases = [
        (create("/mine/../x", CreateMode::Persistent), ErrorCode::NoNode, "NoNode precedes BadArguments"),
        (create("/mine/.", CreateMode::Persistent), ErrorCode::NoAuth, "NoAuth precedes BadArguments"),
        (set("/mine", 7), ErrorCode::NoAuth, "NoAuth precedes BadVersion"),
        (delete("/mine/none", -1), ErrorCode::NoAuth, "NoAuth precedes NoNode"),
        (set_acl("/mine", &AccessControl::default(), 7), ErrorCode::NoAuth, "NoAuth precedes BadVersion"),
    ];
    for (operation, error, reason) in cases {
        assert_eq!(fixture.apply(1, operation.clone()), Err(error), "{reason}: {operation:?}");
    }
}

#[test]
fn set_acl_changes_only_the_acl_and_aversion() {
    let me = user("me:secret");
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    let before = fixture.tree.stat("/a").unwrap();
    let applied =
        fixture.apply_action(1, Action::One(set_acl("/a", &acl_owned_by(&me, permission::READ), 0), me.clone()));
    let after = Stat { aversion: 1, ..before };
    assert_eq!(applied, Applied { result: Ok(vec![Outcome::AclSet(after)]), changes: vec![] });
    assert_eq!(fixture.tree.stat("/a"), Some(after));
    assert_eq!(fixture.apply(1, set("/a", -1)), Err(ErrorCode::NoAuth));
    assert_eq!(fixture.tree.acl("/a", &me).unwrap().len(), 2);
}

#[test]
fn acls_round_trip_through_a_snapshot_and_open_acls_add_no_bytes() {
    let me = user("me:secret");
    let mut fixture = Fixture::new(&[1]);
    fixture.create("/a", CreateMode::Persistent).unwrap();
    let open = fixture.tree.encode().len();
    fixture.apply_as(&me, 1, set_acl("/a", &acl_owned_by(&me, 1), -1)).unwrap();
    let copy = Tree::decode(fixture.tree.encode()).unwrap();
    assert_eq!(copy, fixture.tree);
    assert_eq!(copy.check_access("/a", permission::WRITE, &Credentials::default()), Err(ErrorCode::NoAuth));
    fixture.apply_as(&me, 1, set_acl("/a", &AccessControl::default(), -1)).unwrap();
    assert_eq!(fixture.tree.encode().len(), open, "open ACLs must add no bytes to a snapshot");
    for cut in 0..open {
        assert!(Tree::decode(fixture.tree.encode().slice(..cut)).is_err(), "cut at {cut}");
    }
}

#[test]
fn null_data_stays_distinct_from_empty_data() {
    let mut fixture = Fixture::new(&[1]);
    for (path, data) in [("/none", None), ("/empty", Some(Bytes::new()))] {
        let (acl, mode) = (AccessControl::default(), CreateMode::Persistent);
        fixture.apply(1, Operation::Create { path: path.into(), data: data.clone(), acl, mode }).unwrap();
        assert_eq!(fixture.tree.get(path).unwrap().0, data);
        assert_eq!(Tree::decode(fixture.tree.encode()).unwrap().get(path).unwrap().0, data);
    }
}

#[test]
fn create_in_a_multi_returns_the_stat_at_creation() {
    let mut fixture = Fixture::new(&[1]);
    let operations = vec![create("/a", CreateMode::Persistent), set("/a", 0), delete("/a", 1)];
    let outcomes = fixture.apply_action(1, Action::Multi(operations, Credentials::default())).result.unwrap();
    let Outcome::Created(path, stat) = &outcomes[0] else { panic!("{outcomes:?}") };
    assert_eq!((path.as_str(), stat.version, stat.data_length), ("/a", 0, 1));
}
