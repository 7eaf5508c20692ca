package live

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/websocket"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
)

const allowedAddress, foreignAddress = "10.5.1.2", "203.0.113.1"

// connect returns a connection whose certificate is from Pebble, and valid for the host.
func (s scenario) connect(host string) *tls.Conn {
	connection := tls.Client(must(s.client.dial(s.Context(), allowedAddress)), &tls.Config{ServerName: host, RootCAs: s.client.roots})
	s.Cleanup(func() { connection.Close() })
	if err := connection.Handshake(); err != nil {
		s.Fatal(err)
	}
	return connection
}

// ask returns the status and the body of a response, and its headers.
func (s scenario) ask(address string, request *http.Request) (string, http.Header) {
	s.Helper()
	response, err := s.client.from(address).Do(request)
	if err != nil {
		s.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.Fatal(err)
	}
	return response.Status + ": " + string(body), response.Header
}

// testRenewal waits until each host has a certificate that was issued after the scenario's start.
func (s scenario) testRenewal() {
	for _, host := range append(hostsOfApps["shop"], "my.blog.localhost") {
		s.eventually(host+" has a new certificate", func() error {
			connection := s.connect(host)
			defer connection.Close()
			issued := connection.ConnectionState().PeerCertificates[0].NotBefore
			return expect(issued.After(s.start), "it is from %s", issued.Format(time.TimeOnly))
		})
	}
	s.awaitRequests(settlingTime)
	s.expectNoHarm()
}

// testStreams keeps a WebSocket silent, and sends an upload slowly.
func (s scenario) testStreams() {
	const seconds = 65
	socket, err := websocket.NewClient(must(websocket.NewConfig("wss://shop.localhost/socket", "https://shop.localhost")), s.connect("shop.localhost"))
	if err != nil {
		s.Fatal(err)
	}
	check(socket.SetDeadline(time.Now().Add(2 * seconds * time.Second)))
	expectEcho := func(message string) {
		var answer string
		if err := errors.Join(websocket.Message.Send(socket, message), websocket.Message.Receive(socket, &answer)); err != nil || answer != message {
			s.Errorf("the WebSocket answers %q to %q: %v", answer, message, err)
		}
	}
	expectEcho("before")

	part := strings.Repeat("x", 64<<10)
	body, writer := io.Pipe()
	go func() {
		defer writer.Close()
		for range seconds {
			time.Sleep(time.Second)
			fmt.Fprint(writer, part)
		}
	}()
	request := s.client.request(s.Context(), "POST", "shop.localhost/upload", "")
	request.Body, request.ContentLength = body, int64(seconds*len(part))
	if answer, _ := s.ask(allowedAddress, request); answer != "200 OK: "+strings.Repeat(part, seconds) {
		s.Errorf("the upload got %d bytes: %.100s", len(answer), answer)
	}
	expectEcho("after")
	s.expectNoHarm()
}

// deploy creates an object with the account of an app, until the scenario ends.
func (s scenario) deploy(app string, o object) error {
	config := *s.cluster.config
	config.Impersonate.UserName = "system:serviceaccount:" + fluxNamespace + ":app-" + app
	resource, _, err := s.cluster.mapping(kindOf(o), "")
	check(err)
	objects := must(dynamic.NewForConfig(&config)).Resource(resource).Namespace(app)
	if _, err = objects.Create(s.Context(), o.unstructured(), metav1.CreateOptions{}); err == nil {
		s.Cleanup(func() { s.kubectl(o, "delete", "--filename=-") })
	}
	return err
}

func (s scenario) testAllowList() {
	policy := newObject("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", "shop", "cors", object{"spec": object{
		"targetRefs": []object{{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": "shop"}},
		"cors":       object{"allowOrigins": []string{"https://example.com"}},
	}})
	if err := s.deploy("shop", policy); !strings.Contains(fmt.Sprint(err), "would replace allowed_client_cidrs") {
		s.Fatalf("expected that a policy without the allow list is refused, but got: %v", err)
	}
	check(s.deploy("shop", merged(policy, object{"spec": object{"mergeType": "StrategicMerge"}})))
	ask := func(address, path string) (string, http.Header) {
		request := s.client.request(s.Context(), "GET", "shop.localhost"+path, "")
		request.Header.Set("Origin", "https://example.com")
		return s.ask(address, request)
	}
	s.eventually("the policy applies", func() error {
		_, headers := ask(allowedAddress, "/")
		return expect(headers.Get("Access-Control-Allow-Origin") != "", "the headers are %v", headers)
	})
	for path, expected := range map[string]string{
		"/":             "403 Forbidden: RBAC: access denied",
		"/ready":        "403 Forbidden: RBAC: access denied",
		"/healthz/shop": "200 OK: The status is that of the app.",
	} {
		if answer, _ := ask(foreignAddress, path); answer != expected {
			s.Errorf("a foreign client gets %q for %s", answer, path)
		}
	}
	if answer, _ := s.ask(foreignAddress, s.client.request(s.Context(), "GET", "shop.localhost/healthz/blog", "")); !strings.HasPrefix(answer, "403") {
		s.Errorf("the health check of the blog is on the shop's host: %q", answer)
	}
	if _, headers := ask(foreignAddress, "/healthz/shop"); headers.Get("inferadb-region") != "local" {
		s.Errorf("the health check does not name its region: %v", headers)
	}
	upgrade := must(websocket.NewConfig("wss://shop.localhost/healthz/shop", "https://shop.localhost"))
	if _, err := websocket.NewClient(upgrade, s.connect("shop.localhost")); err == nil {
		s.Error("the health check has become a WebSocket")
	}
	s.expectNoHarm()
}

// testForeignHost lets the blog ask for the shop's hosts, with a match that would take precedence.
func (s scenario) testForeignHost() {
	check(s.deploy("blog", newObject("gateway.networking.k8s.io/v1", "HTTPRoute", "blog", "greedy", object{"spec": object{
		"parentRefs": []object{{"name": "public", "namespace": gatewayNamespace}},
		"hostnames":  append(hostsOfApps["shop"], "other.blog.localhost"),
		"rules": []object{{
			"matches":     []object{{"path": object{"type": "Exact", "value": "/cart"}}},
			"filters":     []object{{"type": "ResponseHeaderModifier", "responseHeaderModifier": object{"set": []object{{"name": "Route", "value": "greedy"}}}}},
			"backendRefs": []object{{"name": "blog", "port": 80}},
		}},
	}})))
	ask := func(host string) (string, http.Header) {
		return s.ask(allowedAddress, s.client.request(s.Context(), "GET", host+"/cart", ""))
	}
	s.eventually("the route serves the blog's own host", func() error {
		_, headers := ask("other.blog.localhost")
		return expect(headers.Get("Route") == "greedy", "the headers are %v", headers)
	})
	for _, host := range hostsOfApps["shop"] {
		if answer, _ := ask(host); !strings.HasPrefix(answer, "200 OK: shop-") {
			s.Errorf("%s answers %q", host, answer)
		}
	}
	// A browser sends all names of a certificate over one connection, which has the routes of one listener.
	for _, host := range hostsOfApps["shop"] {
		if names := s.connect(host).ConnectionState().PeerCertificates[0].DNSNames; len(names) != 1 {
			s.Errorf("the certificate of %s is for %v", host, names)
		}
	}
	s.expectNoHarm()
}
