package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	publicName   = "api.localhost"
	grpcService  = "/inferadb.authorization.v1.AuthorizationService/"
	emptyMessage = "\x00\x00\x00\x00\x00"
	evaluation   = `{"subject": {"type": "user", "id": "a"}, "action": {"name": "viewer"}, "resource": {"type": "document", "id": "a"}}`
)

var errMisrouted = errors.New("the dashboard has answered")

// client sends requests through the gateway, and records them.
type client struct {
	gateway      string
	roots        *x509.CertPool
	http         *http.Client
	token, vault string

	mutex   sync.Mutex
	records []record
}

type record struct {
	service string
	start   time.Time
	err     error
}

func newClient(gateway string) *client {
	c := &client{gateway: gateway, roots: x509.NewCertPool()}
	c.http = c.from("10.5.1.1")
	return c
}

// from returns a client that has an address, in the header that a load balancer sends.
func (c *client) from(address string) *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return c.dial(ctx, address) }
	transport := &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{RootCAs: c.roots}, ForceAttemptHTTP2: true}
	return &http.Client{Transport: transport, Jar: must(cookiejar.New(nil))}
}

func (c *client) dial(ctx context.Context, address string) (net.Conn, error) {
	connection, err := (&net.Dialer{Timeout: 3 * time.Second}).DialContext(ctx, "tcp", c.gateway)
	if err == nil {
		_, err = fmt.Fprintf(connection, "PROXY TCP4 %s %s 50000 443\r\n", address, nodeAddress)
	}
	return connection, err
}

// request is for InferaDB, unless the path starts with a host.
func (c *client) request(ctx context.Context, method, path, body string) *http.Request {
	target := path
	if strings.HasPrefix(path, "/") {
		target = publicName + path
	}
	request := must(http.NewRequestWithContext(ctx, method, "https://"+target, strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(path, grpcService) {
		request.Header.Set("Content-Type", "application/grpc")
		request.Header.Set("TE", "trailers")
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	return request
}

// call gives up after three seconds.
func (c *client) call(method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	response, err := c.http.Do(c.request(ctx, method, path, body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	status := cmp.Or(response.Header.Get("Grpc-Status"), response.Trailer.Get("Grpc-Status"))
	switch {
	case err != nil:
		return nil, err
	case path != "/login" && strings.Contains(string(answer), "InferaDB's dashboard"):
		return nil, errMisrouted
	case response.StatusCode >= 300:
		return nil, fmt.Errorf("%d %s", response.StatusCode, answer)
	case strings.HasPrefix(path, grpcService) && status != "0":
		return nil, fmt.Errorf("gRPC status %s %s", status, response.Header.Get("Grpc-Message"))
	}
	return answer, nil
}

// register creates a user, a token, and the relationship that the checks ask for.
func (c *client) register() (err error) {
	post := func(path, body string) object {
		var answer []byte
		if err == nil {
			answer, err = c.call("POST", path, body)
		}
		return as[object](json.RawMessage(answer))
	}
	const named = `{"name": "traffic"}`
	user := post("/control/v1/auth/register", string(encode(object{"name": "traffic", "email": rand.Text() + "@traffic.invalid", "password": rand.Text()})))
	organization := fmt.Sprint("/control/v1/organizations/", user.number("default_organization_id"))
	c.vault = fmt.Sprint(organization, "/vaults/", post(organization+"/vaults", named).number("vault", "id"))
	post(fmt.Sprint(organization, "/clients/", post(organization+"/clients", named).number("client", "id"), "/certificates"), named)
	c.token = post(c.vault+"/tokens", `{"requested_role": "write"}`).text("access_token")
	post("/access/v1/relationships/write", `{"relationships": [{"resource": "document:a", "relation": "viewer", "subject": "user:a"}]}`)
	return err
}

// run starts five rounds of requests a second, whether or not earlier ones were answered.
func (c *client) run(ctx context.Context, round func(c *client, count int)) {
	ticks := time.Tick(200 * time.Millisecond)
	for count := 0; ctx.Err() == nil; count++ {
		<-ticks
		if count%15 == 0 {
			c.http.CloseIdleConnections() // only a new connection sees a new certificate
		}
		round(c, count)
	}
}

// useInferaDB sends five checks a second, and one request to each other service.
func (c *client) useInferaDB(count int) {
	if count%5 == 0 {
		go c.send("control", "GET", c.vault, "")
		go c.send("dashboard", "GET", "/login", "")
		go c.send("grpc", "POST", grpcService+"Evaluate", emptyMessage)
	}
	go c.send("engine", "POST", "/access/v1/evaluation", evaluation)
}

func (c *client) send(service, method, path, body string) error {
	start := time.Now()
	_, err := c.call(method, path, body)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.records = append(c.records, record{service, start, err})
	return err
}

type tally struct {
	sent, failed, misrouted int
	first                   record // that failed
}

func (t tally) String() string {
	if t.failed == 0 {
		return fmt.Sprintf("0 of %d requests failed", t.sent)
	}
	return fmt.Sprintf("%d of %d requests failed, the first to %s with: %v", t.failed, t.sent, t.first.service, t.first.err)
}

// since counts the requests to some services, or to all.
func (c *client) since(start time.Time, services ...string) (result tally) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, r := range c.records {
		if r.start.Before(start) || services != nil && !slices.Contains(services, r.service) {
			continue
		}
		result.sent++
		if errors.Is(r.err, errMisrouted) {
			result.misrouted++
		}
		if r.err != nil {
			if result.failed++; result.failed == 1 {
				result.first = r
			}
		}
	}
	return result
}
