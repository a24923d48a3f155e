//! Reads the kinds of event whose stored form differs from their fields.

use serde::{Deserialize, Deserializer};

use crate::{EventId, FaultTarget, Name, Partition, Subject};

/// Reads the fields of a `FaultBegan`. The syntax of the target depends on the fault's kind.
pub(crate) fn read_fault_began<'de, D: Deserializer<'de>>(input: D) -> Result<(Name, Name, FaultTarget), D::Error> {
    #[derive(Deserialize)]
    struct FaultBegan {
        fault: Name,
        kind: Name,
        target: Name,
    }

    let FaultBegan { fault, kind, target } = FaultBegan::deserialize(input)?;
    Ok((fault, kind, FaultTarget::parse(kind, target)))
}

type ViolationFields = (Name, Name, Subject, Box<str>, Box<Vec<EventId>>);

/// Reads the fields of a `Violation`. Releases up to 0.5.0 stored no subject.
pub(crate) fn read_violation<'de, D: Deserializer<'de>>(input: D) -> Result<ViolationFields, D::Error> {
    #[derive(Deserialize)]
    struct Violation {
        oracle: Name,
        signature: Name,
        subject: Option<Subject>,
        summary: Box<str>,
        #[serde(default)]
        evidence: Vec<EventId>,
    }

    let Violation { oracle, signature, subject, summary, evidence } = Violation::deserialize(input)?;
    let subject = subject.unwrap_or_else(|| subject_in_summary(oracle, &summary));
    Ok((oracle, signature, subject, summary, Box::new(evidence)))
}

/// The subject of a summary that begins with `SUBJECT: `. The text does not tell a queue from a node or a group, so a
/// reader finds no queue of that name in those cases.
fn subject_in_summary(oracle: Name, summary: &str) -> Subject {
    let Some((subject, _)) = summary.split_once(": ") else { return Subject::Run };
    if oracle.as_str() == "flow" {
        return Subject::Flow(Name::new(subject));
    }
    if let Some((topic, index)) = subject.rsplit_once('/')
        && let Ok(index) = index.parse()
    {
        return Subject::Partition(Partition::new(topic, index));
    }
    Subject::Queue(Name::new(subject))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::EventKind;

    fn subject_of(fields: &str) -> Subject {
        let text = format!(r#"{{"Violation":{{"signature":"s",{fields}}}}}"#);
        let kind: EventKind = serde_json::from_str(&text).unwrap();
        assert_eq!(serde_json::from_str::<EventKind>(&serde_json::to_string(&kind).unwrap()).unwrap(), kind);
        let EventKind::Violation { subject, .. } = kind else { panic!("{kind:?}") };
        subject
    }

    #[test]
    fn a_violation_of_an_earlier_release_gets_the_subject_with_which_its_summary_begins() {
        for (oracle, summary, subject) in [
            ("lost-write", "orders/0: broker-3 leads epoch 2: lost", Subject::Partition(Partition::new("orders", 0))),
            ("lost-write", "shop/mail: message 3 is lost", Subject::Queue(Name::new("shop/mail"))),
            ("flow", "orders to invoices: 2 inputs are lost", Subject::Flow(Name::new("orders to invoices"))),
            ("never", "the condition held", Subject::Run),
        ] {
            assert_eq!(subject_of(&format!(r#""oracle":"{oracle}","summary":"{summary}""#)), subject);
        }
    }

    #[test]
    fn a_stored_subject_is_read_whatever_the_summary_says() {
        assert_eq!(subject_of(r#""oracle":"o","subject":"run","summary":"orders/0: lost""#), Subject::Run);
        let queue = subject_of(r#""oracle":"o","subject":{"queue":"shop/1"},"summary":"shop/1: lost""#);
        assert_eq!(queue, Subject::Queue(Name::new("shop/1")));
    }

    #[test]
    fn a_target_is_read_by_the_kind_of_its_fault_and_written_as_it_was_read() {
        let orders = Name::new("orders");
        for (kind, expected) in
            [("crash", FaultTarget::node(orders)), ("delete-topic", FaultTarget::Topic { name: orders, details: None })]
        {
            let text = format!(r#"{{"FaultBegan":{{"fault":"f","kind":"{kind}","target":"orders"}}}}"#);
            let read: EventKind = serde_json::from_str(&text).unwrap();
            assert!(matches!(read, EventKind::FaultBegan { target, .. } if target == expected), "{read:?}");
            assert_eq!(serde_json::to_string(&read).unwrap(), text);
        }
    }
}
