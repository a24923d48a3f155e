//! Builds the editor's forms from a scenario's text, and from the declarations of its keys, faults and settings.

use plan::{Direction, Duration, Fallback, Keep, Kind, Plan, Scope, Setting, System, TableForm, Takes, fault_form};
use toml_edit::{DocumentMut, InlineTable, Value};

use crate::run::draft::document::{CONFIG, Edit, KeyPath, Part, Section, sections};
use crate::run::leader_of;
use crate::run::timing::length_key;

/// The table of faults.
pub(crate) const FAULT: &str = "fault";
/// The tables that the editor does not add, because they need files or programs.
const TABLES_OF_PROGRAMS: [&str; 7] = ["caller", "original", "secret", "server", "service", "stub", "user"];
/// Likewise those that only matter to other commands, or have a menu of their own.
const OTHER_TABLES: [&str; 6] = ["chaos", "control", FAULT, "note", "reseed", "variant"];
/// The table `fault` declares further keys, which only some kinds take.
const KEYS_OF_ANY_FAULT: [&str; 5] = ["at", "when", "after", "id", "optional"];
/// The most partitions whose leader is offered as the target of a fault.
const MAX_LEADERS: usize = 12;

/// One value of a form.
pub(crate) struct Field {
    pub path: KeyPath,
    /// The key, or the name of the setting.
    pub name: String,
    pub value: Value,
    pub help: String,
    /// The usual values of a text.
    pub choices: Vec<String>,
    pub is_required: bool,
}

/// A table of the scenario.
pub(crate) struct Form {
    /// For example `topic`. Empty for the top level.
    pub table: String,
    pub path: KeyPath,
    /// For example `topic orders` or `crash broker-1`.
    pub title: String,
    pub fields: Vec<Field>,
}

/// A key, a setting or a table that can be added.
pub(crate) struct Addition {
    pub name: &'static str,
    pub help: &'static str,
    pub edit: Edit,
}

/// The forms of a document: the faults, and then the rest. The story's notes have none.
pub(crate) fn forms(document: &DocumentMut, plan: &Plan) -> Vec<Form> {
    let mut forms = Vec::from_iter(sections(document).iter().filter(|it| it.name != "note").map(|it| form(it, plan)));
    forms.sort_by_key(|form| form.table != FAULT);
    forms
}

fn form(section: &Section, plan: &Plan) -> Form {
    let values = section.values().into_iter().filter(|(path, _)| path.keys() != "schema");
    let fields = values.map(|(path, value)| field(section, path, value, plan)).collect();
    let title = match section.name {
        "" => "name and intent".to_owned(),
        FAULT => {
            let targets = ["node", "nodes", "from", "consumer", "topic", "partition"].iter();
            let target = targets.filter_map(|key| section.item.get(key)?.as_value()).map(plain_text).next();
            format!("{} {}", section.text("kind").unwrap_or(FAULT), target.unwrap_or_default())
        }
        name => format!("{name} {}", section.text("name").unwrap_or_default()),
    };
    Form { table: section.name.to_owned(), path: section.path.clone(), title: title.trim_end().to_owned(), fields }
}

/// A text without its quotes, and any other value as TOML.
pub(crate) fn plain_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.clone().decorated("", "").to_string(), str::to_owned)
}

fn field(section: &Section, path: KeyPath, value: &Value, plan: &Plan) -> Field {
    let (system, name) = (plan.system(), KeyPath(path.0[section.path.0.len()..].to_vec()).keys());
    let mut field =
        Field { path, name, value: value.clone(), help: String::new(), choices: Vec::new(), is_required: false };
    let form = if section.name == FAULT { section.text("kind").and_then(fault_form) } else { None };
    let parameters = form.map_or(&[][..], |it| it.parameters);
    if let Some(name) = field.name.strip_prefix(CONFIG).and_then(|rest| rest.strip_prefix('.')) {
        if let Some(setting) = settings_of(system, section.name).find(|setting| setting.name == name) {
            field.help = format!("{}\nThe value is {}.", setting.meaning, setting.kind);
            if let Kind::Choice(choices) = setting.kind {
                field.choices = choices.iter().map(|choice| (*choice).to_owned()).collect();
            }
        }
        field.name = name.to_owned();
    } else if let Some(parameter) = parameters.iter().find(|parameter| parameter.name == field.name) {
        field.help = format!("{}\nThe value is {}.", parameter.meaning, parameter.takes.description());
        (field.choices, field.is_required) = (choices(parameter.takes, plan), parameter.required);
    } else if let Some(key) = system.keys_of(section.name).find(|key| key.name == field.name) {
        field.help = format!("{}\nFor example: {}", key.meaning, key.example);
        field.is_required = is_required(system, section.name, key.name) || ["name", "kind"].contains(&key.name);
        if key.name == plan::Terms::of(system).topic {
            field.choices = choices(Takes::Topic, plan);
        }
    }
    field
}

