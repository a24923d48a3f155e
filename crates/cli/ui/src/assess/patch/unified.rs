//! Writes the hunks of a unified diff, with as much context as shows no secret.

use std::ops::Range;

use similar::{Algorithm, DiffTag, capture_diff_slices};

use super::secrets::secret_lines;

/// The usual number of unchanged lines on each side of a change.
const CONTEXT: usize = 3;

/// Lines of the old file, and the lines of the new file that replace them.
type Change = (Range<usize>, Range<usize>);

/// Returns the hunks; `None` if a changed line may hold a secret, or the line after it. `git apply` takes a hunk
/// without a following line for the end of the file.
pub fn hunks(old: &[u8], new: &[u8]) -> Option<Vec<u8>> {
    let [old, new] = [old, new].map(|bytes| bytes.split_inclusive(|byte| *byte == b'\n').collect::<Vec<_>>());
    let [old_secrets, new_secrets] = [&old, &new].map(|lines| secret_lines(lines));
    let operations = capture_diff_slices(Algorithm::Patience, &old, &new).into_iter().map(|it| it.as_tag_tuple());
    let changes: Vec<Change> = operations.filter(|it| it.0 != DiffTag::Equal).map(|(_, old, new)| (old, new)).collect();
    let shows_secret = |(removed, added): &Change| {
        let with_next = removed.start..old.len().min(removed.end + 1);
        old_secrets[with_next].contains(&true) || new_secrets[added.clone()].contains(&true)
    };
    if changes.iter().any(shows_secret) {
        return None;
    }
    let is_near = |(first, _): &Change, (second, _): &Change| {
        second.start - first.end <= 2 * CONTEXT && !old_secrets[first.end..second.start].contains(&true)
    };
    let mut patch = Vec::new();
    for hunk in changes.chunk_by(is_near) {
        let (first, last) = (&hunk[0], &hunk[hunk.len() - 1]);
        let leading = old_secrets[..first.0.start].iter().rev().take(CONTEXT).take_while(|it| !**it).count();
        let trailing = old_secrets[last.0.end..].iter().take(CONTEXT).take_while(|it| !**it).count();
        let span = |start: usize, end: usize| {
            let length = end + trailing - (start - leading);
            format!("{},{length}", start - leading + usize::from(length > 0))
        };
        patch.extend(
            format!("@@ -{} +{} @@\n", span(first.0.start, last.0.end), span(first.1.start, last.1.end)).bytes(),
        );
        let mut position = first.0.start - leading;
        for (removed, added) in hunk {
            add_lines(&mut patch, b' ', &old[position..removed.start]);
            add_lines(&mut patch, b'-', &old[removed.clone()]);
            add_lines(&mut patch, b'+', &new[added.clone()]);
            position = removed.end;
        }
        add_lines(&mut patch, b' ', &old[position..position + trailing]);
    }
    Some(patch)
}

fn add_lines(patch: &mut Vec<u8>, sign: u8, lines: &[&[u8]]) {
    for line in lines {
        patch.push(sign);
        patch.extend_from_slice(line);
        if !line.ends_with(b"\n") {
            patch.extend_from_slice(b"\n\\ No newline at end of file\n");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn diff(old: &str) -> Option<String> {
        hunks(old.as_bytes(), old.replace("=1", "=3").as_bytes()).map(|bytes| String::from_utf8(bytes).unwrap())
    }

    #[test]
    fn context_ends_before_a_secret() {
        let expected = "@@ -3,2 +3,2 @@\n-b=1\n+b=3\n c=0\n@@ -6,1 +6,1 @@\n-d=1\n\\ No newline at end of file\n+d=3\n\
                        \\ No newline at end of file\n";
        assert_eq!(diff("a=0\npassword=x\nb=1\nc=0\ntoken=y\nd=1").as_deref(), Some(expected));
    }

    #[test]
    fn a_secret_in_or_after_a_changed_line_gives_no_diff() {
        assert_eq!([diff("a=1\npassword=x\n"), diff("run a=1 --password x\nb=0\n")], [None, None]);
    }
}
