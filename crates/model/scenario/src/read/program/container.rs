//! Reads `image`, and the keys that replace the image's settings.

use plan::container::{Container, ImageName, digest_hex, signal_number};
use plan::tables::container::keys;
use plan::tables::program::process;
use plan::{Problem, Program};

use super::{check_text, words};
use crate::read::reader::Reader;
use crate::syntax::document::Node;
use crate::table::Table;

/// Reads the keys after the program's folders.
pub(super) fn read(reader: &mut Reader, table: &mut Table<'_>, program: &mut Program) {
    if !table.has(keys::IMAGE) {
        return reject_keys(reader, table);
    }
    let entrypoint = table.take(keys::ENTRYPOINT).and_then(|item| match &item.node {
        Node::Array(items) if items.is_empty() => Some(Vec::new()),
        _ => words(reader, item, "entrypoint", true),
    });
    let container = Container { entrypoint, ..reader.section(table) };
    let image = table.given(keys::IMAGE, &container.image).map(|image| image.value);
    let mut check = |key: &'static str, value: &Option<String>, is_valid: fn(&str) -> bool, help: &str| {
        let Some(value) = value else { return };
        let problem = Problem::with_help(format!("`{key}` is not valid"), format!("write {help}"));
        let result = if !value.is_empty() && is_valid(value) { check_text(value) } else { Err(problem) };
        reader.report.check(table.value_span(key), result);
    };
    check(keys::IMAGE.name(), &image, is_image, "a tag such as \"postgres:17\", or a path such as \"./shop.tar\"");
    check(
        keys::DIGEST.name(),
        &container.digest,
        |it| digest_hex(it).is_some(),
        "sha256: and 64 digits, as `odradek images` prints them",
    );
    check(
        keys::RUN_AS.name(),
        &container.run_as,
        |it| it.split(':').count() <= 2,
        "USER or USER:GROUP, such as \"1000:1000\"",
    );
    check(
        keys::WORKDIR.name(),
        &container.workdir,
        |it| it.starts_with('/'),
        "an absolute path in the container, such as \"/app\"",
    );
    check(
        keys::STOP_SIGNAL.name(),
        &container.stop_signal,
        |it| signal_number(it).is_some(),
        "a signal such as \"SIGINT\"",
    );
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
