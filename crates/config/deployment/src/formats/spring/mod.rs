//! Reads the clients of a Spring Boot application from application.yml and application.properties.

mod bindings;
mod clients;
mod kafka_binder;
mod kafka_topics;
mod profiles;
mod rabbit;
mod rabbit_binder;
mod settings;
mod unbound;
mod version;

use super::application::environment::Environment;
use super::application::{Application, Framework, add_clients};
use crate::Message;
use crate::reader::Reader;

/// Whether a text has a top-level key of Spring.
pub(super) fn has_key(text: &str) -> bool {
    text.lines().map(str::to_ascii_lowercase).any(|line| {
        // Spring's serializers have settings that belong in any client's properties.
        let is_serializer = line.starts_with("spring.json.") || line.starts_with("spring.deserializer.");
        ["spring:", "spring.", "\"spring\":"].iter().any(|start| line.starts_with(start)) && !is_serializer
    })
}

pub(super) fn read(application: &Application<'_>, reader: &mut Reader<'_>) -> Result<(), Message> {
    let mut documents = application.load("", reader)?;
    let mentions = |word: &str| application.inputs.iter().any(|input| input.text.contains(word));
    let selection = match profiles::select(&documents, application.named_profile(), reader.options) {
        Err(error) if !mentions("kafka") && !mentions("stream") => {
            if mentions("rabbit") {
                reader.warnings.push(Message { text: format!("{}, so no profile is active", error.text), ..error });
            }
            profiles::Selection::default()
        }
        selection => selection?,
    };
    let mut known = application.profiles_of_inputs();
    for profile in &selection.active {
        let own = application.load(profile, reader)?;
        known.extend(own.first().map(|_| profile.clone()));
        documents.extend(own);
    }
    known.extend(documents.iter().flat_map(profiles::mentioned));
    let mut active = Vec::new();
    for document in &documents {
        if profiles::is_active(document, &selection.active, reader)? {
            active.push(document);
        }
    }
    let environment = Environment::new(Framework::Spring, active, reader.options);
    let name = environment.value("spring.application.name").ok().flatten();
    let name = name.map_or_else(|| application.fallback_name(), |name| name.value);
    let bindings = bindings::find(&environment, &name, reader)?;
    let mut own_prefix = None;
    let has_clients = add_clients(
        reader,
        |part, reader| {
            own_prefix = unbound::report(&environment, reader);
            match kafka_binder::read(&environment, &bindings, &name, part, reader)? {
                true => Ok(()),
                false => clients::read(&environment, &name, part, reader),
            }
        },
        |part, reader| {
            rabbit_binder::read(&bindings, part, reader)?;
            rabbit::read(&environment, &name, part, reader)
        },
    );
    unbound::report_unread(&environment, reader);
    let location = selection.location.unwrap_or_else(|| application.start());
    application.report_profiles(&selection.active, &known, location, reader);
    match own_prefix {
        _ if has_clients => {}
        Some(message) if !application.inputs[0].is_from_folder => return Err(message),
        _ => {
            let text = "this application configures no client of Kafka or RabbitMQ";
            reader.skipped.push(Message::new(application.start(), text));
        }
    }
    Ok(())
}
