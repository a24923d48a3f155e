//! Holds back the remarks about an application's clients until the kind of broker is chosen. An application may use
//! several kinds, and only the clients of one are assessed.

use super::{Broker, Reader};
use crate::Message;

/// The remarks about the clients of one kind of broker in one application.
pub(super) struct ClientRemarks {
    broker: Broker,
    ineffective: Vec<Message>,
    warnings: Vec<Message>,
    error: Option<Message>,
}

impl Reader<'_> {
    /// Runs `read`, whose remarks and error count only if `broker` is assessed. Returns whether it has succeeded.
    pub fn read_clients(&mut self, broker: Broker, read: impl FnOnce(&mut Self) -> Result<(), Message>) -> bool {
        let (ineffective, warnings) = (self.ineffective.len(), self.warnings.len());
        let error = read(self).err();
        let (ineffective, warnings) = (self.ineffective.split_off(ineffective), self.warnings.split_off(warnings));
        let has_succeeded = error.is_none();
        self.client_remarks.push(ClientRemarks { broker, ineffective, warnings, error });
        has_succeeded
    }
}

/// Reports the remarks about the clients of the chosen kind, or all if there is none.
///
/// # Errors
/// If such clients could not be read. Kafka's also count unless `--cluster` is given, because they could have made
/// Kafka the chosen kind.
pub(crate) fn report(chosen: Option<Broker>, reader: &mut Reader<'_>) -> Result<(), Message> {
    for ClientRemarks { broker, ineffective, warnings, error } in std::mem::take(&mut reader.client_remarks) {
        let is_assessed = chosen.is_none_or(|chosen| chosen == broker);
        match error {
            Some(error) if is_assessed || (broker == Broker::Kafka && reader.options.cluster.is_none()) => {
                return Err(error);
            }
            None if is_assessed => {
                reader.ineffective.extend(ineffective);
                reader.warnings.extend(warnings);
            }
            _ => {}
        }
    }
    Ok(())
}
