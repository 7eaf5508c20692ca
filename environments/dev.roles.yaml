format: 5
# The region whose database accepts writes. Only `flux inferadb failover` changes it.
active_region: local
