//! Power losses and the faults of disks on a program's files.

use trace::EventKind;

use super::faults::fault;
use super::script::{PRODUCER, run};

#[test]
#[ignore = "slow"]
fn a_power_loss_undoes_unsynced_writes_and_a_new_disk_undoes_all() {
    let script = "./client produce a; echo $(cat log 2>&-) $(ls $TMPDIR); echo synced >> log; : > $TMPDIR/old; sync log
        echo unsynced >> log; exec sleep 100";
    let faults = fault("1s", "power-loss", "node = 'app'; keep = 'none'; down = '1s'")
        + &fault("4s", "power-loss", "node = 'app'; keep = 'all'; down = '1s'")
        + &fault("7s", "replace-disk", "node = 'app'; down = '1s'");
    let run = run("power-loss", script, &(PRODUCER.to_owned() + &faults));
    run.assert_ends(0, &[]);
    assert_eq!(run.lines(), ["", "synced old", "synced synced unsynced old", ""]);
    let lost = EventKind::UnsyncedLost { pages_kept: 0, pages_lost: 1, entries_lost: 0 };
    assert!(run.events.iter().any(|event| event.node.as_str() == "app-0" && event.kind == lost));
}

#[test]
#[ignore = "slow"]
fn a_program_sees_each_fault_of_its_disk_until_it_heals() {
    let script = "./client produce a; sleep $((1700000003500 - $(date +%s%3N)))e-3; for i in 1 2 3 4 5; do
        from=$(date +%s%3N); echo x | dd of=log oflag=append,dsync conv=notrunc status=none 2>&1 | sed 's/.*: //'
        echo $(( ($(date +%s%3N) - from) / 500 )); sleep 2; done";
    let faults = fault("0.1s", "full-disk", "node = 'app'; for = '1s'")
        + &fault("2s", "disk-error", "node = 'app'; for = '1s'")
        + &fault("4s", "slow-disk", "node = 'app'; sync = { p50 = '600ms', p99 = '600ms' }; for = '1s'")
        + &fault("6.5s", "stall-disk", "node = 'app'; for = '2s'");
    let run = run("disk-faults", script, &(PRODUCER.to_owned() + &faults));
    run.assert_ends(0, &[]);
    assert_eq!(run.lines(), ["No space left on device", "0", "Input/output error", "0", "1", "2", "0"]);
}

#[test]
fn a_fault_of_a_disk_that_the_program_does_not_use_is_vacuous() {
    let scenario = PRODUCER.to_owned() + &fault("1s", "full-disk", "node = 'app'; for = '1s'");
    let run = run("unused-disk", "./client produce a; exec sleep 100", &scenario);
    run.assert_ends(1, &["the run proved nothing: fault full-disk-1: nothing used the disk"]);
}

#[test]
#[ignore = "slow"]
fn a_power_loss_that_keeps_the_data_of_a_mapped_file_on_the_disk_is_incomplete() {
    let script = "./client produce a; cat log 2>&-; echo old | tee log other /dev/shm/s >/dev/null; sync
        ./client map log; ./client map /dev/shm/s; exec sleep 100";
    let cases = [("none", &["mapped-file: log"][..]), ("all", &[])];
    for (keep, warnings) in cases {
        let loss = fault("1s", "power-loss", &format!("node = 'app'; keep = '{keep}'; down = '1s'"));
        let run = run("mapped-file", script, &(PRODUCER.to_owned() + &loss));
        match warnings {
            [] => run.assert_ends(0, &["PASS"]),
            _ => run.assert_ends(1, &["INCOMPLETE", "kept all unsynced data of the mapped file log"]),
        }
        assert_eq!(run.lines(), ["Nld"]);
        assert_eq!(run.warnings(), warnings);
    }
}
