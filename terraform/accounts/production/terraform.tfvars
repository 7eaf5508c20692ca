# `flux inferadb init production` adds your own values, which override these.

environment = "production"
zone        = "inferadb.com"
