#!/bin/sh
# A Terraform without credentials. It only initializes a root.
case $1 in
  version) echo 'Terraform v1.11.0' ;;
  init) ;;
  *)
    echo 'error: the test has no credentials' >&2
    exit 1
    ;;
esac
