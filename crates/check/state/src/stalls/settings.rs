//! Looks up the value that a setting has for the subject of a stall or an error.

use plan::{Config, Kind, Plan, Scope, Value};
use trace::{Name, NodeName};

use super::{ClientError, Key, Operation};
use crate::describe::kafka::explain_error;
use crate::story::{WaitSetting, wait_settings};

/// The setting with the value that it has for an activity.
pub(super) fn look_up(plan: &Plan, key: &Key, (scope, name): (Scope, &str)) -> WaitSetting {
    assert!(wait_settings(plan.system()).contains(&name), "{name} is missing from the settings that a wait can name");
    let configs = match scope {
        Scope::Topic => Vec::from_iter(topic_config(plan, key.target)),
        Scope::Producer | Scope::Consumer => client_configs(plan, key.subject.as_str(), scope).cloned().collect(),
        _ => vec![plan.machines().broker_config(1)],
    };
    let mut values = configs.iter().map(|config| value_in(plan, config, name));
    let first = values.next().flatten();
    // The services of one group can have different values.
    let value = if values.all(|other| other == first) { first } else { None };
    WaitSetting { name: name.to_owned(), value }
}

fn value_in(plan: &Plan, config: &Config, name: &str) -> Option<String> {
    let setting = plan::find_setting(plan.system(), config.scope(), name)?;
    match (setting.kind, config.value(name)) {
        (_, Value::Unset) => None,
        (Kind::Milliseconds, _) => Some(config.duration(name).to_string()),
        (_, value) => Some(value.to_string()),
    }
}

/// Writes an error's name with the settings behind it.
pub(super) fn explain(plan: &Plan, error: &ClientError) -> String {
    let (producer, topic) = match error.operation {
        Operation::FailedWrite | Operation::RefusedWrite => {
            let writers = plan.producers.iter().filter(|it| it.topic == error.subject.as_str()).collect::<Vec<_>>();
            let service = if let [only] = writers[..] { only.name.as_str() } else { "" };
            (service, topic_config(plan, error.subject))
        }
        Operation::Commit | Operation::Fetch | Operation::Fatal => (NodeName::of(error.subject).group(), None),
    };
    explain_error(error.error.as_str(), plan, client_configs(plan, producer, Scope::Producer).next(), topic.as_ref())
}

/// `None` if a fault changes the topic.
fn topic_config(plan: &Plan, name: Name) -> Option<Config> {
    let topic = plan.topics().iter().find(|it| it.name == name.as_str())?;
    (plan.versions(topic).count() == 1).then(|| topic.effective_config(plan.machines()))
}

/// The settings of a built-in service, or of each one in a group.
fn client_configs<'a>(plan: &'a Plan, name: &'a str, scope: Scope) -> impl Iterator<Item = &'a Config> {
    let producers = plan.producers.iter().filter(move |it| it.name == name).map(|it| (&it.name, &it.config));
    let consumers = plan.consumers.iter().filter(move |it| it.name == name || it.group.as_deref() == Some(name));
    let of_consumers = consumers.flat_map(|it| {
        it.output.iter().map(|output| &output.config).chain([&it.config]).map(|config| (&it.name, config))
    });
    let configs =
        producers.chain(of_consumers).filter(|(service, _)| plan.program(service).is_none()).map(|(_, config)| config);
    configs.filter(move |config| config.scope() == scope)
}
