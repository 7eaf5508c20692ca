package live

import (
	"crypto/rand"
	"io"
	"log"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// source is a Git repository with a copy of a working tree, served on loopback as the cluster's FluxInstance expects it.
type source struct {
	c        *cluster
	dir      string
	sync     object // of the FluxInstance
	url      string
	password string
}

func (c *cluster) newSource(root string, sync object) *source {
	s := &source{c: c, dir: filepath.Join(must(os.MkdirTemp(c.dir, "git")), "deploy"), sync: sync, password: rand.Text()}
	files := s.git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ".sourceignore", "apps", "flux", "terraform/prices.yaml",
		":!flux/plugins")
	for file := range strings.SplitSeq(strings.TrimSuffix(files, "\x00"), "\x00") {
		if content, err := os.ReadFile(filepath.Join(root, file)); !os.IsNotExist(err) {
			write(filepath.Join(s.dir, file), must(content, err))
		}
	}
	s.git(s.dir, "init", "--initial-branch=work")

	var server *httptest.Server
	if sync.text("kind") == "OCIRepository" {
		server = httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
		s.url = "oci://" + server.Listener.Addr().String() + "/deploy"
	} else {
		server = httptest.NewUnstartedServer(http.HandlerFunc(s.serveGit))
		server.TLS = authority.serverConfig("127.0.0.1")
		server.StartTLS()
		s.url = server.URL + "/deploy"
	}
	c.t.Cleanup(server.Close)
	return s
}

// object returns a Flux source that follows the branch.
func (s *source) object(name string) object {
	kind := s.sync.text("kind")
	spec := object{"interval": "1m", "url": s.url, "ref": object{"name": s.sync["ref"]}}
	if kind == "OCIRepository" {
		spec["ref"] = object{"tag": s.sync["ref"]}
	}
	if secret := s.sync.text("pullSecret"); secret != "" {
		spec["secretRef"] = object{"name": secret}
	}
	return newObject(sourceGroup+"/v1", kind, fluxNamespace, name, object{"metadata": object{"labels": object{onLoopback: "true"}}, "spec": spec})
}

func (s *source) serveGit(w http.ResponseWriter, r *http.Request) {
	if _, password, _ := r.BasicAuth(); password != s.password {
		http.Error(w, "the repository is private", http.StatusUnauthorized)
		return
	}
	gitBackend(filepath.Dir(s.dir)).ServeHTTP(w, r)
}

// gitBackend serves the repositories in a folder.
func gitBackend(folder string) http.Handler {
	return &cgi.Handler{
		Path: must(exec.LookPath("git")), Args: []string{"http-backend"},
		Env: []string{"GIT_PROJECT_ROOT=" + folder, "GIT_HTTP_EXPORT_ALL=1"},
	}
}

// publish commits all changes, and returns the end of the revision that Flux will report.
func (s *source) publish() string {
	s.git(s.dir, "add", "--all")
	s.git(s.dir, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=Change the tree")
	if s.sync.text("kind") != "OCIRepository" {
		s.git(s.dir, "update-ref", s.sync.text("ref"), "HEAD")
		return strings.TrimSpace(s.git(s.dir, "rev-parse", "HEAD"))
	}
	artifact := fluxArtifact([]byte(s.git(s.dir, "archive", "--format=tar.gz", "HEAD", ":!.sourceignore")))
	check(remote.Write(must(name.ParseReference(strings.TrimPrefix(s.url, "oci://")+":"+s.sync.text("ref"))), artifact))
	return must(artifact.Digest()).Hex
}

// fluxArtifact returns what `flux push artifact` makes of an archive.
func fluxArtifact(archive []byte) v1.Image {
	artifact := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), "application/vnd.cncf.flux.config.v1+json")
	return must(mutate.AppendLayers(artifact, static.NewLayer(archive, "application/vnd.cncf.flux.content.v1.tar+gzip")))
}

// edit replaces text in a file of the copy.
func (s *source) edit(file, old, new string) {
	content := read(s.dir, file)
	if !strings.Contains(content, old) {
		s.c.t.Fatalf("%s does not contain %q", file, old)
	}
	write(filepath.Join(s.dir, file), []byte(strings.Replace(content, old, new, 1)))
}

func (s *source) git(dir string, args ...string) string {
	cmd := exec.Command("git", append([]string{"-C", dir}, args...)...)
	if dir == s.dir {
		// Without the user's hooks and signing keys.
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if err != nil {
		s.c.t.Fatalf("git %s: %v: %s%s", strings.Join(args, " "), err, output, &stderr)
	}
	return string(output)
}
