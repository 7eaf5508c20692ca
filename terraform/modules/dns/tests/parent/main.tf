# The parent zone of the test `lifecycle`.

resource "aws_route53_zone" "this" {
  name = "test.inferadb.com"
}

output "zone_id" {
  description = "ID of the zone."
  value       = aws_route53_zone.this.zone_id
}
