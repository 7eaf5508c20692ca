# A trial has no DNS zone.

environment = "trial"
