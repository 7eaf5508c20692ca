package live

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
)

const (
	externalHost = "inferadb.com/external-host"
	dnsChecked   = "inferadb.com/dns-checked"
)

// In this environment, the blog has a zone and a DNS challenge. The shop has two domains whose DNS the user keeps.
var initCloudEnvironment = []string{
	"init", "trial", "--cloud=digitalocean", "--components=monitoring,canaries", "--domain=blog.localhost", "--git-url=" + gitURL,
	"--digitalocean-team=11111111-1111-4111-8111-111111111111", "--allowed-client-cidrs=10.5.0.0/16", "--admin-cidrs=192.0.2.0/24",
	"--secret-recipients=age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p", "--no-lock",
}

// useCertificatesOfCloud gives dev the Kustomizations for hosts that the plugin has generated for the cloud.
func useCertificatesOfCloud(root string) {
	for app := range hostsOfApps {
		file := func(cluster string) string { return filepath.Join(root, "flux/clusters", cluster, "app-"+app+".yaml") }
		var documents []string
		isOfHost := func(k object) bool { return strings.Contains(k.at("metadata").text("name"), ".") }
		ofApp := slices.DeleteFunc(parse(read(file("dev-local"))), isOfHost)
		ofHosts := slices.DeleteFunc(parse(read(file("trial-nyc1"))), func(k object) bool { return !isOfHost(k) })
		for _, k := range append(ofApp, ofHosts...) {
			if components, ok := k.at("spec")["components"].([]any); ok {
				// The public probe would not trust Pebble.
				k.at("spec")["components"] = slices.DeleteFunc(components, func(it any) bool { return strings.Contains(it.(string), "first-host") })
			}
			documents = append(documents, string(encode(k)))
		}
		write(file("dev-local"), []byte("---\n"+strings.Join(documents, "\n---\n")))
	}
}

// startLoadBalancer forwards a port of the public names to the gateway. It sends the header first.
func (c *cluster) startLoadBalancer(port, header string) {
	addAddress(loadBalancerAddress)
	listener := must(net.Listen("tcp", loadBalancerAddress+":"+port))
	c.t.Cleanup(func() { listener.Close() })
	forward := func(to net.Conn, from io.Reader) {
		_, _ = io.Copy(to, from)
		to.Close()
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			gateway, err := net.DialTimeout("tcp", fmt.Sprintf("%s:30%03s", nodeAddress, port), batch)
			if err != nil {
				client.Close()
				continue
			}
			go forward(gateway, io.MultiReader(strings.NewReader(header), client))
			go forward(client, gateway)
		}
	}()
}

// pointHostsToGateway plays the user and the last step of `bootstrap`: the shop's records appear when everything else is ready.
// Pebble and cert-manager then come from an address that is not on the allow list.
func (c *cluster) pointHostsToGateway() {
	c.startLoadBalancer("80", fmt.Sprintf("PROXY TCP4 %s %s 50000 80\r\n", foreignAddress, loadBalancerAddress))
	nameServer := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, nameServerAddress+":53")
	}}
	c.standIn(kustomizationKind, func(layer object) (err error) {
		host := layer.annotation(externalHost)
		if host == "" || layer.annotation(dnsChecked) != "" {
			return nil
		}
		for _, other := range c.list(kustomizationKind) {
			if other.annotation(externalHost) == "" && !other.is("Ready") {
				return nil
			}
		}
		if c.get("Certificate.cert-manager.io", gatewayNamespace, host) != nil {
			c.stop(fmt.Errorf("the certificate of %s was requested before its record exists", host))
		}
		write(c.path("hosts"), []byte(loadBalancerAddress+" "+strings.Join(hostsOfApps["shop"], " ")+"\n"))
		if _, err := nameServer.LookupIP(c.ctx, "ip4", host+"."); err != nil {
			return err
		}
		return c.patch(layer, object{"metadata": object{"annotations": object{dnsChecked: "true"}}})
	})
}

// testHTTPChallenge is a foreign client during a renewal. It gets the answer to the challenge, and the allow list refuses the rest.
// A 404 would mean that the challenge hides the redirect to HTTPS.
func (s scenario) testHTTPChallenge() {
	get := func(url string) string {
		response, err := (&http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, loadBalancerAddress+":80")
		}}).RoundTrip(must(http.NewRequestWithContext(s.Context(), "GET", url, nil)))
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		return response.Status + ": " + string(must(io.ReadAll(response.Body)))
	}
	answered := map[string]bool{}
	s.eventually("a challenge of each domain is answered", func() (err error) {
		for _, challenge := range s.cluster.list("Challenge.acme.cert-manager.io") {
			spec := challenge.at("spec")
			host, path := spec.text("dnsName"), "/.well-known/acme-challenge/"+spec.text("token")
			if answered[host] || spec.text("type") != "HTTP-01" || get("http://"+host+path) != "200 OK: "+spec.text("key") {
				continue
			}
			answered[host] = true
			overTLS, _ := s.ask(foreignAddress, s.client.request(s.Context(), "GET", host+path, ""))
			for _, answer := range []string{overTLS, get("http://" + host + "/"), get("http://" + host + path + "/other"), get("http://my.blog.localhost" + path)} {
				if !strings.HasPrefix(answer, "403") {
					s.Errorf("during the challenge of %s, a foreign client gets %q", host, answer)
				}
			}
		}
		for _, host := range hostsOfApps["shop"] {
			err = cmp.Or(err, expect(answered[host], "%s has had none", host))
		}
		return err
	})
	s.expectNoHarm()
}
