#!/usr/bin/env bash
# nextest starts each test through this script. It runs those that $INFERADB_TEST_ENGINE/tests lists in that engine's network.
# Usage: run-test.sh RUNNER PROGRAM --exact TEST OPTION...
if [ -n "${INFERADB_TEST_ENGINE-}" ] && grep -qxF "${2##*/} ${4-}" "$INFERADB_TEST_ENGINE/tests"; then
    exec "$(dirname "$0")/enter.sh" "$INFERADB_TEST_ENGINE" "$@"
fi
exec "$@"
