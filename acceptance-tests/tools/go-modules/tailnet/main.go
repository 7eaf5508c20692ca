// Command tailnet plays Tailscale's service for real tailscaled: the control server, a relay, and the API for OAuth clients.
// The control server is Tailscale's own for tests. Unlike the real one, it lets every node reach every port.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"tailscale.com/derp/derpserver"
	"tailscale.com/net/stunserver"
	"tailscale.com/tailcfg"
	"tailscale.com/tstest/integration/testcontrol"
	"tailscale.com/types/key"
)

const controlHost = "controlplane.tailscale.com"

var (
	address     = flag.String("address", "", "IP address to listen on, with the ports 443 and 3478")
	certificate = flag.String("certificate", "", "file with the certificate for "+controlHost+" and api.tailscale.com")
	privateKey  = flag.String("key", "", "file with its key")
	secret      = flag.String("client-secret", "", "secret of the only OAuth client")
	approvers   = flag.String("auto-approvers", "{}", "`autoApprovers.routes` of the tailnet's policy, as JSON")
)

// tailnet approves routes, and gives each to one node that is online.
type tailnet struct {
	control   *testcontrol.Server
	approvers map[netip.Prefix][]string

	mutex   sync.Mutex
	streams map[key.NodePublic]int
}

func main() {
	flag.Parse()
	t := &tailnet{streams: map[key.NodePublic]int{}}
	if err := json.Unmarshal([]byte(*approvers), &t.approvers); err != nil {
		log.Fatal(err)
	}
	relay := &tailcfg.DERPNode{Name: "1a", RegionID: 1, HostName: controlHost, IPv4: *address, IPv6: "none"}
	t.control = &testcontrol.Server{
		ExplicitBaseURL: "https://" + controlHost, RequireAuthKey: "tskey-auth-" + rand.Text(), AllOnline: true, HoldMapRequest: t.trackStream,
		DERPMap: &tailcfg.DERPMap{Regions: map[int]*tailcfg.DERPRegion{1: {RegionID: 1, RegionCode: "test", Nodes: []*tailcfg.DERPNode{relay}}}},
	}
	go func() { log.Fatal(stunserver.New(context.Background()).ListenAndServe(*address + ":3478")) }()
	go t.assignRoutes()

	mux := http.NewServeMux()
	mux.Handle("/derp", derpserver.Handler(derpserver.New(key.NewNode(), log.Printf)))
	mux.HandleFunc("/derp/", derpserver.ProbeHandler)
	for _, path := range []string{"/key", "/ts2021"} {
		mux.Handle(path, t.control) // it panics for a path that it does not know
	}
	t.addAPI(mux)
	// The control protocol and the relay take over connections, which HTTP/2 does not allow.
	server := &http.Server{Addr: *address + ":443", Handler: mux, TLSNextProto: map[string]func(*http.Server, *tls.Conn, http.Handler){}}
	log.Fatal(server.ListenAndServeTLS(*certificate, *privateKey))
}

// addAPI exchanges the OAuth client's secret for an auth key (feature/oauthkey in tailscale/tailscale).
func (t *tailnet) addAPI(mux *http.ServeMux) {
	token := rand.Text()
	answer := func(w http.ResponseWriter, isAllowed bool, body string) {
		w.Header().Set("Content-Type", "application/json")
		if !isAllowed {
			w.WriteHeader(http.StatusUnauthorized)
			body = `{"message": "API token invalid"}`
		}
		fmt.Fprint(w, body)
	}
	mux.HandleFunc("POST /api/v2/oauth/token", func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		answer(w, password == *secret, fmt.Sprintf(`{"access_token": %q, "token_type": "Bearer", "expires_in": 3600}`, token))
	})
	mux.HandleFunc("POST /api/v2/tailnet/-/keys", func(w http.ResponseWriter, r *http.Request) {
		answer(w, r.Header.Get("Authorization") == "Bearer "+token, fmt.Sprintf(`{"key": %q}`, t.control.RequireAuthKey))
	})
}

func (t *tailnet) trackStream(request *tailcfg.MapRequest) (done func()) {
	if !request.Stream {
		return nil
	}
	add := func(change int) {
		t.mutex.Lock()
		defer t.mutex.Unlock()
		t.streams[request.NodeKey] += change
	}
	add(1)
	return func() { add(-1) }
}

func (t *tailnet) isOnline(node *tailcfg.Node) bool {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.streams[node.Key] > 0
}

// assignRoutes gives each route to its oldest router that is online. While none is online, the last one keeps the route.
func (t *tailnet) assignRoutes() {
	primaries := map[netip.Prefix]key.NodePublic{}
	assigned := map[key.NodePublic][]netip.Prefix{}
	for range time.Tick(time.Second) {
		nodes := t.control.AllNodes()
		slices.SortFunc(nodes, func(a, b *tailcfg.Node) int { return int(b.ID - a.ID) })
		for _, node := range nodes {
			if !t.isOnline(node) || !node.Hostinfo.Valid() {
				continue
			}
			for _, route := range node.Hostinfo.RoutableIPs().All() {
				if node.Hostinfo.RequestTags().ContainsFunc(func(tag string) bool { return slices.Contains(t.approvers[route], tag) }) {
					primaries[route] = node.Key
				}
			}
		}
		for _, node := range nodes {
			var routes []netip.Prefix
			for route, primary := range primaries {
				if primary == node.Key {
					routes = append(routes, route)
				}
			}
			if slices.SortFunc(routes, netip.Prefix.Compare); !slices.Equal(routes, assigned[node.Key]) {
				assigned[node.Key] = routes
				t.control.SetSubnetRoutes(node.Key, routes)
			}
		}
	}
}
