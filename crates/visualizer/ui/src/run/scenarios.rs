//! Gets the scenarios and their variants from the `odradek` program, in the background.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread;

use serde::Deserialize;

/// A variant of a scenario, as `odradek plan --json` lists it.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
pub(crate) struct Variant {
    pub name: String,
    /// The settings that the variant changes.
    pub changes: String,
    /// Whether the variant runs alone if none is named.
    #[serde(rename = "is_chosen")]
    pub is_default: bool,
}

impl Variant {
    /// The variant that one click runs: the default one, or else the first.
    pub fn preferred(all: &[Variant]) -> Option<&Variant> {
        all.iter().find(|variant| variant.is_default).or(all.first())
    }
}

/// The output of `odradek scenarios`, loaded in the background: each scenario's name or file, and its intent.
#[derive(Clone, Default)]
pub struct Scenarios(Arc<Shared>);

#[derive(Default)]
struct Shared {
    program: PathBuf,
    listing: OnceLock<io::Result<Vec<(String, String)>>>,
    /// The variants by scenario. `None` while the program runs.
    variants: Mutex<BTreeMap<String, Option<Arc<[Variant]>>>>,
}

impl Scenarios {
    /// Starts `odradek scenarios` in the background.
    pub fn fetch(program: PathBuf) -> Scenarios {
        let shared = Arc::new(Shared { program, ..Shared::default() });
        let scenarios = Scenarios(Arc::clone(&shared));
        thread::spawn(move || {
            let text = output_of(&shared.program, &["scenarios", "--all", "--json"]);
            shared.listing.get_or_init(|| text.map(|text| text.lines().filter_map(read_scenario).collect()));
        });
        scenarios
    }

    /// The list, or `None` until the program has finished.
    pub fn all(&self) -> Option<&[(String, String)]> {
        self.0.listing.get().map(|listing| listing.as_deref().unwrap_or_default())
    }

    /// The program that lists the scenarios.
    pub(crate) fn program(&self) -> &Path {
        &self.0.program
    }

    /// The error with which the program failed to start.
    pub(crate) fn start_error(&self) -> Option<&io::Error> {
        self.0.listing.get()?.as_ref().err()
    }

    /// The variants of a scenario, or `None` until they are known. The first call starts `odradek plan`.
    pub(crate) fn variants(&self, scenario: &str) -> Option<Arc<[Variant]>> {
        let mut known = self.0.variants.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(variants) = known.get(scenario) {
            return variants.clone();
        }
        known.insert(scenario.to_owned(), None);
        let (shared, scenario) = (Arc::clone(&self.0), scenario.to_owned());
        thread::spawn(move || {
            // An invalid scenario counts as one without variants. Its run reports the error.
            let text = output_of(&shared.program, &["plan", "--json", "--", &scenario]).unwrap_or_default();
            let variants = Some(read_variants(&text).into());
            shared.variants.lock().unwrap_or_else(PoisonError::into_inner).insert(scenario, variants);
        });
        None
    }
}

fn output_of(program: &Path, arguments: &[&str]) -> io::Result<String> {
    let output = Command::new(program).args(arguments).stdin(Stdio::null()).stderr(Stdio::null()).output()?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Reads the name and the intent from a line of `odradek scenarios --json`.
fn read_scenario(line: &str) -> Option<(String, String)> {
    #[derive(Deserialize)]
    struct Listed {
        name: String,
        intent: String,
    }

    let Listed { name, intent } = serde_json::from_str(line).ok()?;
    Some((name, state::one_line(&intent).into_owned()))
}

/// Reads the output of `odradek plan --json`.
fn read_variants(json: &str) -> Vec<Variant> {
    #[derive(Deserialize)]
    struct Plan {
        variants: Vec<Variant>,
    }

    serde_json::from_str(json).map(|plan: Plan| plan.variants).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_spaces_in_its_name_is_listed_whole() {
        let line = r#"{"type":"scenario","name":"scenarios/a.toml b.toml","intent":"Mine."}"#;
        assert_eq!(read_scenario(line), Some(("scenarios/a.toml b.toml".to_owned(), "Mine.".to_owned())));
        assert_eq!(read_scenario(""), None);
    }

    #[test]
    fn the_preferred_variant_is_the_default_or_else_the_first() {
        let preferred = |is_second_chosen: bool| {
            let variant = |name, is_chosen| serde_json::json!({ "name": name, "changes": "", "is_chosen": is_chosen });
            let plan = serde_json::json!({ "variants": [variant("a", false), variant("b", is_second_chosen)] });
            Variant::preferred(&read_variants(&plan.to_string())).map(|variant| variant.name.clone())
        };
        assert_eq!([preferred(true), preferred(false)], [Some("b".into()), Some("a".into())]);
        assert_eq!(Variant::preferred(&read_variants("")), None);
    }
}
