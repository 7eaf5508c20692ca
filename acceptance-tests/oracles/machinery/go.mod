// Go needs this file. Each version of Talos' library has its own, such as v1.14.mod.
module inferadb.com/acceptance-tests/tools/machinery

go 1.27.0
