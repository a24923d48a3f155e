//! Lists the settings and files in which two plans differ, by their paths in `--set`.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;
use toml::Value;

use super::{Kind, Row, Side, truncate};
use crate::text::first_and_more;

/// The keys that describe a plan, or say where it is.
const IGNORED: [&str; 6] = ["name", "intent", "note", "schedule_seed", "dir", "hashes"];
/// The first keys of the paths that decide what a run has to withstand.
const TRIAL: [&str; 7] = ["seed", "fault", "phases", "network", "disk", "buggify", "reseed"];
/// The last keys of the paths that decide the load.
const LOAD: [&str; 4] = ["rate", "bursts", "process", "fails"];
/// Stands for a key that a plan does not give.
const UNSET: &str = "(not set)";

/// The path of a setting.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Path {
    text: String,
    /// The path with `*` for the name of its topic, queue or client.
    pattern: String,
    /// That name.
    owner: Option<String>,
}

impl Path {
    fn key(&self, key: &str) -> Path {
        let join = |path: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
        Path { text: join(&self.text), pattern: join(&self.pattern), owner: self.owner.clone() }
    }

    fn element(&self, name: &str) -> Path {
        match self.owner {
            Some(_) => self.key(name),
            None => Path { pattern: self.key("*").pattern, owner: Some(name.to_owned()), ..self.key(name) },
        }
    }
}

/// The rows of the settings and files that differ. Topics or clients with the same change share one.
pub(super) fn changes(base: &Side, new: &Side) -> Vec<Row> {
    let mut groups = BTreeMap::<_, Vec<Path>>::new();
    for (path, values) in differing([&base.plan, &new.plan].map(settings)) {
        groups.entry((path.pattern.clone(), values)).or_default().push(path);
    }
    let settings = groups.into_iter().map(|((pattern, values), paths)| match paths.as_slice() {
        [only] => Row::new(Kind::Setting, only.text.clone(), values),
        _ => {
            let owners: Vec<String> = paths.into_iter().filter_map(|path| path.owner).collect();
            Row { note: Some(format!("for {}", first_and_more(&owners))), ..Row::new(Kind::Setting, pattern, values) }
        }
    });
    // Only one side may have read a file because of another change, or because of its timing.
    let files = differing([base, new].map(files)).filter(|(_, hashes)| hashes.iter().all(|hash| hash != UNSET));
    settings.chain(files.map(|(name, _)| Row::new(Kind::File, name, Default::default()))).collect()
}

/// Whether a change is one of the faults or the load, and not of the system that meets them.
pub(super) fn is_part_of_trial(row: &Row) -> bool {
    let mut keys = row.name.split('.');
    let (first, last) = (keys.next().unwrap_or_default(), keys.next_back().unwrap_or_default());
    row.kind == Kind::Setting && (TRIAL.contains(&first) || LOAD.contains(&last))
}

/// Keeps at most `limit` rows, with the faults last, and counts the others. Drawn faults are left out unless they are the only change.
pub(super) fn shorten(mut rows: Vec<Row>, limit: usize) -> Vec<Row> {
    let is_drawn = |row: &Row| row.name.starts_with("fault.chaos-");
    if !rows.iter().all(is_drawn) {
        rows.retain(|row| !is_drawn(row));
    }
    sorted::sort_by_key(&mut rows, is_part_of_trial);
    truncate(rows, limit)
}

fn differing<Key: Ord + Clone>(sides: [BTreeMap<Key, String>; 2]) -> impl Iterator<Item = (Key, [String; 2])> {
    let keys: BTreeSet<Key> = sides.iter().flat_map(BTreeMap::keys).cloned().collect();
    let values = move |key: Key| {
        let values = sides.each_ref().map(|side| side.get(&key).map_or(UNSET, String::as_str).to_owned());
        (key, values)
    };
    keys.into_iter().map(values).filter(|(_, [base, new])| base != new)
}

fn files(side: &Side) -> BTreeMap<String, String> {
    let hashes = side.plan.all_programs().flat_map(|program| &program.hashes).chain(&side.other_files);
    hashes.filter(|(name, _)| !name.ends_with('/')).map(|(name, hash)| (name.clone(), hash.clone())).collect()
}

fn settings(plan: &Plan) -> BTreeMap<Path, String> {
    let (mut settings, text) = (BTreeMap::new(), plan.document().anonymous());
    add(&mut settings, &Path::default(), &Value::Table(text.parse().expect("a plan is written as valid TOML")));
    settings
}

fn add(settings: &mut BTreeMap<Path, String>, path: &Path, value: &Value) {
    match value {
        Value::Table(table) => {
            // Deeper keys are the user's own, such as the names of variables and fields.
            let is_ignored = |key: &str| IGNORED.contains(&key) && path.text.matches('.').count() < 2;
            for (key, value) in table.iter().filter(|(key, _)| !is_ignored(key)) {
                add(settings, &path.key(key), value);
            }
        }
        // A fault is one row, since its keys mean little alone.
        Value::Array(faults) if path.text == "fault" => faults.iter().filter_map(Value::as_table).for_each(|fault| {
            let keys = fault.iter().filter(|(key, _)| !["id", "kind"].contains(&key.as_str()));
            let keys =
                fault.get("kind").map(text).into_iter().chain(keys.map(|(key, it)| format!("{key}={}", text(it))));
            settings.insert(path.key(&fault.get("id").map(text).unwrap_or_default()), Vec::from_iter(keys).join(" "));
        }),
        Value::Array(tables) if !tables.is_empty() && tables.iter().all(Value::is_table) => {
            for (index, table) in tables.iter().enumerate() {
                add(settings, &path.element(&table.get("name").map_or(index.to_string(), text)), table);
            }
        }
        _ => _ = settings.insert(path.clone(), text(value)),
    }
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
