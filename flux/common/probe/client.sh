# shellcheck shell=bash
# A client of InferaDB. It keeps each part of its account in a file of the current directory, and only creates the missing ones,
# so an outage does not leave a user behind for each attempt. After a failure, `hop` and `problem` describe it.
hop='' problem='' status='' canary=''
evaluation='{"subject": {"type": "user", "id": "probe"}, "action": {"name": "viewer"}, "resource": {"type": "document", "id": "probe"}}'

fail() { # HOP PROBLEM
  # shellcheck disable=SC2034 # the callers read them
  hop=$1 problem=$2
  return 1
}

# Without a public CA, it trusts the certificate that the gateway has. curl still checks its name and its expiry.
trust_gateway() {
  [ "${PUBLIC_CA:-}" != true ] || return 0
  timeout 3 openssl s_client -connect "$GATEWAY" -servername "$PUBLIC_NAME" </dev/null >gateway.pem 2>/dev/null
  grep --quiet 'END CERTIFICATE' gateway.pem || fail gateway "no TLS handshake with $GATEWAY"
}

# Credentials are in files, because arguments are visible on the node.
send() { # SERVICE CURL_ARGUMENT...
  local options=(--silent --show-error --noproxy '*' --connect-to "::$GATEWAY" --connect-timeout 3 --user-agent inferadb-probe)
  # With HTTP/2, curl loses an answer that arrives before it has sent the body, as those of the gateway do.
  options+=(--http1.1)
  [ "${PUBLIC_CA:-}" = true ] || options+=(--cacert gateway.pem)
  [ -z "$canary" ] || options+=(--header "inferadb-canary: $canary")
  [[ $1 != engine ]] || options+=(--header @token)
  [[ $1 != control || ! -s session ]] || options+=(--header @session)
  # Longer than the gateway's deadlines, whose answer says more.
  curl "${options[@]}" --max-time 16 --header 'content-type: application/json' "${@:2}"
}

# Writes the files `headers` and `body`. No message quotes them, because a service can repeat credentials.
request() { # SERVICE METHOD PATH [JSON]
  local options=(--request "$2" --dump-header headers --output body --write-out '%{http_code}')
  [ $# -lt 4 ] || options+=(--data @-)
  : >body
  status=$(send "$1" "${options[@]}" "https://$PUBLIC_NAME$3" <<<"${4:-}" 2>error)
  local code=$?
  local answer="$2 $3 answered $status"
  # The gateway's own answers have these texts, or none.
  case "$code $status $(<body)" in
    '0 2'*) return 0 ;;
    '0 403 RBAC: access denied') fail 'allow list' "$answer" ;;
    '0 404 ' | '0 503 no route '*) fail route "$answer" ;;
    '0 429 ') fail 'rate limit service' "$answer" ;;
    '0 500 ' | *' downstream duration timeout') fail 'route or policy' "$answer" ;;
    '0 503 Unable to verify vault'*) fail control "$answer" ;;
    '0 '*) fail "$1" "$answer" ;;
    '60 '*) fail certificate "$(head -n 1 error)" ;;
    *) fail gateway "$(head -n 1 error)" ;;
  esac
}

# jq would round the IDs, which are above 2^53.
save_id() { # FILE KEY
  [[ $(<body) =~ \"$2\":\ *([0-9]+) ]] || fail control "its answer has no $2" || return
  echo "${BASH_REMATCH[1]}" >"$1"
}

forget_account() { rm -f user session organization vault client certificate token relationship; }

is_newer() { [ -s "$1" ] && [ $(($(date +%s) - $(date -r "$1" +%s))) -lt "$2" ]; } # FILE SECONDS

# Not at each check: if control is at fault, each new user stays in the database, and gets an email that bounces.
start_over() { is_newer started-over 300 || { date >started-over && forget_account; }; }

log_in() {
  if [ -s organization ]; then
    if ! request control POST /control/v1/auth/login/password "$(<user)"; then
      # A restore has removed the user.
      [ "$status" != 401 ] || start_over
      return 1
    fi
  else
    # No mail can be delivered to this domain (RFC 2606).
    printf '{"name": "probe", "email": "probe-%s@probe.invalid", "password": "%s"}' \
      "$(openssl rand -hex 6)" "$(openssl rand -hex 24)" >user
    request control POST /control/v1/auth/register "$(<user)" || return
    save_id organization default_organization_id || return
  fi
  sed -n 's/^set-cookie: *\([^;]*\).*/cookie: \1/Ip' headers >session
}

organization_path() { echo "/control/v1/organizations/$(<organization)"; }
vault_path() { echo "$(organization_path)/vaults/$(<vault)"; }

create() { # FILE PATH
  [ -s "$1" ] || { request control POST "$(organization_path)/$2" '{"name": "probe"}' && save_id "$1" id; }
}

use_control() {
  [ -s session ] || log_in || return
  create vault vaults || return
  create client clients || return
  if [ ! -e certificate ]; then
    request control POST "$(organization_path)/clients/$(<client)/certificates" '{"name": "probe"}' || return
    touch certificate
  fi
  if has_token 120; then
    request control GET "$(vault_path)"
  else
    request control POST "$(vault_path)/tokens" '{"requested_role": "write", "access_token_ttl": 300}' || return
    jq --exit-status --raw-output '"authorization: Bearer \(.access_token | strings)"' body >token ||
      fail control 'its answer has no token'
  fi
}

has_token() { is_newer token "$1"; } # MAXIMUM_AGE

check_control() {
  use_control && return
  [ "$hop" = control ] || return 1
  case $status in
    # Sessions last a day.
    401) [ -s session ] && rm session && use_control ;;
    # A restore has removed a part of the account, or control has created one and its answer was lost.
    403 | 404 | 409) start_over && return 1 ;;
    *) return 1 ;;
  esac
}

check_engine() {
  if [ ! -e relationship ]; then
    request engine POST /access/v1/relationships/write \
      '{"relationships": [{"resource": "document:probe", "relation": "viewer", "subject": "user:probe"}]}' || return
  fi
  # After a failure it is written again, because a failover can lose it.
  rm -f relationship
  request engine POST /access/v1/evaluation "$evaluation" || return
  [[ $(<body) =~ \"decision\":\ *true ]] || fail engine 'it does not allow what the probe has written' || return
  touch relationship
}

# In the only order that control accepts.
delete_account() {
  [ -s organization ] || return 0
  if [ -s vault ]; then
    request control POST "/control/v1/tokens/revoke/vault/$(<vault)" '{}' || return
    request control DELETE "$(vault_path)" || return
  fi
  request control DELETE "$(organization_path)" && request control DELETE /control/v1/users/me && forget_account
}
