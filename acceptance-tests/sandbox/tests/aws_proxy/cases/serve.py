"""Runs test cases, each in a fork of this process, which has loaded boto3 and the models of AWS' services.

Prints its port. A client connects and sends one line of JSON: `module`, `function` and `env`. The answer is `ok` or a traceback.
"""

import importlib
import json
import os
import pathlib
import socketserver
import sys
import traceback

import boto3
import botocore.session

SERVICES = ["autoscaling", "ec2", "elb", "elbv2", "iam", "route53", "s3", "sts"]
TEST_PROCESS = os.getppid()


def load_models():
    """Returns a loader that has cached everything that clients read from disk."""
    session = botocore.session.Session()
    for service in SERVICES:
        session.create_client(service, "us-east-1", aws_access_key_id="x", aws_secret_access_key="x")
    return session.get_component("data_loader")


class Case(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            case = json.loads(self.rfile.readline())
            os.environ.update(case["env"])
            session = botocore.session.Session()
            session.register_component("data_loader", self.server.models)
            boto3.setup_default_session(botocore_session=session)
            getattr(importlib.import_module(case["module"]), case["function"])()
            self.wfile.write(b"ok")
        except BaseException:
            self.wfile.write(traceback.format_exc().encode())


class Server(socketserver.ForkingMixIn, socketserver.TCPServer):
    request_queue_size = 128

    def service_actions(self):
        super().service_actions()
        if os.getppid() != TEST_PROCESS:
            sys.exit()


sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parent))
with Server(("127.0.0.1", 0), Case) as server:
    server.models = load_models()
    print(server.server_address[1], flush=True)
    server.serve_forever()
