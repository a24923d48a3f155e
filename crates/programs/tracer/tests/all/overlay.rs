//! Tests that a program sees its changes to private folders as on Linux, and that the originals stay as they are.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use tracer::{Overlay, Program};

use crate::harness::{Run, exclusive, options};

/// Creates the files `f` and `g`, three links, and the folders `a` and `b` with the same entries.
fn fill(folder: &Path, top: &Path, depth: u32) {
    fs::create_dir(folder).unwrap();
    let Some(depth) = depth.checked_sub(1) else { return };
    ["f", "g"].iter().for_each(|name| fs::write(folder.join(name), format!("{name}{depth}\n")).unwrap());
    for (name, target) in [("to-f", "f".into()), ("to-a", "a".into()), ("absolute", top.join("b/g"))] {
        symlink::<PathBuf, _>(target, folder.join(name)).unwrap();
    }
    ["a", "b"].iter().for_each(|name| fill(&folder.join(name), top, depth));
}

/// Describes all files below a path. Any change to a file sets its `ctime`.
fn describe(path: &Path) -> String {
    let it = path.symlink_metadata().unwrap();
    let own = format!("{path:?} {:?} {:?}\n", (it.mode(), it.ctime(), it.ctime_nsec()), fs::read(path).ok());
    let entries = it.is_dir().then(|| fs::read_dir(path).unwrap()).into_iter().flatten();
    entries.fold(own, |text, entry| text + &describe(&entry.unwrap().path()))
}

/// Runs a command in `user/dir`, with that path as its last argument, and asserts that nothing in `user` changes.
fn run(command: &[&str], prepare: impl FnOnce(&Path)) -> Run {
    run_with(command, prepare, |dir, storage| Overlay::new(dir, storage, |_, _| false).unwrap())
}

