package live

import (
	"bufio"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// egressConfiguration makes the API server reach kubelets, webhooks and aggregated APIs through a socket of the test.
func (c *cluster) egressConfiguration() object {
	connection := object{"proxyProtocol": "HTTPConnect", "transport": object{"uds": object{"udsName": c.path("services.sock")}}}
	return object{
		"apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration",
		"egressSelections": []object{{"name": "cluster", "connection": connection}},
	}
}

// startServices answers for the pods behind a Service, if it has a ready endpoint.
func (c *cluster) startServices() {
	listener := must(net.Listen("unix", c.path("services.sock")))
	c.t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			go c.serveTunnel(connection)
		}
	}()
	for _, kind := range []string{"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"} {
		c.standIn(kind+".admissionregistration.k8s.io", c.injectAuthority)
	}
}

func (c *cluster) serveTunnel(connection net.Conn) {
	defer connection.Close()
	connect, err := http.ReadRequest(bufio.NewReader(connection))
	if err != nil {
		return
	}
	if strings.HasSuffix(connect.Host, ":"+kubeletPort) && c.get("Node", "", strings.TrimSuffix(connect.Host, ":"+kubeletPort)) != nil {
		c.serveLog(connection)
		return
	}
	service, err := c.serviceAt(connect.Host)
	if err != nil {
		fmt.Fprintf(connection, "HTTP/1.1 503 %v\r\n\r\n", err)
		return
	}
	fmt.Fprint(connection, "HTTP/1.1 200 OK\r\n\r\n")
	secure := tls.Server(connection, authority.serverConfig(service.name()+"."+service.namespace()+".svc"))
	request, err := http.ReadRequest(bufio.NewReader(secure))
	if err != nil {
		return
	}
	status, answer := c.answer(service, request)
	body := encode(answer)
	fmt.Fprintf(secure, "HTTP/1.1 %d %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s",
		status, http.StatusText(status), len(body), body)
}

func (c *cluster) serviceAt(address string) (object, error) {
	ip, port, _ := net.SplitHostPort(address)
	for _, service := range c.list("Service") {
		hasPort := slices.ContainsFunc(service.list("spec", "ports"), func(one object) bool { return strconv.FormatInt(one.number("port"), 10) == port })
		if service.text("spec", "clusterIP") == ip && hasPort {
			return service, c.needEndpoint(service)
		}
	}
	return nil, fmt.Errorf("no Service listens on %s", address)
}

func (c *cluster) needEndpoint(service object) error {
	for _, slice := range c.list("EndpointSlice.discovery.k8s.io") {
		if slice.namespace() == service.namespace() && slice.text("metadata", "labels", "kubernetes.io/service-name") == service.name() &&
			slices.ContainsFunc(slice.list("endpoints"), func(endpoint object) bool { return endpoint.get("conditions", "ready") == true }) {
			return nil
		}
	}
	return fmt.Errorf("%s has no ready endpoint", service.id())
}

func (c *cluster) answer(service object, request *http.Request) (int, object) {
	if request.Method == http.MethodGet {
		version, isDiscovery := strings.CutPrefix(request.URL.Path, "/apis/")
		if !isDiscovery || strings.Count(version, "/") != 1 {
			return http.StatusNotFound, object{"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": http.StatusNotFound}
		}
		c.note("aggregated APIs without data", version)
		resource := object{"name": "pods", "kind": "PodMetrics", "namespaced": true, "verbs": []string{"get", "list"}}
		return http.StatusOK, object{"apiVersion": "v1", "kind": "APIResourceList", "groupVersion": version, "resources": []object{resource}}
	}
	body, _ := io.ReadAll(request.Body)
	if !json.Valid(body) {
		return http.StatusBadRequest, nil
	}
	review := as[object](json.RawMessage(body))
	response := object{"uid": review.text("request", "uid"), "allowed": true}
	if service.name() != "pod-identity-webhook" {
		c.note("webhooks that allow everything while a pod is ready", service.name())
	} else if patch := c.addRoleToken(review.text("request", "namespace"), review.at("request", "object")); patch != nil {
		response["patchType"], response["patch"] = "JSONPatch", encode(patch)
	}
	return http.StatusOK, object{"apiVersion": review["apiVersion"], "kind": review["kind"], "response": response}
}

// addRoleToken returns the patch of the pod identity webhook, as far as the admission policy `role-token` checks it.
func (c *cluster) addRoleToken(namespace string, pod object) []object {
	c.note("pod-identity-webhook", "adds the token's volume if the service account has a role")
	volumes := pod.list("spec", "volumes")
	if c.get("ServiceAccount", namespace, pod.text("spec", "serviceAccountName")).annotation("eks.amazonaws.com/role-arn") == "" ||
		slices.ContainsFunc(volumes, func(volume object) bool { return volume.text("name") == "aws-iam-token" }) {
		return nil
	}
	token := object{"serviceAccountToken": object{"audience": "sts.amazonaws.com", "path": "token"}}
	volumes = append(volumes, object{"name": "aws-iam-token", "projected": object{"sources": []object{token}}})
	return []object{{"op": "add", "path": "/spec/volumes", "value": volumes}}
}

// injectAuthority plays cert-manager's cainjector, and the programs that write their own CA into their webhooks.
func (c *cluster) injectAuthority(configuration object) error {
	if namespace, name, found := strings.Cut(configuration.annotation("cert-manager.io/inject-ca-from"), "/"); found {
		if err := c.need("Certificate.cert-manager.io", namespace, name, "Ready"); err != nil {
			return err
		}
	}
	bundle := base64.StdEncoding.EncodeToString(authority.pem)
	var webhooks []object
	for _, webhook := range configuration.list("webhooks") {
		if webhook.text("clientConfig", "url") != "" {
			return errors.New("the test cannot reach a webhook with a URL")
		}
		if webhook.text("clientConfig", "caBundle") != bundle {
			webhooks = append(webhooks, object{"name": webhook["name"], "clientConfig": object{"caBundle": bundle}})
		}
	}
	if webhooks == nil {
		return nil
	}
	return c.apply("cainjector", newObject(configuration.text("apiVersion"), configuration.text("kind"), "", configuration.name(), object{"webhooks": webhooks}))
}
