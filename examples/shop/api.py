"""The HTTP server of MemberService and OrderService. A request with a known id succeeds, so callers may retry."""

import json
import os
from collections.abc import Callable
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

import version
from mail import Mail
from retry import TRANSIENT_ERRORS


def serve(name: str, insert: str, mail_for: Callable[[dict[str, Any]], Mail]) -> None:
    class Handler(BaseHTTPRequestHandler):
        timeout = 2

        def do_POST(self) -> None:
            self.send_response_only(self.store() if self.path == f"/{name}" else HTTPStatus.NOT_FOUND)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def store(self) -> HTTPStatus:
            try:
                row = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
                version.current.store(name, insert, row, mail_for(row))
            except (ValueError, KeyError):
                return HTTPStatus.BAD_REQUEST
            except TRANSIENT_ERRORS as error:
                print(f"request failed: {error}")
                return HTTPStatus.SERVICE_UNAVAILABLE
            return HTTPStatus.CREATED

    version.current.start(name)
    HTTPServer.request_queue_size = 128
    HTTPServer(("", int(os.environ.get("PORT", 8080))), Handler).serve_forever()
