"""Runs scripts, each in a fork of this process, which has loaded boto3 and the models of AWS' services.

Prints its port on loopback. A client connects and sends one line of JSON with `script` and `env`. The answer is JSON: `Ok` with the output,
or `Err` with the traceback. This process ends when its standard input closes.
"""

import contextlib
import gc
import io
import json
import os
import select
import socketserver
import sys
import traceback

import boto3
import botocore.session

SERVICES = ["autoscaling", "ec2", "elb", "elbv2", "iam", "route53", "s3", "sts"]


def load_models():
    """Returns a loader that has cached everything that clients read from disk."""
    session = botocore.session.Session()
    for service in SERVICES:
        session.create_client(service, "us-east-1", aws_access_key_id="x", aws_secret_access_key="x")
    return session.get_component("data_loader")


class Script(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            request = json.loads(self.rfile.readline())
            os.environ.update(request["env"])
            session = botocore.session.Session()
            session.register_component("data_loader", self.server.models)
            boto3.setup_default_session(botocore_session=session)
            with contextlib.redirect_stdout(io.StringIO()) as output:
                exec(request["script"], {"__name__": "__main__"})
            result = {"Ok": output.getvalue()}
        except BaseException:
            result = {"Err": traceback.format_exc()}
        self.wfile.write(json.dumps(result).encode())


class Server(socketserver.ForkingMixIn, socketserver.TCPServer):
    request_queue_size = 128

    def service_actions(self):
        super().service_actions()
        if select.select([sys.stdin], [], [], 0)[0]:
            os._exit(0)


with Server(("127.0.0.1", 0), Script) as server:
    server.models = load_models()
    # Garbage collection in forks would copy the memory that they share.
    gc.freeze()
    print(server.server_address[1], flush=True)
    server.serve_forever()
