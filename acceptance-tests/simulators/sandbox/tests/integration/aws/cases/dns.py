"""Route 53."""

from cloud import *

ZONE = route53.list_hosted_zones_by_name(DNSName="inferadb.com")["HostedZones"][0]["Id"]
IDENTIFIER = unique("nyc1")


def _create_health_check(**more):
    config = {
        "Type": "HTTPS",
        "FullyQualifiedDomainName": "api.inferadb.com",
        "Port": 443,
        "ResourcePath": "/healthz",
        "RequestInterval": 10,
        "FailureThreshold": 3,
    } | more
    created = route53.create_health_check(CallerReference=unique("check"), HealthCheckConfig=config)
    return created["HealthCheck"]["Id"]


def _change(action, **more):
    """Changes a failover record. `None` removes a field."""
    record = {
        "Name": f"{unique('api')}.inferadb.com",
        "Type": "A",
        "TTL": 60,
        "SetIdentifier": IDENTIFIER,
        "Failover": "PRIMARY",
        "ResourceRecords": [{"Value": "192.0.2.1"}],
    } | more
    record = {key: value for key, value in record.items() if value is not None}
    batch = {"Changes": [{"Action": action, "ResourceRecordSet": record}]}
    return route53.change_resource_record_sets(HostedZoneId=ZONE, ChangeBatch=batch)["ChangeInfo"]


def _records():
    records = route53.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]
    prefix = unique("api") + "."
    return [(record["Type"], record["SetIdentifier"]) for record in records if record["Name"].startswith(prefix)]


def a_caller_reference_returns_the_existing_health_check():
    assert _create_health_check() == _create_health_check()
    expect_error("HealthCheckAlreadyExists", _create_health_check, FailureThreshold=4)


def rejects_the_caller_reference_of_a_deleted_health_check():
    route53.delete_health_check(HealthCheckId=_create_health_check())
    expect_error("HealthCheckAlreadyExists", _create_health_check)


def health_checks_run_every_10_or_30_seconds():
    expect_error("InvalidInput", _create_health_check, RequestInterval=20)


def changes_are_pending_first():
    change = _change("CREATE")
    assert change["Status"] == "PENDING"
    eventually(lambda: route53.get_change(Id=change["Id"])["ChangeInfo"]["Status"], lambda status: status == "INSYNC")


def rejects_duplicate_records():
    _change("CREATE")
    assert "already exists" in expect_error("InvalidChangeBatch", _change, "CREATE")
    _change("UPSERT", TTL=30)


def deleting_a_record_requires_its_exact_values():
    _change("CREATE")
    assert "not found" in expect_error("InvalidChangeBatch", _change, "DELETE", SetIdentifier="sfo1")
    assert "do not match" in expect_error("InvalidChangeBatch", _change, "DELETE", TTL=30)
    _change("DELETE")
    assert _records() == []


def deleting_a_record_keeps_other_types_with_the_same_identifier():
    _change("CREATE")
    _change("CREATE", Type="AAAA", ResourceRecords=[{"Value": "2001:db8::1"}])
    _change("DELETE")
    assert _records() == [("AAAA", IDENTIFIER)]


def returns_a_wildcard_as_an_escape_code():
    name = f"{unique('shop')}.inferadb.com."
    _change("CREATE", Name=f"*.{name}")
    records = route53.list_resource_record_sets(HostedZoneId=ZONE)["ResourceRecordSets"]
    assert [record["Name"] for record in records if record["Name"].endswith(name)] == [rf"\052.{name}"]
    assert "already exists" in expect_error("InvalidChangeBatch", _change, "CREATE", Name=f"*.{name}")
    _change("DELETE", Name=rf"\052.{name}")


def a_cname_record_shares_its_name_with_nothing():
    cname = {"Type": "CNAME", "ResourceRecords": [{"Value": "example.com"}]}
    assert "at apex" in expect_error("InvalidChangeBatch", _change, "CREATE", Name="inferadb.com", **cname)
    _change("CREATE", **cname)
    assert "conflicting" in expect_error("InvalidChangeBatch", _change, "CREATE")


def rejects_a_second_primary_record():
    _change("CREATE")
    expect_error("InvalidChangeBatch", _change, "CREATE", SetIdentifier="sfo1")
    _change("CREATE", SetIdentifier="sfo1", Failover="SECONDARY")


def rejects_a_simple_record_next_to_failover_records():
    _change("CREATE")
    expect_error("InvalidChangeBatch", _change, "CREATE", SetIdentifier=None, Failover=None)


def an_alias_requires_the_hosted_zone_of_its_load_balancer():
    load_balancer = create_load_balancer(unique("alias"), [create_subnet(create_public_vpc())])
    alias = {"DNSName": load_balancer["DNSName"], "EvaluateTargetHealth": True, "HostedZoneId": "Z18D5FSROUN65G"}
    expect_error("InvalidChangeBatch", _change, "CREATE", TTL=None, ResourceRecords=None, AliasTarget=alias)
    alias["HostedZoneId"] = load_balancer["CanonicalHostedZoneId"]
    eventually(lambda: _change("CREATE", TTL=None, ResourceRecords=None, AliasTarget=alias))


def an_alias_requires_an_active_load_balancer():
    load_balancer = create_load_balancer(unique("alias"), [create_subnet(create_public_vpc())])
    target = {"DNSName": load_balancer["DNSName"], "HostedZoneId": load_balancer["CanonicalHostedZoneId"]}
    alias = {"TTL": None, "ResourceRecords": None, "AliasTarget": target | {"EvaluateTargetHealth": True}}
    assert "that target was not found" in expect_error("InvalidChangeBatch", _change, "CREATE", **alias)
    eventually(lambda: _change("CREATE", **alias))


def rejects_unknown_health_checks():
    missing = "00000000-0000-0000-0000-000000000000"
    expect_error("InvalidChangeBatch", _change, "CREATE", HealthCheckId=missing)


def health_checks_have_at_most_ten_tags():
    resource = {"ResourceType": "healthcheck", "ResourceId": _create_health_check()}

    def add_tags(*keys):
        route53.change_tags_for_resource(**resource, AddTags=[{"Key": key, "Value": "x"} for key in keys])

    keys = [f"key-{number}" for number in range(11)]
    expect_error("InvalidInput", add_tags, *keys)
    add_tags(*keys[:10])
    expect_error("InvalidInput", add_tags, "another")
    route53.change_tags_for_resource(**resource, RemoveTagKeys=["key-0"])
    add_tags("another")
