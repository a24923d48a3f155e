//! Writes the keys of a program, and those that a server shares with it.

use crate::keys::{ToToml, Writer};
use crate::tables::container;
use crate::tables::program::{Loops, Volumes, keys, process};
use crate::values::toml::{inline_table, quoted};
use crate::{Alias, Program};

/// Writes the keys that follow the description of a program's service.
pub(crate) fn write(out: &mut Writer, program: &Program) {
    write_start(out, program);
    out.keys(program, &[keys::JOB]);
    write_surroundings(out, program);
    out.keys(program, &[keys::SHARED_VOLUMES, process::FACTS, keys::FILES]);
    write_rest(out, program);
}

/// Writes the keys that decide how and when a program or a server starts.
pub(super) fn write_start(out: &mut Writer, program: &Program) {
    if let Some(container) = &program.container {
        out.fields_except(container, &[container::keys::ENTRYPOINT]);
        out.fields(container);
    }
    out.keys(program, &[process::COMMAND, process::HEALTH, process::DEPENDS_ON]);
}

/// Writes the keys that decide which variables and files a program or a server sees.
pub(super) fn write_surroundings(out: &mut Writer, program: &Program) {
    out.keys(program, &[process::ENV, process::DIR, process::SHARED_FOLDERS, process::VOLUMES]);
}

pub(super) fn write_rest(out: &mut Writer, program: &Program) {
    out.fields_except(program, &[process::HASHES]);
    out.dotted(process::HASHES, &program.hashes);
}

impl ToToml for Volumes {
    fn to_toml(&self) -> String {
        let volumes = self.iter().map(|(target, source)| match source {
            Some(source) => format!("{source}:{target}"),
            None => target.clone(),
        });
        Vec::from_iter(volumes).to_toml()
    }
}

impl ToToml for Loops {
    fn to_toml(&self) -> String {
        let entries = self.iter().map(|(address, wait)| format!("{address:#x} = {}", wait.to_toml()));
        inline_table(&Vec::from_iter(entries))
    }
}

impl ToToml for Alias {
    fn to_toml(&self) -> String {
        quoted(self)
    }
}
