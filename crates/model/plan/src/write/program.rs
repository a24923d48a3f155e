//! Writes the keys of a program, and those that a server shares with it.

use crate::keys::Writer;
use crate::tables::container;
use crate::tables::program::{keys, process};
use crate::{Alias, Program};

/// Writes the keys that follow the description of a program's service.
pub(crate) fn write(out: &mut Writer, program: &Program) {
    write_start(out, program);
    out.key(keys::JOB, &program.is_job);
    out.key(process::ENV, &program.env);
    write_folders(out, program);
    out.key(keys::SHARED_VOLUMES, &program.shared_volumes);
    out.key(process::FACTS, &program.facts);
    out.key(keys::FILES, &program.files);
    out.key(process::RESTART, &program.restart);
    out.fields(program);
    out.optional(process::PORT, program.port.as_ref());
    out.key(process::ALIASES, &alias_texts(&program.aliases));
    out.dotted(process::HASHES, &program.hashes);
}

/// Writes the keys that decide how and when a program or a server starts.
pub(super) fn write_start(out: &mut Writer, program: &Program) {
    if let Some(container) = &program.container {
        out.key(container::keys::IMAGE, &container.image);
        out.fields(container);
        out.optional(container::keys::ENTRYPOINT, container.entrypoint.as_ref());
    }
    out.key(process::COMMAND, &program.command);
    out.key(process::HEALTH, &program.health);
    out.key(process::DEPENDS_ON, &program.depends_on);
}

/// Writes the keys that decide which files a program or a server sees and changes.
pub(super) fn write_folders(out: &mut Writer, program: &Program) {
    out.key(process::DIR, &program.dir);
    out.key(process::SHARED_FOLDERS, &program.shared_folders);
    let volumes = program.volumes.iter().map(|(target, source)| match source {
        Some(source) => format!("{source}:{target}"),
        None => target.clone(),
    });
    out.key(process::VOLUMES, &volumes.collect());
}

pub(super) fn alias_texts(aliases: &[Alias]) -> Vec<String> {
    aliases.iter().map(Alias::to_string).collect()
}
