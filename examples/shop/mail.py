"""The message between the services."""

import os
import smtplib
from dataclasses import dataclass
from email.message import EmailMessage


@dataclass(frozen=True)
class Mail:
    id: str
    to: str
    subject: str

    def send(self) -> None:
        message = EmailMessage()
        message["From"], message["To"], message["Subject"] = "shop@example.org", self.to, self.subject
        message["X-Shop-Id"] = self.id
        message.set_content("Thank you.")
        with smtplib.SMTP(os.environ["SMTP_HOST"], timeout=5) as server:
            server.send_message(message)
