#!/usr/bin/env bash
# Stops a workflow in a private repository. A skipped job would count as a success.
echo "::error::This workflow needs the 16 GB of a public repository's runners. Make the repository public, or disable the workflow."
exit 1
