package live

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestWorkloads deploys common kinds of apps. Each image needs what its model needs, such as root or a writable volume.
func TestWorkloads(t *testing.T) {
	if *standInProgram == "" {
		t.Skip("the suite `traffic` starts it")
	}
	c := newOfflineCluster(t)
	root := c.generateRepository(func(tree string) { addOverlays(tree, "dev", "offline") },
		[]string{"init", "dev", "--components", "--no-lock"})
	check(os.CopyFS(root, os.DirFS(testdata("workloads"))))
	c.newGuide(root).run(t, `source create.sh
		flux inferadb validate --strict --skip-rule schema-missing --releases auto --chart-location 'charts/{{.Chart}}'`)

	images := trafficImages()
	maps.Copy(images, map[string]image{
		"nginx":       serverImage("0", 80, "echo >/nginx.pid"),
		"gitea":       serverImage("0", 3000, "echo >/data/gitea.db"),
		"vaultwarden": serverImage("0", 8080, "echo >/data/db.sqlite3"),
		"n8n":         serverImage("1000", 5678, `[ -z "$N8N_PORT" ] && echo >/home/node/.n8n/config`),
		"server":      serverImage("1000", 8080, ":"),
	})
	c.startOffline(images, map[string]string{"server": testdata("workloads/charts/server")})
	check(c.define("*external-secrets.io"))
	c.startExternalSecrets()
	c.startCertManager()
	check(c.patch(c.get("Node", "", "node"), object{"metadata": object{"labels": object{zoneLabel: "local"}}})) // for its volumes
	c.standIn("PersistentVolumeClaim", c.provision)
	c.bootstrap(root)
	c.serve("helm-controller", "--metrics-addr=0", "--health-addr=0", "--requeue-dependency=1s")
	c.awaitReady("")

	s := newScenario(t, root, c.path("kubeconfig"), nodeAddress+":30443", "")
	s.client.roots.AppendCertsFromPEM(authority.pem)
	for name := range strings.FieldsSeq("site other-site git n8n grpc vault social") {
		s.eventually(name+" answers", func() error {
			pod, err := s.client.call("GET", name+".localhost", "")
			return cmp.Or(err, expect(strings.HasPrefix(string(pod), strings.TrimPrefix(name, "other-")+"-"), "%s has answered", pod))
		})
	}
}

// serverImage returns an image that serves the name of its pod if `requirement` succeeds.
func serverImage(user string, port int, requirement string) image {
	return image{
		entrypoint: []string{"sh", "-c", requirement + " && exec caddy run --config /Caddyfile"},
		programs:   map[string]string{"/bin/caddy": filepath.Join(*build, "bin", "caddy"), "/Caddyfile": testdata("workloads/Caddyfile")},
		user:       user,
		variables:  []string{fmt.Sprint("PORT=", port), "HOME=/tmp"},
	}
}
