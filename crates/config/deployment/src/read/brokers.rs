//! Chooses the kind of broker if the files describe several.

use crate::Message;
use crate::part::ClusterPart;
use crate::reader::{Broker, Reader};

/// Returns the kind to assess; `None` if no file gave a part. Clients alone count only if no file describes a cluster.
pub(super) fn choose(reader: &Reader<'_>) -> Result<Option<Broker>, Message> {
    let with = |has: &dyn Fn(&dyn ClusterPart) -> bool| -> Vec<Broker> {
        Broker::ALL.iter().copied().filter(|broker| broker.parts(reader).into_iter().any(has)).collect()
    };
    let (present, described) = (with(&|_| true), with(&|part| part.describes_cluster()));
    let candidates = if described.is_empty() { &present } else { &described };
    let names = candidates.iter().map(|broker| broker.name()).collect::<Vec<_>>();
    let error = |text: String, help: String| Err(Message::new(reader.first_location(), text).help(help));
    let Some(&first) = candidates.first() else { return Ok(None) };
    let Some(chosen) = reader.options.cluster.as_deref() else {
        // Of applications alone, those of the first kind are assessed, and the others are listed as left out.
        if names.len() == 1 || described.is_empty() {
            return Ok(Some(first));
        }
        let option = |name: &&str| format!("--cluster {}", reader.cluster_value(&name.to_lowercase()));
        let options = Vec::from_iter(names.iter().map(option));
        let text = format!("the files describe {}{}", if names.len() == 2 { "both " } else { "" }, names.join(" and "));
        return error(text, format!("choose one with {}", options.join(" or ")));
    };
    // A cluster may have the name of another kind of broker, but that kind comes first.
    match (Broker::named(chosen), owner_of(chosen, reader)) {
        (Some(broker), _) if present.contains(&broker) => Ok(Some(broker)),
        (_, Some(owner)) => Ok(Some(owner)),
        (Some(_), None) => error(
            format!("the files describe only a {} cluster", names.join(" and a ")),
            reader.without_cluster_value(),
        ),
        (None, None) => Ok(Some(first)),
    }
}

/// The kind of the cluster that has this name, or whose brokers are in the file of this name.
pub(super) fn owner_of(name: &str, reader: &Reader<'_>) -> Option<Broker> {
    let has_name = |part: &dyn ClusterPart| match part.name() {
        Some(own) => own.value == name,
        None => part.first_broker().is_some_and(|at| *at.file == *name),
    };
    Broker::ALL.iter().copied().find(|broker| broker.parts(reader).into_iter().any(has_name))
}

/// Reports the files and clients of the other kinds as left out, and drops the remarks about those files.
pub(super) fn leave_out_others(chosen: Broker, reader: &mut Reader<'_>) {
    let reason = match reader.options.cluster {
        Some(_) => "--cluster names another cluster".to_owned(),
        None => format!("the cluster is {}", chosen.name()),
    };
    let left_out: Vec<_> = reader.file_brokers.iter().filter(|(_, brokers)| !brokers.contains(&chosen)).collect();
    let is_kept = |file: &str| left_out.iter().all(|(path, _)| path.as_str() != file);
    reader.ineffective.retain(|remark| is_kept(&remark.location.file));
    reader.warnings.retain(|remark| is_kept(&remark.location.file));
    let mut remarks = Vec::new();
    for (path, _) in &left_out {
        let location = crate::Location { file: path.as_str().into(), line: 1 };
        remarks.push(Message::new(location, format!("this file is left out, because {reason}")));
    }
    for broker in Broker::ALL.iter().filter(|broker| **broker != chosen) {
        let clients = broker.parts(reader).into_iter().filter_map(|part| part.first_client());
        for location in clients.filter(|location| is_kept(&location.file)) {
            let text = format!("the clients of {} are left out, because {reason}", broker.name());
            remarks.push(Message::new(location.clone(), text));
        }
    }
    reader.skipped.extend(remarks);
}
