//! Adds tables and keys to a scenario's text, and keeps its lines and comments.

use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, TableLike, Value};

/// The text of a scenario, whose lines end with `\n`. Its methods expect one that is valid.
#[derive(Clone)]
pub struct Document {
    toml: DocumentMut,
    /// The changes of which the user is told, beside the checks.
    pub notes: Vec<String>,
}

/// The beginning of the comment with which `odradek new` offers the key.
const CRASH_POINTS_HINT: &str = "# crash_points = ";
/// The tables that may describe a program of the user.
const PROGRAMS: [&str; 4] = ["service", "consumer", "processor", "producer"];
const VALID: &str = "the scenario is valid";
const GENERATED: &str = "the generated TOML is valid";

fn comment(indent: &str, text: &str) -> String {
    format!("{indent}# {}\n{indent}", text.replace(char::is_control, " "))
}

fn prefix_of(table: &Table) -> String {
    table.decor().prefix().and_then(|it| it.as_str()).unwrap_or_default().to_owned()
}

/// The tables of an array in either of its forms.
fn tables(item: Option<&mut Item>) -> Vec<&mut dyn TableLike> {
    match item {
        Some(Item::ArrayOfTables(array)) => array.iter_mut().map(|it| it as _).collect(),
        Some(Item::Value(Value::Array(array))) => {
            array.iter_mut().filter_map(Value::as_inline_table_mut).map(|it| it as _).collect()
        }
        _ => Vec::new(),
    }
}

/// Appends a table to an array in either of its forms.
fn push(array: &mut Item, remark: &str, mut table: Table) {
    if let Item::ArrayOfTables(array) = array {
        let prefix = format!("{}\n{}", prefix_of(&table), comment("", remark));
        table.decor_mut().set_prefix(prefix);
        return array.push(table);
    }
    let array = array.as_array_mut().expect(VALID);
    let before = array.trailing().as_str().unwrap_or_default().trim_end().to_owned();
    array.push_formatted(
        Value::from(table.into_inline_table()).decorated(format!("{before}\n{}", comment("    ", remark)), ""),
    );
    array.set_trailing_comma(true);
    array.set_trailing("\n");
}

/// Appends a text on a line of its own, unless the array has it.
fn push_text(array: &mut Item, remark: Option<&str>, text: &str) {
    let array = array.as_array_mut().expect(VALID);
    if array.iter().any(|known| known.as_str() == Some(text)) {
        return;
    }
    let indent = remark.map_or("    ".to_owned(), |remark| comment("    ", remark));
    let before = array.trailing().as_str().unwrap_or_default().trim_end().to_owned();
    array.push_formatted(Value::from(text).decorated(format!("{before}\n{indent}"), ""));
    array.set_trailing_comma(true);
    array.set_trailing("\n");
}

/// Parses the keys of a table. A table without a position follows the one before it.
fn parse_table(keys: &str, position: Option<isize>) -> Table {
    let mut table = keys.parse::<DocumentMut>().expect(GENERATED).into_table();
    table.set_position(position);
    let children = table.iter_mut().filter_map(|(_, item)| item.as_array_of_tables_mut());
    children.flat_map(ArrayOfTables::iter_mut).for_each(|child| child.set_position(None));
    table
}

/// Replaces or adds a text, and keeps the comment beside it.
fn set(table: &mut dyn TableLike, key: &str, text: &str) {
    let (item, mut value) = (table.entry(key).or_insert(text.into()), Value::from(text));
    *value.decor_mut() = item.as_value().expect(VALID).decor().clone();
    *item = value.into();
}

/// Sets a text in the table at `key`, such as `env`, and adds that table if it is missing.
fn set_entry(table: &mut dyn TableLike, key: &str, name: &str, text: &str) {
    let item = table.entry(key).or_insert(toml_edit::InlineTable::new().into());
    // The space before the closing brace belongs to the last value, and would stand before the new comma.
    let last = item.as_inline_table_mut().filter(|it| !it.contains_key(name)).and_then(|it| it.iter_mut().last());
    if let Some((_, value)) = last.filter(|(_, it)| it.decor().suffix().and_then(|it| it.as_str()) == Some(" ")) {
        value.decor_mut().set_suffix("");
    }
    set(item.as_table_like_mut().expect(VALID), name, text);
}

impl Document {
    pub fn parse(text: &str) -> Result<Document, String> {
        let toml = text.parse().map_err(|error| format!("error: {error}"))?;
        Ok(Document { toml, notes: Vec::new() })
    }

    pub fn text(&self) -> String {
        self.toml.to_string()
    }

    /// Whether a variant has tables of its own for the parts that learning reads or changes.
    pub fn has_parts_in_variants(&mut self) -> bool {
        let parts = ["cluster", "server", "service", "caller", "producer", "consumer", "processor"];
        tables(self.toml.get_mut("variant")).iter().any(|variant| parts.iter().any(|part| variant.contains_key(part)))
    }

    fn table(&mut self, name: &str) -> &mut dyn TableLike {
        self.toml.entry(name).or_insert_with(toml_edit::table).as_table_like_mut().expect(VALID)
    }

