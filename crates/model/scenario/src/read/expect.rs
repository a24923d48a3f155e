//! Reads `[expect]`, `[control]` and `[[variant]]`.

use std::collections::BTreeMap;

use super::Reader;
use super::clients::check_name;
use crate::allowances::check_suffix;
use crate::diagnostic::unknown;
use crate::foreign::Section;
use crate::names::check_mark;
use crate::overrides::flatten;
use crate::program::read::expect::{check_allowance, check_program_allowance, not_an_oracle};
use crate::server::queries::{check_signature, names_checks};
use crate::table::{Spanned, Table};
use crate::{Condition, Duration, Eventually, Expect, Flow, Phases, Problem, Program, System, Variant};

pub(crate) fn expect(reader: &mut Reader, root: &mut Table<'_>, phases: &Phases, is_plan: bool) -> (Expect, Vec<Flow>) {
    let mut expect = Expect {
        always: vec!["default".to_string()],
        never: Vec::new(),
        sometimes: Vec::new(),
        allow: Vec::new(),
        eventually: Vec::new(),
        violation: Vec::new(),
        unchecked: Vec::new(),
    };
    let Some(mut table) = root.table("expect", &mut reader.report) else { return (expect, Vec::new()) };
    let flows = crate::program::read::flows::flows(reader, &mut table);
    let has_flows = !flows.is_empty();
    expect.unchecked = table.optional("unchecked", &mut reader.report).unwrap_or_default();
    reader.tests_crash_points = table.optional("crash_points", &mut reader.report).unwrap_or(false);
    if reader.tests_crash_points && (!table.has("flows") || reader.programs.is_empty()) {
        let problem = Problem::with_help(
            "`crash_points` needs a service with a `command`, and `flows`",
            "add them, or remove this key",
        );
        reader.report.error(table.key_span("crash_points"), problem);
    }
    let check_has_flows = || match has_flows {
        true => Ok(()),
        false => Err(Problem::with_help("the scenario has no valid flow", "add one to `flows`, or remove this entry")),
    };
    let checks: Vec<String> = reader.names.checks.iter().cloned().collect();
    let names = &reader.names;
    let services: Vec<String> =
        names.programs.iter().chain(names.stubs.iter()).chain(names.servers.iter()).cloned().collect();
    let system = reader.names.system;
    let catalogue = system.catalogue();
    let check_oracle = |slug: &str| check_oracle(system, slug);
    if let Some(always) = table.optional::<Vec<Spanned<String>>>("always", &mut reader.report) {
        expect.always = always.into_iter().map(|entry| oracle_entry(reader, entry)).collect();
        if !expect.always.is_empty() && expect.always.iter().all(|entry| entry.starts_with('-')) {
            expect.always.insert(0, "default".into());
        }
        // An unknown name has its own error.
        let is_known = |entry: &String| entry == "default" || check_oracle(entry.trim_start_matches('-')).is_ok();
        if expect.oracles_among(catalogue.oracles).is_empty() && expect.always.iter().all(is_known) {
            let help = "leave `always` out for all oracles, name those that you want, or remove some with \"-name\"";
            let problem = Problem::with_help("`always` leaves no oracle, so nothing would judge the run", help);
            reader.report.error(table.value_span("always"), problem);
        }
    }
    for never in table.optional::<Vec<Spanned<Condition>>>("never", &mut reader.report).unwrap_or_default() {
        reader.names.check_condition(&never.value, never.span, &mut reader.report);
        reader.record_location(format!("expect.never.{}", expect.never.len()), never.span);
        expect.never.push(never.value);
    }
    expect.sometimes = slugs(reader, &mut table, "sometimes", "mark", &|slug| check_mark(system, slug));
    expect.allow = slugs(reader, &mut table, "allow", "anomaly", &|slug| {
        // A signature such as `lost-write/acked-one` begins with the oracle that raises it.
        let stem = slug.split('/').next().unwrap_or(slug);
        if stem == Flow::SLUG {
            return check_has_flows().and_then(|()| check_allowance(slug, &flows));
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
        Err(Section::Oracles.explain(system, stem, unknown("anomaly", slug, known)))
    });
    for eventually in table.tables("eventually", &mut reader.report) {
        reader.record_location(format!("expect.eventually.{}", expect.eventually.len()), eventually.span);
        expect.eventually.extend(self::eventually(reader, eventually, phases));
    }
    let check_expected = |slug: &str| match slug {
        Flow::SLUG => check_has_flows(),
        _ if names_checks(slug) => check_signature(slug, &checks),
        _ => check_oracle(slug),
    };
    expect.violation = slugs(reader, &mut table, "violation", "oracle", &check_expected);
    for slug in &expect.violation {
        let problem = if expect.allow.contains(slug) {
            format!("`{slug}` is both expected as a violation and allowed")
        } else if check_oracle(slug).is_ok() && !expect.oracles_among(catalogue.oracles).contains(&slug.as_str()) {
            format!("`{slug}` is expected as a violation, but `always` leaves it out")
        } else {
            continue;
        };
        reader.report.error(table.value_span("violation"), Problem::new(problem));
    }
    table.finish(&mut reader.report);
    (expect, flows)
}

/// An entry of `always`: `default`, a slug, or `-slug`.
fn oracle_entry(reader: &mut Reader, entry: Spanned<String>) -> String {
    let slug = entry.value.strip_prefix('-').unwrap_or(&entry.value);
    let system = reader.names.system;
    let result = match (slug, system.catalogue().oracles.iter().find(|oracle| oracle.slug == slug)) {
        ("default", _) if slug == entry.value => Ok(()),
        // Excluding an unimplemented oracle is allowed, and has no effect.
        (_, Some(_)) if slug != entry.value => Ok(()),
        _ => check_oracle(system, slug),
    };
    reader.report.check(entry.span, result);
    entry.value
}

fn check_oracle(system: System, slug: &str) -> Result<(), Problem> {
    let oracles = system.catalogue().oracles;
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
                    Section::Oracles.explain(system, slug, unknown("oracle", slug, oracles.iter().map(|it| it.slug)))
                })),
            }
        }
    }
}

