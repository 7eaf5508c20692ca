#!/usr/bin/env bash
# A stand-in for `gh`. The file $SETTINGS has the answers of GitHub's REST API by path, and requests change them.
# shellcheck disable=SC2016
set -euo pipefail

update() { # JQ_ARGUMENT...
  local new
  new=$(jq "$@" "$SETTINGS")
  echo "$new" >"$SETTINGS"
}

case "$1 $2" in
  'repo create') update --arg path "repos/$3" '.[$path] = {}' && exit ;;
  'secret set') update --arg name "$3" --arg value "$(cat)" '."environments/release/secrets".secrets += [{$name, $value}]' && exit ;;
esac

method=GET filter=.
while shift && (($#)); do
  case $1 in
    --method) method=$2 ;;
    --jq) filter=$2 ;;
    --silent) filter=empty ;;
    apps/* | repos/*) path=${1#'repos/{owner}/{repo}/'} ;;
  esac
done
if [ "$method" = GET ]; then
  exec jq --raw-output --arg path "$path" "(.[\$path] // error(\"HTTP 404\")) | $filter" "$SETTINGS"
fi
update --arg method "$method" --arg path "$path" --argjson body "$(cat)" '
  if $method == "DELETE" then del(.[$path], (."rulesets?per_page=100"[] | select("rulesets/\(.id)" == $path)))
  elif $path == "rulesets" then (."rulesets?per_page=100" | length + 1) as $id
    | ."rulesets?per_page=100" += [{$id, name: $body.name}] | .["rulesets/\($id)"] = $body
  elif $path | endswith("-policies") then .[$path].branch_policies += [$body]
  elif $path | startswith("environments/") then .["\($path)/deployment-branch-policies"] //= {branch_policies: []}
    | .[$path] = $body + {protection_rules: [$body.reviewers | select(. != []) | {type: "required_reviewers"}]}
  elif $path == "immutable-releases" then .[$path] = {enabled: true}
  else .[$path] = $body end'
