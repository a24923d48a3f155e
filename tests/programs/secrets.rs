//! No file that Odradek writes has a secret, and a stored run repeats where its secrets are available.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use trace::{TraceReader, TraceWriter};

use super::script::{Run, Script};
use crate::cli::serving::ServeProcess;
use crate::support::{Folder, assert_contains, assert_exit, file, printed};

/// Each secret of these tests has this word, in some letter case.
const MARK: &str = "madeup";

/// Acknowledges first, and puts its secrets wherever a program can: output, facts, paths, bodies, queues and files.
const SERVICE: &str = r#"
echo "started $* $(env | grep -i madeup | sort | tr '\n' ' ')"
test -e "$HOOK_TOKEN"
exec 3<>/dev/tcp/localhost/61613
printf 'CONNECT\naccept-version:1.2\nlogin:app\npasscode:%s\nclient-id:%s\n\n\0' "$LOGIN" "$HOOK_TOKEN" >&3
printf 'SUBSCRIBE\nid:1\ndestination:/queue/orders\nack:auto\n\n\0' >&3
while read -r -d '' frame <&3; do
  [[ $frame =~ o-[0-9]+ ]] || continue
  echo "$frame"
  printf 'POST /bot%s/%s?key=%s HTTP/1.1\r\nConnection: close\r\n\r\n' "$HOOK_TOKEN" $BASH_REMATCH "$PAYMENT_KEY" |
    ./client send payments 80 || exit
  printf 'SEND\ndestination:/queue/audit.%s\n\n%s %s\0' "$PAYMENT_KEY" $BASH_REMATCH "$DATABASE" >&3
  echo "charged $BASH_REMATCH"
done
"#;

const SCENARIO: &str = r#"
cluster = { system = "activemq", brokers = 1 }
phases = { warmup = "3s", chaos = "3s", settle = "8s" }
user = [{ name = "app", password = "MADEUP/user" }]
queue = [{ name = "orders" }]
secret = [{ name = "FROM_FILE", file = "ignored.env", key = "FROM_FILE" }]
stub = [{ name = "payments", routes = [{ path = "/login", body = '{"token": "MADEUPinResponse"}' }, {}] }]
fault = [{ kind = "kill-client", node = "app", down = "1s", step = { service = "app", before = "POST /bot*/* to payments" } }]
expect = { flows = [{ from = "orders", to = "fact(charged)", by = "id" }], crash_points = "quick" }

[[producer]]
name = "shop"
queue = "orders"
rate = "1/s"
client = "jms"
message_type = "text"
headers = { Authorization = "Bearer MADEUPinHeader" }
fields = { id = "o-{n}", login = { password = "MADEUPinField" } }

[[producer]]
name = "replay"
queue = "orders"
rate = "1/s"
client = "jms"
message_type = "text"
samples = "samples.jsonl"

[[caller]]
name = "web"
url = "{url:payments}/orders?code=MADEUPinQuery"
rate = "1/s"
headers = { X-Partner = "MADEUPinRequestHeader", Cookie = "sid=MADEUPinCookie" }
body = '{"otp": "MADEUPinBody"}'
setup = [{ url = "{url:payments}/login", fields = { user = "ann", password = "MADEUPinSetup" } }]

[[service]]
name = "app"
count = 1
command = ["bash", "app.sh", "--api-key", "MADEUPinOption", "--token=MADEUPinAssignment"]
facts = { charged = 'charged (.+)', started = 'started (.+)' }
env.LOGIN = "{password:app}"
env.HOOK_TOKEN = "MADEUPinPath"
env.PAYMENT_KEY = "1102015:MADEUPinWord"
env.DATABASE = "postgresql://app:MADEUPinUrl@db/app"
env.ERRORS_DSN = "https://MADEUPinDsn@errors.example.invalid/1"
env.WEBHOOK_URL = "https://chat.example.invalid/services/MADEUPinHook"
env.A = "{secret:FROM_FILE}"
env.B = "{secret:FROM_SHELL}"

[[server]]
name = "db"
command = ["sh", "-c", "echo ready $DB_PASS; exec sleep 999"]
port = 1
ready = "ready M"
env = { DB_PASS = "MADEUPofServer" }
queries = { rows = ["echo", "MADEUPofServer"] }
"#;

