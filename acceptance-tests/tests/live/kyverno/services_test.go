package kyverno

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	ociremote "github.com/sigstore/cosign/v3/pkg/oci/remote"
	"github.com/sigstore/cosign/v3/pkg/types"
	"github.com/stretchr/testify/require"
	tuf "github.com/theupdateframework/go-tuf"
)

// services play ghcr.io and Sigstore's TUF repository on loopback. Kyverno reaches them through a proxy, so the policy keeps its
// host names.
type services struct {
	sigstore  *sigstore
	tufRoot   []byte
	transport remote.Option
	variables []string // for Kyverno's CLI
}

const tufHost = "tuf-repo-cdn.sigstore.dev"

func startServices(t *testing.T) *services {
	if runtime.GOOS == "darwin" {
		t.Fatal("this test needs Linux: Go ignores SSL_CERT_FILE on macOS")
	}
	s := &services{sigstore: newSigstore()}
	files := tufRepository(t, s.sigstore.trustedRoot(t))
	s.tufRoot = files["root.json"]

	hosts := http.NewServeMux()
	// Like ghcr.io, the registry has no referrers API, so clients list referrers under a tag.
	hosts.Handle("ghcr.io/", registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	hosts.HandleFunc(tufHost+"/", func(w http.ResponseWriter, r *http.Request) {
		if content, ok := files[strings.TrimPrefix(r.URL.Path, "/")]; ok {
			w.Write(content)
		} else {
			http.NotFound(w, r)
		}
	})
	key := newKey()
	template := shortLived()
	template.DNSNames = []string{"ghcr.io", tufHost}
	certificate := selfSigned(template, key)
	server := httptest.NewUnstartedServer(hosts)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate.Raw}, PrivateKey: key}}}
	server.StartTLS()
	t.Cleanup(server.Close)
	proxy := httptest.NewServer(tunnelTo(server.Listener.Addr().String()))
	t.Cleanup(proxy.Close)

	authorities := filepath.Join(t.TempDir(), "authorities.pem")
	require.NoError(t, os.WriteFile(authorities, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}), 0o600))
	s.variables = []string{"HTTPS_PROXY=" + proxy.URL, "SSL_CERT_FILE=" + authorities}
	pool := x509.NewCertPool()
	pool.AddCert(certificate)
	s.transport = remote.WithTransport(&http.Transport{
		Proxy:           http.ProxyURL(&url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}),
		TLSClientConfig: &tls.Config{RootCAs: pool},
	})
	return s
}

// tunnelTo answers each CONNECT request with a connection to one address.
func tunnelTo(address string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		server, err := net.Dial("tcp", address)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			panic(err)
		}
		defer client.Close()
		io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			io.Copy(server, client)
			server.Close()
		}()
		io.Copy(client, server)
	}
}

// tufRepository returns the files of a repository with one target, by path.
func tufRepository(t *testing.T, trustedRoot []byte) map[string][]byte {
	metadata := map[string]json.RawMessage{}
	repository, err := tuf.NewRepo(tuf.MemoryStore(metadata, map[string][]byte{"trusted_root.json": trustedRoot}))
	require.NoError(t, err)
	require.NoError(t, repository.Init(false))
	for _, role := range []string{"root", "targets", "snapshot", "timestamp"} {
		_, err := repository.GenKey(role)
		require.NoError(t, err)
	}
	require.NoError(t, repository.AddTarget("trusted_root.json", nil))
	require.NoError(t, repository.Snapshot())
	require.NoError(t, repository.Timestamp())
	require.NoError(t, repository.Commit())
	files := map[string][]byte{"targets/trusted_root.json": trustedRoot}
	for path, content := range metadata {
		files[path] = content
	}
	return files
}

// trustedBy returns the policy with the test's TUF root instead of Sigstore's. Nothing else changes.
func (s *services) trustedBy(policy object) object {
	changed := *policy.DeepCopy()
	for _, attestor := range items(changed.Object, "spec", "attestors") {
		attestor["cosign"].(map[string]any)["tuf"] = map[string]any{"root": map[string]any{"data": base64.StdEncoding.EncodeToString(s.tufRoot)}}
	}
	return changed
}

// push uploads a random image.
func (s *services) push(t *testing.T, repository string) name.Digest {
	image, err := random.Image(16, 1)
	require.NoError(t, err)
	digest, err := image.Digest()
	require.NoError(t, err)
	reference, err := name.NewDigest(repository + "@" + digest.String())
	require.NoError(t, err)
	require.NoError(t, remote.Write(reference, image, s.transport))
	return reference
}

// attach uploads a bundle as an OCI referrer, with the function that `cosign sign` uses.
func (s *services) attach(t *testing.T, image name.Digest, bundle []byte) {
	require.NoError(t, ociremote.WriteAttestationNewBundleFormat(image, bundle, types.CosignSignPredicateType, ociremote.WithRemoteOptions(s.transport)))
}