fn slugs(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: &'static str,
    kind: &str,
    check: &dyn Fn(&str) -> Result<(), Problem>,
) -> Vec<String> {
    let mut slugs: Vec<String> = Vec::new();
    for slug in table.optional::<Vec<Spanned<String>>>(key, &mut reader.report).unwrap_or_default() {
        reader.report.check(slug.span, check(&slug.value));
        if slugs.contains(&slug.value) {
            reader.report.error(slug.span, Problem::new(format!("duplicate {kind} `{}`", slug.value)));
        }
        slugs.push(slug.value);
    }
    slugs
}

fn eventually(reader: &mut Reader, mut table: Table<'_>, phases: &Phases) -> Option<Eventually> {
    let that = table.required::<Spanned<Condition>>("that", &mut reader.report);
    if let Some(that) = &that {
        reader.names.check_condition(&that.value, that.span, &mut reader.report);
    }
    let within = table.required::<Spanned<Duration>>("within", &mut reader.report);
    if let Some(within) = within.as_ref().filter(|within| within.value > phases.settle) {
        let message = format!("settle lasts only {}, so this cannot be judged within {}", phases.settle, within.value);
        reader.report.error(within.span, Problem::new(message));
    }
    table.finish(&mut reader.report);
    Some(Eventually { that: that?.value, within: within?.value })
}

pub(crate) fn control(reader: &mut Reader, root: &mut Table<'_>) -> BTreeMap<String, String> {
    let Some(mut table) = root.table("control", &mut reader.report) else { return BTreeMap::new() };
    let set = set(reader, &mut table);
    table.finish(&mut reader.report);
    set
}

/// Paths and values, as TOML.
fn set(reader: &mut Reader, table: &mut Table<'_>) -> BTreeMap<String, String> {
    let Some(set) = table.table("set", &mut reader.report) else { return BTreeMap::new() };
    flatten(set.all()).into_iter().map(|(path, _, item)| (path, crate::document::to_toml(item))).collect()
}

pub(crate) fn variants(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Vec<Variant> {
    let mut variants: Vec<Variant> = Vec::new();
    let mut has_default = false;
    for mut table in root.tables("variant", &mut reader.report) {
        if is_plan {
            reader.report.error(table.span, Problem::new("a plan cannot have variants"));
        }
        let given = table.required::<Spanned<String>>("name", &mut reader.report);
        if let Some(default) = table.optional::<Spanned<bool>>("default", &mut reader.report) {
            if default.span.source != 0 {
                let help = "choose a variant with --variant NAME, or all with --all-variants";
                reader.report.error(default.span, Problem::with_help("`default` can be set only in the file", help));
            } else if default.value && std::mem::replace(&mut has_default, true) {
                reader.report.error(default.span, Problem::new("only one variant can be the default"));
            }
        }
        let set = set(reader, &mut table);
        table.finish(&mut reader.report);
        let Some(given) = given else { continue };
        reader.report.check(given.span, check_name(&given.value));
        if given.value.bytes().all(|byte| byte.is_ascii_digit()) {
            // Runs are stored in runs/SCENARIO/SEED and runs/SCENARIO/VARIANT/SEED, which must not collide.
            let message = format!("variant `{}` looks like a seed: add a letter to its name", given.value);
            reader.report.error(given.span, Problem::new(message));
        }
        if variants.iter().any(|variant| variant.name == given.value) {
            reader.report.error(given.span, Problem::new(format!("duplicate variant `{}`", given.value)));
        }
        variants.push(Variant { name: given.value, set });
    }
    variants
}
