//! The memory behind files. Replicas write the same bytes to files of the same name, so such files share one buffer as long as they agree.
//!
//! No process can observe it: every byte is compared before it is shared, and a file that differs gets its own copy.

use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

use trace::Fingerprint;

/// A buffer that outgrows this gets [`AMPLE`] room at least. Room that no one writes to costs no memory, and moving the bytes does.
const LARGE: usize = 1 << 19;
const AMPLE: usize = 1 << 24;

/// The bytes of one file: the first `length` of a buffer. A clone keeps them, whatever happens to the file.
#[derive(Clone, Default)]
pub(crate) struct Data {
    buffer: Rc<RefCell<Vec<u8>>>,
    length: usize,
}

impl From<Vec<u8>> for Data {
    fn from(bytes: Vec<u8>) -> Data {
        Data { length: bytes.len(), buffer: Rc::new(RefCell::new(bytes)) }
    }
}

impl PartialEq for Data {
    fn eq(&self, other: &Data) -> bool {
        self.length == other.length && (Rc::ptr_eq(&self.buffer, &other.buffer) || *self.bytes() == *other.bytes())
    }
}

impl Data {
    pub fn len(&self) -> usize {
        self.length
    }

    pub fn bytes(&self) -> Ref<'_, [u8]> {
        Ref::map(self.buffer.borrow(), |buffer| &buffer[..self.length])
    }

    pub fn append(&mut self, bytes: &[u8]) {
        let agrees = {
            let ahead = &self.buffer.borrow()[self.length..];
            ahead.starts_with(bytes) || bytes.starts_with(ahead)
        };
        if !agrees {
            self.part();
        }
        let mut buffer = self.buffer.borrow_mut();
        let new = bytes.get(buffer.len() - self.length..).unwrap_or_default();
        self.length += bytes.len();
        if self.length > buffer.capacity().max(LARGE) {
            buffer.reserve(AMPLE.max(3 * self.length));
        }
        buffer.extend_from_slice(new);
    }

    /// Cuts the end off, or appends zeros.
    pub fn resize(&mut self, length: usize) {
        if length > self.length {
            self.part();
            self.buffer.borrow_mut().resize(length, 0);
        }
        self.length = length;
    }

    /// Replaces bytes that are there.
    pub fn overwrite(&mut self, position: usize, bytes: &[u8]) {
        self.part();
        self.buffer.borrow_mut()[position..position + bytes.len()].copy_from_slice(bytes);
    }

    /// Makes the buffer this file's own, and as long as the file.
    fn part(&mut self) {
        if Rc::strong_count(&self.buffer) == 1 {
            self.buffer.borrow_mut().truncate(self.length);
        } else {
            let own = self.bytes().to_vec();
            *self = own.into();
        }
    }
}

/// The hashes of files that no one changes any more. Files that share their bytes are read once.
#[derive(Default)]
pub(crate) struct Hashes(BTreeMap<(*const RefCell<Vec<u8>>, usize), u64>);

impl Hashes {
    pub(super) fn of(&mut self, data: &Data) -> u64 {
        *self.0.entry((Rc::as_ptr(&data.buffer), data.length)).or_insert_with(|| {
            let mut fingerprint = Fingerprint::default();
            fingerprint.bytes(&data.bytes());
            fingerprint.finish()
        })
    }
}

/// The buffers of a world's files, by the names of file and directory: replicas may lie in different log directories.
#[derive(Default)]
pub(crate) struct Namesakes(RefCell<BTreeMap<String, Weak<RefCell<Vec<u8>>>>>);

impl Namesakes {
    /// The bytes of a new, empty file.
    pub(super) fn create(&self, path: &str) -> Data {
        let name = path.rmatch_indices('/').nth(1).map_or(path, |(slash, _)| &path[slash + 1..]);
        let mut all = self.0.borrow_mut();
        let known = all.entry(name.to_owned()).or_default();
        let buffer = known.upgrade().unwrap_or_default();
        *known = Rc::downgrade(&buffer);
        Data { buffer, length: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Entropy;

    #[test]
    fn replicas_that_agree_keep_their_bytes_once() {
        let namesakes = Namesakes::default();
        let (mut leader, mut follower) = (namesakes.create("a/mail-0/0.log"), namesakes.create("b/mail-0/0.log"));
        leader.append(b"one ");
        leader.append(b"two");
        assert_eq!(*follower.bytes(), *b"");
        follower.append(b"one two three");
        assert!(Rc::ptr_eq(&leader.buffer, &follower.buffer));
        assert_eq!((&*leader.bytes(), &*follower.bytes()), (&b"one two"[..], &b"one two three"[..]));
    }

    #[test]
    fn no_write_to_a_file_shows_in_another() {
        let mut entropy = Entropy::new(1, &["data"]);
        for _ in 0..2000 {
            let namesakes = Namesakes::default();
            let mut files = [(); 3].map(|()| (namesakes.create("log"), Vec::new()));
            for _ in 0..20 {
                let (data, model) = &mut files[entropy.below(3) as usize];
                let (byte, number) = (1 + u8::from(entropy.below(8) == 0), entropy.below(6) as usize);
                match entropy.below(8) {
                    0 => (*data, *model) = (namesakes.create("log"), Vec::new()),
                    1 => {
                        data.resize(number);
                        model.resize(number, 0);
                    }
                    2 if number < model.len() => {
                        data.overwrite(number, &[9]);
                        model[number] = 9;
                    }
                    _ => {
                        data.append(&vec![byte; number]);
                        model.extend(vec![byte; number]);
                    }
                }
                files.iter().for_each(|(data, model)| assert_eq!(*data.bytes(), **model));
                assert_eq!(files[0].0 == files[1].0, files[0].1 == files[1].1);
            }
        }
    }
}
