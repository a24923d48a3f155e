//! Renders the proof of the changes on the edited files, and says how to get and apply the patch.

use anstyle::AnsiColor;
use assess::{ChangeSet, Rollout};

use super::findings::add_field;
use super::{BOLD, PLAIN, add_cells, first_items, table};
use crate::assess::patch::WrittenPatch;
use crate::assess::{Report, text};
use crate::output::Screen;

/// The number of fixes, and of side effects, that are listed without `--verbose`.
const MAX_LISTED: usize = 6;

pub fn add(screen: &mut Screen, report: &Report, verbose: bool) {
    let assessment = &report.assessment;
    let sets =
        [(text::AFTER_CHANGES, assessment.changes.as_ref()), (text::AFTER_PATCH, text::distinct_patch(assessment))];
    for (heading, changes) in sets {
        changes.inspect(|changes| add_set(screen, report, heading, changes, verbose));
    }
    let has_edits = assessment.changes.as_ref().is_some_and(|changes| !changes.files.is_empty());
    match &report.patch {
        Some(patch) => add_patch(screen, report, patch),
        None if has_edits => screen.paragraph(
            PLAIN,
            "",
            "--patch FILE writes the changes that are safe in place as a patch; with --new-cluster it has all.",
        ),
        None => return,
    }
    screen.blank();
}

fn add_set(screen: &mut Screen, report: &Report, heading: &str, changes: &ChangeSet, verbose: bool) {
    screen.line(BOLD, heading);
    screen.paragraph(PLAIN, "   ", &text::proof(changes));
    let mut add_list = |label, items: Vec<String>| {
        let (shown, more) = first_items(&items, MAX_LISTED, verbose);
        for (index, item) in shown.iter().chain(&more).enumerate() {
            add_field(screen, if index == 0 { label } else { "" }, item);
        }
    };
    add_list("has", changes.applied.iter().map(text::applied).collect());
    add_list("lacks", changes.left_out.iter().map(|fix| format!("{}: {}", fix.id, fix.detail)).collect());
    if !changes.files.is_empty() {
        let harms = text::side_effects(changes);
        add_list("worse", if harms.is_empty() { vec!["nothing".to_owned()] } else { harms });
        screen.blank();
        table::add(screen, &report.assessment, Some(changes), verbose);
        if verbose {
            add_cells(screen, report, &changes.table);
        }
    } else {
        screen.blank();
    }
}

fn add_patch(screen: &mut Screen, report: &Report, WrittenPatch { path, command, binary_files }: &WrittenPatch) {
    let Some(command) = command else {
        return screen.paragraph(PLAIN, "", &format!("The patch {} has no changes.", path.display()));
    };
    screen.line(BOLD, &format!("Apply the patch with: {command}"));
    for (file, reason) in binary_files {
        screen.paragraph(PLAIN, "", &format!("The part for {} is binary, because {reason}.", file.display()));
    }
    let is_unsafe = |id: &str| {
        let mut fixes = report.assessment.findings.iter().filter(|it| it.id == id).filter_map(|it| it.fix.as_ref());
        fixes.any(|fix| fix.rollout != Rollout::InPlace)
    };
    if report.assessment.patch.iter().flat_map(|patch| &patch.applied).any(|fix| is_unsafe(&fix.id)) {
        let warning = "this patch is for a new cluster. On a running one, follow the rollout of each finding.";
        screen.paragraph(AnsiColor::Yellow.on_default(), "warning: ", warning);
    }
}
