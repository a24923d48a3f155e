//! Serializes a plan as TOML, in the grammar of scenarios.
//!
//! `Writer::fields` writes the keys that have a field. A function here names such a key only to leave it out, or to keep
//! its position among the others, since stored plans are compared as text.

mod caller;
mod cluster;
mod expect;
mod fault;
mod input;
mod phases;
pub(crate) mod program;
mod server;
pub(crate) mod service;
mod stub;

use crate::keys::{ToToml, Writer};
use crate::plan::root;
use crate::tables::variant;
pub use crate::values::toml::{inline_table, key, string_array, text};
use crate::{Config, Plan, SCHEMA, Secret, System};

impl Plan {
    /// The plan as TOML, which `scenario::parse_plan` reads back as an equal plan. It has the secrets, so a file gets [`Plan::to_stored_toml`].
    pub fn to_toml(&self) -> String {
        without_secret_tables(self) + &secret_tables(&self.secrets)
    }
}

pub(crate) fn without_secret_tables(plan: &Plan) -> String {
    let mut out = Writer::new(&plan.system().catalogue().grammar, "");
    write_plan(&mut out, plan);
    out.finish()
}

/// The `[[secret]]` of each secret, for the end of a document.
pub fn secret_tables(secrets: &[Secret]) -> String {
    let table = |secret: &Secret| {
        let mut out = Writer::new(&System::default().catalogue().grammar, "");
        out.header("secret");
        out.fields(secret);
        out.finish()
    };
    secrets.iter().map(table).collect()
}

/// A value that is one of the tables that all systems have. `write_keys` writes its keys.
fn inline(path: &str, write_keys: impl FnOnce(&mut Writer)) -> String {
    let mut out = Writer::new(&System::default().catalogue().grammar, path);
    write_keys(&mut out);
    out.finish_inline()
}

fn write_plan(out: &mut Writer, plan: &Plan) {
    out.key(root::SCHEMA, &SCHEMA.into());
    out.fields_except(plan, &[root::BUGGIFY]);
    out.fields(plan);
    if plan.has_cluster() {
        cluster::write(out, plan);
    }
    (plan.system().catalogue().write_deployment)(out, plan);
    for service in &plan.services {
        out.header("service");
        out.fields(service);
        program::write(out, &service.program);
    }
    for stub in &plan.stubs {
        stub::write(out, stub);
    }
    for server in &plan.servers {
        server::write(out, server);
    }
    for caller in &plan.callers {
        caller::write(out, caller);
    }
    out.header("network");
    out.fields(&plan.network);
    // Only the machines of a cluster have simulated disks.
    if plan.has_cluster() {
        out.header("disk");
        out.fields(&plan.disk);
    }
    phases::write(out, plan);
    fault::write(out, plan);
    expect::write(out, &plan.expect);
    if !plan.control.is_empty() {
        let changes: Vec<String> =
            plan.control.iter().map(|(path, value)| format!("{} = {value}", text(path))).collect();
        out.header("control");
        out.literal(variant::changes::SET, inline_table(&changes));
    }
}

/// Settings as an inline table.
pub fn settings(config: &Config) -> String {
    config.to_toml()
}
