"""Plays a webhook for Alertmanager, and prints each page."""

from http.server import BaseHTTPRequestHandler, HTTPServer


class Pager(BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.rfile.read(int(self.headers["Content-Length"])).decode(), flush=True)
        self.send_response(200)
        self.end_headers()


# This is the engine's own network, and the region's address does not exist yet.
HTTPServer(("", 443), Pager).serve_forever()
