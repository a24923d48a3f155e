//! Lists the lines in which two snapshots differ.

use similar::{Algorithm, DiffTag};

/// The number of equal lines around a change.
const CONTEXT: usize = 2;

/// Returns the changes with their context. Each line begins with `-`, `+` or a space, and `...` stands for equal lines.
pub fn lines(old: &str, new: &str) -> Vec<String> {
    let (old, new): (Vec<&str>, Vec<&str>) = (old.lines().collect(), new.lines().collect());
    let mut lines = Vec::new();
    for group in similar::group_diff_ops(similar::capture_diff_slices(Algorithm::Myers, &old, &new), CONTEXT) {
        if !lines.is_empty() {
            lines.push(" ...".to_owned());
        }
        for (tag, removed, added) in group.iter().map(similar::DiffOp::as_tag_tuple) {
            if tag == DiffTag::Equal {
                lines.extend(old[removed].iter().map(|line| format!(" {line}")));
            } else {
                lines.extend(old[removed].iter().map(|line| format!("-{line}")));
                lines.extend(new[added].iter().map(|line| format!("+{line}")));
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::lines;

    #[test]
    fn distant_changes_get_two_lines_of_context_each() {
        let diff = lines("a\nb\nc\nd\ne\nf\ng\n", "A\nb\nc\nd\ne\nf\ng\nh\n");
        assert_eq!(diff, ["-a", "+A", " b", " c", " ...", " f", " g", "+h"]);
        assert!(lines("a\n", "a\n").is_empty());
    }
}
