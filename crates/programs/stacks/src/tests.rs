//! Tests the readers and the choice of lines on shortened dumps of real programs.

use std::fs;

use outcome::causes::{Action, Cause, Code, Mark};
use proptest::prelude::*;
use tracer::Runtime;

use crate::installed::{is_foreign_folder, is_installed_by_pip};
use crate::{Inspected, Process, Project};

const GO: &str = "SIGABRT: abort
goroutine 1 gp=0xc000002380 m=nil [select]:
runtime.selectgo(0xc0001, 0x0?)
\t/usr/local/go/src/runtime/select.go:351 +0x837 fp=0xc1 sp=0xc2 pc=0x45
github.com/segmentio/kafka-go.(*Reader).CommitMessages(0xc0, {0x8, 0x9})
\t/go/pkg/mod/github.com/segmentio/kafka-go@v0.4.47/reader.go:902 +0x2f
github.com/segmentio/kafka-go.(*Reader).ReadMessage(...)
\t/go/pkg/mod/github.com/segmentio/kafka-go@v0.4.47/reader.go:801
main.main()
\t/build/cmd/main.go:2 +0x1d

goroutine 9 [syscall]:
syscall.write(0x5, {0xc0, 0x4})
\t/usr/local/go/src/syscall/zsyscall_linux_amd64.go:964 +0x3b
created by main.main in goroutine 1
\t/build/cmd/main.go:1 +0x5
";
const JAVA: &str = r#""main" #1 prio=5 os_prio=0 cpu=1.0ms nid=0x4c4b41 waiting on condition
	at jdk.internal.misc.Unsafe.park(java.base@17.0.15/Native Method)
	at org.apache.kafka.clients.producer.internals.FutureRecordMetadata.get(FutureRecordMetadata.java:66)
	at shop.Billing.lambda$run$0(Billing.java:1)
	at shop.Billing$$SpringCGLIB$$0.run(<generated>)
"#;

fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        fs::create_dir_all(folder.path().join(name).parent().unwrap()).unwrap();
        fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

fn code(runtime: Runtime, dump: &str, (action, step): (Action, &str), files: &[(&str, &str)]) -> Code {
    let folder = folder_with(files);
    let mut mark = Mark::default();
    (mark.action, mark.step) = (action, step.into());
    let inspected =
        Inspected { nodes: vec![("a-0".into(), vec![Process::parse(runtime, dump)])], ..Inspected::default() };
    Project::new(folder.path().into(), false, Default::default()).code_at(&mark, Some(&inspected))
}

fn texts(code: &Code) -> (Vec<&str>, bool) {
    (code.stacks.iter().flatten().map(|line| line.text.as_str()).collect(), code.is_guess)
}

/// A thread of Python with frames `FUNCTION FILE TEXT`.
fn python(is_acting: bool, frames: &[&str]) -> String {
    let row = |frame: &&str| {
        let fields: Vec<&str> = frame.splitn(3, ' ').collect();
        serde_json::json!([fields[0], fields[1], 1, fields[2]])
    };
    format!("odradek-stack {}\n", serde_json::json!(["thread", is_acting, Vec::from_iter(frames.iter().map(row))]))
}

#[test]
fn a_goroutine_counts_only_for_the_kind_of_call_that_it_waits_in() {
    let files = [("cmd/main.go", "go work()\r\n\torder := next(ctx)\r\n"), ("main.go", "\nanother program")];
    let commit = code(Runtime::Go, GO, (Action::Acknowledge, "OffsetCommit"), &files);
    assert_eq!(texts(&commit), (vec!["order := next(ctx)"], false));
    let publish = code(Runtime::Go, GO, (Action::Publish, "Produce to invoices"), &files);
    assert!(publish.stacks.is_empty() && publish.note.contains("no thread of your code waits"), "{publish:?}");
}

#[test]
fn a_class_is_certain_with_its_source_and_a_guess_without() {
    let (line, step) = ("producer.send(invoice).get();", (Action::Publish, "Produce to invoices"));
    assert_eq!(
        texts(&code(Runtime::Java, JAVA, step, &[("src/main/java/shop/Billing.java", line)])),
        (vec![line], false)
    );
    let without = code(Runtime::Java, JAVA, (Action::Wait, ""), &[]);
    assert_eq!(
        (without.stacks[0][0].file.as_str(), without.stacks[0].len(), without.is_guess),
        ("shop/Billing.java", 1, true)
    );
}

