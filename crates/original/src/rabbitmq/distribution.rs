//! Names the package that has a release of RabbitMQ with its Erlang.

use crate::install::{Distribution, Package};

pub(super) static DISTRIBUTION: Distribution = Distribution {
    // A conda environment, the generic Unix package, and the prefix of a Debian or RPM package.
    key_files: &["conda-meta/rabbitmq-server-", "plugins/rabbit_common-", "lib/rabbitmq/bin/rabbitmq-server"],
    // The first release with quorum queues.
    oldest: (3, 8),
    example: "4.2.5",
    package: |_| Package::Conda("rabbitmq-server"),
    first_run: |_| "rabbitmq/mail",
};
