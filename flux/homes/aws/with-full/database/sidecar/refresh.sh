#!/usr/bin/env bash
# Keeps a session of the pod's IAM role in FoundationDB's credentials file. If a refresh fails, the script exits and the kubelet
# restarts it. The file then keeps the last session.
#
# FoundationDB reads `api_key`, `secret` and `token` of the account `@HOST` for each new connection, and reuses a connection for
# at most two minutes (apple/foundationdb 7.3.79, `updateSecret_impl` in fdbclient/S3BlobStore.actor.cpp).
set -euo pipefail

: "${AWS_ROLE_ARN:?is not set. The pod identity webhook sets it for service accounts with the annotation eks.amazonaws.com/role-arn.}"
host=${FDB_BACKUP_URL#blobstore://@}
host=${host%%[:/]*}

# Process 1 ignores signals without a handler.
trap 'kill "${!:-}" 2>/dev/null || true; exit 0' TERM

while true; do
  # The kubelet renews the token, so each call reads the file again.
  aws sts assume-role-with-web-identity --no-sign-request --output json --cli-connect-timeout 10 --cli-read-timeout 10 \
    --role-arn "$AWS_ROLE_ARN" --role-session-name "${HOSTNAME:0:64}" --duration-seconds 3600 \
    --web-identity-token "file://$AWS_WEB_IDENTITY_TOKEN_FILE" |
    jq --exit-status --arg account "@$host" '
      .Credentials | {api_key: .AccessKeyId, secret: .SecretAccessKey, token: .SessionToken}
      | select(all(type == "string")) | {accounts: {($account): .}}' >"$FDB_BLOB_CREDENTIALS.new"
  # Readers never see a partial file.
  mv "$FDB_BLOB_CREDENTIALS.new" "$FDB_BLOB_CREDENTIALS"
  sleep "${REFRESH_SECONDS:-900}" &
  echo "Refreshed the credentials of $AWS_ROLE_ARN."
  wait $!
done
