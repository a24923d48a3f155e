//! Reads `[expect]`.

mod crash_points;
mod flows;
mod matching;
pub(super) mod patterns;
pub(crate) mod programs;
mod schemas;

use plan::diagnostic::unknown;
use plan::keys::{Section as _, TypedKey};
use plan::tables::expect::{eventually, keys};
use plan::{Eventually, Expect, Flow, Problem, Program, Reference, check_suffix};

pub(crate) use self::crash_points::CrashPoints;
use self::programs::{check_allowance, check_program_allowance, not_an_oracle};
use super::fields::ReadKey;
use super::reader::Reader;
use super::server::queries::{check_signature, names_checks};
use crate::help::dialect::Help;
use crate::help::foreign::Section;
use crate::names::check_mark;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::values::Spanned;

pub(crate) fn expect(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Expect {
    let Some(mut table) = root.table("expect", &mut reader.report) else { return Expect::blank() };
    let mut expect: Expect = reader.section(&mut table);
    let has_flows = !expect.flows.is_empty();
    reader.crash_points = table.optional(keys::CRASH_POINTS.name(), &mut reader.report).unwrap_or_default();
    check_unchecked_services(reader, &table, &expect.unchecked_services);
    let has_checks = table.has(keys::FLOWS) || !expect.unchecked_services.is_empty();
    if reader.crash_points != CrashPoints::None && (!has_checks || !reader.plan.has_programs()) {
        let problem = Problem::with_help(
            "`crash_points` needs a service with a `command`, and `flows`",
            "add them, or remove this key",
        );
        reader.report.error(table.key_span(keys::CRASH_POINTS), problem);
    }
    if expect.reference.is_some() {
        check_has_inputs(reader, &table, keys::REFERENCE.name());
    }
    if expect.odd_inputs {
        check_has_inputs(reader, &table, keys::ODD_INPUTS.name());
    }
    if expect.max_growth.is_some() {
        check_has_inputs(reader, &table, keys::MAX_GROWTH.name());
    }
    let check_has_flows = || match has_flows {
        true => Ok(()),
        false => Err(Problem::with_help("the scenario has no valid flow", "add one to `flows`, or remove this entry")),
    };
    let checks: Vec<String> = reader.names.checks.iter().cloned().collect();
    let names = &reader.names;
    let services: Vec<String> =
        names.programs.iter().chain(names.stubs.iter()).chain(names.servers.iter()).cloned().collect();
    let help = reader.names.help;
    let system = help.system();
    let catalogue = system.catalogue();
    let check_oracle = |slug: &str| check_oracle(help, slug);
    if table.gives(keys::ALWAYS) {
        for entry in table.given_elements(keys::ALWAYS, &expect.always) {
            check_oracle_entry(reader, &entry);
        }
        if !expect.always.is_empty() && expect.always.iter().all(|entry| entry.starts_with('-')) {
            expect.always.insert(0, "default".into());
        }
        // An unknown name has its own error.
        let is_known = |entry: &String| entry == "default" || check_oracle(entry.trim_start_matches('-')).is_ok();
        if expect.oracles_among(catalogue.oracles).is_empty() && expect.always.iter().all(is_known) {
            let help = "leave `always` out for all oracles, name those that you want, or remove some with \"-name\"";
            let problem = Problem::with_help("`always` leaves no oracle, so nothing would judge the run", help);
            reader.report.error(table.value_span(keys::ALWAYS), problem);
        }
    }
    for (index, never) in table.given_elements(keys::NEVER, &expect.never).iter().enumerate() {
        patterns::check(reader, &never.value, never.span);
        reader.record_location(format!("expect.never.{index}"), never.span);
    }
    check_slugs(reader, &table.given_elements(keys::SOMETIMES, &expect.sometimes), "mark", &|slug| {
        check_mark(help, slug)
    });
    check_slugs(reader, &table.given_elements(keys::ALLOW, &expect.allow), "anomaly", &|slug| {
        // A signature such as `lost-write/acked-one` begins with the oracle that raises it.
        let stem = slug.split('/').next().unwrap_or(slug);
        if slug == Expect::KNOWN_DIFFERENCE {
            return Ok(());
        }
        if stem == Flow::SLUG {
            return check_has_flows().and_then(|()| check_allowance(slug, &expect.flows));
        }
        if stem == Program::SLUG {
            // Shrinking may remove the service from a stored plan.
            return check_program_allowance(slug, (!is_plan).then_some(&services[..]));
        }
        if names_checks(slug) {
            return check_signature(slug, &checks);
        }
        if catalogue.allowances.iter().any(|allowance| allowance.slug == slug) || check_oracle(stem).is_ok() {
            // A stored plan must still open, so it gets a warning instead.
            return if is_plan { Ok(()) } else { check_suffix(system, slug) };
        }
        if let Some(problem) = not_an_oracle(slug) {
            return Err(problem);
        }
        let oracles = catalogue.oracles.iter().filter(|oracle| oracle.implemented).map(|oracle| oracle.slug);
        let known = catalogue.allowances.iter().map(|allowance| allowance.slug).chain(oracles);
        Err(Section::Oracles.explain(help, stem, unknown("anomaly", slug, known)))
    });
    let check_expected = |slug: &str| match slug {
        Flow::SLUG => check_has_flows(),
        _ if names_checks(slug) => check_signature(slug, &checks),
        _ => check_oracle(slug),
    };
    check_slugs(reader, &table.given_elements(keys::VIOLATION, &expect.violation), "oracle", &check_expected);
    for slug in &expect.violation {
        let problem = if expect.allow.contains(slug) {
            format!("`{slug}` is both expected as a violation and allowed")
        } else if check_oracle(slug).is_ok() && !expect.oracles_among(catalogue.oracles).contains(&slug.as_str()) {
            format!("`{slug}` is expected as a violation, but `always` leaves it out")
        } else {
            continue;
        };
        reader.report.error(table.value_span(keys::VIOLATION), Problem::new(problem));
    }
    table.finish(&mut reader.report);
    expect
}

impl ReadKey for Option<Reference> {
    fn read_key(reader: &mut Reader, expect: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let mut table = expect.table(key, &mut reader.report)?;
        let reference: Reference = reader.section(&mut table);
        reader.record_location("expect.reference".to_owned(), table.span);
        let is_word = |word: &str| !word.is_empty() && word.chars().all(char::is_lowercase);
        for word in reference.except_words.iter().flatten().filter(|word| !is_word(word)) {
            let help = "write a whole name into `except`";
            let problem = Problem::with_help(format!("`{word}` is not one word in lower case"), help);
            reader.report.error(table.value_span(plan::tables::reference::keys::EXCEPT_WORDS), problem);
        }
        table.finish(&mut reader.report);
        Some(Some(reference))
    }
}

/// Checks a key that follows the inputs of built-in producers and callers through programs.
fn check_has_inputs(reader: &mut Reader, expect: &Table<'_>, key: &'static str) {
    let plan = &reader.plan;
    if !plan.has_programs() || !expect.has(keys::FLOWS) || plan.input_sources().next().is_none() {
        let message = format!("`{key}` needs a service with a `command`, a built-in producer or a caller, and `flows`");
        reader.report.error(expect.key_span(key), Problem::with_help(message, "add them, or remove this key"));
    }
}

fn check_unchecked_services(reader: &mut Reader, expect: &Table<'_>, services: &[String]) {
    let programs: Vec<&str> = reader.plan.programs().map(|program| program.service.as_str()).collect();
    for service in services.iter().filter(|service| !programs.contains(&service.as_str())) {
        reader
            .report
            .error(expect.value_span(keys::UNCHECKED_SERVICES), unknown("program", service, programs.iter().copied()));
    }
}

/// Checks an entry of `always`: `default`, a slug, or `-slug`.
fn check_oracle_entry(reader: &mut Reader, entry: &Spanned<String>) {
    let slug = entry.value.strip_prefix('-').unwrap_or(&entry.value);
    let system = reader.names.system;
    let result = match (slug, system.catalogue().oracles.iter().find(|oracle| oracle.slug == slug)) {
        ("default", _) if slug == entry.value => Ok(()),
        // Excluding an unimplemented oracle is allowed, and has no effect.
        (_, Some(_)) if slug != entry.value => Ok(()),
        _ => check_oracle(reader.names.help, slug),
    };
    reader.report.check(entry.span, result);
}

fn check_oracle(help: &dyn Help, slug: &str) -> Result<(), Problem> {
    let oracles = help.system().catalogue().oracles;
    match oracles.iter().find(|oracle| oracle.slug == slug) {
        Some(oracle) if oracle.implemented => Ok(()),
        Some(_) => Err(Problem::new(format!("oracle `{slug}` is not supported yet"))),
        None => {
            let by_number = oracles.iter().find(|oracle| oracle.number == slug && !slug.is_empty());
            match by_number {
                Some(oracle) => Err(Problem::with_help(
                    format!("unknown oracle `{slug}`"),
                    format!("use the oracle's name: `{}`", oracle.slug),
                )),
                None => Err(not_an_oracle(slug).unwrap_or_else(|| {
                    Section::Oracles.explain(help, slug, unknown("oracle", slug, oracles.iter().map(|it| it.slug)))
                })),
            }
        }
    }
}

fn check_slugs(
    reader: &mut Reader,
    slugs: &[Spanned<String>],
    kind: &str,
    check: &dyn Fn(&str) -> Result<(), Problem>,
) {
    for (index, slug) in slugs.iter().enumerate() {
        reader.report.check(slug.span, check(&slug.value));
        if slugs[..index].iter().any(|earlier| earlier.value == slug.value) {
            reader.report.error(slug.span, Problem::new(format!("duplicate {kind} `{}`", slug.value)));
        }
    }
}

impl ReadKey for Vec<Eventually> {
    fn read_key(reader: &mut Reader, expect: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let mut entries = Vec::new();
        for table in expect.tables(key, &mut reader.report) {
            reader.record_location(format!("expect.eventually.{}", entries.len()), table.span);
            entries.push(eventually(reader, table));
        }
        Some(entries)
    }
}

fn eventually(reader: &mut Reader, mut table: Table<'_>) -> Eventually {
    let entry: Eventually = reader.section(&mut table);
    if table.gives(eventually::THAT) {
        patterns::check(reader, &entry.that, table.value_span(eventually::THAT));
    }
    let settle = reader.plan.phases.settle;
    if entry.within > settle {
        let message = format!("settle lasts only {settle}, so this cannot be judged within {}", entry.within);
        reader.report.error(table.value_span(eventually::WITHIN), Problem::new(message));
    }
    table.finish(&mut reader.report);
    entry
}
