//! Decides whether something that runs or configures a broker, and was not read, prevents an assessment.

use std::collections::BTreeSet;
use std::path::Path;

use crate::paths::normalized;
use crate::reader::{Broker, Reader, Relation, Unread};
use crate::{Input, Message};

/// The number of further files that the error lists.
const MAX_LISTED: usize = 3;

/// Skips the unread files that do not concern the assessed cluster, and warns of those that may.
///
/// # Errors
/// For any other unread file, since a result would not be about the cluster that it runs.
pub(super) fn check(inputs: &[&Input], reader: &mut Reader<'_>) -> Result<(), Message> {
    let chosen = reader.options.cluster.as_deref();
    let chosen_kind = chosen.and_then(Broker::named);
    let is_chosen_by_name = chosen.is_some_and(|name| super::brokers::owner_of(name, reader).is_some());
    let mut errors = Vec::new();
    for unread in std::mem::take(&mut reader.unread) {
        let is_of_other_kind = chosen_kind.is_some() && unread.broker != chosen_kind;
        let is_related = is_related(&unread, inputs, reader);
        if is_of_other_kind {
            reader.leftovers.other_brokers.push(Message { help: None, ..unread.message });
        } else if is_related && unread.relation == Relation::Chart {
            let text = "this belongs to the Helm chart whose values were read";
            reader.leftovers.harmless.push(Message::new(unread.message.location, text));
        } else if is_related || (is_chosen_by_name && chosen_kind.is_none()) {
            let text = format!("{}, and may change the result", unread.message.text);
            let warning = Message { text, ..unread.message };
            reader.warnings.push(if is_related { warning.ignoring(Message::UNREAD_SETTINGS) } else { warning });
        } else {
            errors.push(unread);
        }
    }
    // The file that runs an image has a better way round than its Dockerfile.
    errors.sort_by_key(|unread| unread.relation == Relation::Image);
    let Some(first) = errors.first() else { return Ok(()) };
    let mut message = first.message.clone();
    let files: BTreeSet<&str> = errors.iter().map(|it| &*it.message.location.file).collect();
    let others: Vec<&str> = files.into_iter().filter(|file| **file != *message.location.file).collect();
    if !others.is_empty() {
        let rest = others.len().saturating_sub(MAX_LISTED);
        let rest = if rest > 0 { format!(" and {rest} more") } else { String::new() };
        message.text += &format!(" (also not read: {}{rest})", others[..others.len().min(MAX_LISTED)].join(", "));
    }
    let is_read = |broker: &&Broker| !broker.parts(reader).is_empty();
    let is_whole = |broker: &&Broker| errors.iter().all(|unread| unread.broker != Some(**broker));
    let alternative = match (Broker::ALL.iter().filter(is_read).find(is_whole), Broker::ALL.iter().find(is_read)) {
        (Some(broker), _) => {
            let value = reader.cluster_value(&broker.name().to_lowercase());
            format!("; to assess {} alone, add --cluster {value}", broker.name())
        }
        (None, Some(_)) => "; to assess the other files without this one, name only those".to_owned(),
        (None, None) => String::new(),
    };
    message.help = message.help.map(|help| help + &alternative);
    Err(message)
}

/// Whether a file evidently belongs to brokers that were read.
fn is_related(unread: &Unread, inputs: &[&Input], reader: &Reader<'_>) -> bool {
    let Some(broker) = unread.broker else { return false };
    let path = Path::new(&*unread.message.location.file);
    let is_read = |file: &str| reader.file_brokers.get(file).is_some_and(|brokers| brokers.contains(&broker));
    let values = reader.summaries.iter().filter(|file| file.format.contains("values") && is_read(&file.path));
    let mut values = values.map(|file| normalized(Path::new(&file.path)));
    match unread.relation {
        Relation::None => false,
        Relation::Chart => values.any(|file| file.parent().is_some_and(|folder| normalized(path).starts_with(folder))),
        Relation::Release => {
            let text = inputs.iter().find(|input| input.path == path).map_or("", |input| &input.text);
            values.any(|file| file.file_name().is_some_and(|name| text.contains(&*name.to_string_lossy())))
        }
        Relation::Image => broker.parts(reader).iter().any(|part| part.first_broker().is_some()),
    }
}