const COMPOSE: &str = r#"
services:
  mq:
    image: apache/activemq-classic:6.1.0
  db:
    image: postgres:16
    environment: { POSTGRES_PASSWORD: MADEUPinCompose }
  app:
    build: .
    command: bash app.sh --token MADEUPinCommand
    env_file: ignored.env
    environment:
      - DATABASE=postgresql://postgres:MADEUPinCompose@db/postgres
      - PAYMENT_KEY=${FROM_SHELL}
      - HOOK_TOKEN=${UNSET:-MADEUPinDefault}
      - CLOUD_SECRET=${GIVEN}
      - SHELL_TOKEN
    secrets: [api]
    configs: [{ source: settings, target: /etc/app.conf }]
secrets:
  api: { environment: FROM_SHELL }
configs:
  settings: { content: "password=MADEUPinConfig" }
"#;

const PASSWORD: &str = "service.app.env.DB_PASSWORD=MADEUPinSet";

/// The user's project, whose own files have secrets.
struct Project {
    script: Script,
    own_files: BTreeSet<PathBuf>,
}

impl Project {
    fn new(name: &str) -> Project {
        let script = Script::new(name, SERVICE, SCENARIO);
        let viewer =
            serde_json::json!({ "version": env!("CARGO_PKG_VERSION"), "script": "", "script_hash": "", "module": "" });
        let learned = "schema = 1\nname = 'learned'\nintent = 'A test.'\ncluster = { system = 'activemq', brokers = 1 }\n\
                       stub = [{ name = 'payments' }]\n[[service]]\nname = 'app'\ncommand = ['bash', 'app.sh']\ndir = '..'\n\
                       env = { HOOK_TOKEN = '{secret:FROM_SHELL}', PAYMENT_KEY = 'a' }\n";
        fs::create_dir(script.path("service/scenarios")).unwrap();
        for (name, content) in [
            ("ignored.env", "FROM_FILE=MADEUPin4Fi7le9Xq2Lm5Zr8T\nDB_PASSWORD='MADEUPinEnvFile'\n"),
            ("samples.jsonl", "{\"id\": \"o-900\", \"token\": \"MADEUPinSamples\"}\n"),
            ("sample.json", "{\"id\": \"o-1\", \"password\": \"MADEUPinMessage\"}\n"),
            ("compose.yaml", COMPOSE),
            ("Dockerfile", "FROM bash\nWORKDIR /app\nCOPY . .\n"),
            ("viewer.json", &viewer.to_string()),
        ] {
            fs::write(script.path("service").join(name), content).unwrap();
        }
        let own_files = paths_below(&script.path("service"));
        fs::write(script.path("service/scenarios/learned.toml"), learned).unwrap();
        Project { script, own_files }
    }

    /// Runs a command whose words have no spaces, followed by `more`.
    fn run(&self, line: &str, more: &[&str]) -> Run {
        let mut command = self.script.command_with(&Vec::from_iter(line.split(' ')));
        command.args(more).env("ODRADEK_VIEWER", "viewer.json").env("GITHUB_STEP_SUMMARY", "summary.md");
        command.env("FROM_SHELL", "MADEUPinShell").env("SHELL_TOKEN", "MADEUPinherited");
        self.script.finish(command.output().unwrap())
    }

    #[track_caller]
    fn assert_no_secret_is_written(&self) {
        let written = &paths_below(&self.script.path("service")) - &self.own_files;
        assert_eq!(with_secrets(&written), [""; 0]);
    }
}

fn paths_below(folder: &Path) -> BTreeSet<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { paths_below(&path) } else { BTreeSet::from([path]) }).collect()
}

/// Each file whose path or content has a secret, with the text around it.
fn with_secrets(files: &BTreeSet<PathBuf>) -> Vec<String> {
    let find = |path: &PathBuf| {
        let text = format!("{} {}", path.display(), text_of(&fs::read(path).unwrap())).to_ascii_lowercase();
        let at = text.find(MARK)?;
        let around = &text.as_bytes()[at.saturating_sub(60)..text.len().min(at + 30)];
        Some(format!("{}: {}", path.display(), String::from_utf8_lossy(around)))
    };
    files.iter().filter_map(find).collect()
}

/// The text of a file, of a compressed trace, or of a page with the traces and verdicts that it holds.
fn text_of(bytes: &[u8]) -> String {
    if let Ok(reader) = TraceReader::new(bytes) {
        let mut writer = TraceWriter::new(Vec::new(), reader.header(), false).unwrap();
        writer.copy_lines(reader).unwrap();
        return String::from_utf8(writer.finish().unwrap()).unwrap();
    }
    let text = String::from_utf8_lossy(bytes).into_owned();
    let recordings = text.split("data-verdict=\"").skip(1).flat_map(|rest| rest.split(['"', '>', '<']).take(3));
    let embedded: String = recordings.map(|encoded| text_of(&BASE64.decode(encoded).unwrap())).collect();
    text + &embedded
}

