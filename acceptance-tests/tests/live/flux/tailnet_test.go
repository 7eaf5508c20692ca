package live

import (
	"path/filepath"
	"strings"
)

const tailnetSecret = "tskey-client-test"

var tailnetHosts = []string{"controlplane.tailscale.com", "api.tailscale.com"}

// startTailnet plays Tailscale's service. It approves the routes that docs/deploy/tailnet-policy.md approves, and no others.
func (c *cluster) startTailnet(regions []object) {
	approvers := object{}
	for _, region := range regions {
		for _, route := range []string{region.text("pod_cidr"), dnsAddress(region) + "/32"} {
			approvers[route] = []string{"tag:fdb-" + databaseEnvironment}
		}
	}
	certificate, key := authority.files(tailnetHosts...)
	c.serve("tailnet", "-address="+tailnetAddress, "-client-secret="+tailnetSecret, "-auto-approvers="+string(encode(approvers)),
		"-certificate="+write(c.path("tailnet.crt"), certificate), "-key="+write(c.path("tailnet.key"), key))
}

// tailscaleImage has the programs and the command of Tailscale's Dockerfile.
func (c *cluster) tailscaleImage() image {
	files := map[string]string{"/etc/ssl/certs/ca-certificates.crt": write(c.path("public.crt"), authority.pem), "/bin/ip": "/usr/bin/ip"}
	for _, name := range []string{"containerboot", "tailscale", "tailscaled"} {
		files["/bin/"+name] = filepath.Join(*build, "bin", name)
	}
	return image{entrypoint: []string{"/bin/containerboot"}, programs: files, variables: []string{"TS_NO_LOGS_NO_SUPPORT=true"}}
}

// runConnector plays Tailscale's operator: it starts real subnet routers with the routes and the tags of a Connector.
func (c *cluster) runConnector(connector object) error {
	c.note("Tailscale's operator", "starts the pods of a Connector")
	if err := c.needKeys("Secret", "tailscale", "operator-oauth", "client_id", "client_secret"); err != nil {
		return err
	}
	variables := []object{
		{"name": "CLIENT_SECRET", "valueFrom": object{"secretKeyRef": object{"name": "operator-oauth", "key": "client_secret"}}},
		{"name": "TS_AUTHKEY", "value": "$(CLIENT_SECRET)?preauthorized=true"},
		{"name": "TS_ROUTES", "value": strings.Join(connector.texts("spec", "subnetRouter", "advertiseRoutes"), ",")},
		{"name": "TS_EXTRA_ARGS", "value": "--advertise-tags=" + strings.Join(connector.texts("spec", "tags"), ",")},
		{"name": "TS_USERSPACE", "value": "false"},
		{"name": "TS_KUBE_SECRET", "value": ""},
		{"name": "TS_DEBUG_FIREWALL_MODE", "value": "nftables"},
	}
	container := func(name string, fields object) []object {
		return []object{merged(object{"name": name, "image": "docker.io/tailscale/tailscale:1", "securityContext": object{"privileged": true}}, fields)}
	}
	pod := object{
		"metadata": object{"labels": object{"tailscale.com/managed": "true", "tailscale.com/parent-resource-type": "connector"}},
		"spec": object{
			"initContainers": container("sysctler", object{"command": []string{"sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"}}),
			"containers":     container("tailscale", object{"env": variables}),
		},
	}
	if err := c.create(connector, newWorkload("Deployment", "tailscale", "ts-"+connector.name(), connector.number("spec", "replicas"), as[object](pod))); err != nil {
		return err
	}
	ready := merged(condition("ConnectorReady", "ConnectorCreated", "", nil), object{"observedGeneration": connector.generation()})
	return c.setStatus(connector, object{"conditions": []object{ready}})
}
