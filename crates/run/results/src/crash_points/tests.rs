//! Tests the grouping and the acceptance of findings on made-up tables.

use serde_json::{Value, json};

use super::*;

const FLOW: &str = "flow/missing/orders/invoices";

/// A violation whose cause lacks `step` of an input. `mistake` may be empty.
fn violation(signature: &str, mistake: &str, step: &str, input: &str) -> Value {
    let name = format!("billing/{}/{step}", if mistake.is_empty() { "missing" } else { mistake });
    let mistake = (!mistake.is_empty()).then(|| json!({ "slug": mistake, "text": mistake, "remedy": "Fix it." }));
    let difference = json!({ "failed": input, "succeeded": null, "rows": [] });
    let cause = json!({ "name": name, "service": "billing", "step": step, "mistake": mistake, "difference": difference, "marks": [] });
    json!({ "signature": signature, "summary": "lost", "number": 1, "outcome": "lost", "cause": cause, "behaviours": [[signature]] })
}

fn early() -> Value {
    violation(FLOW, "early", "publish", "o-1")
}

/// A table with one row, whose cells have these violations.
fn table(cells: &[(Failure, Vec<Value>)], accepted: &[Accepted]) -> Table {
    table_with(cells, accepted, &[], &[])
}

/// Each failed trial lacks the checks in `unchecked`.
fn table_with(cells: &[(Failure, Vec<Value>)], accepted: &[Accepted], allow: &[String], unchecked: &[&str]) -> Table {
    let mut row: Row =
        serde_json::from_value(json!({ "service": "billing", "step": "publish", "after": null, "cells": {} })).unwrap();
    for (failure, violations) in cells {
        let trial = json!({ "load": "single", "signature": FLOW, "summary": "", "violation": 1, "directory": "", "violations": violations, "unchecked": unchecked });
        let mut cell = Cell::default();
        if !violations.is_empty() {
            cell.add_failure(Outcome::Lost, serde_json::from_value(trial).unwrap());
        }
        cell.apply(&row.cell_name(*failure), accepted, allow);
        row.cells.insert(*failure, cell);
    }
    let mut table = Table { rows: vec![row], accepted: accepted.to_vec(), ..Table::new("billing".into(), 1) };
    table.conclude("");
    table
}

fn accept_all(table: &Table) -> Vec<Accepted> {
    let entry = |finding: &Finding| {
        let mut entry = Accepted { name: finding.name.clone(), reason: "later".into(), ..Accepted::default() };
        table.members_of(&finding.name).iter().for_each(|member| entry.add(member));
        entry
    };
    table.findings.iter().map(entry).collect()
}

fn new_findings(table: &Table) -> Vec<&str> {
    table.findings.iter().filter(|it| it.accepted.is_none()).map(|it| it.name.as_str()).collect()
}

fn one_bug() -> Vec<(Failure, Vec<Value>)> {
    let follower = violation("unseen/acked", "", "", "");
    vec![
        (Failure::KillBefore, vec![violation(FLOW, "", "publish", "o-2")]),
        (Failure::StallKill, vec![follower, early()]),
    ]
}

#[test]
fn cells_that_lack_the_same_step_are_one_finding_whose_example_has_the_mistake() {
    let table = table(&one_bug(), &[]);
    assert_eq!(new_findings(&table), ["billing/early/publish"]);
    assert_eq!(table.findings[0].cells, ["billing: stall-kill at publish", "billing: kill-before at publish"]);
    assert_eq!(table.verdict_line(), "FAIL: 1 new finding; 2 of 2 crash points fail (2 LOST)");
}

#[test]
fn an_accepted_finding_passes_only_in_the_cells_that_have_shown_it() {
    let (accepted, mut cells) = (accept_all(&table(&one_bug(), &[])), one_bug());
    assert_eq!(table(&cells, &accepted).verdict_line(), "PASS: no new finding at 2 crash points, 1 known");
    cells.push((Failure::Sigterm, vec![early()]));
    assert_eq!(table(&cells, &accepted).verdict_line(), "FAIL: 1 new finding; 1 of 3 crash points fails (1 LOST)");
}

#[test]
fn an_entry_without_behaviours_makes_its_cells_incomplete_until_it_is_accepted_again() {
    let mut older = accept_all(&table(&one_bug(), &[]));
    older[0].behaviours.clear();
    let incomplete = table(&one_bug(), &older);
    let verdict = "INCOMPLETE: the earlier acceptance of billing/early/publish could hide a new bug at 2 of 2";
    assert!(incomplete.verdict_line().starts_with(verdict), "{}", incomplete.verdict_line());
    assert!(incomplete.cells().all(|(.., cell)| cell.label() == "?"));
    assert!(table(&one_bug(), &accept_all(&incomplete)).verdict_line().starts_with("PASS"));
}