#[test]
#[ignore = "slow"]
fn no_command_writes_a_secret_of_a_scenario_a_sample_a_compose_file_or_an_option() {
    let project = Project::new("secrets-everywhere");
    let mut printed = String::new();
    let mut run = |line: &str, more: &[&str], status: i32| {
        let run = project.run(line, more);
        run.assert_ends(status, &[]);
        printed += &run.text;
    };
    run("run s.toml --set", &[PASSWORD], 1);
    run("run s.toml --out plain", &[], 1);
    run("report runs/s/1", &[], 0);
    run("report plain --text-only", &[], 0);
    for format in ["perfetto", "shiviz", "svg", "csv"] {
        run(&format!("export runs/s/1 --format {format} --out export.{format}"), &[], 0);
    }
    run("plan s.toml --toml", &[], 0);
    run("replay plain", &[], 0);
    run("shrink plain --attempts 2", &[], 0);
    run("sweep s.toml --variant written --seeds 2 --junit sweep.xml --set", &[PASSWORD], 1);
    run("report runs/sweep --sarif sweep.sarif", &[], 0);
    run("merge runs/sweep --junit merged.xml", &[], 1);
    run("sweep s.toml --crash-points --step POST --failure kill-before --junit table.xml", &[], 1);
    run("report runs/crash-points --sarif table.sarif", &[], 0);
    run("accept app/automatic-acknowledgement/message-from-orders --reason intended", &[], 0);
    run("shrink plain --attempts 2 --save=saved", &[], 0);
    run("test s.toml scenarios/regressions --accept --junit test.xml", &[], 1);
    run("new composed --from compose.yaml --no-images --var GIVEN=MADEUPinVar", &[], 0);
    run("new single --command", &["bash app.sh --password MADEUPinNew"], 0);
    run("new learned --learn --message orders=@sample.json --header X-Api-Key=MADEUPinLearnedHeader", &[], 0);
    run("assess compose.yaml --var GIVEN=MADEUPinVar --html a.html --sarif a.sarif --scenarios cells", &[], 1);

    project.assert_no_secret_is_written();
    assert!(!printed.to_ascii_lowercase().contains(MARK), "{printed}");
    assert_contains(&printed, &["POST /bot*/* to payments", "before you run it: GIVEN"]);
    let page = fs::read(project.script.path("service/runs/s/1/report.html")).unwrap();
    assert_contains(&text_of(&page), &["odradek-trace", "started --api-key **************"]);
}

#[test]
#[ignore = "slow"]
fn a_stored_run_repeats_where_its_secrets_are_and_otherwise_names_the_one_that_is_missing() {
    let project = Project::new("secrets-replay");
    let same = ["same verdict: FAIL", "same fingerprint"];
    project.run("run s.toml --out given --set", &[PASSWORD]).assert_ends(1, &[]);
    project.run("replay given", &[]).assert_ends(2, &["the secret DB_PASSWORD is missing", "set the environment"]);
    project.run("replay given --set", &[PASSWORD]).assert_ends(0, &same);

    project.run("run s.toml", &[]).assert_ends(1, &[]);
    fs::rename(project.script.path("service"), project.script.path("moved")).unwrap();
    let replay = |variables: &[(&str, &str)]| {
        let mut command = crate::support::command(&project.script.path("moved"), &["replay", "runs/s/1"]);
        printed(&command.envs(variables.iter().copied()).output().unwrap())
    };
    assert_contains(&replay(&[]), &["the secret FROM_SHELL is missing"]);
    assert_contains(&replay(&[("FROM_SHELL", "MADEUPinShell")]), &same);
    fs::remove_file(project.script.path("moved/ignored.env")).unwrap();
    assert_contains(&replay(&[("FROM_SHELL", "MADEUPinShell")]), &["the secret FROM_FILE is missing", "ignored.env"]);
    assert_contains(&replay(&[("FROM_SHELL", "MADEUPinShell"), ("FROM_FILE", "MADEUPin4Fi7le9Xq2Lm5Zr8T")]), &same);
}

