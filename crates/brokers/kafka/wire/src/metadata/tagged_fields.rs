//! Writes and reads the tagged fields at the end of a metadata record (KIP-482).

use crate::codec::{Malformed, Reader, Writer};

/// Collects tagged fields, which must be added in the order of their tags.
#[derive(Default)]
pub(super) struct TaggedFieldsWriter {
    count: u32,
    fields: Writer,
}

impl TaggedFieldsWriter {
    pub(super) fn field(&mut self, tag: u32, put: impl FnOnce(&mut Writer)) {
        let mut field = Writer::default();
        put(&mut field);
        self.fields.unsigned_varint(tag);
        self.fields.unsigned_varint(u32::try_from(field.bytes.len()).expect("a field is under 4 GiB"));
        self.fields.bytes.extend_from_slice(&field.bytes);
        self.count += 1;
    }

    pub(super) fn finish(self, writer: &mut Writer) {
        writer.unsigned_varint(self.count);
        writer.bytes.extend_from_slice(&self.fields.bytes);
    }
}

pub(super) fn read_tagged_fields(
    reader: &mut Reader,
    mut read: impl FnMut(u32, &mut Reader) -> Result<(), Malformed>,
) -> Result<(), Malformed> {
    for _ in 0..reader.unsigned_varint()? {
        let tag = reader.unsigned_varint()?;
        let length = reader.unsigned_varint()? as usize;
        read(tag, &mut Reader::new(reader.take(length)?))?;
    }
    Ok(())
}
