//! Names the package that has a release of RabbitMQ with its Erlang.

use crate::install::{Distribution, Package};

pub(super) static DISTRIBUTION: Distribution = Distribution {
    // A conda environment, the generic Unix package, and the prefix of a Debian or RPM package.
    key_files: &["conda-meta/rabbitmq-server-", "plugins/rabbit_common-", "lib/rabbitmq/bin/rabbitmq-server"],
    oldest: super::fit::OLDEST,
    example: "4.2.5",
    package: |_| Package::Conda("rabbitmq-server"),
    first_run: |_| "rabbitmq/mail",
};
