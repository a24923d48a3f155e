//! Tests the choice of an error on shortened outputs of real programs.

use super::PrintedError;

fn quote(output: &str) -> String {
    PrintedError::last_in(output.lines()).map(|error| error.to_string()).unwrap_or_default()
}

#[test]
fn a_chain_of_python_gives_its_last_exception_with_the_users_line_and_not_the_remarks_below() {
    let output = r#"Traceback (most recent call last):
  File "/usr/lib/python3/dist-packages/pymysql/err.py", line 150, in raise_mysql_exception
pymysql.err.OperationalError: (2013, 'Lost connection')

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "/usr/local/bin/uvicorn", line 8, in <module>
  File "./app/orders.py", line 41, in create
    session.commit()
  File "./lib/sqlalchemy/orm/session.py", line 2032, in commit
sqlalchemy.exc.OperationalError: (2013, 'Lost connection')
[SQL: INSERT INTO errors (id) VALUES (%(id)s)]
(Background on this error at: https://sqlalche.me/e/20/e3q8)
%4|1700000003.1|CONFWARN|rdkafka#producer-1| [thrd:app]: Configuration property group.id will be ignored"#;
    assert_eq!(quote(output), r#""sqlalchemy.exc.OperationalError: (2013, 'Lost connection')" (app/orders.py:41)"#);
    assert_eq!(PrintedError::all_in(output.lines()).len(), 1);
    let logged =
        "2023-11-14 22:13:50 payment failed: (2013)\n(Background on this error at: https://sqlalche.me/e/20/e3q8)";
    assert_eq!(quote(logged), r#""payment failed: (2013)""#);
}

#[test]
fn a_group_of_python_gives_the_exception_inside_it() {
    let output = r#"  + Exception Group Traceback (most recent call last):
  |   File "./main.py", line 9, in main
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "./main.py", line 4, in work
    | KeyError: 'id'
    +------------------------------------"#;
    assert_eq!(quote(output), r#""KeyError: 'id'" (main.py:4)"#);
}

#[test]
fn an_exception_of_java_gives_its_root_cause_with_the_innermost_line_of_the_user() {
    let effect = "org.springframework.kafka.KafkaException: Listener failed
\tat org.springframework.kafka.Container.run(Container.java:2) ~[spring-kafka.jar:3.1]
\tat app//shop.Main.main(Main.java:7)
Caused by: java.lang.NumberFormatException: For input string: \"x\"
\tat java.base/java.lang.Integer.parseInt(Integer.java:668)";
    let text = r#""java.lang.NumberFormatException: For input string: "x"""#;
    assert_eq!(quote(effect), format!("{text} (Main.java:7)"));
    let whole =
        format!("{effect}\n\tat shop.Billing.handle(Billing.java:31)\n\tat shop.Main.run(Main.java:9)\n\t... 9 more");
    assert_eq!(quote(&whole), format!("{text} (Billing.java:31)"));
}

#[test]
fn a_panic_of_go_gives_its_message_and_not_a_function_of_its_stack() {
    let output = "panic: runtime error: invalid memory address
[signal SIGSEGV: segmentation violation code=0x1]

goroutine 1 [running]:
panic({0x6f, 0x9a})
\t/usr/local/go/src/runtime/panic.go:770 +0x132
github.com/pkg/errors.Wrap(...)
\t/go/pkg/mod/github.com/pkg/errors@v0.9.1/errors.go:5
main.failOnError(0x0)
\t/build/cmd/main.go:27 +0x1d
main.main()
\t/build/cmd/main.go:12 +0x1d
exit status 2";
    assert_eq!(quote(output), r#""panic: runtime error: invalid memory address" (main.go:27)"#);
}

#[test]
fn an_exception_of_node_gives_its_message_and_not_the_version() {
    let output = "node:internal/errors:496
    throw error;
    ^

SyntaxError: Unexpected token o in JSON at position 1
    at JSON.parse (<anonymous>)
    at parse (./node_modules/codec/index.js:3:9)
    at async file://./src/service.mjs:12:24
    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)

Node.js v18.19.0";
    assert_eq!(quote(output), r#""SyntaxError: Unexpected token o in JSON at position 1" (src/service.mjs:12)"#);
}

#[test]
fn a_panic_of_rust_gives_the_message_below_its_place() {
    let output = "thread 'main' panicked at src/main.rs:5:9:\nno such order\nnote: run with `RUST_BACKTRACE=1`";
    assert_eq!(quote(output), r#""no such order" (src/main.rs:5)"#);
    let in_library =
        "thread 'a' panicked at /home/a/.cargo/registry/src/b/lib.rs:1:1:\nfull\n   4: a::f\n     at ./src/a.rs:8:5";
    assert_eq!(quote(in_library), r#""full" (src/a.rs:8)"#);
}

#[test]
fn a_structured_line_gives_its_message_and_its_error() {
    let logfmt =
        r#"[watermill] 2023/11/14 router.go:9: level=ERROR msg="Handler failed" err="json: cannot unmarshal" uuid=1"#;
    assert_eq!(quote(logfmt), r#""Handler failed: json: cannot unmarshal""#);
    assert_eq!(quote(r#"{"level":"ERROR","message":"Failed to send \"a\" to"#), r#""Failed to send \"a\" to""#);
}

#[test]
fn successes_and_warnings_after_an_error_do_not_replace_it() {
    let later =
        "sent o-1 error=<nil>\nWARN retry failed\n%6|1700000030.0|FAIL|rdkafka#producer-1| Disconnected\nsent o-2";
    assert_eq!(quote(&format!("cannot get info of o-0\n{later}")), r#""cannot get info of o-0""#);
    assert_eq!(quote(later), "");
}

#[test]
fn any_part_of_a_traceback_is_read_without_a_panic() {
    let output = "é(é)\n\tat (\n at :\nTraceback (most recent call last):\n  File \"é\", line \n[é]\nCaused by: \n\t.go:\na panicked at :";
    let boundaries: Vec<usize> = output.char_indices().map(|(index, _)| index).collect();
    for (start, end) in boundaries.iter().flat_map(|start| boundaries.iter().map(move |end| (*start, *end))) {
        let part = output.get(start..end).unwrap_or_default();
        assert!(PrintedError::all_in(part.lines()).iter().all(|error| error.line < part.lines().count()));
    }
}
