package live

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
)

const gatewayGroup = ".gateway.networking.k8s.io"

func (c *cluster) startEnvoyGateway() {
	c.standIn("Gateway"+gatewayGroup, c.programGateway)
	c.standIn("HTTPRoute"+gatewayGroup, c.resolveRoute)
	c.standIn("GRPCRoute"+gatewayGroup, c.resolveRoute)
}

// generateGatewayCertificates does the work of the chart's hook `certgen`, whose Secrets the controller mounts.
func (c *cluster) generateGatewayCertificates(pod object) (err error) {
	if !slices.Equal(pod.list("spec", "containers")[0].texts("command"), []string{"envoy-gateway", "certgen"}) {
		return nil
	}
	for _, name := range []string{"envoy-gateway", "envoy", "envoy-rate-limit"} {
		err = errors.Join(err, c.create(nil, newSecret(pod.namespace(), name, "ca.crt", "tls.crt", "tls.key")))
	}
	return err
}

// programGateway creates the proxies of a Gateway. As in Envoy Gateway, it is programmed once a proxy is available.
func (c *cluster) programGateway(gateway object) error {
	className := gateway.text("spec", "gatewayClassName")
	parameters := c.get("GatewayClass"+gatewayGroup, "", className).at("spec", "parametersRef")
	const proxyKind = "EnvoyProxy.gateway.envoyproxy.io"
	if err := cmp.Or(c.needOperator("gateway-helm"), c.need("GatewayClass"+gatewayGroup, "", className),
		c.need(proxyKind, parameters.text("namespace"), parameters.text("name"))); err != nil {
		return err
	}
	c.note("Envoy Gateway", "its certificates, the proxies of a Gateway, and the references of listeners and routes")
	settings := c.get(proxyKind, parameters.text("namespace"), parameters.text("name")).at("spec", "provider", "kubernetes", "envoyDeployment")
	labels := merged(settings.at("pod", "labels"), object{"app.kubernetes.io/name": "envoy", "gateway.envoyproxy.io/owning-gateway-name": gateway.name()})
	// From internal/infrastructure/kubernetes/proxy/resource.go in Envoy Gateway.
	readiness := object{"httpGet": object{"path": "/ready", "port": 19003}}
	envoy := object{"name": "envoy", "image": "docker.io/envoyproxy/envoy", "readinessProbe": readiness}
	pod := restrictedPod(labels,
		merged(envoy, pick(settings.at("container"), "image", "resources", "securityContext")),
		object{"name": "shutdown-manager", "image": "docker.io/envoyproxy/gateway", "resources": object{"requests": object{"cpu": "10m", "memory": "32Mi"}}})
	pod = merged(pod, object{"spec": pick(settings.at("pod"), append(placement, "securityContext")...)})
	deployment := newWorkload("Deployment", gateway.namespace(), cmp.Or(settings.text("name"), "envoy"), max(1, settings.number("replicas")), pod)
	if patch := settings.at("patch", "value"); patch != nil {
		deployment = object(must(strategicpatch.StrategicMergeMapPatch(as[map[string]any](deployment), as[map[string]any](patch), appsv1.Deployment{})))
	}
	err := c.create(gateway, deployment)
	if err == nil && c.get("Deployment.apps", deployment.namespace(), deployment.name()).number("status", "availableReplicas") == 0 {
		err = fmt.Errorf("%s has no available pod", deployment.id())
	}
	observed := object{"observedGeneration": gateway.generation()}
	err = errors.Join(err, c.setStatus(gateway, object{"conditions": []object{
		merged(condition("Accepted", "Accepted", "", nil), observed), merged(condition("Programmed", "Programmed", "NoResources", err), observed),
	}}))
	for _, listener := range gateway.list("spec", "listeners") {
		for _, reference := range listener.list("tls", "certificateRefs") {
			err = errors.Join(err, c.needKeys("Secret", gateway.namespace(), reference.text("name"), "tls.crt", "tls.key"))
		}
	}
	return err
}

// resolveRoute returns an error while a listener or a backend of a route is missing. Flux does not wait for that, but the test
// does.
func (c *cluster) resolveRoute(route object) (err error) {
	for _, parent := range route.list("spec", "parentRefs") {
		namespace := cmp.Or(parent.text("namespace"), route.namespace())
		err = errors.Join(err, c.need("Gateway"+gatewayGroup, namespace, parent.text("name"), "Programmed"))
		listeners := c.get("Gateway"+gatewayGroup, namespace, parent.text("name")).list("spec", "listeners")
		if section := parent.text("sectionName"); section != "" && named(listeners, section) == nil {
			err = errors.Join(err, fmt.Errorf("the Gateway has no listener %s", section))
		}
	}
	for _, rule := range route.list("spec", "rules") {
		for _, backend := range rule.list("backendRefs") {
			service := c.get("Service", cmp.Or(backend.text("namespace"), route.namespace()), backend.text("name"))
			if c.settings.text("DATABASE_ROLE") == "standby" && route.name() == "health-check" {
				if service != nil {
					err = errors.Join(err, errors.New("a standby must fail its health check, but the route has a backend"))
				}
			} else if !slices.ContainsFunc(service.list("spec", "ports"), func(port object) bool { return port["port"] == backend["port"] }) {
				err = errors.Join(err, fmt.Errorf("there is no Service %s with the port %v", backend.text("name"), backend["port"]))
			} else if !strings.HasSuffix(service.name(), "-canary") { // it has no pods between releases
				err = errors.Join(err, c.needEndpoint(service))
			}
		}
	}
	return err
}
