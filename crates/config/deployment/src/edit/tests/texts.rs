//! The exact text after operations.

use super::*;
use crate::syntax::embedded;

/// Applies operations on the last document, each written as `VERB PATH [ARGUMENT]` with `/` between keys.
fn run(text: &str, commands: &[&str]) -> Result<String, Message> {
    let root = last_document(text);
    let operation = |command: &&str| {
        let words: Vec<&str> = command.splitn(3, ' ').collect();
        let path: Vec<&str> = words[1].split('/').collect();
        match words[0] {
            "set" => Operation::set(&root, &path, words[2]),
            "append" => Operation::append(&root, &path, words[2]),
            "line" => Operation::append_line(&root, &path, words[2]),
            "copy" => Operation::copy_entry(&root, words[1], words[2], &[(vec!["id".into()], "2".into())]),
            _ => Operation::remove(&root, &path),
        }
    };
    apply(text, commands.iter().map(operation))
}

#[track_caller]
fn assert_edits(before: &str, commands: &[&str], after: &str) {
    assert_eq!(run(before, commands).unwrap(), after);
}

#[test]
fn a_replaced_scalar_keeps_its_comment_quotes_and_anchor() {
    assert_edits("é: ü # ö\na:   1 # one", &["set a 3"], "é: ü # ö\na:   3 # one");
    assert_edits("a: '1'\nb: &x \"1\" # c\n", &["set a 3", "set b 2", "set b 3"], "a: '3'\nb: &x \"3\" # c\n");
    assert_edits("a: 1\nb:\nc: 1\n", &["set a \"3\"", "set b \"x\"", "set c \"no\""], "a: \"3\"\nb: x\nc: \"no\"\n");
    assert_edits("a: 1\n---\n# c\na: 1\n", &["set {name} {value}"], "a: 1\n---\n# c\na: 1\na.b: 1,2\n");
    assert_edits("a: [\n  1\n]\nb: 1\n", &["set b 2", "append a {value}"], "a: [\n  1,\n  \"1,2\"\n]\nb: 2\n");
}

#[test]
fn missing_maps_and_lists_are_added_once_in_the_style_of_the_file() {
    let commands = ["set a/b/c 1", "set a/b/d 2", "append a/l {\"x\": 1, \"y\": 2}", "append a/l {y: 2, x: 1}"];
    let after = "a: # c\n  b:\n    c: 1\n    d: 2\n  l:\n    - x: 1\n      y: 2\nz: 1";
    let after = after.replace(" y:", " \"y\":");
    for before in ["a: # c\nz: 1", "a: {} # c\nz: 1", "a: ~ # c\nz: 1", "a: \"\" # c\nz: 1"] {
        assert_edits(before, &commands, &after);
    }
    assert_edits(
        "a:\n    l:\n    - 1\n",
        &["append a/l 1", "append a/l 2", "append b/m 3"],
        "a:\n    l:\n    - 1\n    - 2\nb:\n    m:\n    - 3\n",
    );
    assert_edits("a: {b: 1}\n", &["set a/c/d 2"], "a: {b: 1, c: {d: 2}}\n");
    assert_edits("{\"a\":{}}", &["set a/b x", "set c [1]"], "{\"a\":{\"b\":\"x\"},\"c\":[1]}");
    assert_edits("{\n\t\"a\": {}\n}\n", &["set a/b 1"], "{\n\t\"a\": {\n\t\t\"b\": 1\n\t}\n}\n");
}

#[test]
fn removing_and_adding_keeps_commas_and_dashes_right() {
    let json = "{\n  \"a\": 1,\n  \"b\": 2,\n  \"c\": 3\n}";
    assert_edits(json, &["remove a", "remove c", "set d 4"], "{\n  \"b\": 2,\n  \"d\": 4\n}");
    assert_edits(json, &["remove a", "remove b", "remove c", "set d 4"], "{\n  \"d\": 4\n}");
    assert_edits("l:\n- a: 1\n  b: 2\n- c: 3\n", &["remove l/0/a", "remove l/1/c"], "l:\n- b: 2\n- {}\n");
    assert_edits("a: 1\nb: 2\na: 3\n", &["remove a", "remove x/y"], "b: 2\n");
}

