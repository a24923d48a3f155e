//! Runs the functions of container.c and table.c in an image that has only the program and its libraries.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use tempfile::TempDir;
use tracer::{AttributeTable, Attributes, ContainerProcess, Exit, Input, Overlay, Program};

use crate::harness::{Run, Stepping, compile, exclusive, options};

const SIGQUIT: i32 = 3;

fn executable() -> &'static Path {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    PATH.get_or_init(|| compile("container"))
}

struct Container {
    overlay: Overlay,
    folder: TempDir,
}

impl Container {
    fn new(executable: fn() -> &'static Path) -> Container {
        let (_guard, folder) = (exclusive(), tempfile::tempdir().unwrap());
        let write = |name: &str, content: &[u8], mode| {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(&path, content)).unwrap();
            fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
        };
        let (mut table, program) = (AttributeTable::new(), fs::read(executable()).unwrap());
        let mut add = |path: &str, content: &[u8], attributes| {
            write(&format!("image{path}"), content, 0o700);
            table.insert(path.to_owned(), attributes);
        };
        let listed = Command::new(executable()).env("LD_TRACE_LOADED_OBJECTS", "1").output().unwrap().stdout;
        let (listed, public) = (String::from_utf8(listed).unwrap(), Attributes::new(0o755, [0; 2]));
        listed
            .split_whitespace()
            .filter(|word| word.starts_with('/'))
            .for_each(|it| add(it, &fs::read(it).unwrap(), public));
        add("/program", &program, public);
        add("/truncated", &program[..4000], public);
        add("/etc/secret", b"s", Attributes::new(0o640, [7, 8]));
        write("bound/file", b"b", 0o664);
        write("single", b"s", 0o444);
        let path = |name| folder.path().join(name);
        let overlay = Overlay::of_container(&path("image"), table.into(), &path("storage"), |_, _| false).unwrap();
        overlay.bind(&path("bound"), "/bound".as_ref(), [7, 8]).unwrap();
        overlay.bind(&path("single"), "/a/b/single".as_ref(), [7, 8]).unwrap();
        overlay
            .add_container_volume("/var/volume".as_ref())
            .and_then(|()| overlay.add_folder("/work".as_ref()))
            .unwrap();
        Container { overlay, folder }
    }

    fn start(&self, function: &str, stepping: Stepping) -> Run {
        let (guard, mut process) = (exclusive(), ContainerProcess::default());
        (process.directory, process.stop_signal) = ("/work".into(), SIGQUIT);
        let program =
            Program::start_in_container(&options(&["/program", function], self.folder.path()), &self.overlay, &process);
        let mut run = Run::of(program.unwrap(), tempfile::tempdir().unwrap(), guard);
        run.stepping = stepping;
        run
    }
}

/// Runs a function both plainly and with a restore after each line. `drive` gives it its inputs and lets it end.
fn assert_passes_with(function: &str, drive: fn(&mut Run)) {
    for stepping in [Stepping::Plain, Stepping::Restored] {
        let container = Container::new(executable);
        let mut run = container.start(function, stepping);
        drive(&mut run);
        assert!(run.outputs.iter().all(|it| matches!(it, tracer::Output::Closed(_))), "{:?}", run.outputs);
        assert!(stepping == Stepping::Plain || run.restores > 0, "{:?}", run.refusals);
        let originals =
            ["image/etc/secret", "bound/file"].map(|name| fs::read(container.folder.path().join(name)).unwrap());
        assert_eq!(originals, [b"s", b"b"]);
    }
}

fn assert_passes(function: &str) {
    assert_passes_with(function, |run| _ = run.finish());
}

fn native(executable: fn() -> &'static Path, function: &str) -> String {
    let (_guard, dir) = (exclusive(), tempfile::tempdir().unwrap());
    String::from_utf8(Command::new(executable()).arg(function).current_dir(&dir).output().unwrap().stdout).unwrap()
}

#[test]
#[ignore = "slow"]
fn modes_and_owners_decide_as_on_linux_whoever_the_real_user_is() {
    assert_passes("permissions");
    if fs::metadata("/proc/self").unwrap().uid() == 0 {
        assert_eq!(
            native(executable, "permissions"),
            Container::new(executable).start("permissions", Stepping::Plain).finish()
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_calls_of_the_table_have_the_results_of_linux() {
    for function in [
        "memory",
        "futexes",
        "polls",
        "sockets",
        "files",
        "names",
        "named_pipes",
        "timers",
        "signals",
        "identity",
        "users",
    ] {
        let (expected, container) =
            (native(crate::table::executable, function), Container::new(crate::table::executable));
        assert_eq!(container.start(function, Stepping::Plain).finish(), expected, "in {function}");
    }
}

#[test]
#[ignore = "slow"]
fn a_container_sees_its_image_and_its_binds_and_nothing_of_the_host() {
    assert_passes("files");
}

#[test]
#[ignore = "slow"]
fn a_program_starts_with_the_loader_of_its_image_unless_it_is_not_executable_or_damaged() {
    assert_passes("execution");
}

#[test]
#[ignore = "slow"]
fn process_1_adopts_orphans_and_gets_its_stop_signal_only_with_a_handler() {
    assert_passes_with("first_process", |run| {
        [3, 9].into_iter().for_each(|second| run.input_at(second, Input::Terminate));
        run.until(10).unwrap();
        assert_eq!(
            (run.exit, run.printed.contains("\nxstatus_of")),
            (Some(Exit::Status(SIGQUIT)), true),
            "{}",
            run.printed
        );
    });
}

#[test]
#[ignore = "slow"]
fn a_listener_of_ipv6_takes_remote_clients_unless_it_is_for_ipv6_only() {
    assert_passes_with("ipv6", |run| {
        run.until(1).unwrap();
        assert_eq!(
            [80, 81].map(|port| run.program.connect_from("listed", port).is_some()),
            [true, false],
            "{}",
            run.printed
        );
        run.finish();
    });
}

#[test]
fn a_unix_socket_shows_the_user_of_its_peer() {
    Container::new(executable).start("peer_credentials", Stepping::Plain).finish();
}

#[test]
#[ignore = "slow"]
fn volumes_and_binds_outlive_their_container_and_a_commit_outlives_the_disk() {
    let mut container = Container::new(executable);
    let append = |container: &Container| container.start("append", Stepping::Plain).finish();
    assert_eq!([append(&container), append(&container)], ["sx x bx ", "sxx xx bxx "]);
    container.overlay.replace_container().unwrap();
    assert_eq!(append(&container), "sx xxx bxxx ");
    container.overlay.replace_disk().unwrap();
    assert_eq!(append(&container), "sx x bx ");

    let [root, storage] = ["committed", "second"].map(|name| container.folder.path().join(name));
    let table = container.overlay.commit(&root).unwrap();
    container.overlay = Overlay::of_container(&root, table.into(), &storage, |_, _| false).unwrap();
    for _ in 0..2 {
        assert_eq!(append(&container), "sxx xx bxx ");
        container.overlay.replace_disk().unwrap();
    }
}