fn is_required(system: System, table: &str, key: &str) -> bool {
    plan::find_table(system, table).and_then(|table| table.own_key(key)).is_some_and(|key| key.is_required)
}

fn choices(takes: Takes, plan: &Plan) -> Vec<String> {
    let queues = || plan.queueing().queues.iter().map(|queue| queue.name.clone());
    match takes {
        Takes::Selector => {
            let partitions =
                plan.topics().iter().flat_map(|it| (0..it.partitions).map(move |index| format!("{}/{index}", it.name)));
            let leaders = partitions.chain(queues()).take(MAX_LEADERS).map(|name| leader_of(&name));
            let roles = ["primary", "controller", "brokers", "other(brokers)", "clients"].map(str::to_owned);
            let roles =
                roles.into_iter().chain(leaders).filter(|it| scenario::parse_selector(plan.system(), it).is_ok());
            plan.nodes().into_iter().chain(roles).collect()
        }
        Takes::Topic => plan.topics().iter().map(|topic| topic.name.clone()).chain(queues()).collect(),
        Takes::Consumer => plan.consumers.iter().map(|consumer| consumer.name.clone()).collect(),
        Takes::Direction => Direction::NAMES.map(|(name, _)| name.to_owned()).into(),
        Takes::Keep => Keep::NAMES.map(|(name, _)| name.to_owned()).into(),
        Takes::Api => plan.system().catalogue().apis.iter().map(|api| (*api).to_owned()).collect(),
        _ => Vec::new(),
    }
}

/// The settings that the `config` of a table can have.
fn settings_of(system: System, table: &str) -> impl Iterator<Item = &'static Setting> {
    let scope = match table {
        "cluster" => Some(Scope::Cluster),
        "topic" | FAULT => Some(Scope::Topic),
        "producer" => Some(Scope::Producer),
        "consumer" => Some(Scope::Consumer),
        "group" => Some(Scope::Group),
        _ => None,
    };
    let settings = system.catalogue().all_settings();
    settings.filter(move |setting| setting.implemented() && scope.is_some_and(|scope| scope.accepts(setting.scope)))
}

impl Form {
    fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Whether the form is an element of a list, which can be removed as a whole.
    pub fn is_element(&self) -> bool {
        matches!(self.path.0.last(), Some(Part::Index(_)))
    }

    /// The start of a fault after the warm-up, unless a condition triggers it.
    pub fn start(&self) -> Option<Duration> {
        Duration::parse(self.field("at")?.value.as_str()?).ok()
    }

    /// The key that ends a fault, and its value. That is `None` if the fault lasts until the run settles.
    pub fn length(&self) -> Option<(&'static str, Option<Duration>)> {
        let key = length_key(fault_form(self.field("kind")?.value.as_str()?)?)?;
        Some((key, self.field(key).and_then(|field| Duration::parse(field.value.as_str()?).ok())))
    }

    /// The keys that the form lacks, each with its example, and then the settings with their defaults.
    pub fn additions(&self, plan: &Plan) -> Vec<Addition> {
        let system = plan.system();
        let add = |name, help, path, value: Option<Value>| Some(Addition { name, help, edit: Edit::Set(path, value?) });
        let kind = if self.table == FAULT { self.field("kind") } else { None };
        let kind = kind.and_then(|kind| fault_form(kind.value.as_str()?));
        let parameters = kind.into_iter().flat_map(|kind| kind.parameters).filter(|it| it.name != CONFIG);
        let mut additions = Vec::from_iter(
            parameters
                .filter_map(|it| add(it.name, it.meaning, self.path.key(it.name), Some(example_of(it.takes, plan)))),
        );
        let applies = |name: &str| name != CONFIG && (kind.is_none() || KEYS_OF_ANY_FAULT.contains(&name));
        let keys = system.keys_of(&self.table).filter(|key| applies(key.name) && !self.table.is_empty());
        additions
            .extend(keys.filter_map(|it| add(it.name, it.meaning, self.path.key(it.name), it.example.parse().ok())));
        let has_config = match kind {
            Some(kind) => kind.parameters.iter().any(|it| it.name == CONFIG),
            None => system.keys_of(&self.table).any(|key| key.name == CONFIG),
        };
        if has_config {
            let mut settings = Vec::from_iter(settings_of(system, &self.table));
            settings.sort_by_key(|setting| setting.name);
            let path = |setting: &Setting| self.path.key(CONFIG).dotted(setting.name);
            additions
                .extend(settings.into_iter().filter_map(|it| add(it.name, it.meaning, path(it), Some(default_of(it)))));
        }
        additions.retain(|addition| self.field(addition.name).is_none());
        additions
    }
}

