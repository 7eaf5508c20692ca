// Cilium's chart is part of its Go module, which pins the version and verifies the hash.
module inferadb.com/acceptance-tests/tools/cilium

go 1.26.6

require github.com/cilium/cilium v1.20.5