#[test]
fn an_allowance_of_an_ending_makes_its_cells_incomplete_until_they_are_accepted_and_hides_no_other_violation() {
    for ending in ["flow/parked", "flow/dead-lettered", "flow/ended-otherwise"] {
        let allow = [ending.to_owned()];
        let mut cells = [(Failure::Error, vec![violation(&format!("{ending}/orders/invoices"), "", "publish", "o-1")])];
        let incomplete = table_with(&cells, &[], &allow, &[]);
        assert!(incomplete.verdict_line().starts_with(&format!("INCOMPLETE: allow = [\"{ending}\"]")));
        assert!(table_with(&cells, &accept_all(&incomplete), &allow, &[]).verdict_line().starts_with("PASS"));
        cells[0].1.push(early());
        assert!(table_with(&cells, &[], &allow, &[]).verdict_line().starts_with("FAIL"));
    }
}

/// A proven mistake whose requests also have the symptom of a library's bug. Release 0.5.0 stored no `status`.
fn with_library_bug(status: Option<&str>) -> [(Failure, Vec<Value>); 1] {
    let mut violation = early();
    let bug = &mut violation["cause"]["library_bug"];
    *bug = json!({ "id": "lib-7", "library": "lib 1.0", "symptom": "drops records", "workaround": "Upgrade." });
    if let Some(status) = status {
        bug["status"] = status.into();
    }
    [(Failure::Error, vec![violation])]
}

#[test]
fn a_librarys_bug_is_the_cause_only_if_it_was_shown_and_never_the_name() {
    let explain = |status| {
        let Finding { name, explanation, .. } = table(&with_library_bug(status), &[]).findings.remove(0);
        assert_eq!(name, "billing/early/publish");
        [explanation.cause, explanation.possibility]
    };
    assert_eq!(explain(None), ["early.", "A known bug of lib 1.0: it drops records. Try this: Upgrade."]);
    assert_eq!(explain(Some("ruled-out")), ["early.", ""]);
    assert_eq!(explain(Some("shown")), ["A known bug of lib 1.0: it drops records.", ""]);
}

#[test]
fn an_entry_with_the_name_of_a_librarys_bug_covers_only_a_cause_with_its_symptom() {
    let cells = with_library_bug(None);
    let mut accepted = accept_all(&table(&cells, &[]));
    accepted[0].name = "billing/lib-7".into();
    let known = table(&cells, &accepted);
    assert!(known.verdict_line().starts_with("PASS") && known.fixed().is_empty(), "{}", known.verdict_line());
    assert_eq!(new_findings(&table(&[(Failure::Error, vec![early()])], &accepted)), ["billing/early/publish"]);
}

#[test]
fn an_unfinished_row_is_lost_only_if_a_mistake_proves_that_its_message_is() {
    let outcome = |signature: &str, has_mistake: bool| {
        let mut flow = ::outcome::FlowRecord::default();
        if has_mistake {
            let mistake = json!({ "slug": "no-outbox", "text": "", "remedy": "" });
            flow.mistakes.insert(signature.into(), serde_json::from_value(mistake).unwrap());
        }
        Outcome::of_violation(&::outcome::RunRecord { flows: vec![flow], ..Default::default() }, signature)
    };
    assert_eq!(outcome("flow/stuck/orders/payments", true), Outcome::Lost);
    assert_eq!(outcome("flow/stuck/orders/payments", false), Outcome::Stuck);
    assert_eq!(outcome("flow/unfinished/orders/payments", true), Outcome::Stuck);
}

#[test]
fn a_trial_keeps_all_allowances_but_those_of_endings() {
    let allow = ["flow/parked", "flow/missing", "flow/dead-lettered/a/b", "flow/differs", "unseen"].map(String::from);
    assert_eq!(allowed_in_trial(&allow), ["flow/missing", "flow/differs", "unseen", "flow/waiting/a/b"]);
}

#[test]
fn an_accepted_finding_does_not_hide_that_another_check_is_no_longer_made() {
    let unchecked = ["not checked: flow invoices to mails"];
    let incomplete = table_with(&one_bug(), &accept_all(&table(&one_bug(), &[])), &[], &unchecked);
    assert!(incomplete.verdict_line().starts_with("INCOMPLETE"));
    assert!(crate::page::Page::of_table(&incomplete).entries[0].caveats[0].contains(unchecked[0]));
    assert!(table_with(&one_bug(), &accept_all(&incomplete), &[], &unchecked).verdict_line().starts_with("PASS"));
}

#[test]
fn a_new_finding_names_the_behaviours_that_its_example_lacks() {
    let mut elsewhere = early();
    elsewhere["behaviours"] = json!([[FLOW, "ends at errors"]]);
    let table = table(&[(Failure::KillBefore, vec![early()]), (Failure::Error, vec![elsewhere])], &[]);
    assert_eq!(
        crate::page::Page::of_table(&table).entries[0].caveats,
        ["Also seen at its crash points: ends at errors."]
    );
}

