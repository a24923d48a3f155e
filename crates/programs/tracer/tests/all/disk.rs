//! Tests the times and numbers of private files, the time of syncs, and the effects of faults of the disk.

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::rc::Rc;

use tempfile::TempDir;
use tracer::{Device, Keep, Losses, Overlay, Program};

use crate::harness::{EPOCH, Run, SECOND, exclusive, options};

/// An overlay whose working directory has the original file `original`, and a clock that continues between programs.
struct Machine {
    overlay: Overlay,
    now: u64,
    dir: TempDir,
    _storage: TempDir,
}

impl Machine {
    fn new() -> Machine {
        Machine::stored_in(&std::env::temp_dir())
    }

    fn stored_in(folder: &Path) -> Machine {
        let (dir, storage) = (tempfile::tempdir().unwrap(), tempfile::tempdir_in(folder).unwrap());
        fs::write(dir.path().join("original"), "original\n").unwrap();
        let overlay = Overlay::new(dir.path(), &storage.path().join("storage"), |_, _| false).unwrap();
        overlay.keep_private(Path::new("/dev/shm")).unwrap();
        overlay.omit_from_listings(Path::new("/dev/shm"));
        Machine { overlay, now: 0, dir, _storage: storage }
    }

    /// Runs a script for this many seconds, and returns what it printed.
    fn run_for(&mut self, seconds: u64, script: &str) -> String {
        let guard = exclusive();
        let program = Program::start_in(&options(&["sh", "-c", script], self.dir.path()), &self.overlay).unwrap();
        let mut run = Run::of(program, tempfile::tempdir().unwrap(), guard);
        run.clock.now_ns = self.now * SECOND;
        self.now += seconds;
        run.until(self.now).unwrap();
        run.printed
    }

    fn run(&mut self, script: &str) -> String {
        self.run_for(1, script)
    }

    fn lose_power(&self, keep: Keep) -> Losses {
        self.overlay.lose_power(self.now * SECOND, keep).unwrap()
    }

    /// Each file with its content.
    fn files(&mut self) -> String {
        self.run("for f in $(find * -type f); do printf '%s=%s ' $f \"$(cat $f)\"; done")
            .replace("original=original ", "")
    }
}

#[test]
fn status_and_free_space_are_simulated_and_equal_on_any_file_system() {
    let script = "mkdir d; : > d/old; rm d/old; : > d/f; sleep 2; echo x >> d/f; ln d/f d/g; rm d/g; touch -d @5 t
        stat -c '%n %h %W %Y' d d/f t; stat -c '%d %i %s %b %o %x %y %z' . d d/f - < d/f; stat -f -c '%T %a' .; ls -i d";
    let printed = [std::env::temp_dir(), "/dev/shm".into()].map(|it| Machine::stored_in(&it).run_for(3, script));
    assert_eq!(printed[0], printed[1]);
    let later = EPOCH + 2;
    assert!(
        printed[0].starts_with(&format!("d 1 {EPOCH} {later}\nd/f 1 {EPOCH} {later}\nt 1 {later} 5\n")),
        "{printed:?}"
    );
}

#[test]
#[ignore = "slow"]
fn a_power_loss_undoes_exactly_the_changes_that_are_not_durable() {
    let overwrite = "printf N | dd of=a conv=notrunc status=none";
    for (seconds, script, expected) in [
        (1, "echo new > c; mkdir d; ln a d/e; rm b", "a=a b=b "),
        (1, "mkdir d; mv a d/x; mv d e; echo new > c; mv c b; mv original o", "a=a b=b "),
        (1, "printf 2 >> a; printf 2 >> original", "a=a b=b "),
        (1, overwrite, "a=a b=b "),
        (1, &format!("{overwrite}; mv a c; rm c"), "a=a b=b "),
        // The journal commits after 5 s, and data is written back after 30 s.
        (6, "echo new > c; rm b", "a=a c= "),
        (29, "printf 2 >> a", "a=a b=b "),
        (31, "printf 2 >> a", "a=a2 b=b "),
        (1, "echo new > c; printf 2 >> a; sync c", "a=a b=b c=new "),
        (1, "printf 2 >> a; printf 2 >> b; sync -d a; printf 3 >> a", "a=a2 b=b "),
        (1, "printf 2 >> a; printf 2 >> b; sync", "a=a2 b=b2 "),
        (1, "printf 2 >> a; sync -f b", "a=a2 b=b "),
        (1, &format!("{overwrite} oflag=dsync"), "a=N b=b "),
        // auto_da_alloc
        (6, "echo new > c; mv c a", "a=new b=b "),
        (1, "echo new > a", "a=new b=b "),
        (1, "exec > a; echo new; sleep 9", "a= b=b "),
    ] {
        let mut machine = Machine::new();
        machine.run("printf a > a; printf b > b; sync");
        assert_eq!(machine.run_for(seconds, script), "", "{script}");
        machine.lose_power(Keep::None);
        assert_eq!(machine.files(), expected, "{script}");
    }
}

