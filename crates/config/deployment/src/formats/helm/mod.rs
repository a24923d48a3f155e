//! Reads the values of Bitnami's Helm chart for Kafka, as the chart's templates do.

mod chart;
mod environment;
mod pods;
mod racks;
mod recognition;
mod settings;
mod stale;
mod topics;
mod values;

use self::chart::{Chart, Declaration};
pub(super) use self::recognition::has_signature;
use self::values::Values;
use super::{File, Format};
use crate::Message;
use crate::formats::kubernetes_values;
use crate::kafka::Part;
use crate::reader::Reader;

pub(super) const FORMAT: Format = Format { name: "Helm values", recognises: recognition::recognises, read };

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let values = Values::merge(files)?;
    let declaration = Declaration::next_to(files, values.is_nested, reader)?;
    if let Some(reason) = reason_to_skip(&values, &declaration)? {
        if files.iter().any(|file| !file.input.is_from_folder) && reader.kafka.is_empty() {
            return Err(reason);
        }
        reader.skipped.push(reason);
        return Ok(());
    }
    if let Some(second) = files.iter().filter(|file| file.input.is_from_folder).nth(1) {
        let message =
            Message::new(second.input.at(1), "the folder has several files of Helm values, and their order is unknown");
        return Err(message.help("name those of one release, in the order in which Helm gets them with -f"));
    }
    let chart = Chart::choose(&values, declaration, reader)?;
    stale::report(&values, &chart, &mut reader.ineffective)?;
    let groups = pods::read(&values, &chart, reader)?;
    let mut nodes = kubernetes_values::nodes(&groups);
    reader.warnings.extend(racks::assign(&values, &chart, &groups, &mut nodes)?);
    let topics = topics::read(&values, &mut reader.ineffective)?;
    reader.kafka.push(Part { version: Some(chart.kafka_version(&values)), nodes, topics, ..Part::default() });
    Ok(())
}

/// The reason why the values install no cluster with Bitnami's chart, if there is one.
fn reason_to_skip(values: &Values, declaration: &Declaration) -> Result<Option<Message>, Message> {
    let help = "for other charts, run `helm template ... | odradek assess -`";
    Ok(match declaration {
        Declaration::OtherChart(location) => {
            let text = format!("these are not values of Bitnami's Kafka chart: {location} describes another chart");
            Some(Message::new(values.location.clone(), text).help(help))
        }
        Declaration::Unknown if !recognition::has_signature(&values.root, values.is_nested) => {
            let text = "this looks like Helm values, but no key shows that they are those of Bitnami's Kafka chart";
            let help =
                format!("if they are, give the chart's version with --var {}=VERSION; {help}", chart::VERSION_VARIABLE);
            Some(Message::new(values.location.clone(), text).help(help))
        }
        _ => values.switch(&["enabled"])?.filter(|(is_on, _)| values.is_nested && !is_on).map(|(_, entry)| {
            let message =
                Message::new(entry.location.clone(), "Kafka is not installed, because `kafka.enabled` is false");
            message.help("also name the file of values that enables it")
        }),
    })
}
