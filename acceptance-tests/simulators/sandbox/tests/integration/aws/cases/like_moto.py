"""Sends the same reads to the sandbox and to an unchanged moto, and compares the form of the answers.

Many of moto's answers come from recordings of AWS. Where the sandbox answers in moto's place, it may only differ with a source.
"""

import contextlib
import logging
from urllib.parse import urlsplit
from xml.etree import ElementTree

import boto3
from botocore import xform_name
from botocore.exceptions import ClientError
from botocore.parsers import ResponseParserError
from moto.server import ThreadedMotoServer

from cloud import ONCE, client

SERVICES = ["autoscaling", "budgets", "ce", "ebs", "ec2", "elb", "elbv2", "iam", "route53", "s3", "s3control", "service-quotas", "ssm"]

_NOT_SIMULATED = "Neither the provider nor a module makes this call, so the sandbox refuses it."

#: The answers that differ, each with its reason or source.
DIFFERENCES = {
    "autoscaling DescribeAutoScalingInstances": _NOT_SIMULATED,
    "autoscaling DescribeLaunchConfigurations": _NOT_SIMULATED,
    "autoscaling DescribeLifecycleHooks": "The sandbox refuses a group that does not exist, and moto does not look for the group.",
    "autoscaling DescribePolicies": _NOT_SIMULATED,
    "autoscaling DescribeScalingActivities": "The sandbox requires the name of a group, which the provider always sends.",
    "autoscaling DescribeScheduledActions": _NOT_SIMULATED,
    "autoscaling DescribeTags": _NOT_SIMULATED,
    "budgets DescribeBudgets": _NOT_SIMULATED,
    "ce DescribeCostCategoryDefinition": _NOT_SIMULATED,
    "ce ListTagsForResource": _NOT_SIMULATED,
}


class _Reader:
    """Calls one server, and keeps the last raw answer."""

    def __init__(self, api):
        self.api, self.answer = api, None
        host = urlsplit(api.meta.endpoint_url).netloc

        def to_the_server(request, **_):
            """S3 Control has the account in its host name."""
            request.url = urlsplit(request.url)._replace(netloc=host).geturl()

        api.meta.events.register("before-sign", to_the_server)
        api.meta.events.register("response-received", lambda response_dict, **_: setattr(self, "answer", response_dict))

    def form(self, operation, parameters):
        """Returns the status, the root element and the error code."""
        self.answer, code = None, None
        try:
            getattr(self.api, xform_name(operation))(**parameters)
        except ClientError as error:
            code = error.response["Error"].get("Code")
        except ResponseParserError:
            return None
        root = None
        with contextlib.suppress(ElementTree.ParseError):
            root = ElementTree.fromstring(self.answer["body"]).tag.rpartition("}")[2]
        return self.answer["status_code"], root, code


def _reads(model):
    """Yields each read whose required parameters are names, with names of which nothing exists."""
    for name in model.operation_names:
        operation = model.operation_model(name)
        shape = operation.input_shape
        required = {member: shape.members[member] for member in shape.required_members} if shape else {}
        is_read = name.startswith(("Describe", "Get", "List")) and not operation.has_streaming_output
        if is_read and all(member.type_name == "string" for member in required.values()):
            yield name, {member: "123456789012" if member == "AccountId" else "missing" for member in required}


def reads_have_the_form_of_motos_answers():
    logging.disable(logging.CRITICAL)
    server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
    server.start()
    url = "http://{}:{}".format(*server.get_host_and_port())
    # Without the check of `models`, which is only for the sandbox's answers.
    session = boto3.Session()
    different, compared = {}, 0
    for service in SERVICES:
        ours, motos = _Reader(client(service)), _Reader(session.client(service, "us-east-1", endpoint_url=url, config=ONCE))
        for name, parameters in _reads(ours.api.meta.service_model):
            own = ours.form(name, parameters)
            if own is None:
                continue
            other = motos.form(name, parameters)
            # moto fails with 500 for what it lacks.
            if other is not None and other[0] < 500:
                compared += 1
                if own != other:
                    different[f"{service} {name}"] = f"{own}, but moto has {other}"
    server.stop()
    assert compared > 250, f"only {compared} answers were compared"
    unexplained = [f"{call}: {forms}" for call, forms in different.items() if call not in DIFFERENCES]
    assert not unexplained, "\n".join(unexplained)
    assert different.keys() == DIFFERENCES.keys(), f"no longer different: {DIFFERENCES.keys() - different.keys()}"
