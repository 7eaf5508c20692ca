#!/usr/bin/env bash
# Raises each library that several Go tools use to the newest version that one of them requires. Go then compiles it once for all of
# them, instead of once for each version. Run it after you update a tool.
set -euo pipefail
cd "$(dirname "$0")/../acceptance-tests/tools"

tools=(actionlint crd-oracle flux-oracle helm kubernetes kustomize terraform-docs tflint tfplugindocs tofu vale versitygw)
# These libraries affect how a tool parses configurations, so each tool keeps its own versions.
keep='hashicorp/hcl|hashicorp/terraform|zclconf/|yaml\.in/|cel-go|/kustomize/'

requirements() { awk '$2 ~ /^v[0-9]/ && $3 != "=>" { print $1, $2 }' "$@" | grep -vE "$keep"; }

# A raised library can raise others.
for _ in 1 2 3; do
  # With `~`, sort puts pre-releases before their release.
  newest=$(requirements "${tools[@]/%//go.mod}" | sed -E 's/( v[0-9.]+)-/\1~/' | sort -k 1,1 -k 2,2V | tr '~' '-' |
    awk '{ version[$1] = $2 } END { for (library in version) print library, version[library] }')
  for tool in "${tools[@]}"; do
    awk 'NR == FNR { newest[$1] = $2; next } newest[$1] != $2 { print "-require=" $1 "@" newest[$1] }' \
      <(echo "$newest") <(requirements "$tool/go.mod") | (cd "$tool" && xargs go mod edit -fmt && go mod tidy)
  done
done