#[test]
fn the_line_that_runs_an_event_loop_is_not_the_line_of_its_steps() {
    let acting = python(
        true,
        &[
            "write /usr/lib/python3.11/asyncio/a.py x",
            "run /usr/lib/python3.11/asyncio/runners.py x",
            "<module> a.py asyncio.run(main())",
        ],
    );
    let task = python(false, &["publish /v/site-packages/aio_pika/a.py x", "handle a.py await exchange.publish(it)"]);
    let found = code(Runtime::Python, &(acting + &task), (Action::Publish, "basic.publish"), &[]);
    assert_eq!(texts(&found), (vec!["await exchange.publish(it)"], false));
}

#[test]
fn two_threads_in_different_calls_of_the_same_kind_are_a_guess() {
    let dump = python(false, &["a a.py one.flush()"]) + &python(false, &["b a.py other.flush()"]);
    assert_eq!(
        texts(&code(Runtime::Python, &dump, (Action::Publish, "Produce"), &[])),
        (vec!["one.flush()", "other.flush()"], true)
    );
}

#[test]
fn a_step_without_a_stack_is_guessed_only_if_one_line_resembles_it_most() {
    let guess = |source| {
        code(Runtime::Node, "write (node:net:1:2)", (Action::Publish, "basic.publish to invoices"), &[("a.js", source)])
    };
    let source = "// send(invoices)\nch.sendToQueue('audit', it)\nch.sendToQueue('invoices', it)";
    assert_eq!(texts(&guess(source)), (vec!["ch.sendToQueue('invoices', it)"], true));
    assert_eq!(texts(&guess("a.send(it)\nb.send(it)")), (vec![], false));
}

#[test]
fn a_password_in_a_line_of_code_is_hidden() {
    let dump = python(true, &["a a.py post(url, password='correct-horse')"]);
    let text = &code(Runtime::Python, &dump, (Action::Request, "POST /"), &[]).stacks[0][0].text;
    assert!(text.starts_with("post(url") && !text.contains("horse"), "{text}");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_damaged_dump_never_panics(start in 0..900_usize, length in 0..60_usize, noise in "[\t\n():\"./ é0-9]{0,6}") {
        let all: Vec<char> = [GO, JAVA, "f (file:///a.js:1:2)\n", &python(true, &["a b c"])].concat().chars().collect();
        let text: String = all.iter().take(start).copied().chain(noise.chars()).chain(all.iter().skip(start + length).copied()).collect();
        for runtime in [Runtime::Go, Runtime::Java, Runtime::Node, Runtime::Python] {
            Process::parse(runtime, &text);
        }
    }
}

#[test]
fn a_folder_is_foreign_only_if_a_package_manager_or_a_build_tool_has_filled_it() {
    let files =
        [("go/vendor/modules.txt", ""), ("shop/vendor/api.py", ""), ("shop/target/api.py", ""), ("java/pom.xml", "")];
    let folder = folder_with(&files);
    let is_foreign = |name| is_foreign_folder(&folder.path().join(name), false);
    assert_eq!(["go/vendor", "java/target", "shop/vendor", "shop/target"].map(is_foreign), [true, true, false, false]);
}

#[test]
fn a_file_that_pip_has_installed_inside_the_project_is_not_the_users() {
    let folder = folder_with(&[("lib/pika-1.3.dist-info/RECORD", "pika/channel.py,sha256=x,10\n")]);
    assert!(is_installed_by_pip(&folder.path().join("lib/pika/channel.py")));
    assert!(!is_installed_by_pip(&folder.path().join("lib/billing.py")));
}

/// The number of the line that sets automatic acknowledgement, and whether the library's default applies there.
fn setting_line(source: &str) -> Option<(u32, bool)> {
    let folder = folder_with(&[("app.py", source)]);
    let mut cause = Cause::default();
    let mistake = serde_json::json!({ "slug": "automatic-acknowledgement", "text": "", "remedy": "" });
    cause.mistake = serde_json::from_value(mistake).unwrap();
    let setting = Project::new(folder.path().into(), false, Default::default()).setting_of(&cause)?;
    Some((setting.line.line, setting.is_default))
}

