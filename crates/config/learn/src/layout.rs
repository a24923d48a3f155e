//! Lays out the text of a scenario that `odradek new` writes. No function here changes the scenario's meaning.

use toml_edit::{Array, Decor, DocumentMut, Item, RawString, Table, TableLike, Value};

/// The maximum width of a line, in characters.
pub(crate) const MAX_WIDTH: usize = 120;
const INDENT: &str = "    ";

/// Whether a line of the text is wider than 120 characters.
pub fn has_wide_line(text: &str) -> bool {
    text.lines().any(|line| width(line) > MAX_WIDTH)
}

/// Breaks the comments, arrays, inline tables and strings that make a line wider than 120 characters.
pub fn with_short_lines(text: &str) -> String {
    let Ok(mut document) = text.parse::<DocumentMut>() else { return text.to_owned() };
    fit_entries(document.as_table_mut(), 0, "");
    let trailing = wrap_comments(raw(Some(document.trailing())));
    document.set_trailing(trailing);
    document.to_string()
}

fn width(text: &str) -> usize {
    text.chars().count()
}

pub(crate) fn raw(text: Option<&RawString>) -> &str {
    text.and_then(RawString::as_str).unwrap_or_default()
}

/// Fits the entries of a table. `path_width` is the width of the dotted keys before them. `indent` is empty unless the table is inline.
fn fit_entries(table: &mut dyn TableLike, path_width: usize, indent: &str) {
    for (mut key, item) in table.iter_mut() {
        let key_width = path_width + width(&key.display_repr());
        if let Some(dotted) = item.as_table_like_mut().filter(|table| table.is_dotted()) {
            fit_entries(dotted, key_width + ".".len(), indent);
            continue;
        }
        match item {
            Item::Value(value) => {
                let decor = key.leaf_decor_mut();
                if !indent.is_empty() {
                    start_line(decor, indent);
                    trim_suffix(value.decor_mut());
                }
                let column = indent.len() + key_width + raw(decor.suffix()).len().max(1) + "= ".len();
                let end = fit_value(value, column, indent);
                let comment = take_wide_comment(value.decor_mut(), end, indent);
                decor.set_prefix(wrap_comments(&format!("{}{comment}", raw(decor.prefix()))));
            }
            Item::Table(table) => fit_table(table, key_width + "[]".len()),
            Item::ArrayOfTables(tables) => tables.iter_mut().for_each(|it| fit_table(it, key_width + "[[]]".len())),
            Item::None => {}
        }
    }
}

fn fit_table(table: &mut Table, header_width: usize) {
    let comment = take_wide_comment(table.decor_mut(), header_width, "");
    let prefix = wrap_comments(&format!("{}{comment}", raw(table.decor().prefix())));
    table.decor_mut().set_prefix(prefix);
    fit_entries(table, 0, "");
}

/// Removes the comment after `column` if it does not fit, and returns it as a line of its own.
fn take_wide_comment(decor: &mut Decor, column: usize, indent: &str) -> String {
    let suffix = raw(decor.suffix()).to_owned();
    if !suffix.contains('#') || column + width(&suffix) <= MAX_WIDTH {
        return String::new();
    }
    decor.set_suffix("");
    format!("{}\n{indent}", suffix.trim())
}

/// Puts an entry on a line of its own, unless it begins one already.
fn start_line(decor: &mut Decor, indent: &str) {
    if !raw(decor.prefix()).contains('\n') {
        decor.set_prefix(format!("\n{indent}"));
    }
}

/// Removes the space between a value and its comma.
fn trim_suffix(decor: &mut Decor) {
    if !raw(decor.suffix()).contains('#') {
        decor.set_suffix("");
    }
}

/// The text of a value, without the spaces and comments around it.
pub(crate) fn bare(value: &Value) -> String {
    value.clone().decorated("", "").to_string()
}

/// Breaks a value that begins at `column`, if it does not fit with a comma after it. Returns the column at which it ends.
fn fit_value(value: &mut Value, column: usize, indent: &str) -> usize {
    let placed = |value: &Value| format!("{:column$}{}", "", bare(value));
    if has_wide_line(&(placed(value) + ",")) {
        let inner = format!("{indent}{INDENT}");
        match value {
            Value::Array(array) => break_array(array, indent, &inner),
            Value::InlineTable(table) => {
                fit_entries(table, 0, &inner);
                table.set_trailing_comma(true);
                table.set_trailing(closing_line(table.trailing(), indent));
            }
            Value::String(text) => {
                let mut broken: Value = broken_string(text.value(), &inner).parse().expect("the string is escaped");
                *broken.decor_mut() = text.decor().clone();
                *value = broken;
            }
            _ => {}
        }
    }
    placed(value).lines().last().map_or(column, width)
}

/// The text between the last comma and the closing bracket.
fn closing_line(trailing: &RawString, indent: &str) -> String {
    format!("{}\n{indent}", wrap_comments(raw(Some(trailing)).trim_end()))
}

/// Gives each table a line of its own, and fills the lines with the other elements.
fn break_array(array: &mut Array, indent: &str, inner: &str) {
    let mut end = MAX_WIDTH;
    for element in array.iter_mut() {
        trim_suffix(element.decor_mut());
        let end_on_same_line = end + ", ".len() + width(&bare(element));
        let begins_line = element.is_inline_table() || raw(element.decor().prefix()).contains('\n');
        if !begins_line && end_on_same_line < MAX_WIDTH {
            end = end_on_same_line;
            continue;
        }
        let decor = element.decor_mut();
        start_line(decor, inner);
        decor.set_prefix(wrap_comments(raw(decor.prefix())));
        end = fit_value(element, inner.len(), inner);
    }
    array.set_trailing_comma(true);
    array.set_trailing(closing_line(array.trailing(), indent));
}

