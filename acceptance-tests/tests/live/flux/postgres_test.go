package live

import (
	"flag"
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

const (
	djangoGuide = "deploy/django.md"
	shopHost    = "shop.example.com"
	// Only the database runs on the nodes that the test drains and kills.
	postgresTaint = "dedicated=postgres:NoSchedule"
)

var postgresPrograms = flag.String("postgres", "", "absolute path of the folder with PostgreSQL and the operator's charts, for TestPostgres")

// TestPostgres follows the Django guide, with CloudNativePG and three kubelets: docs/develop/testing.md
func TestPostgres(t *testing.T) {
	if *postgresPrograms == "" {
		t.Skip("`make test-postgres` starts it")
	}
	c := newOfflineCluster(t)
	c.losesNodes = true
	person := c.newAgeKey("person.age")
	// Staging has the same database as production, and a smaller platform.
	root := c.generateRepository(func(tree string) { addOverlays(tree, "staging", "offline", "pebble", "postgres") },
		[]string{"init", "production", "--profile=staging", "--cloud=digitalocean", "--components=monitoring",
			"--digitalocean-team=" + digitalOceanTeam, "--secret-recipients=" + person, "--git-url=" + gitURL,
			"--domain=example.com", "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock"})
	g := c.newGuide(root)
	g.follow(t, blocks(djangoGuide, "Create the app")...)
	g.follow(t, blocks(djangoGuide, "Add the migration, the worker and the cron job")...)
	g.run(t, "flux inferadb init production --force --no-lock") // the provider here knows no cluster
	server := must(filepath.EvalSymlinks(filepath.Join(*postgresPrograms, "postgresql")))
	g.edit("apps/production/shop/postgres.yaml", object{"spec": object{
		"imageName": "ghcr.io/cloudnative-pg/postgresql:" + filepath.Base(server), // the operator reads the version from the tag
		"storage":   object{"size": "1Gi"},                                        // the test fills it, in memory
		"affinity":  object{"nodeSelector": object{"inferadb.com/pool": "postgres"}, "tolerations": []object{{"key": "dedicated", "value": "postgres"}}},
	}})
	folder := must(filepath.Glob(filepath.Join(root, "flux/clusters/*")))[0]
	c.readSettings(root, filepath.Base(folder))
	write(c.path("hosts"), fmt.Appendf(nil, "%s %s\n", bucketAddress, bucketHost))

	charts := map[string]string{}
	for _, name := range []string{"cloudnative-pg", "plugin-barman-cloud"} {
		charts[name] = must(filepath.EvalSymlinks(filepath.Join(*postgresPrograms, name+"-chart")))
	}
	c.startOffline(c.postgresImages(server), charts)
	check(c.patch(c.get("Node", "", "node"), object{"metadata": object{"labels": object{controlPlaneRole: "", "inferadb.com/pool": "general"}}}))
	nodes := map[string]*realNode{}
	for i, name := range []string{"postgres-1", "postgres-2"} {
		nodes[name] = c.startFurtherNode(name, fmt.Sprint("10.5.0.", i+3), "postgres", postgresTaint)
	}
	for _, node := range c.list("Node") {
		check(c.patch(node, object{"metadata": object{"labels": object{zoneLabel: c.region.text("region")}}}))
	}
	check(c.define("*external-secrets.io"))
	c.startExternalSecrets()
	c.standIn("PersistentVolumeClaim", c.provisionWithSize)
	addAddress(bucketAddress)
	// Spaces accepts the region that boto3 uses by default.
	secret := c.startBuckets(bucketAddress, "us-east-1", parse(read(folder, "cluster.yaml"))[0].text("apps", "shop", "backup_bucket", "name"))
	clusterKey := c.writeSecrets(root, "shop", map[string]object{
		"bucket-nyc1-pg-shop": {"id": []byte(bucketKey), "secret": []byte(secret)},
	})
	// What `bootstrap` asks for.
	env := newObject("v1", "Secret", "shop", "env", object{"data": object{"SECRET_KEY": []byte("first")}})
	write(filepath.Join(root, "secrets/production.apps/shop/env.yaml"), must(c.run("sops", "--encrypt", "--encrypted-regex=^data$", "--output-type=yaml",
		"--age="+person+","+string(must(c.run("age-keygen", "-y", "app.age"))[:len(person)]), write(c.path("secret.json"), encode(env)))))

	c.bootstrapWithSecrets(root, c.publishDeployment(root), clusterKey)
	c.startACME([]string{shopHost})
	c.startHelmController()
	c.awaitReady("")
	s := newScenario(t, root, c.path("kubeconfig"), nodeAddress+":30443", "")
	postgresScenario{s, &writer{host: shopHost}, g, c, nodes, new("postgres")}.test(t)
}

// postgresImages returns the images of the suite `traffic`, and those of the database and the app, with their makers' paths and users.
func (c *cluster) postgresImages(server string) map[string]image {
	tool := func(name string) string { return filepath.Join(*build, "bin", name) }
	users := write(c.path("passwd"), []byte("postgres:x:26:26::/var/lib/postgresql:/bin/sh\n"))
	withPython := func(files ...map[string]string) map[string]string {
		all := python()
		maps.Copy(all, filesBelow(must(filepath.EvalSymlinks(filepath.Join(*postgresPrograms, "python"))), "/python"))
		for _, more := range files {
			maps.Copy(all, more)
		}
		return all
	}

	share := filepath.Join("/usr/share/postgresql", filepath.Base(server))
	postgres := filesBelow(server, server)
	maps.DeleteFunc(postgres, func(name, _ string) bool { return isForJIT(name) })
	maps.Copy(postgres, filesBelow(share, share))
	maps.Copy(postgres, map[string]string{"/etc/passwd": users, "/usr/share/zoneinfo/UTC": "/usr/share/zoneinfo/UTC", "/usr/share/zoneinfo/Etc/UTC": "/usr/share/zoneinfo/UTC"})

	sidecar := map[string]string{"/manager": tool("plugin-barman-cloud"), "/etc/passwd": users, "/ca.crt": write(c.path("public.crt"), authority.pem)}
	for command, module := range map[string]string{
		"backup": "backup", "backup-delete": "backup_delete", "backup-list": "backup_list", "backup-show": "backup_show",
		"check-wal-archive": "check_wal_archive", "restore": "restore", "wal-archive": "walarchive", "wal-restore": "walrestore",
	} {
		script := fmt.Appendf(nil, "#!/usr/bin/python3\nfrom barman.clients.cloud_%s import main\nmain()\n", module)
		sidecar["/bin/barman-cloud-"+command] = write(c.path("barman", command), script)
	}

	app := filesBelow(filepath.Join(*repository, "examples/django-app"), "/app")
	shop := func(files map[string]string) image {
		return image{
			entrypoint: []string{"python3", "-m", "gunicorn", "--bind=:8000", "--threads=16", "django.core.wsgi:get_wsgi_application()"},
			programs:   files, user: "1000", variables: []string{"PYTHONPATH=/app:/python", "DJANGO_SETTINGS_MODULE=shop.settings", "HOME=/tmp"},
		}
	}
	operator := tool("cloudnative-pg")
	images := trafficImages()
	for name := range strings.FieldsSeq("caddy flagger kyverno kyvernopre ratelimit reports-controller valkey") {
		delete(images, name) // they would take long to build
	}
	maps.Copy(images, map[string]image{
		"cloudnative-pg":      {entrypoint: []string{"/manager"}, programs: map[string]string{"/manager": operator, "/operator/manager_" + runtime.GOARCH: operator}, user: "65532"},
		"plugin-barman-cloud": {entrypoint: []string{"/manager"}, programs: map[string]string{"/manager": tool("plugin-barman-cloud")}, user: "65532"},
		"plugin-barman-cloud-sidecar": {
			entrypoint: []string{"/manager"}, programs: withPython(sidecar), user: "26", variables: []string{"PYTHONPATH=/python", "AWS_CA_BUNDLE=/ca.crt"},
		},
		"postgresql": {programs: postgres, user: "26", variables: []string{"PATH=/bin:" + server + "/bin"}},
		"shop":       shop(withPython(app)),
		"shop:1.1.0": shop(withPython(app, filesBelow(testdata("django-release"), "/app"))),
	})
	return images
}

// isForJIT is true for the files that would add LLVM to the image.
func isForJIT(file string) bool {
	return strings.Contains(file, "/bitcode/") || strings.Contains(file, "llvm")
}
