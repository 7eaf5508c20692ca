# The release that each cluster follows. Only `flux inferadb apply` changes it.
nyc1: local
