//! Finds the topics and queues that a plan only declares.

use std::collections::BTreeSet;

use crate::Plan;

impl Plan {
    /// The topics and queues that no client uses, and that nothing else in the plan names, such as a fault, a condition or a
    /// binding. Empty if the plan has no client, or has a process, which may use any of them.
    pub fn unused_topics(&self) -> BTreeSet<&str> {
        let topics = self.topics().iter().filter(|topic| !topic.is_internal()).map(|topic| topic.name.as_str());
        let queues = self.queueing().declared_queues().map(|queue| queue.name.as_str());
        let mut unused: BTreeSet<&str> = topics.chain(queues).collect();
        let written = self.producers.iter().map(|producer| &producer.topic);
        for topic in written.chain(self.consumers.iter().flat_map(|consumer| &consumer.topics)) {
            unused.remove(topic.as_str());
        }
        if unused.is_empty() || self.has_processes() || self.clients().next().is_none() {
            return BTreeSet::new();
        }
        // Many keys can name a topic, and the plan's text has them all. The one occurrence is the declaration. Prose changes no run.
        let text = Plan { name: String::new(), intent: String::new(), notes: Vec::new(), ..self.clone() }.to_toml();
        let words: Vec<&str> = text.split(|it: char| !it.is_alphanumeric() && !"._-".contains(it)).collect();
        unused.retain(|name| words.iter().filter(|word| *word == name).count() == 1);
        unused
    }
}
