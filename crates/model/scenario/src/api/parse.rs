//! Parses a scenario: applies its overrides, reads its sections, and validates every variant and range.

use plan::diagnostic::unknown;
use plan::{Plan, Problem, ScenarioError, System};

use super::search::{SEARCH, WRITTEN};
use super::source::Source;
use crate::options::Options;
use crate::syntax::document::{self, Item};
use crate::syntax::variants::{self, Layout};
use crate::table::report::Report;
use crate::{Scenario, draw, expand, read, systems};

/// Reads and checks a scenario or plan.
pub(super) fn scenario(file: &str, mut source: Source) -> Result<Scenario, ScenarioError> {
    let mut report = new_report(file, &source, &source.options.set);
    let Some(document) = document::parse(0, &source.text, &mut report) else { return Err(report.into_error()) };
    if let Some(name) = source.options.variant.clone()
        && [SEARCH, WRITTEN].contains(&name.as_str())
        && variants::find(&document, &name).is_none()
    {
        source.built_in = built_in_variant(file, &source, &name)?;
    }
    let (scenario, report) = read(file, document.clone(), &source, &source.options, &[], report);
    if !report.is_empty() {
        return Err(report.into_error());
    }
    let scenario = scenario.expect("a scenario without errors was read");
    let scenario = Scenario { source, ..scenario };
    let options = &scenario.source.options;
    if let Some(chaos) = &scenario.chaos {
        // Validate both ends of every range now, rather than when some seed draws one.
        for settings in draw::settings::extremes(chaos) {
            scenario.draft_with(&settings)?;
        }
    }
    // Validate every variant and its control run now, rather than when `--variant` or `--without-flaws` selects one.
    let controls: &[bool] =
        if options.without_flaws || scenario.draft.control.is_empty() { &[false] } else { &[false, true] };
    let variants: Vec<Option<String>> = match &options.variant {
        Some(variant) => vec![Some(variant.clone())],
        None => std::iter::once(None).chain(scenario.variants.iter().map(|it| Some(it.name.clone()))).collect(),
    };
    for variant in variants {
        for control in controls {
            let without_flaws = options.without_flaws || *control;
            // `--set` is meant for the default variant, and may name a key that the others lack.
            let is_selected = variant == options.variant || scenario.default_variant().is_none();
            // The release decides which settings and faults are valid in all of them.
            let set =
                options.set.iter().filter(|set| is_selected || set.starts_with("original.release=")).cloned().collect();
            let other = Options { set, without_flaws, variant: variant.clone(), ..options.clone() };
            if other == *options {
                continue; // read above
            }
            let report = new_report(file, &scenario.source, &other.set);
            let report = read(file, document.clone(), &scenario.source, &other, &[], report).1;
            if !report.is_empty() {
                return Err(report.into_error());
            }
        }
    }
    Ok(scenario)
}

/// The changes of a built-in variant, which depend on the scenario without it.
fn built_in_variant(file: &str, source: &Source, name: &str) -> Result<Option<Vec<String>>, ScenarioError> {
    let without_variant = |set: &[String]| {
        let options = Options { variant: None, set: set.to_vec(), ..source.options.clone() };
        scenario(file, Source { options, ..source.clone() })
    };
    // A value of `--set` may be valid only with the variant's `[chaos]`.
    let plain = without_variant(&source.options.set).or_else(|error| without_variant(&[]).or(Err(error)))?;
    Ok(plain.built_in_variant(name))
}

/// Reads only the draft plan, with the settings that a seed drew.
pub(super) fn draft(file: &str, source: &Source, drawn_settings: &[String]) -> Result<Plan, ScenarioError> {
    let Source { text, options, .. } = source;
    let flags: Vec<String> = options.set.iter().chain(drawn_settings).cloned().collect();
    let mut report = new_report(file, source, &flags);
    let Some(document) = document::parse(0, text, &mut report) else { return Err(report.into_error()) };
    match read(file, document, source, options, drawn_settings, report) {
        (Some(scenario), report) if report.is_empty() => Ok(scenario.draft),
        (_, report) => Err(report.into_error()),
    }
}

fn read(
    file: &str,
    mut document: Item,
    source: &Source,
    options: &Options,
    drawn_settings: &[String],
    mut report: Report,
) -> (Option<Scenario>, Report) {
    let layout = Layout::of(&document);
    let changes = source.changes(options, &layout, drawn_settings);
    // A line that all variants share may be wrong in only one of them.
    let is_ambiguous = layout.has_tables && (options.variant.is_some() || layout.default.is_none());
    report.variant = if is_ambiguous { changes.variant.map(str::to_owned) } else { None };
    let Some(expansion) = expand::document(&mut document, changes, &mut report) else { return (None, report) };
    let (sections, mut report) = read::document(file, &document, systems::of_document, report);
    let scenario = sections.map(|sections| Scenario::new(sections, layout, expansion));
    if let (Some(variant_name), Some(scenario)) = (&options.variant, &scenario)
        && source.built_in.is_none()
        && !scenario.variants.iter().any(|variant| variant.name == *variant_name)
    {
        let problem = match scenario.variants.as_slice() {
            [] => Problem::new(format!("{file} has no [[variant]]")),
            variants => unknown("variant", variant_name, variants.iter().map(|variant| variant.name.as_str())),
        };
        report.flag_error(&format!("--variant {variant_name}"), problem);
    }
    (scenario, report)
}

/// A report with the help of the default system, until `[cluster]` has been read.
pub(super) fn new_report(file: &str, source: &Source, flags: &[String]) -> Report {
    let mut report = Report::new(file, &source.text, flags, &source.files, systems::of_system(System::default()));
    report.encoders = source.options.encoders;
    report
}