    fn named(&mut self, array: &str, name: &str) -> Option<&mut dyn TableLike> {
        tables(self.toml.get_mut(array))
            .into_iter()
            .find(|table| table.get("name").and_then(Item::as_str) == Some(name))
    }

    /// Whether the scenario has `[[array]]` with this name.
    pub fn has_table(&mut self, array: &str, name: &str) -> bool {
        self.named(array, name).is_some()
    }

    /// Whether a client, a program, a server or a stub has this name.
    pub fn has_node(&mut self, name: &str) -> bool {
        PROGRAMS.iter().chain(&["server", "caller", "stub"]).any(|array| self.has_table(array, name))
    }

    /// The key `port` of the stub that has this name or alias. The outer `None` means that there is no such stub.
    pub fn stub_port(&mut self, host: &str) -> Option<Option<i64>> {
        let has_host = |stub: &&mut dyn TableLike| {
            let aliases = stub.get("aliases").and_then(Item::as_array).into_iter().flatten();
            aliases.chain(stub.get("name").and_then(Item::as_value)).any(|it| it.as_str() == Some(host))
        };
        tables(self.toml.get_mut("stub")).into_iter().find(has_host).map(|stub| stub.get("port")?.as_integer())
    }

    pub fn has_stub_on(&mut self, port: u16) -> bool {
        let stubs = tables(self.toml.get_mut("stub"));
        stubs.iter().any(|stub| stub.get("port").and_then(Item::as_integer) == Some(port.into()))
    }

    /// The tables of the user's programs, without the servers.
    pub fn programs(&mut self) -> Vec<&mut dyn TableLike> {
        let arrays = self.toml.iter_mut().filter(|(key, _)| PROGRAMS.contains(&key.get()));
        let all = arrays.flat_map(|(_, item)| tables(Some(item)));
        all.filter(|it| it.contains_key("command") || it.contains_key("image")).collect()
    }

    /// Sets a variable in the programs that have it, or in all if none has it.
    pub fn set_variable(&mut self, name: &str, text: &str) {
        let has_it = |program: &dyn TableLike| program.get("env").is_some_and(|env| env.get(name).is_some());
        let programs = self.programs();
        let is_new = !programs.iter().any(|it| has_it(&**it));
        programs.into_iter().filter(|it| is_new || has_it(&**it)).for_each(|it| set_entry(it, "env", name, text));
    }

    /// Sets entries of `headers` or `properties` in the producer with this name.
    pub fn set_in_producer(&mut self, producer: &str, key: &str, entries: &[(String, String)]) {
        let table = self.named("producer", producer).expect(GENERATED);
        entries.iter().for_each(|(name, text)| set_entry(table, key, name, text));
    }

    /// Adds `[[name]]` after those of its kind, or else before `[phases]`.
    pub fn add_table(&mut self, name: &str, remark: &str, keys: &str) {
        let last = self
            .toml
            .get(name)
            .and_then(Item::as_array_of_tables)
            .and_then(|it| it.iter().filter_map(Table::position).max());
        let phases = self.toml.get("phases").and_then(Item::as_table).and_then(Table::position);
        let position = phases.filter(|_| !self.toml.contains_key(name)).map(|position| position - 1);
        let mut table = parse_table(keys, position);
        table.decor_mut().set_prefix(last.or(position).and_then(|it| self.take_comments_after(it)).unwrap_or_default());
        push(self.toml.entry(name).or_insert_with(toml_edit::array), remark, table);
    }

    /// Removes the comments that end the table at a position. The parser gives them to the next header.
    fn take_comments_after(&mut self, position: isize) -> Option<String> {
        let tables = self.toml.iter_mut().flat_map(|(_, item)| match item {
            Item::ArrayOfTables(array) => array.iter_mut().collect(),
            other => Vec::from_iter(other.as_table_mut()),
        });
        let next = tables.filter(|it| it.position() > Some(position)).min_by_key(|it| it.position())?;
        let prefix = prefix_of(next);
        let (comments, rest) = prefix.split_at(format!("\n{prefix}").find("\n\n")?);
        next.decor_mut().set_prefix(rest);
        Some(comments.to_owned())
    }

    pub fn set_warmup(&mut self, duration: &str) {
        set(self.table("phases"), "warmup", duration);
    }

    /// Sets a key of the caller or producer with this name.
    pub fn set_in_client(&mut self, name: &str, key: &str, text: &str) {
        for array in ["caller", "producer"] {
            self.named(array, name).into_iter().for_each(|table| set(table, key, text));
        }
    }

    /// A text of the caller or producer with this name.
    pub fn text_in_client(&mut self, name: &str, key: &str) -> Option<String> {
        ["caller", "producer"]
            .into_iter()
            .find_map(|array| Some(self.named(array, name)?.get(key)?.as_str()?.to_owned()))
    }

