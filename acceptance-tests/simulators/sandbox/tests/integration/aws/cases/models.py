"""Checks the answers that the sandbox writes itself against botocore's model of the service that was called.

botocore's parsers skip what they do not know, and accept the errors of several protocols. The SDK for Rust is stricter, so this
walks the raw answer along the model. `cloud` registers `check` for the calls of all cases.
"""

import json
from xml.etree import ElementTree


def check(http_response, parsed, model, **_):
    is_from_moto = "server" in http_response.headers
    if is_from_moto or model.http["method"] == "HEAD" or (model.has_streaming_output and http_response.status_code < 300):
        return
    body = http_response.content
    try:
        if http_response.status_code >= 300:
            _error(model, body, parsed)
        elif body:
            _success(model, body)
    except (AssertionError, ValueError, ElementTree.ParseError) as error:
        raise AssertionError(f"{model.service_model.service_name} {model.name}: {error}: {body[:500]}") from None


def _protocol(operation):
    protocols = operation.metadata.get("protocols") or [operation.metadata["protocol"]]
    return next(protocol for protocol in protocols if "cbor" not in protocol)


def _name(element):
    return element.tag.rpartition("}")[2]


def _error(operation, body, parsed):
    assert not parsed["Error"].get("Code", "0").isdigit(), "the error has no code"
    protocol = _protocol(operation)
    if "json" in protocol:
        json.loads(body)
        return
    # Of all services, only S3 has Smithy's `noErrorWrapping`.
    if operation.service_model.service_name == "s3":
        expected = ["Error", "Code"]
    elif protocol == "ec2":
        expected = ["Response", "Errors", "Error", "Code"]
    else:
        expected = ["ErrorResponse", "Error", "Code"]
    root = ElementTree.fromstring(body)
    path = "/".join(f"{{*}}{name}" for name in expected[1:])
    assert _name(root) == expected[0] and root.find(path) is not None, f"the code is not at {'/'.join(expected)}"


def _success(operation, body):
    shape, protocol = operation.output_shape, _protocol(operation)
    if shape is None:
        return
    if payload := shape.serialization.get("payload"):
        shape = shape.members[payload]
        if shape.type_name != "structure":
            return
    if "json" in protocol:
        _json(json.loads(body), shape)
        return
    root = ElementTree.fromstring(body)
    if protocol == "query":
        wrapper = shape.serialization["resultWrapper"]
        root = root.find(f"{{*}}{wrapper}")
        assert root is not None, f"`{wrapper}` is missing"
    _xml(root, shape, ignored={"requestId", "return"} if protocol == "ec2" else ())


def _members(shape):
    return {member.serialization.get("name", name): member for name, member in shape.members.items()}


def _text(text, shape):
    allowed = ["true", "false"] if shape.type_name == "boolean" else getattr(shape, "enum", None)
    assert not allowed or text in allowed, f"`{text}` is no `{shape.name}`"


def _xml(element, shape, ignored=()):
    if shape.type_name == "structure":
        members = _members(shape)
        for child in element:
            if _name(child) not in ignored:
                assert _name(child) in members, f"`{shape.name}` has no `{_name(child)}`"
                member = members[_name(child)]
                _xml(child, member.member if member.serialization.get("flattened") else member)
    elif shape.type_name == "list":
        item = shape.member.serialization.get("name", "member")
        for child in element:
            assert _name(child) == item, f"the items of `{shape.name}` are `{item}`"
            _xml(child, shape.member)
    elif shape.type_name != "map":
        _text(element.text or "", shape)


def _json(value, shape):
    if value is None:
        return
    if shape.type_name == "structure":
        members = _members(shape)
        for name, member in value.items():
            assert name in members, f"`{shape.name}` has no `{name}`"
            _json(member, members[name])
    elif shape.type_name == "list":
        for item in value:
            _json(item, shape.member)
    elif shape.type_name == "string":
        assert isinstance(value, str), f"`{shape.name}` is a string"
        _text(value, shape)