/// Like [`run`], but the overlay has another working directory, from which the command enters `user/dir`.
fn run_beside(command: &[&str]) -> Run {
    let command = [&["sh", "-ec", r#"for last; do :; done; cd "$last"; exec "$@""#, "sh"], command].concat();
    run_with(
        &command,
        |_| {},
        |dir, storage| Overlay::new(&dir.with_file_name("beside"), storage, |_, _| false).unwrap(),
    )
}

/// Compiles a C file of this folder, and returns the program's path.
fn compile(name: &str) -> String {
    let (_guard, program) = (exclusive(), format!("{}/{name}", env!("CARGO_TARGET_TMPDIR")));
    let source = format!("{}/tests/all/{name}.c", env!("CARGO_MANIFEST_DIR"));
    assert!(Command::new("cc").args([&source, "-o", &program]).status().unwrap().success());
    program
}

fn run_with(command: &[&str], prepare: impl FnOnce(&Path), create: fn(&Path, &Path) -> Overlay) -> Run {
    let (guard, scratch) = (exclusive(), tempfile::tempdir().unwrap());
    let user = scratch.path().canonicalize().unwrap().join("user");
    let dir = user.join("dir");
    fs::create_dir(&user).unwrap();
    [&dir, &user.join("beside")].iter().for_each(|folder| fill(folder, folder, 3));
    prepare(&dir);
    let before = describe(&user);
    let overlay = create(&dir, &scratch.path().join("storage"));
    let program = Program::start_in(&options(&[command, &[dir.to_str().unwrap()]].concat(), &dir), &overlay);
    let mut run = Run::of(program.unwrap(), scratch, guard);
    run.finish();
    assert_eq!(describe(&user), before);
    run.written.retain(|path| !overlay.is_private(path));
    run
}

#[test]
#[ignore = "slow"]
fn random_calls_have_the_same_results_as_without_an_overlay() {
    let program = &compile("file_calls");
    let seeds = if std::env::var_os("ODRADEK_ALL_SEEDS").is_some() { 400 } else { 30 };
    for (seed, is_beside) in (1..=seeds).map(|seed| (seed.to_string(), seed % 2 == 0)) {
        let run = if is_beside { run_beside(&[program, &seed]) } else { run(&[program, &seed], |_| {}) };
        // A child would inherit the processor settings that this thread has while a program exists.
        drop(run.program);
        let dir = run.dir.path().canonicalize().unwrap().join("user/dir");
        let native = Command::new(program).arg(&seed).arg(&dir).current_dir(&dir).output().unwrap();
        let native = String::from_utf8(native.stdout).unwrap();
        run.printed.lines().zip(native.lines()).for_each(|(ours, theirs)| assert_eq!(ours, theirs, "seed {seed}"));
        assert_eq!(run.printed, native, "seed {seed}");
    }
}

#[test]
fn links_and_relative_paths_that_leave_the_directory_lead_to_copies() {
    for script in [
        "echo new > folder/f; rm -r folder/a; cat folder/f",
        "echo new > file; : > $(realpath file)-journal; cat file",
        "echo new > dangling; cat dangling",
        "rm -r ../beside/a; echo new > ../beside/f; cat file",
    ] {
        let links = [("folder", "../beside"), ("file", "../beside/f"), ("dangling", "../beside/missing")];
        let link = |dir: &Path| links.iter().for_each(|(name, target)| symlink(target, dir.join(name)).unwrap());
        assert_eq!(run(&["sh", "-ec", script], link).printed, "new\n", "{script}");
    }
}

#[test]
#[ignore = "slow"]
fn reading_the_files_below_a_folder_does_not_change_its_status() {
    let script = "s() { stat -c '%h %i %y %z' a; }; s; grep -r absent a; s";
    let printed = run(&["sh", "-c", script], |_| {}).printed;
    assert!(matches!(printed.lines().collect::<Vec<_>>()[..], [before, after] if before == after), "{printed}");
}

#[test]
fn a_reader_continues_in_the_copy_that_another_process_has_changed() {
    let script = "exec 3<f; read old <&3; (echo new >> /dev/fd/3; mv f moved); cat - moved <&3";
    assert_eq!(run(&["sh", "-ec", script], |_| {}).printed, "new\nf2\nnew\n");
}

#[test]
fn a_script_gets_its_own_path_and_an_interpreter_that_the_program_has_installed() {
    let run = run(&["./first"], |dir| {
        let first = "#!/bin/sh -e\necho $0; cp /bin/sh a/sh; /odradek-work/second x";
        for (name, text) in [("first", first), ("second", "#! a/sh\necho $0 $1")] {
            fs::write(dir.join(name), text).unwrap();
            fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
    });
    assert_eq!(run.printed, "./first\n/odradek-work/second x\n");
}

#[test]
fn changes_in_a_shared_folder_are_real_and_reported_but_cannot_move_or_link_an_original() {
    let script = "cd $0/../..; mkdir made; : > made/file; ln $0/f link 2>&- || mv user moved 2>&- || echo refused";
    let create = |dir: &Path, storage: &Path| {
        let overlay = Overlay::new(dir, storage, |_, _| false).unwrap();
        overlay.share(&[dir.ancestors().nth(2).unwrap().to_owned()]).unwrap();
        overlay
    };
    let run = run_with(&["sh", "-ec", script], |_| {}, create);
    assert_eq!(run.printed, "refused\n");
    assert_eq!(run.written, ["made", "made/file"].map(|name| run.dir.path().join(name).canonicalize().unwrap()));
}

#[test]
#[ignore = "slow"]
fn no_kind_of_change_reaches_the_host_from_outside_the_working_directory() {
    assert_eq!(run_beside(&[&compile("host_changes")]).printed, "done\n");
}

#[test]
#[ignore = "slow"]
fn paths_that_are_derived_from_the_working_directory_lead_to_copies_of_its_neighbours() {
    for change in ["echo new > $up/beside/f", "rm -r $up/beside/a; cd $up/beside; echo new > f"] {
        let script = format!("up=$(dirname $(pwd -P)); cat $up/beside/f; {change}; cat $up/beside/f $up/dir/g");
        let run = run_with(
            &["sh", "-ec", &script],
            |_| {},
            |dir, storage| {
                let overlay = Overlay::new(dir, storage, |_, _| false).unwrap();
                overlay.show_at(dir, tracer::NESTED_WORKING_DIRECTORY.as_ref());
                overlay
            },
        );
        assert_eq!(run.printed, "f2\nnew\ng2\n");
    }
}

#[test]
fn df_shows_the_simulated_free_space_without_a_warning() {
    let printed = run(&["sh", "-c", "df -kP . 2>&1 | tr -s ' ' | cut -d ' ' -f 4"], |_| {}).printed;
    assert_eq!(printed, format!("Available\n{}\n", 80 << 20));
}

#[test]
fn a_link_into_proc_leads_to_the_simulated_machine() {
    let script = "for name in uptime 1/root/etc self/environ loadavg; do ln -sfn /proc/$name link; [ -e link ] && cat link; echo $?; done";
    assert_eq!(run(&["sh", "-c", script], |_| {}).printed, "1\n1\n1\n0.00 0.00 0.00 1/1 1\n0\n");
}
