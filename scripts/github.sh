#!/usr/bin/env bash
# What maintainers and the workflows do on GitHub. Needs `gh` with a login or a token, and jq.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: scripts/github.sh COMMAND

  prepare                creates the settings, the signing key and the provider's repository. Run it again when maintainers change
  check-settings         checks the rulesets and environments that `prepare` creates
  check-settings --admin also checks what only an administrator's token can read
  await-tests COMMIT TAG waits until Validate has passed for a commit on main, and Agent has published the tag's image
  previous-catalog FILE  downloads the plugin's catalog entry of the latest release, if there is a release
TEXT
}

problems=0

fail() {
  echo "error: $*" >&2
  exit 1
}

# What cannot be read counts as a problem too.
require() { # JSON CONDITION ADVICE
  jq --exit-status "$2" <<<"$1" >/dev/null 2>&1 && [ -n "$1" ] && return
  echo "error: $3" >&2
  problems=$((problems + 1))
}

settings() { # PATH
  gh api "repos/{owner}/{repo}/$1" || true
}

# Prints the ID of everybody who can push.
maintainers() {
  gh api --paginate 'repos/{owner}/{repo}/collaborators' --jq '.[] | select(.permissions.push) | .id'
}

change() { # METHOD PATH [JSON]
  local empty='{}' # Bash 3.2 cannot escape a brace in a default
  gh api --silent --method "$1" "repos/{owner}/{repo}/$2" --input - <<<"${3:-$empty}"
}

ruleset_id() { # NAME
  gh api 'repos/{owner}/{repo}/rulesets?per_page=100' --jq ".[] | select(.name == \"$1\") | .id"
}

