#!/bin/sh
# A provider without credentials. It only confirms its version.
if grep -q CheckVersion; then
  echo '{"Ok": null}'
else
  echo 'error: the test has no credentials' >&2
  exit 1
fi