/// A first value for an optional parameter of a fault.
fn example_of(takes: Takes, plan: &Plan) -> Value {
    match takes {
        Takes::Boolean => true.into(),
        Takes::Count | Takes::OffsetShift => 1.into(),
        Takes::Duration | Takes::Until => "5s".into(),
        Takes::Ratio => "1%".into(),
        Takes::Bandwidth => "1Mbit/s".into(),
        Takes::Selector => "clients".into(),
        _ => choices(takes, plan).into_iter().next().unwrap_or_default().into(),
    }
}

fn default_of(setting: &Setting) -> Value {
    match (setting.default, setting.kind) {
        (Fallback::Boolean(value), _) => value.into(),
        (Fallback::Integer(value), _) => value.into(),
        (Fallback::Decimal(value), _) => value.into(),
        (Fallback::Text(value), _) => value.into(),
        (Fallback::Unset, Kind::Text | Kind::Choice(_)) => "".into(),
        (Fallback::Unset, _) => setting.least.max(1).into(),
    }
}

fn is_addable(table: &TableForm) -> bool {
    let is_top_level = table.header.trim_matches(['[', ']']) == table.name && !table.name.contains('.');
    is_top_level && !TABLES_OF_PROGRAMS.contains(&table.name) && !OTHER_TABLES.contains(&table.name)
}

/// The tables that can be added. A further element of a list begins as a copy of the last.
pub(crate) fn table_additions(document: &DocumentMut, system: System) -> Vec<Addition> {
    let (sections, mut additions) = (sections(document), Vec::new());
    for table in system.tables().filter(|table| is_addable(table)) {
        let own = Vec::from_iter(sections.iter().filter(|section| section.name == table.name));
        let mut examples =
            system.keys_of(table.name).filter_map(|key| Some((key.name, key.example.parse::<Value>().ok()?)));
        let edit = if table.header.starts_with("[[") {
            let copy = own.last().and_then(|last| last.item.clone().into_value().ok()?.as_inline_table().cloned());
            let is_needed = |key: &str| {
                ["name", plan::Terms::of(system).topic].contains(&key) || is_required(system, table.name, key)
            };
            let mut element =
                copy.unwrap_or_else(|| InlineTable::from_iter(examples.filter(|(key, _)| is_needed(key))));
            if let Some(name) = element.get_mut("name") {
                let mut names = (1..).map(|number| format!("{}{number}", table.name));
                *name =
                    names.find(|name| own.iter().all(|it| it.text("name") != Some(name))).unwrap_or_default().into();
            }
            Edit::Append(table.name.to_owned(), element)
        } else if own.is_empty()
            && let Some((key, value)) = examples.next()
        {
            Edit::Set(KeyPath::default().key(table.name).key(key), value)
        } else {
            continue;
        };
        additions.push(Addition { name: table.name, help: table.meaning, edit });
    }
    additions
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::draft::Draft;

    #[test]
    fn every_field_of_a_new_scenario_has_the_help_of_its_declaration() {
        for system in System::ALL {
            let mut draft = Draft::new(*system);
            draft.add_fault(Duration::from_secs(2), "kind = \"crash\"\nnode = \"broker-1\"\n");
            let forms = forms(draft.document(), draft.plan().unwrap());
            assert_eq!((forms[0].title.as_str(), forms[0].length()), ("crash broker-1", Some(("down", None))));
            let fields = forms.iter().flat_map(|form| &form.fields);
            assert_eq!(Vec::from_iter(fields.filter(|it| it.help.is_empty()).map(|it| &it.name)), [""; 0], "{system}");
        }
    }

    #[test]
    fn a_further_table_or_a_setting_of_a_topic_is_valid_as_it_is_added() {
        let new = Draft::new(System::Kafka);
        let forms = forms(new.document(), new.last_plan());
        let topic = forms.iter().find(|form| form.title == "topic orders").unwrap();
        let settings = topic.additions(new.last_plan()).into_iter().filter(|it| it.name.starts_with("unclean."));
        let tables = table_additions(new.document(), System::Kafka).into_iter();
        let additions = Vec::from_iter(tables.filter(|it| !["processor", "group"].contains(&it.name)).chain(settings));
        assert_eq!(additions.len(), 7);
        for Addition { name, edit, .. } in additions {
            let mut draft = new.clone();
            draft.edit(edit);
            assert_ne!(draft.document().to_string(), new.document().to_string());
            assert_eq!(draft.plan().err(), None, "{name}");
        }
    }
}
