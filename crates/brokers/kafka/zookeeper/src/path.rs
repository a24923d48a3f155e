//! Parses and validates znode paths.

/// The path of a znode's parent. The root is its own parent.
pub fn parent_of(path: &str) -> &str {
    match path.rfind('/') {
        None | Some(0) => "/",
        Some(slash) => &path[..slash],
    }
}

/// The last component of a path.
pub fn name_of(path: &str) -> &str {
    path.rsplit('/').next().expect("split gives at least one")
}

/// Iterates over a path and its ancestors, ending with the root.
pub fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| (*path != "/").then(|| parent_of(path)))
}

/// Whether a parent can be derived from the path: it has a slash and no NUL character.
pub fn has_parent(path: &str) -> bool {
    path.contains('/') && !path.contains('\0')
}

/// Whether `path` is a legal znode path.
pub fn is_valid(path: &str) -> bool {
    path == "/"
        || path.strip_prefix('/').is_some_and(|rest| {
            let is_valid_name = |name: &str| !matches!(name, "" | "." | "..") && name.chars().all(is_printable);
            rest.split('/').all(is_valid_name)
        })
}

/// As in ZooKeeper, rejects control characters, private-use characters, and characters from U+FFF0 up.
fn is_printable(character: char) -> bool {
    !matches!(character, '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{e000}'..='\u{f8ff}' | '\u{fff0}'..)
}

/// Whether a path is one of ZooKeeper's system znodes, which cannot be deleted.
pub fn is_special(path: &str) -> bool {
    matches!(path, "/" | "/zookeeper" | "/zookeeper/quota" | "/zookeeper/config")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_validation_matches_zookeeper() {
        let valid = ["/", "/a", "/a/b", "/a.b", "/...", "/a b", "/\u{e4}", "/\u{4e16}"];
        let invalid = [
            "",
            "a",
            "//",
            "/a/",
            "/a//b",
            "/.",
            "/..",
            "/a/./b",
            "/a/../b",
            "/a\0",
            "/a\n",
            "/\u{80}",
            "/\u{e000}",
            "/\u{1f600}",
        ];
        for path in valid {
            assert!(is_valid(path), "{path:?}");
        }
        for path in invalid {
            assert!(!is_valid(path), "{path:?}");
        }
    }

    #[test]
    fn ancestors_start_at_the_path_and_end_at_the_root() {
        assert_eq!(ancestors("/a/b").collect::<Vec<_>>(), ["/a/b", "/a", "/"]);
        assert_eq!(ancestors("/").collect::<Vec<_>>(), ["/"]);
    }
}