#[test]
fn a_scenario_from_a_compose_file_gets_the_values_that_compose_would_pass() {
    let project = Project::new("secrets-compose");
    project.run("new composed --from compose.yaml --no-images --var GIVEN=MADEUPinVar", &[]).assert_ends(0, &[]);
    project.assert_no_secret_is_written();

    let read = |path: &Path, _| fs::read_to_string(path).map_err(|error| error.to_string());
    let folder = project.script.path("service/scenarios");
    let text = fs::read_to_string(folder.join("composed.toml")).unwrap();
    let text = ["GIVEN", "FROM_SHELL", "SHELL_TOKEN"]
        .iter()
        .fold(text, |text, name| format!("{text}\n[[secret]]\nname = '{name}'\nvalue = 'of {name}'\n"));
    let options =
        scenario::Options { folder: Some(scenario::Folder { path: folder.clone(), read }), ..Default::default() };
    let scenario = scenario::Scenario::parse("composed.toml", &text, &options);
    let plan = scenario.unwrap_or_else(|error| panic!("{error}")).resolve(1, None).unwrap();
    let program = plan.program("app").unwrap();
    assert_eq!(plan.servers[0].password, "MADEUPinCompose");
    assert_eq!(program.command.last().unwrap(), "MADEUPinCommand");
    for (name, value) in [
        ("DB_PASSWORD", "MADEUPinEnvFile"),
        ("FROM_FILE", "MADEUPin4Fi7le9Xq2Lm5Zr8T"),
        ("DATABASE", "postgresql://postgres:MADEUPinCompose@db/postgres"),
        ("HOOK_TOKEN", "MADEUPinDefault"),
        ("PAYMENT_KEY", "of FROM_SHELL"),
        ("CLOUD_SECRET", "of GIVEN"),
        ("SHELL_TOKEN", "of SHELL_TOKEN"),
    ] {
        assert_eq!(program.env[name], value, "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn a_served_cluster_writes_no_password_of_a_user() {
    for system in ["kafka", "rabbitmq", "activemq"] {
        let folder = Folder::new(&format!("secrets-serve-{system}"));
        let options = ["--system", system, "--user", "app:MADEUPserved", "--data", "data", "--trace", "t.jsonl.zst"];
        let (serving, _) = ServeProcess::start_one_broker(&folder, &[&options]);
        crate::support::data_directory::stop(serving);
        assert_eq!(with_secrets(&paths_below(&folder.0)), [""; 0]);
    }
}

#[test]
fn git_ignores_the_folder_of_results_unless_it_has_a_file_of_the_user() {
    let tiny = file("tests/cases/files/tiny.toml");
    let folder = Folder::new("secrets-ignored");
    assert_exit(&folder.0, &["run", tiny.to_str().unwrap()], 0);
    assert!(folder.read("runs/.gitignore").lines().any(|line| line == "*"));

    let folder = Folder::with_file("secrets-not-ignored", "runs/__init__.py", "");
    assert_exit(&folder.0, &["run", tiny.to_str().unwrap()], 0);
    assert!(!folder.0.join("runs/.gitignore").exists());
}

/// A copy of the project in which release 0.5.0 has stored a run in `plain`, and a redacted one in `redacted`.
fn project_of_1054a160(name: &str) -> Folder {
    let (folder, original) = (Folder::new(name), file("tests/cases/files/1054a160/secrets"));
    for path in paths_below(&original) {
        folder.write(path.strip_prefix(&original).unwrap(), fs::read(&path).unwrap());
    }
    folder
}

#[test]
fn redact_removes_the_secrets_of_an_earlier_release_and_its_runs_still_repeat() {
    let folder = project_of_1054a160("secrets-redact");
    let runs = || &paths_below(&folder.0.join("plain")) | &paths_below(&folder.0.join("redacted"));
    assert_eq!(with_secrets(&runs()).len(), 4, "both plans and both traces");
    assert_contains(&printed(&assert_exit(&folder.0, &["redact", "plain", "redacted"], 0)), &["of 2 runs"]);
    assert_eq!(with_secrets(&runs()), [""; 0]);
    for run in ["plain", "redacted"] {
        assert_contains(&printed(&crate::support::odradek(&folder.0, &["replay", run])), &["same verdict: PASS"]);
    }
}

#[test]
fn redact_fails_and_names_a_file_that_it_cannot_change() {
    let folder = project_of_1054a160("secrets-remaining");
    folder.write("plain/junit.xml", "POST /MADEUPinField");
    assert_contains(&printed(&assert_exit(&folder.0, &["redact", "plain"], 1)), &["plain/junit.xml may still have"]);
}