    /// Adds a key with a comment to a table at the top level, unless the table has the key. `value` is TOML.
    pub fn add_key(&mut self, table: &str, key: &str, value: &str, remark: &str) {
        if self.table(table).contains_key(key) {
            return;
        }
        self.table(table).insert(key, value.parse::<Value>().expect(GENERATED).into());
        if let Some(mut key) = self.toml[table].as_table_mut().and_then(|table| table.key_mut(key)) {
            key.leaf_decor_mut().set_prefix(comment("", remark));
        }
    }

    pub fn add_flow(&mut self, remark: &str, keys: &str) {
        push(self.table("expect").entry("flows").or_insert(Array::new().into()), remark, parse_table(keys, None));
    }

    /// Lets `odradek test` keep the table of crash points, unless the scenario says otherwise or has no flow.
    pub fn test_crash_points(&mut self, is_whole: bool) {
        let expect = self.table("expect");
        if !expect.contains_key("flows") || expect.contains_key("crash_points") {
            return;
        }
        let (value, remark) = if is_whole {
            (
                "true",
                "`odradek test` tries all crash points. Write \"quick\" to try only those that are most likely to fail.",
            )
        } else {
            ("\"quick\"", "`odradek test` tries the crash points that are most likely to fail. Write true to try all.")
        };
        self.add_key("expect", "crash_points", value, remark);
        let text = self.toml.to_string();
        let lines = text.split_inclusive('\n').filter(|line| !line.starts_with(CRASH_POINTS_HINT));
        self.toml = String::from_iter(lines).parse().unwrap_or_else(|_| self.toml.clone());
    }

    /// Adds an entry to `expect.allow`, also in the variants that replace that list.
    pub fn allow(&mut self, signature: &str) {
        self.table("expect").entry("allow").or_insert(Array::new().into()).as_array_mut().expect(VALID).push(signature);
        let sets =
            tables(self.toml.get_mut("variant")).into_iter().filter_map(|it| it.get_mut("set")?.as_table_like_mut());
        sets.filter_map(|set| set.get_mut("expect.allow")?.as_array_mut()).for_each(|list| list.push(signature));
    }

    /// Adds the entries that a list in `[expect]` lacks. `remark` stands before the first entry of a new list.
    pub fn add_to_list(&mut self, key: &str, remark: &str, entries: &[String]) {
        for entry in entries {
            let expect = self.table("expect");
            let remark = if expect.contains_key(key) { None } else { Some(remark) };
            push_text(expect.entry(key).or_insert(Array::new().into()), remark, entry);
        }
    }

    /// Adds `expect.reference`, and those entries to its `except` that it lacks. Each entry comes with its reason.
    pub fn add_reference(&mut self, except: &[(String, String)]) {
        let remark = "Learned: all other values must match a run without faults, whatever their names.";
        let entries = if except.is_empty() { "" } else { ", except = []" };
        self.add_key("expect", "reference", &format!("{{ except_words = []{entries} }}"), remark);
        let reference = self.table("expect").get_mut("reference").and_then(Item::as_table_like_mut).expect(VALID);
        // Without the key, the words of release 0.5.0 would apply.
        reference.entry("except_words").or_insert(Array::new().into());
        for (entry, reason) in except {
            push_text(reference.entry("except").or_insert(Array::new().into()), Some(reason), entry);
        }
    }

    /// Lets `expect.unreached` have exactly these entries. Each comes with its remark.
    pub fn set_unreached(&mut self, entries: &[(String, String)]) {
        let remark =
            "Learned: the subscriptions and outputs that no input reaches. Any other makes a table incomplete.";
        self.add_key("expect", "unreached", "[]", remark);
        let list = self.table("expect").get_mut("unreached").expect("the key was added");
        let is_unreached = |known: &Value| entries.iter().any(|(entry, _)| known.as_str() == Some(entry));
        list.as_array_mut().expect(VALID).retain(is_unreached);
        entries.iter().for_each(|(entry, remark)| push_text(list, Some(remark), entry));
    }

    /// Adds an entry to the `files` of a program.
    pub fn add_file(&mut self, service: &str, name: &str, path: &str) {
        for array in ["service", "consumer", "processor", "producer"] {
            let Some(table) = self.named(array, service) else { continue };
            let files = table.entry("files").or_insert(toml_edit::InlineTable::new().into());
            files.as_table_like_mut().expect(VALID).insert(name, toml_edit::value(path));
        }
    }

    /// Adds an entry to a server's `queries`. `value` is TOML.
    pub fn add_query(&mut self, server: &str, name: &str, remark: &str, value: &str) {
        let mut dotted = Table::new();
        dotted.set_dotted(true);
        let new = if self.toml["server"].is_array_of_tables() {
            Item::Table(dotted)
        } else {
            toml_edit::InlineTable::new().into()
        };
        let item = self.named("server", server).expect(VALID).entry("queries").or_insert(new);
        let (is_inline, table) = (item.is_value(), item.as_table_like_mut().expect(VALID));
        table.insert(name, value.parse::<Value>().expect(GENERATED).into());
        if let Some(mut key) = table.key_mut(name).filter(|_| !is_inline) {
            key.leaf_decor_mut().set_prefix(comment("", remark));
        }
    }
}
