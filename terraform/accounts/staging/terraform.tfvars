# `flux inferadb init staging` adds your own values, which override these.

environment = "staging"
zone        = "staging.inferadb.com"
