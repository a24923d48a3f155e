//! Finds a program that keeps a connection or a thread for each input, for `expect.max_growth`.

/// The resources that a process holds.
#[derive(Clone, Copy, Default, Debug)]
pub struct Usage {
    /// The connections that it has not closed.
    pub connections: usize,
    /// The threads of all its processes.
    pub threads: usize,
}

/// The usage of a program's node at the end of the warm-up, and at its latest step.
#[derive(Clone, Copy, Default, Debug)]
pub struct Growth {
    after_warmup: Usage,
    latest: Usage,
}

impl Growth {
    /// The state after a further step.
    pub fn with(self, usage: Usage, is_warmup: bool) -> Growth {
        Growth { after_warmup: if is_warmup { usage } else { self.after_warmup }, latest: usage }
    }

    /// Describes the first resource that has grown by more than the limit, by a headline and a suffix with the remedy.
    pub fn describe_excess(self, node: &str, limit: u32) -> Option<(String, String)> {
        let Growth { after_warmup, latest } = self;
        let resources = [
            (
                "open connections",
                after_warmup.connections,
                latest.connections,
                "Close each one after its use, or reuse one client",
            ),
            (
                "threads",
                after_warmup.threads,
                latest.threads,
                "Reuse one client or pool, or shut each one down after its use",
            ),
        ];
        let (name, before, after, remedy) =
            resources.into_iter().find(|(_, before, after, _)| *after > before + limit as usize)?;
        let detail = format!(
            ". They grow with the inputs, so it will reach a limit of its machine or its peer. {remedy}. If a pool is that \
             large, raise `expect.max_growth`"
        );
        Some((format!("{node} has {after} {name} at the end, and had {before} after the warm-up"), detail))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_program_still_holds_beyond_its_warm_up_counts() {
        let usage = |connections, threads| Usage { connections, threads };
        let started = Growth::default().with(usage(3, 300), true);
        assert_eq!(started.with(usage(500, 900), false).with(usage(13, 310), false).describe_excess("app-0", 10), None);
        let (text, _) = started.with(usage(3, 311), false).describe_excess("app-0", 10).unwrap();
        assert!(text.starts_with("app-0 has 311 threads at the end, and had 300"), "{text}");
    }
}
