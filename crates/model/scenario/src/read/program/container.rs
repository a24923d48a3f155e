//! Reads `image`, and the keys that replace the image's settings.

use plan::container::{Container, ImageName, digest_hex, signal_number};
use plan::keys::TypedKey;
use plan::tables::container::keys;
use plan::tables::program::process;
use plan::{Problem, Program};

use super::{check_text, words};
use crate::read::reader::Reader;
use crate::syntax::document::Node;
use crate::table::Table;
use crate::table::values::Spanned;

/// Reads the keys after the program's folders.
pub(super) fn read(reader: &mut Reader, table: &mut Table<'_>, program: &mut Program) {
    if !table.has(keys::IMAGE) {
        return reject_keys(reader, table);
    }
    let mut text = |key: &TypedKey<String>, is_valid: fn(&str) -> bool, help: &str| {
        let Spanned { value, span } = table.spanned(key, &mut reader.report)?;
        let problem = Problem::with_help(format!("`{key}` is not valid"), format!("write {help}"));
        reader
            .report
            .check(span, if !value.is_empty() && is_valid(&value) { check_text(&value) } else { Err(problem) });
        Some(value)
    };
    let mut container = Container::default();
    container.image = text(keys::IMAGE, is_image, "a tag such as \"postgres:17\", or a path such as \"./shop.tar\"")
        .unwrap_or_default();
    container.digest =
        text(keys::DIGEST, |it| digest_hex(it).is_some(), "sha256: and 64 digits, as `odradek images` prints them");
    container.run_as = text(keys::RUN_AS, |it| it.split(':').count() <= 2, "USER or USER:GROUP, such as \"1000:1000\"");
    container.workdir =
        text(keys::WORKDIR, |it| it.starts_with('/'), "an absolute path in the container, such as \"/app\"");
    container.stop_signal = text(keys::STOP_SIGNAL, |it| signal_number(it).is_some(), "a signal such as \"SIGINT\"");
    table.fields(&mut container, &mut reader.report);
    container.entrypoint = table.entry(keys::ENTRYPOINT).and_then(|entry| match &entry.item.node {
        Node::Array(items) if items.is_empty() => Some(Vec::new()),
        _ => words(reader, &entry.item, "entrypoint", true),
    });
    program.container = Some(container);
    if !program.shared_folders.is_empty() {
        let problem = Problem::with_help(
            "a container changes none of your files",
            "remove `shared_folders`; `volumes` shows it copies",
        );
        reader.report.error(table.value_span(process::SHARED_FOLDERS), problem);
    }
    if let Some(target) = program.volumes.keys().find(|target| !target.starts_with('/')) {
        let problem = Problem::with_help(
            format!("the target `{target}` is relative"),
            "write its absolute path in the container",
        );
        reader.report.error(table.value_span(process::VOLUMES), problem);
    }
}

/// Reports the keys of a container in a table without `image`.
pub(super) fn reject_keys(reader: &mut Reader, table: &mut Table<'_>) {
    for key in keys::DECLARATIONS.iter().map(|key| key.name) {
        if table.has(key) {
            table.entry(key);
            let help = match key {
                "entrypoint" => "did you mean `command`?",
                "workdir" => "did you mean `dir`?",
                _ => "remove it, or add the program's container image",
            };
            reader.report.error(table.key_span(key), Problem::with_help(format!("`{key}` requires `image`"), help));
        }
    }
}

fn is_image(text: &str) -> bool {
    match ImageName::parse(text) {
        ImageName::Path(..) => true,
        ImageName::Digest(digest) => digest_hex(digest).is_some(),
        ImageName::Tag(tag) => {
            !tag.starts_with('-') && tag.chars().all(|it| it.is_ascii_alphanumeric() || "._-/:@[]".contains(it))
        }
    }
}
