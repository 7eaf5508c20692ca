"""Calls the services that no other case calls, so that `models` sees their answers."""

import contextlib
import os
from urllib.parse import urlsplit

from botocore import xform_name
from botocore.exceptions import ClientError

from cloud import client

ACCOUNT = "123456789012"


def _to_the_sandbox(request, **_):
    """S3 Control has the account in its host name, and the sandbox has only an address."""
    request.url = urlsplit(request.url)._replace(netloc=urlsplit(os.environ["AWS_ENDPOINT_URL"]).netloc).geturl()


def _read_everything(service, operations=None):
    """Calls each read that needs only the account, or else the given ones."""
    api = client(service)
    api.meta.events.register("before-sign", _to_the_sandbox)
    for name in operations or api.meta.service_model.operation_names:
        shape = api.meta.service_model.operation_model(name).input_shape
        required = shape.required_members if shape else []
        if name.startswith(("Describe", "Get", "List")) and set(required) <= {"AccountId"}:
            with contextlib.suppress(ClientError):
                getattr(api, xform_name(name))(**dict.fromkeys(required, ACCOUNT))


def reads_of_the_account_fit_the_models():
    for service in ["s3control", "budgets"]:
        _read_everything(service)
    _read_everything("freetier", ["GetAccountPlanState"])


def quotas_fit_the_model():
    quotas = client("service-quotas")
    for service, code in [("ec2", "L-1216C47A"), ("vpc", "L-0EA8095F"), ("elasticloadbalancing", "L-69A177A2"), ("ec2", "L-0")]:
        with contextlib.suppress(ClientError):
            quotas.get_service_quota(ServiceCode=service, QuotaCode=code)