#[test]
fn an_anchor_is_overridden_and_never_changed_through_a_path() {
    let anchors = "x: &x\n  a: &n 1\n  m: {k: 1}\n";
    let with = |rest: &str| format!("{anchors}{rest}");
    assert_edits(&with("b: *n\n"), &["set b 2"], &with("b: 2\n"));
    assert_edits(&with("b:\n  <<: *x\n"), &["set b/a 2"], &with("b:\n  <<: *x\n  a: 2\n"));
    assert_edits(&with("b: *x\n"), &["set b/a 2", "set b/c 3"], &with("b:\n  <<: *x\n  a: 2\n  c: 3\n"));
    for text in ["b: *x\n", "b:\n  <<: [*x]\n"] {
        for command in ["set b/m/k 2", "remove b/a", "append b/m 1"] {
            assert!(run(&with(text), &[command]).unwrap_err().text.contains("anchor"), "{text} {command}");
        }
    }
}

#[test]
fn a_line_is_added_to_any_kind_of_text() {
    let commands = ["line c x=1", "line c x=2"];
    assert_edits("c: |-\n    a=1\n\nd: 1\n", &commands, "c: |-\n    a=1\n    x=2\n\nd: 1\n");
    assert_edits("c: \"\" # c\n", &commands, "c: | # c\n  x=2\n");
    assert_edits("c: a=1\n", &commands, "c: |\n  a=1\n  x=2\n");
    assert_edits("d: 1", &commands, "d: 1\nc: |\n  x=2");
    assert_edits("{\"c\": \"a=1\"}", &commands, "{\"c\": \"a=1\\nx=2\\n\"}");
}

#[test]
fn a_copy_has_the_other_changes_and_no_anchors() {
    let after = "a: &a\n  id: 1\n  v: 3 # c\nb:\n  id: 2\n  v: 3 # c\nz: 1\n";
    assert_edits("a: &a\n  id: 1\n  v: 1 # c\nz: 1\n", &["copy a b", "set a/v 3"], after);
    assert_edits("{a: {id: 1}}", &["copy a b"], "{a: {id: 1}, b: {id: 2}}");
}

#[test]
fn overlapping_and_impossible_operations_are_refused() {
    let impossible: [&[&str]; 7] = [
        &["set a/b 2", "set a 1"],
        &["remove a", "set a/b 2"],
        &["set a/b/c 1"],
        &["append a 1"],
        &["set a {\"b\""],
        &["copy a a"],
        &["copy x y"],
    ];
    for commands in impossible {
        assert!(run("a:\n  b: 1\n", commands).is_err(), "{commands:?}");
    }
    assert!(run("? a\n: 1\n", &["set a 2"]).is_err());
    let merged = Node::new(input("").at(1), yaml::Value::Null);
    assert!(apply("a: 1", [Operation::set(&merged, &[], "1")]).is_err());
    assert!(apply("a=1", [Operation::set_property(&input("").at(9), "1")]).is_err());
    assert!(apply("aaa", [Operation::replace_in_line(&input("").at(1), "aa", "b")]).is_err());
    let file = input("").at(1).file;
    assert!(apply("abc", [Operation::splice(&file, 0..2, "x"), Operation::splice(&file, 1..3, "y")]).is_err());
    assert!(apply("é", [Operation::splice(&file, 0..1, "x")]).is_err());
}

