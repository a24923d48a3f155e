//! Reads `[[service]]`: a program that declares no topics or queues.

use plan::tables::service::keys;
use plan::{Problem, Service};

use crate::read::clients::{Client, client};
use crate::read::reader::Reader;
use crate::table::Table;

/// Reads and declares the services.
pub(crate) fn services(reader: &mut Reader, root: &mut Table<'_>) -> Vec<Service> {
    let tables = root.tables("service", &mut reader.report);
    tables.into_iter().filter_map(|table| service(reader, table)).collect()
}

fn service(reader: &mut Reader, mut table: Table<'_>) -> Option<Service> {
    if !table.is_program() {
        let help =
            "add the command that starts your program, such as command = [\"python\", \"api.py\"], or its `image`";
        reader.report.error(table.span, Problem::with_help("`command` is missing in [[service]]", help));
        return None;
    }
    let Client { name, count, program } = client(reader, &mut table);
    if name.eq_ignore_ascii_case("localhost") {
        let help = "choose a name such as \"api\"; localhost with the service's `port` leads to the service too";
        let problem = Problem::with_help(format!("a service cannot be named `{name}`"), help);
        reader.report.error(table.value_span(keys::NAME), problem);
    }
    reader.names.services.insert(name.clone());
    table.finish(&mut reader.report);
    Some(Service { name, count, program: program? })
}
