//! Checks that a new file outdates the results of a sweep and the cache of `init`, however it was looked for.

use std::fs;

use super::script::Script;
use crate::support::command;

/// Each command prints the file beside it, once that exists.
const READERS: [(&str, &str); 5] = [
    ("cat m/*.sql", "service/m/new.sql"),
    ("[ -f seed ] && cat seed", "service/seed"),
    ("cat m/*/up", "service/m/1/up"),
    ("find ../beside -type f -exec cat {} +", "beside/new"),
    ("cat linked/*", "beside/new"),
];

/// Sweeps a server with these keys, whose check fails if `app.sh` has found a file.
fn assert_new_files_are_noticed(name: &str, keys: &str) {
    let scenario = format!(
        "phases = {{ warmup = '1s', chaos = '1s', settle = '2s' }}
        [[server]]\nname = 'db'\nport = 1\nready = 'ready'\nchecks.found = ['cat', 'data/found']\n{keys}"
    );
    for (reader, file) in READERS {
        let script = Script::new(name, &format!("mkdir data; ({reader}) > data/found; true"), &scenario);
        ["service/m/1", "beside"].iter().for_each(|folder| fs::create_dir_all(script.path(folder)).unwrap());
        std::os::unix::fs::symlink(script.path("beside"), script.path("service/linked")).unwrap();
        let add_and_sweep = |file: &str| {
            fs::write(script.path(file), "row\n").unwrap();
            let mut sweep = command(
                &script.path("service"),
                &["sweep", "s.toml", "--variant", "written", "--seeds", "1", "--jobs", "1"],
            );
            // The scenario has no fault.
            sweep.arg("--allow-incomplete");
            let status = sweep.env("XDG_CACHE_HOME", script.path("cache")).output().unwrap().status.code().unwrap();
            (status, fs::read_to_string(script.path("service/runs/sweep/results.jsonl")).unwrap().lines().count())
        };
        // The failing run has two lines, the second with its explanation.
        assert_eq!(["service/a", "service/b", file].map(add_and_sweep), [(0, 1), (0, 1), (1, 3)], "{reader}");
    }
}

#[test]
#[ignore = "slow"]
fn a_new_file_that_a_process_would_find_repeats_a_sweep_and_another_does_not() {
    assert_new_files_are_noticed("outdated-run", "command = ['sh', '-c', 'sh app.sh; echo ready; exec sleep 99']");
}

#[test]
#[ignore = "slow"]
fn a_new_file_that_init_would_find_repeats_init_and_the_sweep() {
    let keys = "command = ['sh', '-c', 'echo ready; exec sleep 99']\ninit.command = ['sh', 'app.sh']";
    assert_new_files_are_noticed("outdated-init", keys);
}
