"""OIDC providers of IAM."""

from cloud import *


def rejects_invalid_providers():
    request = {"Url": f"https://example.com/{unique('issuer')}", "ClientIDList": ["sts.amazonaws.com"], "ThumbprintList": ["0" * 40]}
    arn = iam.create_open_id_connect_provider(**request)["OpenIDConnectProviderArn"]
    expect_error("EntityAlreadyExists", iam.create_open_id_connect_provider, **request)
    table = [
        ("ValidationError", "URL", {"Url": "example.com"}),
        ("InvalidInput", "URL", {"Url": "http://example.com"}),
        ("InvalidInput", "URL", {"Url": "https://example.com:8443"}),
        ("InvalidInput", "URL", {"Url": "https://example.com/a?b=c"}),
        ("OpenIdIdpCommunicationError", "Unable to connect", {"Url": "https://example.invalid", "ThumbprintList": []}),
    ]
    expect_errors(iam.create_open_id_connect_provider, request, table)
    iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=arn)
    expect_error("NoSuchEntity", iam.get_open_id_connect_provider, OpenIDConnectProviderArn=arn)
