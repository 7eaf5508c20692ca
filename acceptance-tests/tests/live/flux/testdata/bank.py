"""An app whose every write moves money, with the interface of examples/database-app."""

import json
import os
import random
import struct
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import fdb

fdb.api_version(730)

ACCOUNTS = 10
BALANCES, TRANSFERS, FILLING = (fdb.Subspace((name,)) for name in ("balances", "transfers", "filling"))

database = fdb.open()
database.options.set_transaction_timeout(2500)


@fdb.transactional
def transfer(tr, name):
    if tr[TRANSFERS.pack((name,))].present():  # an earlier attempt has committed
        return
    source, target = random.sample(range(ACCOUNTS), 2)
    amount = random.randint(1, 100)
    tr.add(BALANCES.pack((source,)), struct.pack("<q", -amount))
    tr.add(BALANCES.pack((target,)), struct.pack("<q", amount))
    tr[TRANSFERS.pack((name,))] = fdb.tuple.pack((source, target, amount))


@fdb.transactional
def audit(tr):
    """Returns the sum of the balances, whether the transfers explain each balance, and their names."""
    balances = {BALANCES.unpack(key)[0]: struct.unpack("<q", value)[0] for key, value in tr[BALANCES.range()]}
    total, names = sum(balances.values()), []
    for key, value in tr[TRANSFERS.range()]:
        source, target, amount = fdb.tuple.unpack(value)
        balances[source] = balances.get(source, 0) + amount
        balances[target] = balances.get(target, 0) - amount
        names.append(TRANSFERS.unpack(key)[0])
    return {"total": total, "isExplained": not any(balances.values()), "transfers": names}


@fdb.transactional
def fill(tr, name):
    """Writes 500 kB that cannot be compressed."""
    for index in range(50):
        tr[FILLING.pack((name, index))] = os.urandom(10_000)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/audit":
            self.answer_with(lambda: audit(database))
        else:
            self.answer_with(lambda: database[BALANCES.key()])

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        write = fill if self.path.startswith("/fill/") else transfer
        self.answer_with(lambda: write(database, self.path[1:]))

    def answer_with(self, action):
        try:
            status, body = 200, json.dumps(action()).encode()
        except fdb.FDBError as error:
            print(error, file=sys.stderr)
            status, body = 503, b"The database has not confirmed the request.\n"
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_):
        pass


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
