//! Reads typed and nested `fields`.

use indexmap::IndexMap;
use plan::Problem;
use plan::input::{Field, Fields, Placeholders};
use plan::keys::{Custom, TypedKey};

use crate::read::fields::ReadKey;
use crate::read::placeholders::check_placeholders;
use crate::read::reader::Reader;
use crate::syntax::document::{Item, Node};
use crate::table::Table;
use crate::table::report::Report;

/// Reads the table under `fields`, if there is one. `placeholders` are the names that its templates may have.
pub(crate) fn fields(
    table: &mut Table<'_>,
    key: &TypedKey<Custom>,
    placeholders: &[&str],
    report: &mut Report,
) -> Option<Fields> {
    entries(&table.entry(key)?.item, placeholders, report)
}

/// The `fields` of a caller, whose requests have no key.
impl ReadKey for Option<Fields> {
    fn read_key(reader: &mut Reader, _: &mut Table<'_>, _: &TypedKey<Self>, item: &Item) -> Option<Self> {
        entries(item, &Placeholders::NAMES, &mut reader.report).map(Some)
    }
}

fn entries(item: &Item, placeholders: &[&str], report: &mut Report) -> Option<Fields> {
    let entries = Table::open(item, "`fields`", report)?.all().iter();
    let entries: Vec<_> = entries.map(|it| Some((it.key.clone(), field(&it.item, placeholders, report)?))).collect();
    entries.into_iter().collect::<Option<IndexMap<_, _>>>().map(Fields::from)
}

fn field(item: &Item, placeholders: &[&str], report: &mut Report) -> Option<Field> {
    let result = match &item.node {
        Node::Text(template) => {
            check_placeholders(template, item.span, placeholders, report);
            Ok(Field::Text(template.clone()))
        }
        Node::Integer(value) => Ok(Field::Integer(*value)),
        Node::Decimal(value) if value.is_finite() => Ok(Field::Decimal(*value)),
        Node::Decimal(_) => Err(Problem::with_help("JSON has only finite numbers", "write it in quotes")),
        Node::Boolean(value) => Ok(Field::Boolean(*value)),
        Node::Datetime => Err(Problem::with_help("JSON has no dates", "write it in quotes, or write \"{timestamp}\"")),
        Node::Array(items) => {
            let items: Vec<_> = items.iter().map(|item| field(item, placeholders, report)).collect();
            Ok(Field::Array(items.into_iter().collect::<Option<_>>()?))
        }
        Node::Table(all) => match (item.get(Field::NUMBER_KEY), item.get(Field::NULL_KEY)) {
            (None, None) => Ok(Field::Table(entries(item, placeholders, report)?)),
            (Some(Item { node: Node::Text(template), span }), _)
                if all.len() == 1 && Field::is_number_template(template) =>
            {
                check_placeholders(template, *span, placeholders, report);
                Ok(Field::Number(template.clone()))
            }
            (_, Some(Item { node: Node::Boolean(true), .. })) if all.len() == 1 => Ok(Field::Null),
            (Some(_), _) => Err(Problem::with_help(
                "`$number` stands alone in its table, with a template of digits, `{n}`, `{k}` or `{millis}`",
                "write for example { \"$number\" = \"{n}\" } or { \"$number\" = \"{n}.50\" }",
            )),
            (None, Some(_)) => Err(Problem::with_help("invalid null", "write { \"$null\" = true }")),
        },
    };
    report.check(item.span, result)
}
