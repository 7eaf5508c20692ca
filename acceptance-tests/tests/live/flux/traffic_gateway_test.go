package live

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const gatewayNamespace = "envoy-gateway-system"

func (s scenario) testRoutes() {
	const allowed, foreign = "10.5.1.2", "203.0.113.1"
	for _, c := range []struct {
		address, path, header, value string
		status                       int
	}{
		{allowed, "/login", "Accept", "*/*", 200},
		{allowed, "/v1/users/me", "Accept", "*/*", 401}, // from control
		{allowed, "/access/v2", "Accept", "*/*", 503},
		{allowed, "/login", "Inferadb-Canary", "dashboard", 403},
		{foreign, "/healthz", "Accept", "*/*", 200},
		{foreign, "/login", "X-Forwarded-For", allowed, 403},
		{foreign, "/login", "User-Agent", "inferadb-probe", 403},
	} {
		request := s.client.request(s.Context(), "GET", c.path, "")
		request.Header.Set(c.header, c.value)
		response, err := s.client.from(c.address).Do(request)
		if err != nil {
			s.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != c.status {
			s.Errorf("%v: got %s", c, response.Status)
		}
	}
}

// testSlowUpload never sends its body, so the timeout of the route never starts.
func (s scenario) testSlowUpload() {
	ctx, cancel := context.WithTimeout(s.Context(), 30*time.Second)
	defer cancel()
	body, writer := io.Pipe()
	defer writer.Close()
	request := s.client.request(ctx, "POST", "/login", "")
	request.Body = body
	request.ContentLength = 1
	response, err := s.client.from("10.5.1.3").Do(request)
	if err != nil {
		s.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != http.StatusRequestTimeout {
		s.Errorf("expected that the gateway ends the upload, but got %s", response.Status)
	}
	s.expectNoHarm()
}

func (s scenario) testProxyRollout() {
	old := slices.DeleteFunc(s.cluster.list("Pod"), func(pod object) bool { return !strings.HasPrefix(pod.name(), "envoy-public-") })
	if len(old) == 0 {
		s.Fatal("no proxy runs")
	}
	s.kubectl(nil, "--namespace", gatewayNamespace, "rollout", "restart", "deployment/envoy-public")
	for _, pod := range old {
		s.eventually("the old proxy is gone", func() error { return expect(s.cluster.get("Pod", gatewayNamespace, pod.name()) == nil, "it exists") })
	}
	s.expectNoHarm()
}

// testWatches fills the pools of both protocols at once.
func (s scenario) testWatches() {
	var protocols sync.WaitGroup
	protocols.Go(func() { s.fillPool(10, "/access/v1/watch", "{}") })
	protocols.Go(func() { s.fillPool(20, grpcService+"Watch", emptyMessage) })
	protocols.Wait()
	s.awaitAlert(`alertname="PoolFull"`)
	s.awaitRequests(time.Minute / speed)
	for _, sample := range must(s.query("round(envoy_server_memory_physical_size / 2^20)")) {
		s.report("the proxy uses %s MiB", sample["value"].([]any)[1])
	}
	s.expectNoHarm()
}

// fillPool asks for more watches than the pool has room for, from five addresses that each stay within their limits.
func (s scenario) fillPool(subnet int, path, body string) {
	const clients, each, pool = 5, 1000, 4096
	var open, refused atomic.Int64
	var requests sync.WaitGroup
	for i := range clients {
		watcher := s.client.from(fmt.Sprintf("10.5.%d.%d", subnet+i, s.start.Minute())) // an earlier run has used up its addresses' limits
		watcher.Timeout = 5 * time.Minute
		requests.Go(func() {
			ticks := time.Tick(time.Second / 30)
			for range each {
				<-ticks
				response, err := watcher.Do(s.client.request(s.Context(), "POST", path, body))
				switch {
				case err != nil:
					s.Error(err)
					return
				case response.StatusCode == http.StatusOK && response.Header.Get("Grpc-Status") == "":
					open.Add(1)
				default:
					refused.Add(1)
					response.Body.Close()
				}
			}
		})
	}
	requests.Wait()
	s.report("%s: %d are open, and %d were refused", path, open.Load(), refused.Load())
	// Envoy's threads check the limit without a lock, so simultaneous requests can pass it.
	if open.Load() < pool || open.Load() >= pool+clients {
		s.Errorf("expected that the gateway refuses all above %d", pool)
	}
}

// testStandby gives the services the role of a standby, and takes it back. The database keeps its role.
func (s scenario) testStandby() {
	// Dev has no copy of the artifact, and image volumes need containerd 2.1.
	s.Cleanup(s.commit([]string{"../roles/standby"}, object{
		"target": object{"name": "standby-(images|readiness)"},
		"patch":  string(encode(newObject("v1", "Any", "", "any", object{"$patch": "delete"}))),
	}))
	for path, expected := range map[string]string{
		"/access/v1/evaluation":  "503 no route",
		"/access/v1/watch":       "503 no route",
		"/control/v1/users/me":   "503 no route",
		"/v1/users/me":           "503 no route",
		"/.well-known/jwks.json": "503 no route",
		grpcService + "Evaluate": "gRPC status 14 no route",
		"/healthz":               "500",
	} {
		s.eventually(path+" answers "+expected, func() error {
			_, err := s.client.call("POST", path, "")
			return expect(strings.HasPrefix(fmt.Sprint(err), expected), "the error is %v", err)
		})
	}
	s.eventually("the standby is ready", s.isApplied)
	if requests := s.client.since(s.start, "dashboard"); requests.failed > 0 {
		s.Error(requests)
	}
}
