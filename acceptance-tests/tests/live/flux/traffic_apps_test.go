package live

import (
	"crypto/rand"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/websocket"
)

// The host, as the pods of dev see it. testdata/Caddyfile passes requests here.
const backendAddress = "10.5.0.1:9100"

// AppDown waits a minute longer than GatewayDown, which mutes it.
const timeToPageForApp = timeToPage + time.Minute/speed

// testApps releases and breaks the shop. No request to the blog may ever fail.
func (s scenario) testApps(t *testing.T) {
	s.manifests = "apps/dev/shop"
	s.client.roots.AppendCertsFromPEM(acmeRoot())
	serveHTTP(t, backendAddress, echoOrHang)
	go s.client.run(t.Context(), (*client).useApps)
	s.awaitRequests(settlingTime)
	s.awaitHealth()

	t.Run("apps", func(t *testing.T) {
		run := func(name string, test func(scenario)) {
			s.run(t, name, func(s scenario) {
				defer s.expectHealthyBlog()
				test(s)
			})
		}
		run("renewal", scenario.testRenewal)
		run("http challenge", scenario.testHTTPChallenge)
		run("streams", scenario.testStreams)
		run("allow list", scenario.testAllowList)
		run("foreign host", scenario.testForeignHost)
		run("good release", scenario.testGoodAppRelease)
		run("broken first version", scenario.testBrokenFirstVersion)
		run("failing release", badAppRelease("fail"))
		run("hanging release", badAppRelease("hang"))
		// The health check passes during the first two.
		run("fails", appOutage(breakShop("fail")))
		run("hangs", appOutage(breakShop("hang")))
		run("freezes", appOutage(breakShop("freeze")))
		run("has no pods", appOutage(func(s scenario) {
			primary := s.cluster.get("Deployment.apps", "shop", "shop-primary")
			s.set(primary, object{"spec": object{"replicas": 0}}, object{"spec": pick(primary.at("spec"), "replicas")})
		}))
	})
}

func echoOrHang(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/socket" {
		websocket.Handler(func(socket *websocket.Conn) { io.Copy(socket, socket) }).ServeHTTP(w, r)
		return
	}
	<-r.Context().Done()
}

// useApps sends ten requests a second to the shop, and five to the blog.
func (c *client) useApps(int) {
	for _, host := range hostsOfApps["shop"] {
		go c.send("shop", "GET", host, "")
	}
	go c.send("blog", "GET", "my.blog.localhost", "")
}

func (s scenario) expectHealthyBlog() {
	if requests := s.client.since(s.start, "blog"); requests.failed > 0 {
		s.Errorf("the blog is affected: %v", requests)
	}
}

func (s scenario) testGoodAppRelease() {
	s.releaseShop(rand.Text())
	s.expectCanaries("Succeeded", "shop")
	s.awaitRequests(settlingTime) // the old pods end
	s.expectNoHarm()
}

func (s scenario) releaseShop(behavior string) (revert func()) {
	return s.commit(nil, jsonPatch("Deployment", "shop",
		"{op: add, path: /spec/template/spec/containers/0/env, value: [{name: BEHAVIOR, value: "+behavior+"}]}"))
}

// badAppRelease passes its readiness probe, so it reaches clients.
func badAppRelease(behavior string) func(scenario) {
	return func(s scenario) {
		s.Cleanup(s.releaseShop(behavior))
		s.expectRollback("shop")
		requests := s.client.since(s.start, "shop")
		s.report("%v", requests)
		if requests.failed == 0 || requests.failed > requests.sent/5 {
			s.Error("expected that only the share of the first steps fails")
		}
		end := time.Now()
		s.awaitRequests(settlingTime)
		if requests, pages := s.client.since(end), s.pager.since(s.start); requests.failed > 0 || len(pages) > 0 {
			s.Errorf("after the rollback, %v. Pages: %v", requests, pages)
		}
	}
}

func breakShop(behavior string) func(scenario) {
	return func(s scenario) {
		switchTo := func(behavior string) {
			for _, pod := range s.cluster.list("Pod") {
				if strings.HasPrefix(pod.name(), "shop-primary-") && !pod.deleted() {
					s.kubectl(nil, "--namespace=shop", "exec", pod.name(), "--", "sh", "-c", "echo "+behavior+" >/tmp/behavior")
				}
			}
		}
		switchTo(behavior)
		s.Cleanup(func() { switchTo("serve") })
	}
}

func appOutage(cause func(scenario)) func(scenario) {
	return func(s scenario) {
		cause(s)
		s.expectOnePage("shop", timeToPageForApp)
		s.awaitRequests(settlingTime) // a further symptom must not page again
		if pages := s.pager.since(s.start); len(pages) != 1 || !strings.Contains(pages[0].summary, "The app shop ") {
			s.Errorf("expected one page that names the shop, but got %v", pages)
		}
		problems := s.problems()
		s.report("`status` says:\n%s", problems)
		if !regexp.MustCompile(`AppDown.*The app shop `).MatchString(problems) || strings.Contains(problems, "blog") {
			s.Error("expected that `status` names the shop, and not the blog")
		}
	}
}
