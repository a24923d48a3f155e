"""Checks ActiveMQ with Qpid JMS, through `qpid-jms/Deliveries.java`: a failover, the four outcomes and a durable subscription.

`qpid-jms/Sessions.java` has transactions, browsers, groups and temporary topics. `sessions.txt` is its output on ActiveMQ 6.3.3.
"""

import os
import subprocess
from pathlib import Path

from activemq import ActiveMq
from checks import check, equal, finish
from cluster import ODRADEK

SOURCE = Path(__file__).with_name("qpid-jms") / "Deliveries.java"
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{os.environ['QPID_JMS']}/*"]


def run():
    with ActiveMq() as cluster:
        # Qpid JMS takes no user in a URL.
        urls = ",".join(f"amqp://{address}" for address in cluster.ready["bootstrap"].split(","))
        crash = [ODRADEK, "fault", "crash", "primary", "--control", cluster.ready["control"]]
        output = subprocess.run([*JAVA, SOURCE, f"failover:({urls})", *crash], stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout
        expected = ["before 1", "after 1", "after 1", "after 2", "after 1", "order 1"]
        equal(output.splitlines(), expected, "the bodies and their delivery counts")
        equal([fault["nodes"] for fault in cluster.control("state")["faults"]], [[cluster.ready["primary"]]], "the crashed nodes")
        cluster.assert_passes_at_shutdown()


def run_sessions():
    with ActiveMq() as cluster:
        command = [*JAVA, SOURCE.with_name("Sessions.java"), "amqp://" + cluster.ready["url"].partition("@")[2]]
        output = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout
        equal(output.split(), SOURCE.with_name("sessions.txt").read_text().split(), "the output")
        cluster.assert_passes_at_shutdown()


check("transactions, browsers, groups and temporary topics act as on the real broker", run_sessions)
check("messages survive a failover, and are accepted, released, modified and rejected", run)
finish()
