//! Tests the commands on a user's folder of scenarios, and the regression tests that are saved there.

use std::fs;

use crate::support::{Folder, assert_status};

/// Loses acknowledged orders, because the producer does not wait for the followers.
const ORDERS: &str = r#"schema = 1
name     = "orders"
intent   = "No acknowledged order is lost."
cluster  = { brokers = 3, controllers = 1 }
topic    = [{ name = "orders", partitions = 1, replication = 3 }]
producer = [{ name = "shop", topic = "orders", rate = "2/s", config = { acks = "1" } }]
phases   = { warmup = "3s", chaos = "20s", settle = "20s" }
fault    = [
    { at = "1s", kind = "isolate", node = "leader(orders/0)", except = "clients", for = "15s" },
    { at = "18s", kind = "pause", node = "broker-1", for = "100ms" },
]
"#;

fn project(name: &str, files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new(name);
    files.iter().for_each(|(name, text)| folder.write(format!("scenarios/{name}"), text));
    folder
}

#[test]
#[ignore = "slow"]
fn a_broken_file_in_a_folder_is_reported_with_its_line_and_the_others_run() {
    let good = ORDERS.replace(r#"acks = "1""#, r#"acks = "all""#);
    let folder = project("folder", &[("a.toml", "schema = 1\nname = \n"), ("shop/b.TOML", &good)]);
    for (arguments, result) in [
        ("run scenarios --trace none", "1 of 2 files passed"),
        ("plan scenarios", "1 of 2 files are valid"),
        ("check scenarios --seeds 1", "1 of 2 files are deterministic"),
        ("sweep scenarios --variant written --seeds 1..2", "1 passed"),
    ] {
        let text = assert_status(&folder, arguments, 2);
        assert!(text.contains("scenarios/a.toml:2") && text.contains(result), "{arguments}: {text}");
        assert!(!text.contains("\nPASS\n"), "{arguments}: {text}");
    }
    assert_status(&folder, "plan scenarios/shop --toml", 2);
    fs::create_dir(folder.0.join("mail")).unwrap();
    assert!(assert_status(&folder, "plan mail", 0).starts_with("mail, seed 1"));
    assert!(assert_status(&folder, "plan mail/", 2).contains("no scenario found"));
}

#[test]
#[ignore = "slow"]
fn the_command_that_a_sweep_prints_saves_a_plan_that_fails_until_its_setting_is_fixed() {
    let taken = "regressions/orders-lost-write.toml";
    let folder = project("save", &[("orders.toml", ORDERS), (taken, "# mine")]);
    assert_status(&folder, "sweep scenarios/orders.toml --variant written --seeds 1..2", 1);
    let merged = assert_status(&folder, "merge runs/sweep --verbose", 1);
    fs::remove_dir_all(folder.0.join("runs")).unwrap();
    let save = merged.lines().find_map(|line| line.split_once(" shrink ")).unwrap().1;
    assert_status(&folder, &format!("shrink {save} --schedules 1 --jobs 1"), 0);
    assert!(assert_status(&folder, "shrink orders --save=orders-lost-write", 2).contains("exists"));
    assert_status(&folder, "shrink orders --save=../orders", 2);
    assert_eq!(fs::read_to_string(folder.0.join("scenarios").join(taken)).unwrap(), "# mine");

    let file = "scenarios/regressions/orders-lost-write-2.toml";
    let saved = folder.read(file);
    assert_eq!(saved.matches("[[fault]]").count(), 1, "{saved}");
    assert_status(&folder, &format!("test {file} --accept"), 1);
    folder.write(file, saved.replace(r#"acks = "1""#, r#"acks = "all""#));
    assert_status(&folder, &format!("test {file} --accept"), 0);
    assert!(
        assert_status(&folder, "sweep scenarios/regressions --variant written --seeds 1", 2)
            .contains("a sweep skips them: 1")
    );
}

#[test]
#[ignore = "slow"]
fn the_list_begins_with_the_users_scenarios_and_has_internal_plans_only_on_request() {
    let folder = project("list", &[("regressions/mine.toml", ORDERS)]);
    let listed = assert_status(&folder, "scenarios", 0);
    assert!(listed.starts_with("scenarios/regressions/mine.toml ") && listed.contains("\nmail "), "{listed}");
    assert!(!listed.contains("\nregressions/") && !listed.contains("\nsearch/"), "{listed}");
    let all = assert_status(&folder, "scenarios --all", 0);
    assert!(all.starts_with(&listed) && all.contains("\nregressions/") && all.contains("\nsearch/"), "{all}");
}

#[test]
#[ignore = "slow"]
fn a_merge_lacks_the_runs_of_a_broken_file_until_it_is_corrected_and_swept() {
    let tiny = &format!("{}{}", super::outputs::TINY, super::outputs::PAUSE);
    let folder = project("merge-broken", &[("a.toml", tiny)]);
    assert_status(&folder, "sweep scenarios --variant written --seeds 1..2 --out resumed", 0);
    folder.write("scenarios/b.toml", "name = \n");
    for out in ["resumed", "fresh"] {
        assert_status(&folder, &format!("sweep scenarios --variant written --seeds 1..2 --out {out}"), 2);
        let text = assert_status(&folder, &format!("merge {out}"), 1);
        assert!(text.contains("the runs of scenarios/b.toml, which is invalid"), "{text}");
    }
    folder.write("scenarios/b.toml", tiny.replace("tiny", "other"));
    assert_status(&folder, "sweep scenarios --variant written --seeds 1..2 --out fresh", 0);
    assert_status(&folder, "merge fresh", 0);
}