#[test]
fn a_probe_for_persistent_memory_fails_and_leaves_later_writes_volatile() {
    let program = concat!(env!("CARGO_TARGET_TMPDIR"), "/persistent-memory");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/all/persistent_memory.c");
    let guard = exclusive();
    assert!(Command::new("cc").args([source, "-o", program]).status().unwrap().success());
    drop(guard);
    let mut machine = Machine::new();
    machine.run("printf old > log; sync");
    assert_eq!(machine.run_for(1, program), "mapped 0, on the device of /dev/shm 0\n");
    machine.lose_power(Keep::None);
    assert_eq!(machine.files(), "log=old ");
}

#[test]
fn a_power_loss_that_keeps_everything_still_empties_shared_memory() {
    let mut machine = Machine::new();
    machine.run("echo new > a; mkdir /dev/shm/d; echo new > /dev/shm/d/f; sync /dev/shm/d/f");
    let losses = machine.lose_power(Keep::All);
    assert_eq!((losses.pages_kept, losses.pages_lost, losses.entries_lost), (1, 0, 0));
    assert_eq!(machine.run("ls /dev/shm; cat a"), "new\n");
}

#[test]
#[ignore = "slow"]
fn a_random_power_loss_keeps_whole_overwritten_pages_and_a_prefix_of_the_appended_ones() {
    let pages = |letter| format!("head -c 16384 /dev/zero | tr '\\0' {letter}");
    let outcomes = [1, 2, 3, 3].map(|seed| {
        let mut machine = Machine::new();
        machine.run(&format!("{} > f; sync; {} 1<> f; {} >> f", pages('o'), pages('n'), pages('a')));
        machine.lose_power(Keep::Random(seed));
        let content = machine.run("cat f").into_bytes();
        assert!(content.chunks(4096).all(|page| page == [page[0]; 4096]));
        let letters: String = content.iter().step_by(4096).map(|byte| char::from(*byte)).collect();
        assert!(letters[..4].chars().all(|it| "on".contains(it)) && "aaaa".starts_with(&letters[4..]), "{letters}");
        letters
    });
    assert!(outcomes[0] != outcomes[1] && outcomes[2] == outcomes[3], "{outcomes:?}");
}

#[test]
#[ignore = "slow"]
fn after_random_calls_a_power_loss_leaves_the_names_of_an_earlier_moment() {
    let program = concat!(env!("CARGO_TARGET_TMPDIR"), "/folder-changes");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/all/folder_changes.c");
    let guard = exclusive();
    assert!(Command::new("cc").args([source, "-o", program]).status().unwrap().success());
    drop(guard);
    let mut undone = 0;
    for seed in 1..=10 {
        let mut machine = Machine::new();
        let history = machine.run(&format!("{program} {seed} 60"));
        undone += machine.lose_power(if seed % 2 == 0 { Keep::None } else { Keep::Random(seed) }).entries_lost;
        let names = machine.run(&format!("{program} {seed} 0"));
        assert!(history.lines().any(|line| line == names.trim_end()), "seed {seed}: {names} is not in\n{history}");
    }
    assert!(undone > 10, "{undone}");
}

#[derive(Default)]
struct FaultyDevice {
    is_full: bool,
    has_failed: bool,
    failed_folder: Option<&'static str>,
    /// The number of times that the device still reports a stall.
    stalls: Cell<u32>,
}

impl Device for FaultyDevice {
    fn sync_time(&self, bytes: u64) -> u64 {
        bytes * SECOND
    }

    fn is_stalled(&self) -> bool {
        self.stalls.replace(self.stalls.get().saturating_sub(1)) > 0
    }

    fn is_full(&self) -> bool {
        self.is_full
    }

    fn has_failed(&self) -> bool {
        self.has_failed
    }