set_ruleset() { # NAME TARGET INCLUDE EXCLUDE RULES BYPASS_ACTORS
  local id body
  id=$(ruleset_id "$1")
  body=$(jq --null-input "{name: \"$1\", target: \"$2\", enforcement: \"active\",
    conditions: {ref_name: {include: [\"$3\"], exclude: $4}}, rules: $5, bypass_actors: $6}")
  if [ -n "$id" ]; then change PUT "rulesets/$id" "$body"; else change POST rulesets "$body"; fi
}

set_environment() { # NAME TYPE PATTERN REVIEWERS
  local path=environments/$1/deployment-branch-policies count
  change PUT "environments/$1" "$(jq --null-input "{reviewers: $4,
    deployment_branch_policy: {protected_branches: false, custom_branch_policies: true}}")"
  count=$(gh api "repos/{owner}/{repo}/$path" --jq '.branch_policies | length')
  [ "$count" != 0 ] || change POST "$path" "{\"type\": \"$2\", \"name\": \"$3\"}"
}

# Only GitHub keeps the secret key.
create_signing_key() { # FILE
  keys=$(mktemp -d /tmp/keys-XXXXXX)
  trap 'gpgconf --homedir "$keys" --kill gpg-agent; rm -rf "$keys"' EXIT
  gpg --homedir "$keys" --batch --quiet --passphrase '' --quick-generate-key "Releases of $name" rsa4096 sign never
  gpg --homedir "$keys" --armor --export-secret-keys | gh secret set GPG_PRIVATE_KEY --env release --repo "$name"
  gpg --homedir "$keys" --armor --export >"$1"
  echo "Wrote $1. Commit it."
}

prepare() {
  local address people apps id reviews=0 secrets key=provider/package/signing-key.asc
  address=$(cat provider/package/address)
  [[ $address != */*/* ]] || fail 'The repository has no name of yours yet. Run scripts/set-name.sh first.'
  # Not a remote's name: in a fork, gh would choose the original.
  name=$(sed -n 's/.*const REPOSITORY: &str = "\(.*\)";/\1/p' xtask/src/release/names.rs)
  export GH_REPO=$name
  gh api --silent 'repos/{owner}/{repo}/branches/main' || fail "$name has no branch main. Push it first."
  people=$(maintainers | jq --slurp .)

  if [ "$(jq length <<<"$people")" -gt 1 ]; then
    reviews=1
    apps=$(for app in dependabot renovate; do gh api "apps/$app" --jq .id; done | jq --slurp .)
    set_ruleset branches branch '~ALL' '["~DEFAULT_BRANCH"]' '[{type: ("creation", "update")}]' \
      "[{actor_id: ${apps}[], actor_type: \"Integration\", bypass_mode: \"always\"}]"
  else
    id=$(ruleset_id branches)
    [ -z "$id" ] || change DELETE "rulesets/$id"
  fi
  set_ruleset main branch '~DEFAULT_BRANCH' '[]' "[{type: (\"deletion\", \"non_fast_forward\")}, {type: \"pull_request\", parameters: {
    required_approving_review_count: $reviews, require_last_push_approval: ($reviews > 0), dismiss_stale_reviews_on_push: true,
    require_code_owner_review: false, required_review_thread_resolution: false}}]" '[]'
  # 5 is the role of administrators.
  set_ruleset tags tag '~ALL' '[]' '[{type: ("creation", "update", "deletion")}]' \
    '[{actor_id: 5, actor_type: "RepositoryRole", bypass_mode: "always"}]'
  set_environment release tag 'v*' "[{type: \"User\", id: ${people}[:6][]}]" # GitHub takes six
  set_environment drill branch main '[]'
  change PUT actions/permissions/workflow '{"default_workflow_permissions": "read", "can_approve_pull_request_reviews": false}'
  change PUT immutable-releases
  change PUT private-vulnerability-reporting
  gh api --silent 'repos/{owner}/{repo}/pages' 2>/dev/null || change POST pages '{"build_type": "workflow"}'

  local for_registries=${address%/*}/terraform-provider-inferadb
  gh api --silent "repos/$for_registries" 2>/dev/null ||
    gh repo create "$for_registries" --public --add-readme --description "Releases of https://github.com/$name for the registries"
  secrets=$(gh api 'repos/{owner}/{repo}/environments/release/secrets' --jq '.secrets[].name')
  [[ $secrets == *GPG_PRIVATE_KEY* ]] || create_signing_key $key
  [ -f $key ] || fail "GitHub has a signing key, but $key is missing. Pull main. To replace the key, delete the secret GPG_PRIVATE_KEY."
  if [[ $secrets != *RELEASE_TOKEN* ]]; then
    # A fine-grained token only reaches the repositories of one owner.
    local form=personal-access-tokens/new
    [ "$(tr '[:upper:]' '[:lower:]' <<<"${name%/*}")" = "${address%/*}" ] || form='tokens/new?scopes=public_repo'
    echo "Create a token that can write the contents of $name and $for_registries: https://github.com/settings/$form"
    gh secret set RELEASE_TOKEN --env release --repo "$name"
  fi
  check_settings --admin
}

await_workflow() { # FILE BRANCH_OR_TAG COMMIT
  local state absent=0
  while :; do
    state=$(gh api "repos/{owner}/{repo}/actions/workflows/$1/runs?event=push&branch=$2&head_sha=$3" \
      --jq '.workflow_runs[0] | if . then .conclusion // "running" else "absent" end')
    case $state in
      success) return ;;
      running) ;;
      # GitHub needs a moment to start a run.
      absent) ((++absent < 5)) || fail "The workflow $1 has not run for $3. Tag a commit that main has pointed to." ;;
      *) fail "The workflow $1 has ended with \`$state\` for $3. When the workflow passes, run this job again." ;;
    esac
    echo "Waiting for $1, whose run is $state."
    sleep 30
  done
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
  require "$main" 'any(.type == "pull_request")' 'Require a pull request for main.'
  require "$main" 'any(.type == "non_fast_forward")' 'Block force pushes to main.'
  # Nobody could approve the changes of a single maintainer. A list that cannot be read counts as several.
  if [ "$(maintainers | jq --slurp length)" != 1 ]; then
    require "$main" 'any(.type == "pull_request" and .parameters.required_approving_review_count > 0 and .parameters.require_last_push_approval)' \
      'Require a pull request for main, with an approval of its latest push.'
    # Whoever can push a branch can run a workflow with any permission.
    require "$(jq --slurp . <<<"$rulesets")" 'any(.enforcement == "active" and .target == "branch"
      and .conditions.ref_name.include == ["~ALL"] and .conditions.ref_name.exclude - ["~DEFAULT_BRANCH", "refs/heads/main"] == []
      and ["creation", "update"] - [.rules[].type] == [])' 'Restrict the creation and updates of all branches except main, so that changes come from forks.'
  fi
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
  [ "$problems" = 0 ] || fail 'The settings are not safe. "scripts/github.sh prepare" corrects most of them.'
}

case ${1:-} in
  previous-catalog)
    releases=$(gh release list --exclude-drafts --exclude-pre-releases --limit 1 --json tagName --jq length)
    if [ "$releases" -gt 0 ]; then gh release download --pattern inferadb.yaml --output "$2" --clobber; fi
    ;;
  prepare) prepare ;;
  await-tests)
    await_workflow validate.yaml main "${2:?Pass a commit.}"
    await_workflow agent.yaml "${3:?Pass a tag.}" "$2"
    ;;
  check-settings) check_settings "${2:-}" ;;
  -h | --help) usage ;;
  *) usage >&2 && exit 2 ;;
esac
