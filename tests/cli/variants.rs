//! Tests variants on the command line: run singly, side by side, and in sweeps.

use crate::support::{Folder, assert_contains, assert_exit, file, json_lines, odradek, printed};

const NAMES: [&str; 4] = ["acks-0", "acks-1", "acks-all", "acks-all-idempotent"];

fn scenario() -> String {
    file("scenarios/acks-compared.toml").display().to_string()
}

#[test]
#[ignore = "slow"]
fn all_variants_run_side_by_side_and_each_has_a_row_and_a_command() {
    let folder = Folder::new("side-by-side");
    let output = odradek(&folder.0, &["run", &scenario(), "--seed", "2", "--trace", "none"]);
    let output_text = printed(&output);
    assert_eq!(output.status.code(), Some(0), "{output_text}");
    for name in NAMES {
        assert!(output_text.lines().any(|line| line.starts_with(&format!("{name} "))), "{output_text}");
        assert!(
            output_text.contains(&format!("odradek-under-test run {} --seed 2 --variant {name}\n", scenario())),
            "{output_text}"
        );
        assert!(folder.0.join(format!("runs/acks-compared/{name}/2/plan.toml")).is_file(), "{name}");
    }
    let again = odradek(&folder.0, &["run", &scenario(), "--seed", "2", "--variant", "acks-1", "--json"]);
    let record = &json_lines(&again)[0];
    assert_eq!((&record["variant"], &record["verdict"]), (&"acks-1".into(), &"pass".into()));
    assert!(record["records"]["lost"].as_u64() > Some(0), "acks=1 must lose records: {record}");
    let replay = odradek(&folder.0, &["replay", "runs/acks-compared/acks-1/2"]);
    assert!(replay.status.success() && printed(&replay).contains("same fingerprint"), "{}", printed(&replay));
}

#[test]
#[ignore = "slow"]
fn run_with_json_prints_one_object_per_variant() {
    let folder = Folder::new("variants-json");
    let output = odradek(&folder.0, &["run", &scenario(), "--json", "--trace", "none", "--out", "here"]);
    let records = json_lines(&output);
    let names: Vec<&str> = records.iter().filter_map(|record| record["variant"].as_str()).collect();
    assert_eq!(names, NAMES);
    assert!(NAMES.iter().all(|name| folder.0.join("here").join(name).join("verdict.json").is_file()));
}

#[test]
#[ignore = "slow"]
fn a_sweep_runs_every_variant_with_every_seed_and_totals_each_variant() {
    let folder = Folder::new("variants-sweep");
    let whole = assert_exit(&folder.0, &["sweep", &scenario(), "--seeds", "1..3", "--json", "--out", "whole"], 0);
    let lines = json_lines(&whole);
    assert_eq!(lines.len(), 9, "two seeds of four variants, and the summary");
    let rows = lines[8]["variants"].as_array().expect("one row per variant");
    assert_eq!(rows.len(), NAMES.len());
    for row in rows {
        let own = lines.iter().filter(|line| line["variant"] == row["variant"]);
        let lost: u64 = own.filter_map(|line| line["records"]["lost"].as_u64()).sum();
        assert_eq!(row["lost"]["total"].as_f64(), Some(lost as f64), "{row}");
        assert_eq!(row["runs"], 2);
        assert_eq!(
            lost > 0,
            row["lost"]["again"].is_string(),
            "a row with losses must have a command to repeat the run: {row}"
        );
    }
    let lost = |row: usize| rows[row]["lost"]["total"].as_f64().unwrap_or_default();
    assert!(lost(0) > 0.0 && lost(1) > 0.0 && lost(2) == 0.0 && lost(3) == 0.0, "{rows:?}");
    for shard in ["0/2", "1/2"] {
        odradek(&folder.0, &["sweep", &scenario(), "--seeds", "1..3", "--shard", shard, "--out", &shard[..1]]);
    }
    let merged = odradek(&folder.0, &["merge", "0", "1", "--json"]);
    assert_eq!(json_lines(&merged)[0]["variants"], lines[8]["variants"], "{}", printed(&merged));
}

#[test]
fn an_unknown_variant_is_refused_with_a_suggestion() {
    let folder = Folder::new("no-variant");
    for command in ["run", "plan"] {
        let output = assert_exit(&folder.0, &[command, &scenario(), "--variant", "acks-2"], 2);
        assert_contains(&printed(&output), &["did you mean `acks-0`?"]);
    }
    let plan = odradek(&folder.0, &["plan", &scenario(), "--variant", "acks-1"]);
    assert!(plan.status.success() && printed(&plan).contains("acks-compared/acks-1, seed 1"), "{}", printed(&plan));
}

#[test]
#[ignore = "slow"]
fn variants_with_several_queues_show_how_many_messages_each_queue_got() {
    let folder = Folder::new("variants-of-queues");
    let output = printed(&odradek(&folder.0, &["run", "rabbitmq/fanout", "--trace", "none"]));
    let rows = output.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    let mut rows = rows.skip_while(|row| *row != ["variant", "to", "mail", "to", "stock"]).skip(1);
    // The stock service is away for 100 orders.
    for (variant, missed) in [("durable", 0), ("exclusive", 100)] {
        let row = rows.next().unwrap_or_else(|| panic!("{output}"));
        let [mail, stock] = [row[1], row[2]].map(|count| count.parse::<u64>().expect("a count"));
        assert!(row[0] == variant && (mail - stock).abs_diff(missed) <= 1, "{output}");
    }
}
