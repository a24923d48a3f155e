//! Proposes changes of the applications that the files describe.

use deployment::Sourced;
use deployment::rabbitmq::{Cluster, Consumer, Publisher, QueueType};

use super::{Target, id, metrics};
use crate::subject::Remedy;
use crate::{Change, Rollout};

/// A prefetch whose messages a slow consumer still processes within `consumer_timeout`.
const SMALL_PREFETCH: u32 = 10;

/// The texts of a remedy for one application.
struct Advice {
    rule: &'static str,
    /// The title after the application's name.
    predicate: &'static str,
    summary: &'static str,
    caveat: &'static str,
    metric: String,
}

impl Advice {
    /// A remedy that a deployment of the application carries out. It writes `text` at the site of `setting`.
    fn remedy<T>(
        self,
        name: &str,
        setting: &Sourced<T>,
        text: &str,
        apply: impl Fn(&mut Cluster) + 'static,
    ) -> Remedy<Cluster> {
        let edit = setting.site.as_ref().map(|site| site.edit("", text));
        Remedy {
            id: id(self.rule, name),
            member_ids: Vec::new(),
            rollout: Rollout::InPlace,
            rule: self.rule,
            title: format!("The application {name} {}", self.predicate),
            location: setting.origin.location().or(edit.as_ref().map(|edit| &edit.location)).cloned(),
            changes: vec![Change { summary: format!("{} for {name}", self.summary), edits: Vec::from_iter(edit) }],
            caveat: Some(self.caveat.into()),
            metric: self.metric,
            is_optional: false,
            apply: Box::new(apply),
        }
    }
}

impl Target<'_> {
    fn publisher(&self) -> Option<(usize, &Publisher)> {
        self.row.producer.and_then(|index| Some((index, self.cluster.publishers.get(index)?)))
    }

    fn consumer(&self) -> Option<(usize, &Consumer)> {
        self.row.consumer.and_then(|index| Some((index, self.cluster.consumers.get(index)?)))
    }
}

pub(super) fn confirms(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (index, Publisher { name, confirms, .. }) = target.publisher().filter(|(_, it)| !it.confirms.value)?;
    let rate = |counter| metrics::rate(target.cluster, counter);
    let published = if target.cluster.is_at_least(&[3, 9]) { "received" } else { "published" };
    let advice = Advice {
        rule: "publisher-confirms",
        predicate: "publishes without confirms, and does not notice a message that no queue stores",
        summary: "publisher confirms",
        caveat: "A message that is sent again may be stored twice.",
        metric: format!("{} is above {}", rate(published), rate("confirmed")),
    };
    let steps = [
        "Have the application wait for each confirm, and send a message again after a nack, a timeout or a lost \
         connection. The setting alone only requests confirms.",
        "Deploy the application with the edited setting.",
    ];
    let remedy = advice.remedy(name, confirms, "true", move |cluster| cluster.publishers[index].confirms.value = true);
    Some(Remedy { rollout: Rollout::Procedure { steps: steps.map(String::from).into() }, ..remedy })
}

/// A quorum queue stores every message on disk, whatever its delivery mode.
pub(super) fn persistent(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let matters = target.first().kind.value != QueueType::Quorum;
    let (index, publisher) = target.publisher().filter(|(_, it)| matters && !it.persistent.value)?;
    let advice = Advice {
        rule: "transient-messages",
        predicate: "publishes transient messages, which a classic queue loses in a restart",
        summary: "persistent messages",
        caveat: "The messages that are in a queue already stay transient.",
        metric: "rabbitmq_queue_messages is above rabbitmq_queue_messages_persistent".into(),
    };
    let apply = move |cluster: &mut Cluster| cluster.publishers[index].persistent.value = true;
    Some(advice.remedy(&publisher.name, &publisher.persistent, "true", apply))
}

pub(super) fn manual_ack(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (index, Consumer { name, auto_ack, .. }) = target.consumer().filter(|(_, it)| it.auto_ack.value)?;
    let counter = if target.cluster.is_at_least(&[3, 9]) { "delivered_consume_auto_ack" } else { "delivered" };
    let advice = Advice {
        rule: "auto-ack",
        predicate: "consumes without acknowledgements, so a message is gone before it is processed",
        summary: "acknowledgements after processing",
        caveat: "A message is then delivered again after a failure, so processing has to be idempotent.",
        metric: format!("{} > 0", metrics::rate(target.cluster, counter)),
    };
    Some(advice.remedy(name, auto_ack, "false", move |cluster| cluster.consumers[index].auto_ack.value = false))
}

pub(super) fn requeue(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let (index, Consumer { name, requeues, .. }) = target.consumer().filter(|(_, it)| !it.requeues.value)?;
    let advice = Advice {
        rule: "no-requeue",
        predicate: "rejects a message after an error, and no dead-letter queue keeps it",
        summary: "requeueing after an error",
        caveat: "A message that always fails is then delivered without end. A dead-letter queue avoids both.",
        metric: metrics::dead_lettered(target.cluster, "rejected", ""),
    };
    Some(advice.remedy(name, requeues, "true", move |cluster| cluster.consumers[index].requeues.value = true))
}

pub(super) fn prefetch(target: &Target<'_>) -> Option<Remedy<Cluster>> {
    let is_large = |it: &Consumer| !it.auto_ack.value && !(1..=SMALL_PREFETCH).contains(&it.prefetch.value);
    let (index, Consumer { name, prefetch, .. }) = target.consumer().filter(|(_, it)| is_large(it))?;
    let advice = Advice {
        rule: "prefetch",
        predicate: "prefetches more messages than it processes within the consumer timeout",
        summary: "a smaller prefetch",
        caveat: "A small prefetch lowers the throughput of a fast consumer.",
        metric: "rabbitmq_queue_messages_unacked stays high".into(),
    };
    let apply = move |cluster: &mut Cluster| cluster.consumers[index].prefetch.value = SMALL_PREFETCH;
    Some(advice.remedy(name, prefetch, &SMALL_PREFETCH.to_string(), apply))
}
