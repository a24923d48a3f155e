//! Random operations on random documents in random styles give the same result as on the tree.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::*;

const WORDS: [&str; 12] = ["a", "b.c", "é ü", "1", "true", "x: y", "# z", "it's", "\"", "", "- [", "null"];

/// A source of choices that proptest can shrink.
struct Choices(std::vec::IntoIter<u8>);

impl Choices {
    fn below(&mut self, limit: usize) -> usize {
        usize::from(self.0.next().unwrap_or(0)) % limit
    }

    fn pick<'a>(&mut self, texts: &[&'a str]) -> &'a str {
        texts[self.below(texts.len())]
    }

    fn value(&mut self, depth: usize) -> Value {
        match self.below(if depth == 0 { 3 } else { 7 }) {
            0 => self.pick(&WORDS).into(),
            1 => self.pick(&["one\n two\n", "a", "1"]).into(),
            2 => Value::Null,
            3 => (0..self.below(4)).map(|_| self.value(depth - 1)).collect(),
            _ => self.map(depth),
        }
    }

    fn map(&mut self, depth: usize) -> Value {
        Value::Object((0..self.below(5)).map(|_| (self.pick(&WORDS).to_owned(), self.value(depth - 1))).collect())
    }

    fn scalar(&mut self, text: &str) -> String {
        match self.below(3) {
            0 if WORDS[..5].contains(&text) => text.into(),
            1 if !text.contains('\n') => format!("'{}'", text.replace('\'', "''")),
            _ => json!(text).to_string(),
        }
    }

    fn flow(&mut self, value: &Value, indent: &str) -> String {
        let separator = self.pick(&[", ", ",", ",\n", ", # é,\n", " \n, "]).replace('\n', &format!("\n{indent} "));
        match value {
            Value::String(text) => self.scalar(text),
            Value::Array(items) => {
                format!("[{}]", items.iter().map(|it| self.flow(it, indent)).collect::<Vec<_>>().join(&separator))
            }
            Value::Object(map) => {
                let entries = map.iter().map(|(key, it)| format!("{}: {}", self.scalar(key), self.flow(it, indent)));
                format!("{{ {} }}", entries.collect::<Vec<_>>().join(&separator))
            }
            _ => "null".into(),
        }
    }

    fn children(&mut self, value: &Value, indent: &str) -> String {
        let items = value.as_array().into_iter().flatten().map(|item| (None, item));
        let entries = value.as_object().into_iter().flatten().map(|(key, value)| (Some(key), value));
        let child = |(key, value): (Option<&String>, &Value)| {
            let label = key.map_or("-".into(), |key| self.scalar(key) + ":");
            format!(
                "{}\n{indent}{label}{}",
                self.pick(&["", "", "\n", "\n# é"]),
                self.block(value, indent, key.is_none())
            )
        };
        items.chain(entries).map(child).collect()
    }

    /// The text after a colon or a dash.
    fn block(&mut self, value: &Value, indent: &str, is_item: bool) -> String {
        let (comment, anchor) = (self.pick(&["", "", " # ü"]), self.pick(&["", "", "", " &x"]));
        let inner = format!("{indent}{}", self.pick(&["  ", "    "]));
        let has_children =
            value.as_array().is_some_and(|it| !it.is_empty()) || value.as_object().is_some_and(|it| !it.is_empty());
        match (value, self.below(4)) {
            (Value::Null, 0 | 1) => format!("{anchor}{comment}"),
            (Value::String(text), 0..3) if text.contains('\n') => {
                format!("{anchor} |{comment}{}", text.lines().map(|it| format!("\n{inner}{it}")).collect::<String>())
            }
            (Value::Array(_), 0) if has_children && !is_item => format!("{comment}{}", self.children(value, indent)),
            (_, 0 | 1) if has_children && is_item => {
                let children = self.children(value, &format!("{indent}  "));
                format!(" {}", children.trim_start().trim_start_matches("# é").trim_start())
            }
            (_, 0..3) if has_children => format!("{anchor}{comment}{}", self.children(value, &inner)),
            _ => format!("{anchor} {}{comment}", self.flow(value, &inner)),
        }
    }

    /// Changes a tree, and adds the operations that do the same to its node.
    fn change(&mut self, tree: &mut Value, node: &Node, operations: &mut Vec<Operation>) {
        let new = self.value(2);
        if let Value::Object(map) = tree {
            map.retain(|key, value| {
                match self.below(6) {
                    0 => operations.push(Operation::remove(node, &[key])),
                    1 => {
                        *value = self.value(2);
                        operations.push(Operation::set(node, &[key], &value.to_string()));
                        return true;
                    }
                    _ => {
                        self.change(value, node.get(key).unwrap(), operations);
                        return true;
                    }
                }
                false
            });
        }
        if let Value::Array(items) = tree {
            let mut nodes = node.items().iter();
            items.retain_mut(|item| {
                let (node, is_kept) = (nodes.next().unwrap(), self.below(4) > 0);
                if is_kept {
                    self.change(item, node, operations)
                } else {
                    operations.push(Operation::remove(node, &[]))
                }
                is_kept
            });
        }
        match (tree, self.below(3)) {
            (tree @ (Value::Object(_) | Value::Null), 1) => {
                operations.push(Operation::set(node, &["new", "k"], &new.to_string()));
                operations.push(Operation::append_line(node, &["new", "text"], "k=v"));
                tree["new"] = json!({"k": new, "text": "k=v\n"});
            }
            (Value::Array(items), 1) => {
                items.push(json!({"new": new}));
                operations.push(Operation::append(node, &[], &items[items.len() - 1].to_string()));
            }
            (Value::String(text), 1) if text.contains('\n') => {
                operations.push(Operation::append_line(node, &[], "k=v"));
                *text += "k=v\n";
            }
            (tree @ (Value::String(_) | Value::Null), 2) => {
                operations.push(Operation::set(node, &[], &new.to_string()));
                *tree = new;
            }
            _ => {}
        }
    }
}

fn tree_of(node: &Node) -> Value {
    match &node.value {
        yaml::Value::Null => Value::Null,
        yaml::Value::Text(text) => json!(&**text),
        yaml::Value::List(items) => items.iter().map(tree_of).collect(),
        yaml::Value::Map(entries) => {
            Value::Object(entries.iter().map(|it| (it.key.to_string(), tree_of(&it.node))).collect())
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_edited_text_parses_to_the_edited_tree(bytes in prop::collection::vec(any::<u8>(), 0..600)) {
        let mut choices = Choices(bytes.into_iter());
        let (style, ending) = (choices.below(6), choices.pick(&["", "\n", "\n\n# end\n"]));
        let mut tree = choices.map(3);
        tree["last"] = choices.value(3);
        let text = match style {
            0 => tree.to_string(),
            1 => format!("{tree:#}\n"),
            2 => format!("first: 1\n---{}{ending}", choices.children(&tree, "")),
            _ => format!("{}{ending}", choices.children(&tree, "").trim_start()),
        };
        let root = last_document(&text);
        prop_assert_eq!(&tree_of(&root), &tree, "{}", text);
        let mut operations = Vec::new();
        choices.change(&mut tree, &root, &mut operations);
        if !operations.is_empty() {
            let after = apply(&text, operations).unwrap_or_else(|error| panic!("{error}\n{text}"));
            prop_assert_eq!(&tree_of(&last_document(&after)), &tree, "\n{}\n=====\n{}", text, after);
            prop_assert!(style > 1 || serde_json::from_str::<Value>(&after).is_ok(), "{}", after);
        }
    }
}