#[test]
fn the_line_of_a_setting_is_shown_only_if_it_is_the_only_one() {
    let consume = "channel.basic_consume('orders', handle, auto_ack=True)\n";
    assert_eq!(setting_line(&format!("# auto_ack=True\n{consume}")), Some((2, false)));
    assert_eq!(setting_line("connection.subscribe('/queue/orders', 1)\n"), Some((1, true)));
    assert_eq!(setting_line(&consume.repeat(2)), None);
}

/// The text of the line behind an early commit by the client's timer, whether the default applies there, and whether it is a call.
fn line_of_early_commit(files: &[(&str, &str)]) -> Option<(String, bool, bool)> {
    let folder = folder_with(files);
    let mistake = serde_json::json!({ "slug": "acknowledging-first", "text": "", "remedy": "" });
    let commit = Mark {
        action: Action::Acknowledge,
        step: "OffsetCommit".into(),
        code: Some(Code::default()),
        ..Mark::default()
    };
    let cause = Cause { mistake: serde_json::from_value(mistake).unwrap(), marks: vec![commit], ..Cause::default() };
    let setting = Project::new(folder.path().into(), false, Default::default()).setting_of(&cause)?;
    Some((setting.line.text, setting.is_default, setting.is_call))
}

#[test]
fn a_setting_is_missing_only_if_the_program_does_not_name_it() {
    let (group, store) = ("settings = {'group.id': 'g'}", "consumer.store_offsets(order)");
    let line = |setting: &str| line_of_early_commit(&[("app.py", &format!("{group}\n{setting}\n{store}\n"))]);
    assert_eq!(line(""), Some((group.into(), true, false)));
    assert_eq!(line("{'enable.auto.offset.store': False}"), Some((store.into(), false, true)));
    let computed = "{'enable.auto.offset.store': not FIXED}";
    assert_eq!(line(computed), Some((computed.into(), false, false)));
    assert_eq!(line("{'enable.auto.commit': False}"), None);
    let other_service = format!("{group}\n{{'enable.auto.offset.store': False}}\n{store}");
    assert_eq!(line_of_early_commit(&[("app.py", group), ("other.py", &other_service)]), None);
}

#[test]
fn a_thread_that_waits_where_it_did_while_the_service_worked_is_left_out() {
    let inspected = |threads: &[&str]| {
        let dump: String = threads.iter().map(|frame| python(false, &[frame]) + "\n").collect();
        Inspected { nodes: vec![("a-0".into(), vec![Process::parse(Runtime::Python, &dump)])], ..Inspected::default() }
    };
    let (server, poll, lock) = ("main a.py web.run_app(app)", "work a.py consumer.poll(1)", "work a.py lock.acquire()");
    let folder = folder_with(&[]);
    let project = Project::new(folder.path().into(), false, Default::default());
    let idle = inspected(&[server, poll]);
    let waits = |threads: &[&str], idle| project.unusual_waits(&Mark::of_wait("a"), Some(&inspected(threads)), idle);
    assert_eq!(texts(&waits(&[server, lock], Some(&idle))), (vec!["lock.acquire()"], false));
    assert_eq!(texts(&waits(&[server, poll], Some(&idle))), (vec![], false));
    assert_eq!(texts(&waits(&[server], None)), (vec!["web.run_app(app)"], true));
}

#[test]
fn the_launcher_of_a_package_is_not_the_users_code() {
    let dump = python(false, &["<module> venv/bin/fedora-messaging sys.exit(cli())"]);
    assert_eq!(texts(&code(Runtime::Python, &dump, (Action::Wait, ""), &[])), (vec![], false));
}

#[test]
fn two_steps_that_one_helper_makes_get_the_lines_of_its_callers() {
    let mark = |step: &str| {
        let dump = python(true, &["do store.py connection.execute(command)", &format!("handle a.py do('{step}')")]);
        let code = Some(code(Runtime::Python, &dump, (Action::Statement, step), &[]));
        Mark { step: step.into(), action: Action::Statement, code, ..Mark::default() }
    };
    let mut marks = ["SETNX", "RPUSH"].map(mark);
    crate::separate_shared_lines(&mut marks);
    assert_eq!(marks.map(|mark| mark.code.unwrap().stacks[0][0].text.clone()), ["do('SETNX')", "do('RPUSH')"]);
}
