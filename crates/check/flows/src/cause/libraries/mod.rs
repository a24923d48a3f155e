//! Matches a failure with the known bugs of client libraries. A match is only a possibility, until `fixes` has tried its workaround.
//!
//! The bugs are data: each broker's module has a table, and benches/real-bugs/README.md has the case that proves each workaround.

mod kafka;

use outcome::causes::{BugStatus, LibraryBug, Workaround};
use steps::{LastRequest, RequestResult, SharedClient};

use super::diagnosis::Diagnosis;
use crate::fate::Anomaly;

/// A bug of a client library.
struct KnownBug {
    id: &'static str,
    library: &'static Library,
    /// The first version with the bug.
    since: [u32; 3],
    /// The first version without the bug. `None` while the bug is open.
    fixed_in: Option<[u32; 3]>,
    symptom: Symptom,
    /// The wrong behaviour, as the rest of a sentence that begins with the library.
    text: &'static str,
    workaround: &'static str,
    /// The workaround as a change of the plan, if it can be tried.
    change: Option<fn() -> Workaround>,
    report: Option<&'static str>,
}

/// A client library, which other libraries may wrap.
struct Library {
    name: &'static str,
    /// Returns the library's version, given the name and the version of the software that a connection has announced.
    version_in: for<'a> fn(&str, &'a str) -> Option<&'a str>,
}

/// The evidence for a bug. Requests are named by their APIs.
enum Symptom {
    /// The service has stopped working, and its process has not sent `missing` since a request of the kind `after` ended like this.
    Stops { after: &'static str, result: RequestResult, missing: &'static str },
    /// The service has stopped working. Its process has sent `sent` and never `missing`, and has cancelled a request of the kind
    /// `cancelled`.
    NeverBegins { sent: &'static str, cancelled: &'static str, missing: &'static str },
    /// The process has fetched a failed input a second time, never worked on it again, and committed a later one.
    SkipsAfterSeek,
}

/// The known bug whose symptom an input's anomaly has, if the service's library has one.
pub fn find(diagnosis: &Diagnosis<'_>, anomaly: Anomaly, has_stopped: bool) -> Option<LibraryBug> {
    let run = diagnosis.run;
    for (node, clients) in run.log.clients().filter(|(node, _)| run.is_reader(*node)) {
        for bug in kafka::BUGS {
            let Some(version) = bug.affected_version(clients) else { continue };
            let matches = match bug.symptom {
                Symptom::Stops { after, result, missing } => has_stopped && stops(clients, after, result, missing),
                Symptom::NeverBegins { sent, cancelled, missing } => {
                    has_stopped && never_begins(clients, sent, cancelled, missing)
                }
                Symptom::SkipsAfterSeek => {
                    anomaly == Anomaly::Missing && diagnosis.is_skipped() && diagnosis.is_fetched_again()
                }
            };
            if matches {
                return Some(bug.in_service(judge::service_of(node), &version));
            }
        }
    }
    None
}

impl KnownBug {
    /// The version of the library that a process uses, if it has this bug. A version that cannot be read has only the open bugs.
    fn affected_version(&self, clients: &[SharedClient]) -> Option<String> {
        let version = clients.iter().find_map(|client| {
            let (name, version) = client.borrow().software.clone()?;
            (self.library.version_in)(&name, &version).map(str::to_owned)
        })?;
        let is_affected = match parse_version(&version) {
            Some(used) => self.since <= used && self.fixed_in.is_none_or(|fixed| used < fixed),
            None => self.fixed_in.is_none(),
        };
        if is_affected { Some(version) } else { None }
    }

