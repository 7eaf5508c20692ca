package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// onAppNode moves the pods of a workload to the only node that is real. KWOK plays the nodes of the platform.
var onAppNode = object{"spec": object{"template": object{"spec": object{
	"nodeSelector": object{"inferadb.com/pool": "real"}, "tolerations": []object{{"key": "real", "value": "true"}},
}}}}

// pushProgram pushes an image that runs a program of this machine, and returns its name with its digest.
func (c *cluster) pushProgram(reference, program string, args ...string) string {
	// ldd does not list the loader of Caddy, so it comes with another program.
	content := read(c.path("blobs", c.layer(map[string]string{"/program": program, "/true": "/usr/bin/true"}).text("digest")))
	image := must(mutate.ConfigFile(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON), &v1.ConfigFile{
		OS: "linux", Architecture: runtime.GOARCH, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{Entrypoint: append([]string{"/program"}, args...), Env: []string{"LD_LIBRARY_PATH=/lib", "HOME=/tmp"}},
	}))
	image = must(mutate.AppendLayers(image, static.NewLayer([]byte(content), types.OCIUncompressedLayer)))
	check(remote.Write(must(name.ParseReference(reference)), image))
	return reference + "@" + must(image.Digest()).String()
}

// pushImage pushes a version of the shop, which answers with that version and its secret.
func (a appScenario) pushImage(tag string) string {
	return a.pushProgram(a.image+":"+tag, filepath.Join(*build, "bin/caddy"), "respond", "--listen=:8080", tag+" {env.SECRET_KEY}")
}

// startAppNode adds the real node to a cluster whose platform runs.
func (a appScenario) startAppNode(c *cluster, address string) {
	c.await("the platform runs", func() error { return c.need(kustomizationKind, fluxNamespace, "operations", "Ready") })
	onKWOK := object{"nodeSelector": object{"topology.kubernetes.io/region": c.settings.text("PROVIDER_REGION")}}
	for _, set := range c.list("DaemonSet.apps") {
		check(c.patch(set, object{"spec": object{"template": object{"spec": onKWOK}}}))
	}
	registry, node := a.registry.Listener.Addr().String(), c.settings.text("ENVIRONMENT")
	a.pushProgram(registry+"/pause:1", "/usr/bin/sleep", "infinity")
	c.nodeOverrides = []string{"$REGISTRY", registry, "disable_apparmor", `sandbox_image = "example.com/pause:1"` + "\ndisable_apparmor",
		`"type": "bridge"`, fmt.Sprintf(`"type": "bridge", "bridge": %q`, node), `"pods"`, fmt.Sprintf("%q", node)}
	c.startFurtherNode(node, address, "real", "real=true:NoSchedule")
}

// shopClient plays the gateway, which sends each request straight to a ready endpoint of the Service.
type shopClient struct {
	*cluster
	mutex    sync.Mutex
	sent     int
	failures []error
}

// startClient sends ten requests a second, and fails the test at its end if one has failed.
func (c *cluster) startClient() {
	client := &shopClient{cluster: c}
	ctx, stop := context.WithCancel(c.ctx)
	var requests sync.WaitGroup
	requests.Go(func() {
		for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
			requests.Go(client.send)
		}
	})
	c.t.Cleanup(func() {
		stop()
		requests.Wait()
		c.t.Logf("%s: %d of %d requests failed", c.name, len(client.failures), client.sent)
		if len(client.failures) > 0 {
			c.t.Errorf("the first has failed with: %v", client.failures[0])
		}
	})
}

func (s *shopClient) send() {
	err := errors.New("the Service has no ready endpoint")
	if addresses := s.readyEndpoints(); addresses != nil {
		_, err = askShop(addresses[rand.IntN(len(addresses))])
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.sent++; err != nil {
		s.failures = append(s.failures, fmt.Errorf("%s: %w", time.Now().Format(time.TimeOnly), err))
	}
}

func (c *cluster) readyEndpoints() (addresses []string) {
	for _, slice := range c.list("EndpointSlice.discovery.k8s.io") {
		for _, endpoint := range slice.list("endpoints") {
			if slice.namespace() == "shop" && endpoint.get("conditions", "ready") == true {
				addresses = append(addresses, endpoint.texts("addresses")...)
			}
		}
	}
	return addresses
}

func askShop(address string) (string, error) {
	client := http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + address + ":8080")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return string(answer), cmp.Or(err, expect(response.StatusCode == http.StatusOK, "%s", response.Status))
}

// allAnswer returns an error unless each ready pod of the shop gives this answer.
func (c *cluster) allAnswer(expected string) error {
	addresses := c.readyEndpoints()
	problems := []error{expect(addresses != nil, "no pod is ready")}
	for _, address := range addresses {
		answer, err := askShop(address)
		problems = append(problems, cmp.Or(err, expect(answer == expected, "%s answers %q", address, answer)))
	}
	return errors.Join(problems...)
}