    fn has_failed_at(&self, path: &dyn Fn() -> Option<std::path::PathBuf>) -> bool {
        self.failed_folder.zip(path()).is_some_and(|(folder, path)| path.starts_with(folder))
    }
}

#[test]
fn a_sync_waits_for_the_device_and_is_not_durable_before_it_returns() {
    let mut machine = Machine::new();
    machine.overlay.set_device(Rc::new(FaultyDevice { stalls: 300.into(), ..FaultyDevice::default() }));
    let printed = machine.run_for(8, "printf 12 > f; sync f; date +%s; printf 3456 >> f; sync f; echo synced");
    assert_eq!(printed, format!("{}\n", EPOCH + 5));
    machine.lose_power(Keep::None);
    assert_eq!(machine.files(), "f=12 ");
}

#[test]
#[ignore = "slow"]
fn a_full_disk_refuses_growth_and_a_failed_disk_refuses_every_change() {
    let script =
        "t() { \"$@\" 2>&1 | sed 's/.*: //' | grep . || echo done; }; w='dd if=original status=none conv=notrunc'
        t $w of=f; t $w of=f seek=1; t mkdir d; t sync f; t rm g; t cp original /dev/shm/new; cat f";
    let (space, io) = ("No space left on device", "Input/output error");
    for (is_full, expected) in [
        (true, ["done", space, space, "done", "done", "done", "original"]),
        (false, [io, io, io, io, io, "done", "123456789"]),
    ] {
        let mut machine = Machine::new();
        machine.run("echo 123456789 | head -c 9 > f; : > g; sync");
        machine.overlay.set_device(Rc::new(FaultyDevice { is_full, has_failed: !is_full, ..Default::default() }));
        assert_eq!(machine.run_for(9000, script).lines().collect::<Vec<_>>(), expected);
    }
}

#[test]
fn a_failed_folder_refuses_changes_and_its_neighbour_does_not() {
    let mut machine = Machine::new();
    machine.run("mkdir data data-2; : > data/f; : > data-2/f; sync");
    machine.overlay.set_device(Rc::new(FaultyDevice { failed_folder: Some("data/"), ..FaultyDevice::default() }));
    let script =
        "for d in data data-2; do for c in \"dd if=original conv=notrunc of=$d/f\" \"sync $d/f\" \"mkdir $d/g\"
        do $c 2>/dev/null && echo -n 'done ' || echo -n 'failed '; done; done";
    assert_eq!(machine.run_for(90, script), "failed failed failed done done done ");
}

#[test]
fn growth_beyond_the_real_disk_ends_the_run_and_gives_the_program_no_error() {
    let (machine, guard) = (Machine::new(), exclusive());
    let options = options(&["sh", "-c", "fallocate -l 1M f && fallocate -l 1E f"], machine.dir.path());
    let mut run = Run::of(Program::start_in(&options, &machine.overlay).unwrap(), tempfile::tempdir().unwrap(), guard);
    let error = run.until(1).unwrap_err().to_string();
    assert!(error.contains("this machine has less than 1099511627792 MiB free"), "{error}");
}

#[test]
fn a_full_disk_refuses_only_the_pages_of_a_sparse_file_that_were_never_written() {
    let write = "w() { printf x | dd of=f bs=1 seek=$1 status=none conv=notrunc 2>/dev/null && echo $1; }";
    let mut machine = Machine::new();
    machine.run(&format!("{write}; w 0; w 20000; w 4096"));
    machine.overlay.set_device(Rc::new(FaultyDevice { is_full: true, ..FaultyDevice::default() }));
    assert_eq!(machine.run(&format!("{write}; w 8191; w 8192; w 16383; w 16384")), "8191\n16384\n");
}

#[test]
fn an_exported_image_is_a_private_copy_with_its_modes_and_returns_with_a_new_disk() {
    let (mut first, mut second, scratch) = (Machine::new(), Machine::new(), tempfile::tempdir().unwrap());
    let image = scratch.path().join("image");
    first.run("mkdir -m 700 data; echo initial > data/f; chmod 640 data/f");
    first.overlay.export_image("data", &image).unwrap();
    second.overlay.import_image(&image, "data").unwrap();
    assert_eq!(second.run("stat -c %a data; stat -c '%a %Y' data/f"), format!("700\n640 {EPOCH}\n"));
    second.run("echo changed > data/f; echo new > g; rm original; sync");
    second.overlay.replace_disk().unwrap();
    assert_eq!(second.run("cat data/f original; ls"), "initial\noriginal\ndata\noriginal\n");
}