    fn in_service(&self, service: &str, version: &str) -> LibraryBug {
        LibraryBug {
            id: self.id.to_owned(),
            library: format!("{} {version}", self.library.name),
            symptom: self.text.to_owned(),
            workaround: self.workaround.to_owned(),
            report: self.report.map(str::to_owned),
            service: service.to_owned(),
            change: self.change.map(|change| change()),
            status: BugStatus::Possible,
        }
    }
}

/// Reads the numbers of a version such as `1.9.2-RC1`.
fn parse_version(text: &str) -> Option<[u32; 3]> {
    let mut numbers = text.trim_start_matches('v').split(['.', '-']).map(|part| part.parse().ok());
    Some([numbers.next()??, numbers.next()??, numbers.next()??])
}

/// The latest request of one kind on each connection.
fn requests<'a>(clients: &'a [SharedClient], api: &'a str) -> impl Iterator<Item = LastRequest> + 'a {
    clients.iter().filter_map(move |client| client.borrow().last_requests.get(&api).copied())
}

fn stops(clients: &[SharedClient], after: &str, result: RequestResult, missing: &str) -> bool {
    let Some(last) = requests(clients, after).max_by_key(|request| request.sequence) else { return false };
    last.result == result && requests(clients, missing).all(|request| request.sequence <= last.sequence)
}

fn never_begins(clients: &[SharedClient], sent: &str, cancelled: &str, missing: &str) -> bool {
    requests(clients, sent).any(|request| request.result == RequestResult::Answered)
        && requests(clients, cancelled).any(|request| request.result == RequestResult::Unanswered)
        && requests(clients, missing).next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(software: (&str, &str), requests: &[(&'static str, u64, RequestResult)]) -> SharedClient {
        let client = SharedClient::default();
        client.borrow_mut().software = Some((software.0.to_owned(), software.1.to_owned()));
        for &(api, sequence, result) in requests {
            client.borrow_mut().last_requests.insert(api, LastRequest { sequence, correlation_id: 0, result });
        }
        client
    }

    #[test]
    fn a_fixed_bug_matches_only_older_versions_of_its_library_in_any_wrapper() {
        let bug = kafka::BUGS.iter().find(|bug| bug.fixed_in.is_some()).unwrap();
        let version = |name, version| bug.affected_version(&[client((name, version), &[])]);
        assert_eq!(version("confluent-kafka-python", "1.9.2-rdkafka-1.9.2").as_deref(), Some("1.9.2"));
        assert_eq!(version("node-rdkafka", "2.14.0-librdkafka-1.9.2").as_deref(), Some("1.9.2"));
        assert_eq!(version("librdkafka", "1.8.2-RC1").as_deref(), Some("1.8.2-RC1"));
        assert_eq!(version("confluent-kafka-python", "2.0.2-rdkafka-2.0.2").as_deref(), Some("2.0.2"));
        assert_eq!(version("confluent-kafka-python", "2.1.0-rdkafka-2.1.0"), None);
        assert_eq!(version("librdkafka", "unknown"), None);
        assert_eq!(version("apache-kafka-java", "1.1.0"), None);
    }

    #[test]
    fn a_bug_matches_no_version_before_the_one_that_brought_it() {
        let bug = kafka::BUGS.iter().find(|bug| bug.id == "librdkafka-waits-for-coordinator").unwrap();
        let is_affected = |version| bug.affected_version(&[client(("librdkafka", version), &[])]).is_some();
        assert_eq!(["2.8.0", "2.10.0", "2.16.0"].map(is_affected), [false, true, true]);
    }

    #[test]
    fn a_failed_request_that_is_repeated_on_another_connection_is_no_symptom() {
        let failed = client(("librdkafka", "2.3.0"), &[("OffsetFetch", 4, RequestResult::Failed)]);
        let repeated = client(("librdkafka", "2.3.0"), &[("OffsetFetch", 9, RequestResult::Answered)]);
        let has_symptom =
            |clients: &[SharedClient]| stops(clients, "OffsetFetch", RequestResult::Failed, "OffsetFetch");
        assert!(has_symptom(std::slice::from_ref(&failed)));
        assert!(!has_symptom(&[failed, repeated]));
    }
}