#[test]
fn an_accepted_finding_hides_no_other_cause_signature_or_unexplained_cell() {
    let accepted = accept_all(&table(&one_bug(), &[]));
    for (failure, added, name) in [
        (Failure::StallKill, violation(FLOW, "ignored", "publish", "o-3"), "billing/ignored/publish"),
        (Failure::KillBefore, violation(FLOW, "", "insert", "o-3"), "billing/missing/insert"),
        (Failure::StallKill, violation("query/stock", "", "", ""), "billing/missing/"),
        (
            Failure::StallKill,
            violation("flow/missing/orders/mails", "early", "publish", "o-1"),
            "billing/early/publish",
        ),
        (Failure::Error, violation(FLOW, "", "publish", "o-3"), "billing/missing/publish"),
    ] {
        let mut cells = one_bug();
        cells.push((Failure::Error, Vec::new()));
        cells.iter_mut().find(|(it, _)| *it == failure).unwrap().1.push(added);
        let table = table(&cells, &accepted);
        assert_eq!((new_findings(&table), &table.verdict_line()[..4]), (vec![name], "FAIL"));
    }
}

#[test]
fn an_accepted_finding_is_fixed_only_if_the_whole_table_lacks_it() {
    let mut passing = table(&[(Failure::StallKill, Vec::new())], &accept_all(&table(&one_bug(), &[])));
    assert_eq!(passing.verdict_line(), "PASS: the flows hold at 1 crash point, 1 fixed");
    assert!(Table { filter: "--step a".into(), ..passing.clone() }.fixed().is_empty());
    passing.rows[0].cells.insert(Failure::Error, Cell::NOT_TRIED);
    assert!(passing.fixed().is_empty());
}

#[test]
fn one_input_that_two_flows_follow_by_different_ids_is_one_finding() {
    let stored = |mut violation: Value| {
        violation["cause"]["difference"]["stored_by"] = 7.into();
        violation
    };
    let by_item = stored(violation("flow/missing/orders/stock", "", "lookup", "item-1"));
    let table = table(&[(Failure::Error, vec![by_item, stored(early())])], &[]);
    assert_eq!(new_findings(&table), ["billing/early/publish"]);
}

#[test]
fn an_effect_of_another_finding_joins_it_and_is_accepted_only_in_its_own_cell() {
    let mut effect = violation(FLOW, "no-flush", "publish", "o-4");
    effect["cause"]["explained_by"] = "billing/early/publish".into();
    let mut cells = one_bug();
    cells.extend([
        (Failure::Sigterm, vec![effect.clone()]),
        (Failure::Late, vec![violation("unseen/acked", "", "", "")]),
    ]);
    assert_eq!(new_findings(&table(&cells, &[])), ["billing/early/publish"]);
    let accepted = accept_all(&table(&cells, &[]));
    assert!(new_findings(&table(&cells, &accepted)).is_empty());
    cells.push((Failure::Pause, vec![effect]));
    assert_eq!(new_findings(&table(&cells, &accepted)), ["billing/no-flush/publish"]);
}

#[test]
fn a_finding_that_was_accepted_under_another_name_is_new_even_if_a_stored_table_has_that_name() {
    let old = violation(FLOW, "", "", "o-1");
    let accepted = accept_all(&table(&[(Failure::Error, vec![old.clone()])], &[]));
    let mut renamed = violation(FLOW, "", "offsetfetch", "o-1");
    renamed["cause"]["former_name"] = old["cause"]["name"].clone();
    assert_eq!(new_findings(&table(&[(Failure::Error, vec![renamed])], &accepted)), ["billing/missing/offsetfetch"]);
}

#[test]
fn a_wrong_result_of_a_check_precedes_a_stuck_service_and_is_no_crash_point() {
    let with_outcome = |mistake: &str, outcome: &str| {
        let mut violation = violation(FLOW, mistake, "publish", "o-1");
        violation["outcome"] = outcome.into();
        violation
    };
    let mut all = table(&[(Failure::KillBefore, vec![with_outcome("hangs", "stuck")])], &[]);
    let row = table(&[(Failure::Error, vec![with_outcome("races", "differs")])], &[]).rows.remove(0);
    all.rows.push(Row { step: InputCheck::Races.step(), is_whole_run: true, ..row });
    all.conclude("");
    assert_eq!(Vec::from_iter(all.findings.iter().map(|it| it.outcome)), [Outcome::Differs, Outcome::Stuck]);
    assert!(
        all.verdict_line().contains("1 of 1 crash point fails (1 LOST); the check races fails"),
        "{}",
        all.verdict_line()
    );
    assert_eq!(crate::page::Page::of_table(&all).rows.len(), 1);
}
