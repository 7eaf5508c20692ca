package live

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"debug/elf"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

const registryAddress = "127.0.0.1:5000"

// The programs of this machine that scripts and probes call. Every image has them.
const utilities = "bash cat cp curl date dirname env grep head jq mktemp mv ncat openssl paste rm sed seq sh sleep test timeout tini touch tr true wget"

// image has programs and other files by their path in the image.
type image struct {
	entrypoint []string
	programs   map[string]string
	variables  []string
	user       string
}

// trafficImages returns each image by the last part of its name. All tags are the same, unless the name has one.
func trafficImages() map[string]image {
	tool := func(name string) string { return filepath.Join(*build, "bin", name) }
	only := func(path, name string) image {
		return image{entrypoint: []string{path}, programs: map[string]string{path: tool(name)}}
	}
	standIn := image{entrypoint: []string{"tini", "--", "stand-in"}, programs: map[string]string{"/bin/stand-in": *standInProgram}}
	solver := only("/bin/acmesolver", "cert-manager")
	solver.user = "1000"
	return map[string]image{
		"engine":                     standIn,
		"control":                    standIn,
		"dashboard":                  standIn,
		"cert-manager-acmesolver":    solver,
		"alertmanager":               only("/bin/alertmanager", "alertmanager"),
		"blackbox-exporter":          only("/bin/blackbox_exporter", "blackbox_exporter"),
		"envoy":                      only("/bin/envoy", "envoy"),
		"flagger":                    only("/flagger", "flagger"),
		"gateway":                    only("/bin/envoy-gateway", "envoy-gateway"),
		"kube-state-metrics":         only("/bin/kube-state-metrics", "kube-state-metrics"),
		"kyverno":                    only("/bin/kyverno", "kyverno-admission"),
		"kyvernopre":                 only("/bin/kyverno-init", "kyverno-init"),
		"reports-controller":         only("/bin/reports-controller", "kyverno-reports"),
		"prometheus":                 only("/bin/prometheus", "prometheus"),
		"prometheus-config-reloader": only("/bin/prometheus-config-reloader", "prometheus-config-reloader"),
		"prometheus-operator":        only("/bin/operator", "prometheus-operator"),
		"ratelimit":                  only("/bin/ratelimit", "ratelimit"),
		"pause":                      {entrypoint: []string{"sleep", "infinity"}},
		"valkey":                     {programs: map[string]string{"/bin/valkey-server": tool("valkey-server"), "/bin/valkey-cli": tool("valkey-cli")}},
		"caddy": {
			entrypoint: []string{"sh", "-c", "echo $BEHAVIOR >/tmp/behavior && HOME=/tmp exec caddy run --config /Caddyfile"},
			programs:   map[string]string{"/bin/caddy": tool("caddy"), "/Caddyfile": testdata("Caddyfile")},
		},
		"fdb-agent": {programs: map[string]string{"/fdb-agent": testdata("fdb-agent")}},
		"fdb-kubernetes-monitor": {entrypoint: []string{"sh", "-c", ":"}, programs: map[string]string{
			"/metrics.snap": filepath.Join(*repository, "flux/plugins/agent/src/tests/snapshots/inferadb_agent__tests__status__fdb-status.snap"),
		}},
	}
}

