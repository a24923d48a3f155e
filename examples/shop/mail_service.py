"""MailService: sends each mail of the broker over SMTP, and then acknowledges it."""

import broker
import version
from retry import forever

forever(lambda: broker.connect().consume(version.current.deliver))
