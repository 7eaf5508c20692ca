# shellcheck shell=bash
# What a user runs for each workload. The other files here are the manifests that they write themselves.
create() { flux inferadb create app "$1" --host "$1.localhost" "${@:2}"; }

create site --image nginx:1.29 --port 80 --host other-site.localhost
create git --image gitea/gitea:1.25 --port 3000 --volume /data
create n8n --image n8nio/n8n:2.0.0 --port 5678 --user 1000 --volume /home/node/.n8n
create grpc --image example.com/server:1 --port 8080 --user 1000 --health none
sed -i 's/kind: HTTPRoute/kind: GRPCRoute/' apps/dev/grpc/route.yaml

flux inferadb init dev --no-lock \
  --set 'apps.vault={hosts: [vault.localhost], pod_security: baseline}' \
  --set 'apps.social={hosts: [social.localhost], service: social-web}'
