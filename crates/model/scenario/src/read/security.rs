//! Reads `[[user]]`.

use plan::tables::security::user;
use plan::{Problem, User, limits};

use super::reader::Reader;
use crate::table::Table;

pub(crate) fn users(reader: &mut Reader, root: &mut Table<'_>) {
    let tables = root.limited_tables("user", "users", limits::USERS, &mut reader.report);
    for mut table in tables {
        let User { name, password } = reader.section(&mut table);
        let is_complete = table.gives(user::NAME) && table.gives(user::PASSWORD);
        let span = table.value_span(user::NAME);
        table.finish(&mut reader.report);
        if !is_complete {
            continue;
        }
        reader.record_location(format!("user.{name}"), span);
        let user = match reader.plan.users.iter().any(|user| user.name == name) {
            true => Err(format!("duplicate user `{name}`")),
            false => User::new(name, password),
        };
        reader.plan.users.extend(reader.report.check(span, user.map_err(Problem::new)));
    }
}
