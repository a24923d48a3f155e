"""Checks ActiveMQ's own features with Qpid Proton: failover, durable subscriptions, selectors, virtual topics and `--data`."""

import contextlib
import tempfile

from activemq import ActiveMq
from checks import check, equal, finish, until
from proton import Message
from proton.reactor import Container, DurableSubscription, Selector
from proton.utils import BlockingConnection
from with_proton import send

# Sent last. Messages arrive in order, so a reader that has this one has all earlier ones and needs no timeout.
END = "end"


def connect(url, client_id=None):
    container = Container()
    container.container_id = client_id or container.container_id
    return contextlib.closing(BlockingConnection(url, timeout=60, container=container, allow_insecure_mechs=True))


def put(url, address, bodies, durable=True, **properties):
    with connect(url) as connection:
        send(connection, address, [Message(body=body, durable=durable, properties=properties) for body in bodies])


def read_to_end(receiver):
    """Accepts and returns the bodies before `END`."""
    bodies = []
    while END not in bodies:
        bodies.append(receiver.receive().body)
        receiver.accept()
    return bodies[:-1]


def take(url, queue):
    """Empties a queue, and returns its bodies."""
    put(url, queue, [END])
    with connect(url) as connection:
        return read_to_end(connection.create_receiver(queue, credit=10))


def take_subscribed(url, topic):
    """Creates or empties the durable subscription `shop:all`, and returns its bodies."""
    with connect(url, "shop") as connection:
        receiver = connection.create_receiver(topic, name="all", credit=10, options=DurableSubscription())
        put(url, topic, [END])
        return read_to_end(receiver)


def fail_over(cluster):
    """Crashes the primary, and returns the URL of the next."""
    [crashed] = cluster.control("fault", "crash", "primary")["nodes"]

    def find_next():
        primary = cluster.control("state")["primary"]
        return primary != crashed and primary

    primary = until("the standby takes over", find_next)
    return cluster.ready["urls"][int(primary.removeprefix("broker-")) - 1]


def failover(cluster):
    url = cluster.ready["url"]
    put(url, "mail", range(5))
    put(url, "mail", ["not persistent"], durable=False)
    url = fail_over(cluster)
    equal(cluster.control("state")["healthy"], False, "the health while a broker is down")
    put(url, "mail", range(5, 10))
    cluster.control("fault", "heal")
    until("the cluster is healthy", lambda: cluster.control("state")["healthy"])
    equal(take(url, "mail"), list(range(10)), "the content of the queue")


def store_crash(cluster):
    url = cluster.ready["url"]
    put(url, "mail", [1])
    equal(cluster.control("fault", "crash", "store", "--for", "300ms")["nodes"], ["store-1"], "the crashed node")
    put(url, "mail", [2])
    until("the cluster is healthy", lambda: cluster.control("state")["healthy"])
    equal(cluster.control("state")["primary"], cluster.ready["primary"], "the primary")
    equal(take(url, "mail"), [1, 2], "the content of the queue")


def durable_subscription(cluster):
    url, topic = cluster.ready["url"], "topic://orders"
    put(url, topic, ["before the subscription"])
    equal(take_subscribed(url, topic), [], "the content of a new subscription")
    put(url, topic, [1, 2])
    equal(take_subscribed(fail_over(cluster), topic), [1, 2], "the content of the subscription")


def selector(cluster):
    url = cluster.ready["url"]
    for region, bodies in [("us", [1]), ("eu", [2]), ("us", [3]), ("eu", [4, END])]:
        put(url, "mail", bodies, region=region)
    with connect(url) as connection:
        receiver = connection.create_receiver("mail", credit=10, options=Selector("region = 'eu'"))
        equal(read_to_end(receiver), [2, 4], "the selected messages")
    equal(take(url, "mail"), [1, 3], "the other messages")


def virtual_topic(cluster):
    url, topic = cluster.ready["url"], "topic://VirtualTopic.Orders"
    mail, late = "Consumer.mail.VirtualTopic.Orders", "Consumer.late.VirtualTopic.Orders"
    take(url, mail)
    put(url, topic, [1])
    take(url, late)
    put(url, topic, [2])
    equal([take(url, mail), take(url, late)], [[1, 2], [2]], "the contents of the consumer queues")


def run(body, *options):
    with ActiveMq(*options) as cluster:
        body(cluster)
        cluster.assert_passes_at_shutdown()


def restart():
    topic = "topic://orders"
    with tempfile.TemporaryDirectory(prefix="odradek-real-clients-") as data:
        with ActiveMq("--data", data) as cluster:
            url = cluster.ready["url"]
            take_subscribed(url, topic)
            put(url, "mail", [1, 2])
            put(url, topic, [3])
            cluster.kill()
        with ActiveMq("--data", data) as cluster:
            url = cluster.ready["url"]
            equal([take(url, "mail"), take_subscribed(url, topic)], [[1, 2], [3]], "the contents after a kill")
            put(url, "mail", [4])
            cluster.assert_passes_at_shutdown()
        with ActiveMq("--data", data) as cluster:
            url = cluster.ready["url"]
            equal([take(url, "mail"), take_subscribed(url, topic)], [[4], []], "the contents after a shutdown")
            cluster.assert_passes_at_shutdown()


check("the standby takes over with the persistent messages, and only those", lambda: run(failover, "--allow", "lost-write/transient"))
check("a send waits for a crashed store, and the primary keeps its lock", lambda: run(store_crash))
check("a durable subscription keeps its messages across a failover", lambda: run(durable_subscription))
check("a selector takes the matching messages and leaves the others", lambda: run(selector))
check("a virtual topic copies each message to the consumer queues that exist", lambda: run(virtual_topic))
check("queues, subscriptions and acknowledgements survive a kill and a shutdown", restart)
finish()
