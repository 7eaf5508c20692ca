package live

import (
	"fmt"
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

func (s scenario) testProxyRollout() {
	old := slices.DeleteFunc(s.cluster.list("Pod"), func(pod object) bool { return !strings.HasPrefix(pod.name(), "envoy-public-") })
	s.kubectl(nil, "--namespace", gatewayNamespace, "rollout", "restart", "deployment/envoy-public")
	for _, pod := range old {
		s.eventually("the old proxy is gone", func() error { return expect(s.cluster.get("Pod", gatewayNamespace, pod.name()) == nil, "it exists") })
	}
	s.expectNoHarm()
}

// testWatches asks for more watches than the pool has room for, from five addresses that each stay within their limits.
func (s scenario) testWatches() {
	const clients, each, pool = 5, 1000, 4096
	var open, refused atomic.Int64
	var requests sync.WaitGroup
	for i := range clients {
		watcher := s.client.from(fmt.Sprintf("10.5.%d.%d", 2+i, s.start.Minute())) // an earlier run has used up its addresses' limits
		watch := func() {
			if response, err := watcher.Do(s.client.request(s.Context(), "POST", "/access/v1/watch", "{}")); err != nil {
				s.Log(err)
			} else if response.StatusCode == http.StatusOK {
				open.Add(1)
			} else {
				refused.Add(1)
				response.Body.Close()
			}
		}
		requests.Go(func() {
			ticks := time.Tick(time.Second / 20)
			for range each {
				<-ticks
				watch()
			}
		})
	}
	requests.Wait()
	s.Logf("%d watches are open, and %d were refused", open.Load(), refused.Load())
	if open.Load() != pool || refused.Load() != clients*each-pool {
		s.Fatalf("expected that the gateway refuses all above %d", pool)
	}
	s.awaitAlert("PoolFull")
	s.awaitRequests(time.Minute / speed)
	s.expectNoHarm()
}
