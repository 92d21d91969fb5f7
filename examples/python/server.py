"""The HTTP server. It has no bugs to fix."""

import importlib
import json
import logging
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from shop import Reply

log = logging.getLogger(__name__)

# SHOP names the file with the handlers: shop, solution or mutex.
shop = importlib.import_module(os.environ.get("SHOP", "shop"))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            status, body = self.route()
        except Exception:
            log.exception("the request failed")
            status, body = 500, {}
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def route(self) -> Reply:
        # A real service would validate the body.
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        reply: Reply = 404, {}
        match self.path:
            case "/orders":
                reply = shop.place_order(body["id"], body["product"])
            case "/shipment-events":
                reply = shop.track_shipment(body["orderId"], body["status"], body["version"])
            case "/payments":
                reply = shop.pay(self.headers["Idempotency-Key"], body["amount"])
            case "/cancellations":
                reply = shop.cancel_order(body["id"])
        return reply


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
