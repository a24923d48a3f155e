//! Checks `shared_folders`, `volumes`, and the parents of the working folder.

use std::fs;

use super::faults::fault;
use super::script::{PRODUCER, Run, Script};
use crate::support::Folder;

/// Runs a script beside the files `host/a` and `out/a`. `ROOT` in both texts is the absolute path of their parent.
fn run(name: &str, text: &str, keys: &str) -> (Script, Run) {
    let script = Script::new(name, &format!("./client produce a; {text}"), &format!("{PRODUCER}{keys}"));
    for file in ["service/app.sh", "service/s.toml"].map(|file| script.path(file)) {
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("ROOT", script.0.0.to_str().unwrap())).unwrap();
    }
    for folder in ["host", "out"].map(|folder| script.path(folder)) {
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("a"), "old\n").unwrap();
    }
    let run = script.finish(script.command().env("XDG_CACHE_HOME", script.path("cache")).output().unwrap());
    assert_eq!(fs::read_to_string(script.path("host/a")).unwrap(), "old\n");
    assert_eq!(fs::read_dir(script.path("host")).unwrap().count(), 1);
    (script, run)
}

#[test]
fn a_service_without_shared_folders_changes_only_copies_anywhere() {
    // Unlike the script's folder, this one is in no temporary folder.
    let srv = Folder(format!("{}/srv-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id()).into());
    fs::create_dir_all(srv.0.join("spool")).unwrap();
    let files = ["spool/1.job", "ledger.csv"].map(|name| srv.0.join(name));
    files.iter().for_each(|file| fs::write(file, "real\n").unwrap());
    let text = "rm SRV/spool/*.job; echo test >> SRV/ledger.csv; echo $(ls SRV/spool) $(cat SRV/ledger.csv)";
    for keys in ["", "shared_folders = []"] {
        let (_, run) = run("real-files", &text.replace("SRV", srv.0.to_str().unwrap()), keys);
        assert_eq!(run.lines(), ["real test"], "{}", run.text);
        assert_eq!(run.warnings(), [""; 0]);
        assert_eq!(files.each_ref().map(|file| fs::read_to_string(file).unwrap()), ["real\n"; 2]);
    }
}

#[test]
#[ignore = "slow"]
fn only_a_shared_folder_changes_and_links_do_not_lead_out_of_it() {
    let text = "echo new > ../out/a; cd ROOT/out; ln -s ../host/a link; echo new > link; ln ../host/a hard 2>&-
        mv ../host/a moved; ls ../host; ls";
    let (script, run) = run("shared", text, "shared_folders = ['../out']");
    run.assert_ends(0, &[]);
    assert_eq!(run.lines(), ["a", "link", "moved"]);
    assert_eq!(run.warnings(), [""; 0]);
    assert_eq!(["out/a", "out/moved"].map(|file| fs::read_to_string(script.path(file)).unwrap()), ["new\n"; 2]);
}

#[test]
#[ignore = "slow"]
fn a_server_its_init_and_its_queries_change_only_copies() {
    let server = "[[server]]\nname = 'db'\nport = 1\nready = 'ready'
        command = ['sh', '-c', 'mkdir -p data; echo server >> ROOT/host/a; echo ready; exec sleep 99']
        init.command = ['rm', 'ROOT/host/a']
        queries.row = ['sh', '-c', 'mv ROOT/host/a ROOT/host/b; cat ROOT/host/b']";
    let outside = Folder(format!("{}/private-server-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id()).into());
    fs::create_dir_all(&outside.0).unwrap();
    fs::write(outside.0.join("a"), "old\n").unwrap();
    let (_, run) = run("private-server", "", &server.replace("ROOT/host", outside.0.to_str().unwrap()));
    assert_eq!(run.facts(), ["row old", "row server"]);
    assert_eq!(fs::read_to_string(outside.0.join("a")).unwrap(), "old\n");
}

#[test]
#[ignore = "slow"]
fn a_volume_hides_the_files_of_the_host_and_is_empty_again_on_a_new_disk() {
    let text =
        "echo $(ls ROOT/host) $(cat ROOT/new/place/a); echo new | tee ROOT/host/b > ROOT/new/place/a; exec sleep 99";
    let keys = "volumes = ['ROOT/host', '../out:ROOT/new/place']\n".to_owned()
        + &fault("1s", "crash", "node = 'app'; down = '1s'")
        + &fault("4s", "replace-disk", "node = 'app'; down = '1s'");
    let (script, run) = run("volumes", text, &keys);
    assert_eq!(run.lines(), ["old", "b new", "old"], "{}", run.text);
    assert!(!script.path("new").exists());
}

#[test]
fn a_folder_that_cannot_be_shared_or_covered_is_refused() {
    for (key, problem) in [
        ("shared_folders = ['absent']", "help: create the folder"),
        ("shared_folders = ['.']", "it is the program's `dir`"),
        ("volumes = ['absent:data']", "cannot show absent at data"),
        ("volumes = ['../host:ROOT']", "it would hide"),
        ("volumes = ['../out/new']\nshared_folders = ['../out']", "not in a private folder"),
    ] {
        run("bad-folder", "", key).1.assert_ends(2, &[problem]);
    }
}

#[test]
#[ignore = "slow"]
fn the_working_folder_has_its_parents_and_the_same_path_in_every_checkout() {
    let text = "pwd -P | cksum; up=$(dirname $(pwd -P)); echo $up/host; cat $up/host/a; rm $up/host/a";
    let [first, second] = ["checkout", "another-checkout"].map(|name| run(name, text, "").1);
    assert_eq!(first.lines()[1..], ["../host", "old"]);
    assert_eq!(first.events, second.events);
}

#[test]
#[ignore = "slow"]
fn the_index_of_a_write_ahead_log_of_sqlite_gets_no_warning_at_a_power_loss() {
    let text = "echo a | tee db-wal db-shm > own-shm; sync; ./client map db-shm; ./client map own-shm; exec sleep 99";
    let loss = fault("1s", "power-loss", "node = 'app'; keep = 'none'; down = '1s'");
    assert_eq!(run("sqlite-index", text, &loss).1.warnings(), ["mapped-file: own-shm"]);
}
