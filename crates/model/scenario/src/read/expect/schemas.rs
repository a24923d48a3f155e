//! Reads `expect.schemas`.

use indexmap::IndexMap;
use plan::Problem;
use plan::input::Schema;
use plan::keys::TypedKey;

use crate::read::fields::ReadKey;
use crate::read::input::content::content;
use crate::read::reader::Reader;
use crate::syntax::document::Entry;
use crate::syntax::document::Item;
use crate::table::Table;

impl ReadKey for IndexMap<String, Schema> {
    fn read_key(reader: &mut Reader, expect: &mut Table<'_>, key: &TypedKey<Self>, _: &Item) -> Option<Self> {
        let mut schemas = IndexMap::new();
        let table = expect.table(key, &mut reader.report)?;
        for Entry { key: name, span, item } in table.all() {
            if !reader.names.facts.contains(name) {
                let result = reader.names.dialect.check_flow_end(&reader.names, name);
                reader.report.check(*span, result);
            }
            let mut message = None;
            let text = content(item, "the schema", &mut reader.report, |table, report| {
                message = table.optional("message", report)
            });
            let Some(text) = text else { continue };
            let schema = Schema { text, message };
            let result = reader.report.encoders.map_or(Ok(()), |encoders| encoders.check_schema(&schema));
            let result = result.map_err(|reason| Problem::new(format!("invalid schema: {reason}")));
            if reader.report.check(item.span, result).is_some() {
                schemas.insert(name.clone(), schema);
            }
        }
        Some(schemas)
    }
}