/// A multi-line string whose lines end with a backslash, so that neither the line breaks nor the indentation belong to its value.
fn broken_string(text: &str, indent: &str) -> String {
    let room = MAX_WIDTH.saturating_sub(indent.len() + r#"""","#.len());
    let mut lines = Vec::new();
    let mut line = String::new();
    for word in text.split_inclusive([' ', ',', '\n']) {
        // A word that is wider than a line is broken between its characters.
        let is_wide = width(&escaped(word, true)) > room;
        for part in word.split_inclusive(|_| is_wide) {
            if !line.is_empty() && width(&escaped(&format!("{line}{part}"), true)) > room {
                lines.push(escaped(&std::mem::take(&mut line), false));
            }
            line += part;
        }
    }
    lines.push(escaped(&line, true));
    format!("\"\"\"\\\n{indent}{}\"\"\"", lines.join(&format!("\\\n{indent}")))
}

/// One line of a multi-line string. A single quotation mark needs no backslash there, which keeps JSON readable.
fn escaped(line: &str, is_last: bool) -> String {
    let mut out = String::new();
    for (index, character) in line.char_indices() {
        match character {
            '"' if out.ends_with('"') || is_last && index + 1 == line.len() => out += "\\\"",
            '\\' => out += "\\\\",
            '\n' => out += "\\n",
            // The parser drops the spaces at the start of a line.
            ' ' if index == 0 => out += "\\u0020",
            _ if character.is_control() => out += &format!("\\u{:04X}", u32::from(character)),
            _ => out.push(character),
        }
    }
    out
}

/// Wraps the wide lines of a text that has only comments and spaces.
fn wrap_comments(text: &str) -> String {
    Vec::from_iter(text.split('\n').map(wrap_comment)).join("\n")
}

fn wrap_comment(line: &str) -> String {
    if !has_wide_line(line) {
        return line.to_owned();
    }
    let Some((indent, comment)) = line.split_once('#') else { return line.to_owned() };
    let room = MAX_WIDTH.saturating_sub(indent.len() + "# ".len());
    let mut lines = Vec::new();
    let mut current = String::new();
    for word in comment.trim().split_inclusive(' ') {
        let is_wide = width(word.trim_end()) > room;
        for part in word.split_inclusive(|_| is_wide) {
            if width(&current) + width(part.trim_end()) > room {
                lines.push(std::mem::take(&mut current));
            }
            current += part;
        }
    }
    lines.push(current);
    Vec::from_iter(lines.iter().map(|line| format!("{indent}# {}", line.trim_end()))).join("\n")
}

#[cfg(test)]
mod tests {
    use plan::System;
    use scenario::{ProgramTemplate, Scenario};

    use super::*;

    fn plan(text: &str) -> String {
        let scenario =
            Scenario::parse("s.toml", text, &Default::default()).unwrap_or_else(|error| panic!("{error}\n{text}"));
        scenario.resolve(1, None).unwrap().to_toml()
    }

    fn template(system: System, name: &str) -> ProgramTemplate {
        let (reads, writes) = (vec![format!("{name}-in")], vec![format!("{name}-out")]);
        let command = vec![name.to_owned(); 12];
        ProgramTemplate { system, name: name.into(), command, dir: "..".into(), reads, writes }
    }

    #[test]
    fn templates_with_short_names_fit_and_stay_as_they_are() {
        for system in System::ALL.iter().copied() {
            let program = template(system, "s");
            for text in [scenario::template(system, "s"), program.render(), program.render_for_requests(80, "/")] {
                assert!(!has_wide_line(&text), "{text}");
                assert_eq!(with_short_lines(&text), text);
            }
        }
    }

    #[test]
    fn templates_with_long_names_are_broken_and_keep_their_plans() {
        for system in System::ALL.iter().copied() {
            let text = template(system, &"long-name".repeat(5)).render();
            let laid_out = with_short_lines(&crate::compact(&text));
            assert!(has_wide_line(&text) && !has_wide_line(&laid_out), "{laid_out}");
            assert_eq!(plan(&laid_out), plan(&text));
        }
    }

    #[test]
    fn a_wide_flow_gets_a_line_for_each_key_and_keeps_its_comment() {
        let (words, name) = ("word ".repeat(22) + "end", "n".repeat(60));
        let text = format!("flows = [\n    # {words} more\n    {{ from = '{name}', to.a = '{name}' }},\n]\n");
        let expected = format!(
            "flows = [\n    # {words}\n    # more\n    {{\n        from = '{name}',\n        to.a = '{name}',\n    }},\n]\n"
        );
        assert_eq!(with_short_lines(&text), expected);
    }

    proptest::proptest! {
        #[test]
        fn any_string_fits_and_keeps_its_value(text in "([a-z\"]{0,150}[ ,\"'\\\\\n\r\t\u{7f}é#]{0,4}){0,6}") {
            let line = format!("a = [{{ b = {} }}] # comment\n", Value::from(&text));
            let broken = with_short_lines(&line);
            assert!(!has_wide_line(&broken) && broken.contains("# comment"), "{broken}");
            assert_eq!(broken.parse::<DocumentMut>().unwrap()["a"][0]["b"].as_str(), Some(text.as_str()));
        }
    }
}