#[test]
fn a_property_keeps_all_but_its_value() {
    let at = input("").at(1);
    for line in ["a=V", "  a = V # c", "a: V", "a V", "export A=\"V\" # c", "  - 'A=V'", "- A=V"] {
        assert_eq!(
            apply(&line.replace('V', "1"), [Operation::set_property(&at, "3")]).unwrap(),
            line.replace('V', "3")
        );
    }
    let operations =
        [Operation::insert_line(&at, "b=1"), Operation::insert_line(&at, "b=2"), Operation::set_property(&at, "3")];
    assert_eq!(apply(" a=1,\\\n  2\nc=1", operations.clone()).unwrap(), " a=3\n b=2\nc=1");
    assert_eq!(apply("a=", operations).unwrap(), "a=3\nb=2");
}

#[test]
fn embedded_text_is_edited_in_the_outer_file() {
    let text = "p: |\n  # c\n  a=1\nj: |\n  {\n    \"a\": 1\n  }\nq: \"a=1\"\n";
    let root = last_document(text);
    let [properties, json, quoted] = ["p", "j", "q"].map(|key| embedded::input(root.get(key).unwrap()).unwrap());
    assert_eq!(properties.text.lines().nth(2), Some("a=1"));
    let object = yaml::parse(&json).unwrap().remove(0);
    let operations = [Operation::set_property(&properties.at(3), "2"), Operation::set(&object, &["b", "c"], "x")];
    let after =
        "p: |\n  # c\n  a=2\nj: |\n  {\n    \"a\": 1,\n    \"b\": {\n      \"c\": \"x\"\n    }\n  }\nq: \"a=1\"\n";
    assert_eq!(apply(text, operations).unwrap(), after);
    assert!(apply(text, [Operation::set_property(&quoted.at(1), "2")]).is_err());
}

#[test]
fn spellings_of_one_path_share_their_edits() {
    let (files, options) = (BTreeMap::from([(PathBuf::from("a/.env"), "A=1\nB=1\n".to_owned())]), Options::default());
    let set = |file: &str, line| edit([Operation::set_property(&crate::Location { file: file.into(), line }, "2")]);
    let sources = Sources::new(&[], &files, &options).apply(&[set("a/.env", 1)]).unwrap();
    let sources = sources.apply(&[set("./a/b/../.env", 2)]).unwrap();
    assert_eq!(sources.edited_files().map(|file| &*file.after).collect::<Vec<_>>(), ["A=2\nB=2\n"]);
    assert_eq!(crate::Files::read(&sources, "./a/.env".as_ref()), Ok(Some("A=2\nB=2\n".into())));
}

#[test]
fn twenty_thousand_edits_of_one_line_are_applied_together() {
    let list = |item: &str| format!("{{\"queues\":[{}]}}", vec![item; 20_000].join(","));
    let text = list("{\"name\":\"é\"}");
    let root = last_document(&text);
    let operations = root.get("queues").unwrap().items().iter().map(|it| Operation::set(it, &["a", "b"], "1"));
    assert!(apply(&text, operations).unwrap() == list("{\"name\":\"é\",\"a\":{\"b\":1}}"));
}

#[test]
fn only_brackets_that_close_a_list_or_map_are_indented() {
    let text = "a:\n  script: |\n    f() {\n    }\n  list: [\n    { b: 1 },\n  ]\n  map: {\n    c: [\n      2\n    ]\n  } # end\n";
    let documents = yaml::parse(&input(text)).unwrap();
    assert_eq!(documents[0].path(&["a", "script"]).unwrap().text(), Some("f() {\n}\n"));
    assert_eq!(documents[0].path(&["a", "map", "c"]).unwrap().items()[0].text(), Some("2"));
    assert_eq!(yaml::parse(&input("a: b\n}\n")).unwrap_err().location.line, 2);
}

#[test]
fn json_has_its_surrogates_joined_and_its_errors_named() {
    let root = last_document(r#"{"a": "\ud83d\udce6 \uD55C \\ud83d \ud83d"}"#);
    assert_eq!(root.get("a").unwrap().text(), Some("\u{1F4E6} \u{D55C} \\ud83d \u{FFFD}"));
    assert!(yaml::parse(&input("{\"a\": [1}")).unwrap_err().text.starts_with("invalid JSON"));
}
