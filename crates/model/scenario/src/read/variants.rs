//! Reads `[[variant]]` and `[control]`.

use std::collections::BTreeMap;

use plan::Problem;
use plan::tables::variant::{changes, keys};

use super::reader::Reader;
use crate::names::rules::check_name;
use crate::syntax::overrides::flatten;
use crate::table::Table;

/// A named set of changes to a scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct Variant {
    /// The name for `--variant`.
    pub name: String,
    /// The changes: path to value, as TOML.
    pub set: BTreeMap<String, String>,
}

pub(crate) fn control(reader: &mut Reader, root: &mut Table<'_>) -> BTreeMap<String, String> {
    let Some(mut table) = root.table("control", &mut reader.report) else { return BTreeMap::new() };
    let set = set(reader, &mut table);
    table.finish(&mut reader.report);
    set
}

/// Paths and values, as TOML.
fn set(reader: &mut Reader, table: &mut Table<'_>) -> BTreeMap<String, String> {
    let Some(set) = table.table(changes::SET, &mut reader.report) else { return BTreeMap::new() };
    flatten(set.all()).into_iter().map(|(path, _, item)| (path, crate::syntax::document::to_toml(item))).collect()
}

pub(crate) fn variants(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Vec<Variant> {
    let mut variants: Vec<Variant> = Vec::new();
    let mut has_default = false;
    for mut table in root.tables("variant", &mut reader.report) {
        if is_plan {
            reader.report.error(table.span, Problem::new("a plan cannot have variants"));
        }
        let given = table.required_spanned(keys::NAME, &mut reader.report);
        if let Some(default) = table.spanned(keys::DEFAULT, &mut reader.report) {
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
