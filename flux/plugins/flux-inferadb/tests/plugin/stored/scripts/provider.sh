#!/bin/sh
# A provider without credentials. It confirms its version, and lets the real one check values.
request=$(cat)
case $request in
  *CheckVersion*) echo '{"Ok": null}' ;;
  *CheckConfigs*) printf %s "$request" | "$REAL_PROVIDER" "$@" ;;
  *)
    echo 'error: the test has no credentials' >&2
    exit 1
    ;;
esac
