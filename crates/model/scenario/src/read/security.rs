//! Reads `[[user]]`.

use plan::tables::security::user;
use plan::{Problem, User, limits};

use super::reader::Reader;
use crate::table::Table;
use crate::table::values::Spanned;

pub(crate) fn users(reader: &mut Reader, root: &mut Table<'_>) {
    let tables = root.limited_tables("user", "users", limits::USERS, &mut reader.report);
    for mut table in tables {
        let name = table.required_spanned(user::NAME, &mut reader.report);
        let password = table.required(user::PASSWORD, &mut reader.report);
        table.finish(&mut reader.report);
        let (Some(Spanned { value: name, span }), Some(password)) = (name, password) else { continue };
        reader.record_location(format!("user.{name}"), span);
        let user = match reader.plan.users.iter().any(|user| user.name == name) {
            true => Err(format!("duplicate user `{name}`")),
            false => User::new(name, password),
        };
        reader.plan.users.extend(reader.report.check(span, user.map_err(Problem::new)));
    }
}
