//! Writes a new learned scenario in few lines, with its input and its checks first. The meaning and the comments stay.

use toml_edit::{Decor, DocumentMut, Item, Key, Table, Value};

use crate::layout::{MAX_WIDTH, bare, raw};

/// The tables with which a learned scenario begins: its input, its checks, and the user's services.
const FIRST_TABLES: [&str; 6] = ["caller", "producer", "expect", "service", "consumer", "processor"];
/// The room at the end of a line for the brackets and the comma that may close it.
const CLOSING_WIDTH: usize = " }],".len();

/// Writes each table inline, or as dotted keys if it has comments. A list of tables with comments keeps its headers, and so must
/// follow all others. Tables of one kind keep their order, which numbers the nodes.
pub fn compact(text: &str) -> String {
    let Ok(mut rest) = text.parse::<DocumentMut>() else { return text.to_owned() };
    let mut names = Vec::from_iter(rest.iter().filter(|(_, item)| !item.is_value()).map(|(name, _)| name.to_owned()));
    let rank = |name: &str| FIRST_TABLES.iter().position(|first| *first == name);
    names.sort_by_key(|name| rank(name).unwrap_or(FIRST_TABLES.len()));
    let (mut first, mut others) = (String::new(), String::new());
    for name in names {
        let lines = match &rest[&name] {
            Item::Table(table) => of_table(&name, table),
            Item::ArrayOfTables(tables) => of_list(&name, &Vec::from_iter(tables)),
            _ => None,
        };
        if let Some(lines) = lines {
            *if rank(&name).is_some() { &mut first } else { &mut others } += &lines;
            rest.remove(&name);
        }
    }
    let mut head = rest.clone();
    head.retain(|_, item| item.is_value());
    head.set_trailing("");
    rest.retain(|_, item| !item.is_value());
    let parts = [head.to_string(), first, others, rest.to_string()];
    Vec::from_iter(parts.iter().map(|part| part.trim_matches('\n')).filter(|part| !part.is_empty())).join("\n\n") + "\n"
}

/// The comments before and beside a header, each on a line of its own.
fn comments(decor: &Decor, indent: &str) -> String {
    let lines = raw(decor.prefix()).lines().chain(raw(decor.suffix()).lines()).map(str::trim);
    lines.filter(|line| !line.is_empty()).map(|line| format!("{indent}{line}\n")).collect()
}

fn has_subtables(table: &Table) -> bool {
    table.iter().any(|(_, item)| {
        item.is_array_of_tables() || item.as_table().is_some_and(|it| !it.is_dotted() || has_subtables(it))
    })
}

fn path(keys: &[&Key]) -> String {
    Vec::from_iter(keys.iter().map(|key| key.display_repr())).join(".")
}

fn comments_of(keys: &[&Key], value: &Value) -> String {
    keys.last().map(|key| comments(key.leaf_decor(), "")).unwrap_or_default() + &comments(value.decor(), "")
}

/// Each entry as `key = value`. `None` if one has a comment or several lines.
fn plain_entries(table: &Table) -> Option<Vec<String>> {
    let entry = |(keys, value): (Vec<&Key>, &Value)| {
        let entry = format!("{} = {}", path(&keys), bare(value));
        if entry.contains('\n') || !comments_of(&keys, value).is_empty() { None } else { Some(entry) }
    };
    if has_subtables(table) { None } else { table.get_values().into_iter().map(entry).collect() }
}

/// An inline table after `start`, on as few lines as it needs.
fn filled(start: &str, entries: &[String]) -> String {
    let mut lines = vec![format!("{start}{{")];
    for (index, entry) in entries.iter().enumerate() {
        let line = lines.last_mut().expect("there is a first line");
        if index > 0 {
            line.push(',');
        }
        if index == 0 || line.chars().count() + 1 + entry.chars().count() + CLOSING_WIDTH <= MAX_WIDTH {
            line.extend([" ", entry]);
        } else {
            lines.push(format!("{:1$}{entry}", "", start.len() + "{ ".len()));
        }
    }
    lines.join("\n") + " }"
}

fn of_table(name: &str, table: &Table) -> Option<String> {
    if has_subtables(table) {
        return None;
    }
    let mut text = comments(table.decor(), "");
    match plain_entries(table) {
        Some(entries) => text += &(filled(&format!("{name} = "), &entries) + "\n"),
        None => {
            for (keys, value) in table.get_values() {
                text += &format!("{}{name}.{} = {}\n", comments_of(&keys, value), path(&keys), bare(value));
            }
        }
    }
    Some(text)
}

fn of_list(name: &str, tables: &[&Table]) -> Option<String> {
    const INDENT: &str = "    ";
    if let [only] = tables {
        return Some(format!(
            "{}{}]\n",
            comments(only.decor(), ""),
            filled(&format!("{name} = ["), &plain_entries(only)?)
        ));
    }
    let element = |table: &&Table| {
        Some(format!("{}{},\n", comments(table.decor(), INDENT), filled(INDENT, &plain_entries(table)?)))
    };
    Some(format!("{name} = [\n{}]\n", tables.iter().map(element).collect::<Option<String>>()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_input_and_the_checks_come_first_and_all_comments_stay() {
        let text = "# Head\nschema = 1\n\n[cluster] # simulated\nbrokers = 1\nconfig.a = 2\n\n[[server]]\n# Learned\nqueries.q = 'x'\n\n\
                    [[fault]]\nat = '1s'\n[[fault]]\nat = '2s'\n\n# Input\n[[caller]]\nname = 'c'\n\n[expect]\n# Learned too\nflows = []\n";
        let expected = "# Head\nschema = 1\n\n# Input\ncaller = [{ name = 'c' }]\n# Learned too\nexpect.flows = []\n\n\
                        # simulated\ncluster = { brokers = 1, config.a = 2 }\nfault = [\n    { at = '1s' },\n    { at = '2s' },\n]\n\n\
                        [[server]]\n# Learned\nqueries.q = 'x'\n";
        assert_eq!(compact(text), expected);
    }

    #[test]
    fn a_table_with_subtables_or_a_text_of_several_lines_keeps_its_header() {
        for table in [
            "[[caller]]\nbody = '''\n\n[x]\n'''\n",
            "[[caller]]\nname = 'a'\n\n[[caller.setup]]\n",
            "[cluster]\n\n[[cluster.broker]]\nid = 1\n",
        ] {
            let text = format!("schema = 1\n\n{table}");
            assert_eq!(compact(&text), text);
        }
    }
}
