//! Recognises the commands that change topics, queues or policies, so that none is ignored in silence.

use std::collections::BTreeSet;

use crate::reader::Broker;
use crate::{Input, Location, Message};

/// Each tool, with its broker and the words that make it change something that is simulated.
const TOOLS: [(&str, Broker, &str); 5] = [
    ("kafka-topics", Broker::Kafka, "--create --alter"),
    ("kafka-configs", Broker::Kafka, "--alter"),
    (
        "rabbitmqctl",
        Broker::RabbitMq,
        "set_policy set_operator_policy clear_policy clear_operator_policy import_definitions update_vhost_metadata \
         --default-queue-type",
    ),
    ("rabbitmqadmin", Broker::RabbitMq, "declare import"),
    ("curl", Broker::RabbitMq, "/api/policies/ /api/definitions"),
];
/// The objects of `rabbitmqadmin` that are not simulated.
const ACCOUNTS: [&str; 5] = ["user", "users", "permission", "permissions", "vhost"];

/// Follows the words of one command.
#[derive(Default)]
struct Scanner {
    tool: Option<(Broker, &'static str)>,
}

impl Scanner {
    /// The index of the first word that asks for a change, with the tool's broker.
    fn find(&mut self, words: &[&str]) -> Option<(usize, Broker)> {
        words.iter().enumerate().find_map(|(index, word)| {
            let program = word.rsplit('/').next()?.trim_end_matches(".sh");
            let named = TOOLS.iter().find(|(name, ..)| *name == program);
            self.tool = named.map(|(_, broker, actions)| (*broker, *actions)).or(self.tool);
            let (broker, actions) = self.tool?;
            let is_action = |it: &str| word.split('=').next() == Some(it) || it.starts_with('/') && word.contains(it);
            let is_account = *word == "declare" && words.get(index + 1).is_some_and(|next| ACCOUNTS.contains(next));
            (actions.split(' ').any(is_action) && !is_account).then_some((index, broker))
        })
    }
}

/// The index of the word with which a command changes something in this kind of broker.
pub(super) fn action(broker: Broker, words: &[&str]) -> Option<usize> {
    Scanner::default().find(words).filter(|(_, own)| *own == broker).map(|(index, _)| index)
}

/// Whether a word makes one of the tools change something.
pub(super) fn is_action(word: &str) -> bool {
    TOOLS.iter().any(|(.., actions)| actions.split(' ').any(|action| action == word))
}

/// The lines of a YAML file that ask for a change, other than those in `followed`.
pub(super) fn not_followed(input: &Input, followed: &BTreeSet<Location>) -> Vec<(Broker, Location)> {
    let (mut scanner, mut is_continued, mut found) = (Scanner::default(), false, Vec::new());
    for (number, line) in (1..).zip(input.text.lines().map(str::trim)) {
        // `kubectl apply` repeats the object in an annotation.
        if line.starts_with('#') || line.starts_with("{\"apiVersion\"") && number > 1 {
            continue;
        }
        if !is_continued && !line.starts_with(['-', '"']) && !line.starts_with("args:") {
            scanner = Scanner::default();
        }
        is_continued = line.ends_with('\\');
        let is_separator = |it: char| it.is_whitespace() || "\"'`,;&|()[]\\".contains(it);
        let words: Vec<&str> = line.split(is_separator).filter(|word| !word.is_empty()).collect();
        found.extend(scanner.find(&words).map(|(_, broker)| (broker, input.at(number))));
    }
    found.retain(|(_, location)| !followed.contains(location));
    found
}

/// The warning about a command whose change is not simulated.
pub(super) fn not_applied(broker: Broker, location: Location) -> Message {
    let help = match broker {
        Broker::Kafka => "add a file with the output of kafka-topics --describe",
        _ => "add a file with the output of rabbitmqctl export_definitions",
    };
    Message::new(location, "the change that this command makes is not applied").help(help)
}
