#!/usr/bin/env bash
# What the workflows do on GitHub. Needs `gh` and a token.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: scripts/github.sh COMMAND

  previous-catalog FILE  downloads the plugin's catalog entry of the latest release, if there is a release
  check-settings         checks the rulesets and environments of docs/develop/publishing.md. Needs jq
  check-settings --admin also checks what only an administrator's token can read
TEXT
}

problems=0

# What cannot be read counts as a problem too.
require() { # JSON CONDITION ADVICE
  jq --exit-status "$2" <<<"$1" >/dev/null 2>&1 && [ -n "$1" ] && return
  echo "error: $3" >&2
  problems=$((problems + 1))
}

settings() { # PATH
  gh api "repos/{owner}/{repo}/$1" || true
}

# Prints the rules of the active rulesets that include one of the patterns, and exclude nothing.
rules() { # RULESETS TARGET PATTERN...
  jq --slurp --arg target "$2" '[.[]
    | select(.enforcement == "active" and .target == $target and .conditions.ref_name.exclude == [])
    | select(any(.conditions.ref_name.include[]; IN($ARGS.positional[])))
    | .rules[]]' --args "${@:3}" <<<"$1"
}

require_environment() { # NAME TYPE PATTERN
  require "$(settings "environments/$1")" '.deployment_branch_policy.custom_branch_policies' "Restrict the environment $1 to selected branches and tags."
  require "$(settings "environments/$1/deployment-branch-policies")" "[.branch_policies[] | [.type, .name]] == [[\"$2\", \"$3\"]]" \
    "Allow only the $2 $3 in the environment $1."
}

check_settings() { # [--admin]
  local id rulesets='' main
  for id in $(settings 'rulesets?per_page=100' | jq '.[].id'); do rulesets+=$(settings "rulesets/$id"); done
  main=$(rules "$rulesets" branch '~ALL' '~DEFAULT_BRANCH' refs/heads/main)
  require "$main" 'any(.type == "pull_request" and .parameters.required_approving_review_count > 0 and .parameters.require_last_push_approval)' \
    'Require a pull request for main, with an approval of its latest push.'
  require "$main" 'any(.type == "non_fast_forward")' 'Block force pushes to main.'
  # Whoever can push a branch can run a workflow with any permission.
  require "$(jq --slurp . <<<"$rulesets")" 'any(.enforcement == "active" and .target == "branch"
    and .conditions.ref_name.include == ["~ALL"] and .conditions.ref_name.exclude - ["~DEFAULT_BRANCH", "refs/heads/main"] == []
    and ["creation", "update"] - [.rules[].type] == [])' 'Restrict the creation and updates of all branches except main, so that changes come from forks.'
  require "$(rules "$rulesets" tag '~ALL')" '["creation", "update", "deletion"] - map(.type) == []' \
    'Restrict the creation, updates and deletion of all tags.'
  require_environment release tag 'v*'
  require "$(settings environments/release)" 'any(.protection_rules[]; .type == "required_reviewers")' 'Give the environment release required reviewers.'
  require_environment drill branch main
  if [ "${1:-}" = --admin ]; then
    require "$(jq --slurp . <<<"$rulesets")" 'all(.[] | select(.target == "branch") | .bypass_actors[]; .actor_type == "Integration")' \
      'Let only apps bypass the rulesets for branches.'
    require "$(settings actions/permissions/workflow)" '.can_approve_pull_request_reviews == false' \
      'Turn off "Allow GitHub Actions to create and approve pull requests".'
    require "$(settings immutable-releases)" .enabled 'Turn on immutable releases.'
    require "$(settings actions/secrets)" '.total_count == 0' "Move the repository's secrets into its environments."
  else
    echo 'Not checked without --admin: who bypasses the rulesets, approvals by workflows, immutable releases, and secrets.'
  fi
  [ "$problems" = 0 ]
}

case ${1:-} in
  previous-catalog)
    releases=$(gh release list --exclude-drafts --exclude-pre-releases --limit 1 --json tagName --jq length)
    if [ "$releases" -gt 0 ]; then gh release download --pattern inferadb.yaml --output "$2" --clobber; fi
    ;;
  check-settings) check_settings "${2:-}" ;;
  -h | --help) usage ;;
  *) usage >&2 && exit 2 ;;
esac
