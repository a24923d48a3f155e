//! Adds services, and changes their commands, in a scenario's text.

use plan::write::{string_array, text};

use crate::document::Document;
use crate::layout::bare;

/// The variables from which a JVM takes further options. A JVM refuses two collectors, and these may name one.
const OPTION_VARIABLES: [&str; 3] = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"];

/// Replaces the command of each service for which `add_options` returns one. A service keeps its command if it has an image, whose
/// entry point and variables the scenario does not show, or a variable with options.
///
/// # Errors
/// If the text is no TOML.
pub fn add_runtime_options(
    scenario: &str,
    add_options: fn(&[String]) -> Option<Vec<String>>,
) -> Result<String, String> {
    let mut document = Document::parse(scenario)?;
    for service in document.programs().into_iter().filter(|it| !it.contains_key("image")) {
        let env = service.get("env").and_then(|it| it.as_table_like());
        let has_options = env.is_some_and(|env| OPTION_VARIABLES.iter().any(|name| env.contains_key(name)));
        let words = service.get("command").and_then(|it| it.as_array()).into_iter().flatten();
        let words = Vec::from_iter(words.filter_map(|it| it.as_str().map(str::to_owned)));
        if let Some((command, item)) = add_options(&words).filter(|_| !has_options).zip(service.get_mut("command")) {
            let command = toml_edit::Value::from_iter(command);
            *item = command.decorated(" ", "    # the runtime's options only save CPU time").into();
        }
    }
    Ok(document.text())
}

/// Adds a copy of the scenario's only `[[service]]` for each further command, named `NAME_2` and so on. No service keeps a `port`, since
/// learning sees which one listens.
///
/// # Errors
/// If the text is no TOML.
pub fn add_services(scenario: &str, commands: &[Vec<String>]) -> Result<String, String> {
    let mut document = Document::parse(scenario)?;
    let first = document.programs().into_iter().next().expect("the scenario has a service");
    first.remove("port");
    let name = first.get("name").and_then(|it| it.as_str()).unwrap_or_default().to_owned();
    let shared =
        ["dir", "env"].into_iter().filter_map(|key| Some(format!("{key} = {}\n", bare(first.get(key)?.as_value()?))));
    let shared: String = shared.collect();
    for (command, number) in commands.iter().zip(2..) {
        let keys =
            format!("name = {}\ncommand = {}\n{shared}", text(&format!("{name}_{number}")), string_array(command));
        document.add_table("service", "A further service of yours.", &keys);
    }
    Ok(document.text())
}

#[cfg(test)]
mod tests {
    #[test]
    fn java_gets_its_options_unless_an_image_or_a_variable_may_have_others() {
        let services = ["", "image = 'a'", "env.JAVA_TOOL_OPTIONS = '-XX:+UseZGC'"];
        let text = services.map(|keys| format!("[[service]]\ncommand = ['java', 'A']\n{keys}\n")).concat();
        let new = super::add_runtime_options(&text, scenario::ProgramTemplate::with_runtime_options).unwrap();
        let command = r#"["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "A"]    # the runtime's options only save CPU time"#;
        assert_eq!(new, text.replacen("['java', 'A']", command, 1));
    }
}
