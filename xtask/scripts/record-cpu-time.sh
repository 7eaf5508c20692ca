#!/usr/bin/env bash
# nextest starts each test through this script. It appends a line to $INFERADB_TEST_TIMES: the seconds in user mode and in the
# kernel, the test program, and the test.
[ "${2-}" = --exact ] || exec "$@"
TIMEFORMAT="%3U %3S ${1##*/} $3"
{ time "$@" 2>&3 3>&-; } 3>&2 2>>"$INFERADB_TEST_TIMES"