// startRegistry serves the images, and the charts below `charts/`.
func (c *cluster) startRegistry(images map[string]image, moreCharts map[string]string) {
	const manifestType = "application/vnd.oci.image.manifest.v1+json"
	manifests := map[string]object{}
	add := func(name string, config object, layers ...object) {
		manifests[name] = c.blob(manifestType, encode(object{"schemaVersion": 2, "mediaType": manifestType, "config": config, "layers": layers}))
	}
	common := map[string]string{}
	for name := range strings.FieldsSeq(utilities) {
		common["/bin/"+name] = must(exec.LookPath("/usr/bin/" + name)) // PATH can have scripts that start them
	}
	base := c.layer(common)
	for name, image := range images {
		layer := c.layer(image.programs)
		add(name, c.blob("application/vnd.oci.image.config.v1+json", encode(object{
			"os": "linux", "architecture": runtime.GOARCH,
			"config": object{"Entrypoint": image.entrypoint, "User": image.user, "Env": append([]string{"PATH=/bin:/usr/bin", "LD_LIBRARY_PATH=/lib"}, image.variables...)},
			"rootfs": object{"type": "layers", "diff_ids": []any{base["digest"], layer["digest"]}},
		})), base, layer)
	}
	charts := map[string]string{
		"blackbox-exporter": testdata("blackbox-chart"),
		"envoy-gateway":     *build + "/charts/gateway-helm-*",
		"flagger":           *build + "/charts/flagger-*",
		"kyverno":           *build + "/charts/kyverno-*",
		"monitoring":        testdata("monitoring-chart"),
	}
	maps.Copy(charts, moreCharts)
	for name, pattern := range charts {
		chart := copyChart(must(filepath.Glob(pattern))[0], c.path("charts", name))
		must(c.run("helm", "package", chart, "--destination=charts/"+name, "--version=1.0.0"))
		archive := read(must(filepath.Glob(c.path("charts", name, "*.tgz")))[0])
		add("charts/"+name, c.blob("application/vnd.cncf.helm.config.v1+json", []byte("{}")),
			c.blob("application/vnd.cncf.helm.chart.content.v1.tar+gzip", []byte(archive)))
	}

	request := regexp.MustCompile(`/((?:charts/)?[^/]+)/(manifests|blobs)/([^/]+)$`)
	serveHTTP(c.t, registryAddress, func(w http.ResponseWriter, r *http.Request) {
		parts := request.FindStringSubmatch(r.URL.Path)
		switch {
		case parts == nil: // clients ask for /v2/ first
		// Cilium would enforce that policy.
		case manifests[parts[1]] == nil, strings.HasPrefix(parts[1], "charts/") && c.get(kindOf(registryOutage), fluxNamespace, registryOutage.name()) != nil:
			http.NotFound(w, r)
		case parts[2] == "blobs":
			http.ServeFile(w, r, c.path("blobs", parts[3]))
		default:
			digest := cmp.Or(manifests[parts[1]+":"+parts[3]].text("digest"), manifests[parts[1]].text("digest"))
			if strings.HasPrefix(parts[3], "sha256:") {
				digest = parts[3]
			}
			w.Header().Set("Content-Type", manifestType)
			w.Header().Set("Docker-Content-Digest", digest)
			http.ServeFile(w, r, c.path("blobs", digest))
		}
	})
}

// blob stores content, and returns its descriptor.
func (c *cluster) blob(mediaType string, content []byte) object {
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256(content))
	write(c.path("blobs", digest), content)
	return object{"mediaType": mediaType, "digest": digest, "size": len(content)}
}

// layer stores programs with their shared libraries.
func (c *cluster) layer(programs map[string]string) object {
	files := maps.Clone(programs)
	for _, program := range programs {
		maps.Copy(files, librariesOf(program))
	}
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	check(archive.WriteHeader(&tar.Header{Name: "tmp/", Mode: 0o1777}))
	stored := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if first, exists := stored[files[name]]; exists {
			check(archive.WriteHeader(&tar.Header{Name: name[1:], Mode: 0o755, Typeflag: tar.TypeLink, Linkname: first}))
			continue
		}
		stored[files[name]] = name[1:]
		file := must(os.ReadFile(files[name]))
		check(archive.WriteHeader(&tar.Header{Name: name[1:], Mode: 0o755, Size: int64(len(file))}))
		must(archive.Write(file))
	}
	check(archive.Close())
	return c.blob("application/vnd.oci.image.layer.v1.tar", content.Bytes())
}

// librariesOf returns the shared libraries of a program, by their path in an image.
func librariesOf(program string) map[string]string {
	files := map[string]string{}
	binary, err := elf.Open(program)
	if err != nil {
		return files
	}
	defer binary.Close()
	libraries, _ := exec.Command("ldd", must(filepath.EvalSymlinks(program))).Output() // it fails for a static program
	for _, match := range regexp.MustCompile(`(?:(\S+) => )?(/\S+) \(`).FindAllStringSubmatch(string(libraries), -1) {
		if match[1] == "" {
			files[match[2]] = match[2] // the loader
		} else {
			files["/lib/"+match[1]] = match[2]
		}
	}
	return files
}
