"""A key-value store on the environment's FoundationDB: README.md"""

import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import fdb

fdb.api_version(730)

MAX_VALUE_BYTES = 100_000  # FoundationDB's limit
MAX_PATH_BYTES = 1000
# All apps share one key space, so each keeps to its own prefix.
NOTES = fdb.Subspace(("notes",))

# The variables of the ConfigMap `foundationdb` name the cluster file and the certificate.
database = fdb.open()
# Without this, a transaction retries for as long as the database is locked or unreachable.
database.options.set_transaction_timeout(1500)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer_with(self.read)

    def do_PUT(self):
        self.answer_with(self.write)

    def read(self, key):
        value = database[key]
        if self.path == "/ready":
            return 200, b""
        return (404, b"") if value is None else (200, value)

    def write(self, key):
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or int(length) > MAX_VALUE_BYTES:
            return 413, b"Send at most 100,000 bytes, with a Content-Length.\n"
        value = self.rfile.read(int(length))
        if len(value) < int(length):
            return 400, b"The body is incomplete.\n"
        database[key] = value  # it returns once the commit is durable
        return 200, b""

    def answer_with(self, action):
        if len(self.path) > MAX_PATH_BYTES:
            status, body = 414, b""
        else:
            try:
                status, body = action(NOTES.pack((self.path,)))
            except fdb.FDBError as error:
                print(error, file=sys.stderr)
                status, body = 503, b"The database has not confirmed the request. Try again.\n"
        self.send_response(status)
        self.send_header("Content-Type", "application/octet-stream")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
