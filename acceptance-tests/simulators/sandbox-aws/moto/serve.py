"""Starts moto servers for sandboxes. Each is a fork of this process, because loading moto takes seconds.

Prints its port on loopback. Each connection gets a server, which sends its own port and runs until the connection closes. This process ends
when its standard input closes, so nothing survives the sandbox, even if that is killed.
"""

import copy
import functools
import gc
import logging
import os
import select
import socketserver
import sys
import threading

os.environ["MOTO_EC2_ENABLE_INSTANCE_TYPE_VALIDATION"] = "true"
os.environ["MOTO_S3_ALLOW_CROSSACCOUNT_ACCESS"] = "false"
os.environ["MOTO_DISABLE_GLOBAL_CORS"] = "true"
# The sandbox has its own images.
os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"
# The sandbox selects the account of each call.
os.environ.pop("MOTO_ACCOUNT_ID", None)

from moto.core import responses
from moto.iam.responses import IamResponse
from moto.moto_api._internal import mock_random
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, MotoRequestHandler, create_backend_app
from moto.route53.models import Route53Backend
from moto.s3.exceptions import InvalidBucketState
from moto.s3.models import S3Backend
from moto.secretsmanager.exceptions import InvalidRequestException
from moto.secretsmanager.models import ReplicaSecret, SecretsManagerBackend
from moto.secretsmanager.responses import SecretsManagerResponse
from werkzeug.serving import make_server
from werkzeug.test import Client

# moto computes these again at each call, which takes a third of its time.
responses.method_names_from_class = functools.cache(responses.method_names_from_class)
DomainDispatcherApplication.get_backend_for_host = functools.cache(DomainDispatcherApplication.get_backend_for_host)


def change_audiences(add):
    """Returns an action that moto lacks. Both are idempotent (IAM API reference, `AddClientIDToOpenIDConnectProvider`)."""

    def action(call):
        provider = call.backend.get_open_id_connect_provider(call._get_param("OpenIDConnectProviderArn"))
        audience = call._get_param("ClientID")
        others = [other for other in provider.client_id_list if other != audience]
        provider.client_id_list = [*others, audience] if add else others
        return responses.EmptyResult()

    return action


IamResponse.add_client_id_to_open_id_connect_provider = change_audiences(add=True)
IamResponse.remove_client_id_from_open_id_connect_provider = change_audiences(add=False)


def put_object_lock_configuration(backend, bucket_name, lock_enabled, mode=None, days=None, years=None):
    """moto refuses a bucket with objects (S3 user guide, "Enable Object Lock on an existing S3 bucket")."""
    bucket = backend.get_bucket(bucket_name)
    if not bucket.is_versioned:
        raise InvalidBucketState("Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration")
    bucket.object_lock_enabled |= lock_enabled
    bucket.default_lock_mode = mode
    bucket.default_lock_days = days
    bucket.default_lock_years = years


def get_secret_value(backend, secret_id, version_id, version_stage, original=SecretsManagerBackend.get_secret_value):
    """moto's default does not follow a moved label (Secrets Manager API reference, `GetSecretValue`)."""
    return original(backend, secret_id, version_id, version_stage or (None if version_id else "AWSCURRENT"))


def stop_replication_to_replica(response):
    """moto lacks it (Secrets Manager API reference, `StopReplicationToReplica`)."""
    backend = response.backend
    replica = backend.describe_secret(response._get_param("SecretId"))
    if not isinstance(replica, ReplicaSecret):
        raise InvalidRequestException("Operation not permitted on a primary secret. Call must be made in the replica's region.")
    secret = copy.copy(replica.source)
    secret.arn, secret.region, secret.replicas = replica.arn, replica.region, []
    secret.versions = copy.deepcopy(replica.versions)
    replica.source.replicas.remove(replica)
    dict.pop(backend.secrets, replica.arn)
    backend.secrets[secret.name] = secret
    return responses.ActionResult({"ARN": secret.arn})


def change_resource_record_sets(backend, zoneid, change_list, original=Route53Backend.change_resource_record_sets):
    """Applies changes that the sandbox has validated. moto would delete all records with the same set identifier.

    Route 53 returns `*` as an escape code (Developer Guide, "DNS domain name format").
    """
    zone = backend.get_hosted_zone(zoneid)
    for change in change_list:
        record = change["ResourceRecordSet"]
        record["Name"] = record["Name"].lower().rstrip(".").replace("*", r"\052") + "."
        if change["Action"] == "DELETE":
            key = (record["Name"], record["Type"], record.get("SetIdentifier"))
            zone.rrsets = [it for it in zone.rrsets if (it.name, it.type, it.set_identifier) != key]
        else:
            original(backend, zoneid, [change | {"Action": "UPSERT"}])


Route53Backend.change_resource_record_sets = change_resource_record_sets
S3Backend.put_object_lock_configuration = put_object_lock_configuration
SecretsManagerBackend.get_secret_value = get_secret_value
SecretsManagerResponse.stop_replication_to_replica = stop_replication_to_replica

#: A call to each service that the sandbox uses.
CALLS = {
    "ec2": "/?Action=DescribeVpcs&Version=2016-11-15",
    "elasticloadbalancing": "/?Action=DescribeLoadBalancers&Version=2015-12-01",
    "iam": "/?Action=ListRoles&Version=2010-05-08",
    "route53": "/2013-04-01/hostedzone",
    "s3": "/",
    "sts": "/?Action=GetCallerIdentity&Version=2011-06-15",
}


def load():
    """Returns an application that has loaded all services: moto loads them on their first call."""
    application = DomainDispatcherApplication(create_backend_app)
    for service, target in CALLS.items():
        credential = f"AKIASANDBOX/20260101/us-east-1/{service}/aws4_request"
        headers = {"Authorization": f"AWS4-HMAC-SHA256 Credential={credential}, SignedHeaders=host, Signature=0"}
        Client(application).get(target, headers=headers)
    return application


def one_at_a_time(application):
    """moto has no locks: a read fails if another request adds an object meanwhile, as Auto Scaling groups do at any time."""
    lock = threading.Lock()

    def call(environment, start_response):
        # The sandbox's HTTP client leaves out the length of an empty body, which moto requires for `PutBucketAcl`.
        environment.setdefault("CONTENT_LENGTH", "0")
        with lock:
            return application(environment, start_response)

    return call


class Moto(socketserver.BaseRequestHandler):
    """A server, in its own process."""

    def handle(self):
        # Otherwise all servers would create the same IDs.
        mock_random.seed()
        application = one_at_a_time(self.server.application)
        server = make_server("127.0.0.1", 0, application, threaded=True, request_handler=MotoRequestHandler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.request.sendall(f"{server.port}\n".encode())
        self.request.recv(1)


class Parent(socketserver.ForkingMixIn, socketserver.TCPServer):
    max_children = 100
    request_queue_size = 100

    def service_actions(self):
        super().service_actions()
        if select.select([sys.stdin], [], [], 0)[0]:
            os._exit(0)


logging.getLogger("werkzeug").setLevel(logging.ERROR)
MotoRequestHandler.log_request = lambda *_: None
MotoRequestHandler.protocol_version = "HTTP/1.1"
with Parent(("127.0.0.1", 0), Moto) as parent:
    parent.application = load()
    # Garbage collection in forks would copy the memory that they share.
    gc.freeze()
    print(parent.server_address[1], flush=True)
    parent.serve_forever()
