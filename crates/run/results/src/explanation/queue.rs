//! Words the causes that the plan of a queue broker shows.

use plan::Plan;

/// Names the publishers that may send a message twice. `None` if the plan has none, as on Kafka.
pub fn describe_resender(plan: &Plan) -> Option<String> {
    let publishers = plan.producers.iter().filter(|producer| producer.publisher.as_ref().is_some_and(|it| it.confirms));
    let names: Vec<&str> = publishers.map(|publisher| publisher.name.as_str()).collect();
    if names.is_empty() {
        return None;
    }
    Some(format!("{} published the messages again whose confirms had not arrived", names.join(" or ")))
}
