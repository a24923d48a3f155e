//! Tests of reading deployments.

mod activemq;
mod application;
mod bad_input;
mod commands;
mod compose;
mod confluent;
mod editing;
mod edits;
mod environments;
mod folders;
mod helm;
mod kubernetes;
mod properties;
mod quarkus;
mod rabbitmq;
mod rabbitmq_changes;
mod rabbitmq_kubernetes;
mod spring;
mod spring_messaging;
mod strimzi;
mod support;
mod terraform;
mod terraform_clusters;
mod terraform_edits;
mod unread;
mod versions;
