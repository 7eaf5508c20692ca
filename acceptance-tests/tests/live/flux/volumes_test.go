package live

import (
	"cmp"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	volumesRunbook = "runbooks/volumes.md"
	snapshotKind   = "Snapshot.k8up.io"
	// Only its owner can read the file, and the app's user is not that of K8up's image.
	writeFile = "umask 077; echo precious >/data/file"
)

var volumePrograms = flag.String("volumes", "", "absolute path of the folder with K8up, restic and rclone, for TestVolumes")

// volumeScenario has the objects of a production with the apps `shop` and `legacy`, which runs as root.
type volumeScenario struct {
	builtScenario
	buckets map[string]string // by the end of the name, which is also the ID of the bucket's key
	secret  string            // of all keys
}

// TestVolumes loses a volume and its backups, and follows the runbooks: docs/develop/testing.md
func TestVolumes(t *testing.T) {
	if *volumePrograms == "" {
		t.Skip("`make test-volumes` starts it")
	}
	c := newOfflineCluster(t)
	people := c.newAgeKey("first.age") + "," + c.newAgeKey("person.age")
	root := c.generateRepository(func(string) {},
		[]string{"init", "production", "--cloud=digitalocean", "--components=monitoring", "--set=alerts.webhook=true",
			"--digitalocean-team=" + digitalOceanTeam, "--secret-recipients=" + people, "--git-url=" + gitURL,
			"--domain=example.com", "--allowed-client-cidrs=10.0.0.0/8", "--admin-cidrs=192.0.2.0/24", "--no-lock"},
		[]string{"create", "app", "shop", "--image=example.com/shop:1", "--volume=/data", "--user=1000"},
		[]string{"create", "app", "legacy", "--image=example.com/shop:1", "--volume=/data"},
		[]string{"init", "production", "--force", "--no-lock"})
	c.readSettings(root, "prod-nyc1")
	v := volumeScenario{builtScenario: c.newBuiltScenario(root), buckets: map[string]string{}, secret: rand.Text()}
	v.startSpaces()
	v.deploy()

	t.Log("The schedule backs up a file that only the app can read.")
	v.shell("kubectl -n shop exec deployment/shop -- sh -c '" + writeFile + "'")
	v.shell(`kubectl -n shop patch schedules.k8up.io/volumes --type=merge --patch='{"spec": {"backup": {"schedule": "* * * * *"}}}'`)
	snapshot := v.awaitSnapshot("shop")
	v.shell(`kubectl -n shop patch schedules.k8up.io/volumes --type=merge --patch='{"spec": {"backup": {"schedule": "@yearly"}}}'`)
	v.shell("kubectl -n shop wait backups.k8up.io --all --for=delete --timeout=3m")
	v.runJob("etcd-snapshots", "first")
	v.runJob("backup-copies", "first")

	v.deleteBackups()
	v.loseAndRestore("shop", snapshot, strings.NewReplacer())
	v.shell(`test "$(kubectl -n shop exec deployment/shop -- cat /data/file)" = precious`)

	t.Log("The second person decrypts the snapshot of etcd.")
	folder := must(filepath.Glob(c.path("buckets", v.buckets["etcd"], c.name, "*")))[0]
	v.shell("cd "+folder+"\n", blocks("guides/etcd-snapshots.md", "With the bucket of `flux inferadb`")[1][1], "cmp etcd.snap "+c.path("etcd.snap"))

	t.Log("The files of an app with root come back with their owners.")
	v.shell("kubectl -n legacy exec deployment/legacy -- sh -c '" + writeFile + "; chown 70:70 /data/file'")
	asLegacy := strings.NewReplacer("shop", "legacy", ", podSecurityContext: {runAsUser: 1000, fsGroup: 1000}", "")
	v.shell(asLegacy.Replace(commands(volumesRunbook, "Start a backup")))
	v.loseAndRestore("legacy", v.awaitSnapshot("legacy"), asLegacy)
	v.shell(`test "$(kubectl -n legacy exec deployment/legacy -- stat -c %u:%s /data/file)" = 70:9`)

	t.Log("A backup that cannot read a file fails, and so does a restore that cannot write one.")
	volume := volumePath(c.get("PersistentVolumeClaim", "shop", "data"))
	write(filepath.Join(volume, "of-root/file"), []byte("hidden"))
	backup, _, _ := strings.Cut(commands(volumesRunbook, "Start a backup"), "\n$ kubectl -n shop wait")
	v.awaitFailure(backup)
	check(os.Chown(volume, 0, 0))
	check(os.Chmod(volume, 0o755))
	restore, _, _ := strings.Cut(blocks(volumesRunbook, "Restore a volume")[2][1], "\n$ kubectl -n shop wait")
	v.awaitFailure(strings.NewReplacer("SNAPSHOT", snapshot, ", fsGroup: 1000", "").Replace(restore))

	t.Log("An app cannot pose as the backup of another.")
	v.shell(`! kubectl -n shop create job lock --image=example.com/shop:1 --dry-run=client -o json |
		jq '.metadata.labels["k8up.io/repository-hash"] = "a"' | kubectl create -f - 2>../refusal; grep "another app" ../refusal`)
}

// commands returns all commands below a heading.
func commands(page, heading string) (text string) {
	for _, block := range blocks(page, heading) {
		text += block[1]
	}
	return text
}

// startSpaces starts the S3 server. Each key may do everything in its own bucket, and that of the copies may read the others.
func (v volumeScenario) startSpaces() {
	hosts, accounts := []string{bucketHost}, object{}
	for _, name := range append(strings.Fields(v.settings.text("BACKUP_COPIES_SOURCES")), v.settings.text("BACKUP_COPIES_BUCKET")) {
		_, id, _ := strings.Cut(name, "-nyc1-")
		v.buckets[id], accounts[id] = name, object{"access": id, "secret": v.secret, "role": "user"}
		hosts = append(hosts, name+"."+bucketHost)
	}
	write(v.path("hosts"), fmt.Appendf(nil, "%s %s\n", bucketAddress, strings.Join(hosts, " ")))
	write(v.path("iam/users.json"), encode(object{"accessAccounts": accounts}))
	write(v.path("public.crt"), authority.pem)
	addAddress(bucketAddress)
	certificate, key := authority.files(hosts...)
	v.shell("mkdir ../buckets ../versions")
	v.serve("versitygw", "--access="+bucketKey, "--secret="+v.secret, "--port="+bucketAddress+":443", "--quiet", "--iam-dir="+v.path("iam"),
		"--virtual-domain="+bucketHost, "--cert="+write(v.path("bucket.crt"), certificate), "--key="+write(v.path("bucket.key"), key),
		"posix", "--versioning-dir="+v.path("versions"), v.path("buckets"))
	put := func(path, body string) {
		must(v.run("/usr/bin/curl", "--fail-with-body", "--retry", "5", "--retry-connrefused", "--request", "PUT", "--data-binary", body,
			"--aws-sigv4", "aws:amz:us-east-1:s3", "--user", bucketKey+":"+v.secret, "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
			"--cacert", "public.crt", "--resolve", bucketHost+":443:"+bucketAddress, "https://"+bucketHost+"/"+path))
	}
	for id, name := range v.buckets {
		grant := func(id string, actions ...string) object {
			return object{"Effect": "Allow", "Principal": id, "Action": actions, "Resource": []string{"arn:aws:s3:::" + name, "arn:aws:s3:::" + name + "/*"}}
		}
		put(name, "")
		put(name+"?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		put(name+"?policy=", string(encode(object{"Statement": []object{grant(id, "s3:*"), grant("copies", "s3:GetObject", "s3:ListBucket")}})))
	}
}

// deploy starts the cluster, and applies the objects that the backups concern.
func (v volumeScenario) deploy() {
	supplied := func(name string) string { return must(filepath.EvalSymlinks(filepath.Join(*volumePrograms, name))) }
	trusting := func(programs map[string]string) image {
		programs["/ca.crt"] = v.path("public.crt")
		return image{programs: programs, variables: []string{"SSL_CERT_FILE=/ca.crt"}}
	}
	k8up := trusting(map[string]string{"/usr/local/bin/k8up": supplied("k8up"), "/bin/restic": supplied("restic")})
	k8up.entrypoint, k8up.user = []string{"/usr/local/bin/k8up"}, "65532"
	content := make([]byte, 40<<20) // several parts
	must(rand.Read(content))
	v.startOffline(map[string]image{
		"k8up":     k8up,
		"rclone":   trusting(map[string]string{"/bin/rclone": supplied("rclone")}),
		"sops":     {programs: map[string]string{"/bin/sops": filepath.Join(*build, "bin/sops"), "/bin/gzip": "/usr/bin/gzip", "/bin/split": "/usr/bin/split"}},
		"talosctl": {entrypoint: []string{"sh", "-c", `cp /etcd.snap "$2"`}, programs: map[string]string{"/etcd.snap": write(v.path("etcd.snap"), content)}},
		"shop":     {entrypoint: []string{"tini", "--", "sleep", "infinity"}, programs: map[string]string{"/bin/chown": "/usr/bin/chown", "/bin/stat": "/usr/bin/stat"}},
		"pause":    {entrypoint: []string{"sleep", "infinity"}},
	}, map[string]string{"k8up": supplied("k8up-chart")})
	check(v.patch(v.get("Node", "", "node"), object{"metadata": object{"labels": object{controlPlaneRole: "", zoneLabel: "nyc1"}}}))
	check(v.define("*external-secrets.io"))
	v.startExternalSecrets()
	v.standIn("PersistentVolumeClaim", v.provision)

	v.applyBuilt(func(o object) bool {
		return slices.Contains([]string{"Namespace", "PriorityClass", "StorageClass", "ClusterSecretStore"}, o.text("kind")) ||
			strings.Contains(o.text("kind"), "AdmissionPolicy") && (strings.HasPrefix(o.name(), "app-") || strings.HasPrefix(o.name(), "volume-"))
	})
	for id := range v.buckets {
		v.install("test", newObject("v1", "Secret", "secret-store", "bucket-nyc1-"+id, object{"stringData": object{"id": id, "secret": v.secret}}))
	}
	v.install("test", newSecret("etcd-snapshots", "talos-api", "config"))
	release := v.objects[slices.IndexFunc(v.objects, func(o object) bool { return o.id() == "HelmRelease volume-backups/k8up" })]
	must(v.run("helm", "install", "k8up", supplied("k8up-chart"), "--namespace=volume-backups", "--no-hooks", "--wait",
		"--values="+write(v.path("values.json"), encode(release.at("spec", "values")))))
	v.applyBuilt(func(o object) bool {
		return slices.Contains([]string{"secret-store", "etcd-snapshots", "backup-copies"}, o.namespace()) &&
			o.text("kind") != "Secret" && o.text("apiVersion") != "talos.dev/v1alpha1"
	})
	// The test starts each Job itself.
	v.shell(`for job in etcd-snapshots backup-copies; do kubectl -n $job patch cronjob $job --patch='{"spec": {"suspend": true}}'; done`)
	v.deployApp("shop")
	v.deployApp("legacy")
}

func (v volumeScenario) deployApp(app string) {
	v.applyBuilt(func(o object) bool { return o.namespace() == app && o.text("kind") != "Probe" })
	v.shell("kubectl -n " + app + " rollout status deployment/" + app + " --timeout=5m")
}

func (v volumeScenario) awaitSnapshot(app string) (name string) {
	v.await(app+" has a backup", func() error {
		for _, snapshot := range v.list(snapshotKind) {
			if snapshot.namespace() == app {
				name = snapshot.name()
			}
		}
		return expect(name != "", "it has none")
	})
	return name
}

// runJob runs the CronJob that has the name of its namespace.
func (v volumeScenario) runJob(namespace, name string) {
	v.shell(fmt.Sprintf("kubectl -n %s create job %s --from=cronjob/%[1]s", namespace, name))
	v.await("the Job has ended", func() error {
		job := v.get("Job.batch", namespace, name)
		return expect(job.is("Complete") || job.is("Failed"), "%v", job.at("status"))
	})
	v.shell(fmt.Sprintf("kubectl -n %s logs job/%s --all-containers; kubectl -n %[1]s wait job/%[2]s --for=condition=Complete --timeout=0", namespace, name))
}

// withKey runs commands in a pod, which can resolve the buckets' names.
func (v volumeScenario) withKey(id, script string) {
	file := write(v.path("script.sh"), []byte(strings.ReplaceAll("\n"+script, "\n$ ", "\n")))
	v.shell(fmt.Sprintf(`kubectl -n kube-system run %s --image=example.com/rclone --restart=Never --attach --rm --quiet \
		--env=AWS_ACCESS_KEY_ID=%[1]s --env=AWS_SECRET_ACCESS_KEY=%s --env=RCLONE_CONFIG=/dev/null -- sh -ec "$(cat %s)"`, id, v.secret, file))
}

// deleteBackups deletes every version in every bucket with each key of a workload, and gets the backups back from their copies.
func (v volumeScenario) deleteBackups() {
	time.Sleep(time.Second) // S3 has whole seconds
	before := time.Now().UTC().Format(time.RFC3339)
	time.Sleep(time.Second)
	runbook := commands("runbooks/deleted-backups.md", "With the home `digitalocean`")
	settings, _, _ := strings.Cut(strings.ReplaceAll(runbook, "=REGION", "="+bucketRegion), "\n")
	for _, secret := range v.list("Secret") {
		id := string(as[[]byte](cmp.Or(secret.get("data", "id"), secret.get("data", "AWS_ACCESS_KEY_ID"))))
		if id != "" && secret.namespace() != "secret-store" && secret.namespace() != "backup-copies" {
			script := settings
			for _, bucket := range v.buckets {
				script += fmt.Sprintf("\nrclone delete :s3:%s --retries=1 && rclone backend cleanup-hidden :s3:%[1]s --checkers=1 --transfers=1 || true", bucket)
			}
			v.withKey(id, script)
		}
	}
	v.withKey(bucketKey, fmt.Sprintf("%s\n! rclone lsf -R --files-only --s3-versions :s3:%s | grep .", settings, v.buckets["pv-shop"]))
	v.runJob("backup-copies", "second") // it passes on the deletion
	// In S3, a version keeps its time, and a delete marker has that of the deletion. versitygw swaps the two.
	v.shell(fmt.Sprintf("find ../versions/%s -type f -exec touch -d '%s - 1 second' {} +; find ../buckets/%[1]s -type f -exec touch {} +", v.buckets["copies"], before))
	for _, id := range []string{"pv-shop", "etcd"} {
		values := strings.NewReplacer("=REGION", "="+bucketRegion, "TIME", before, "COPIES", v.buckets["copies"], "BUCKET", v.buckets[id])
		v.withKey(bucketKey, values.Replace(runbook))
	}
}

// loseAndRestore deletes the claim of an app, lets the app start with a new one, and follows the runbook.
func (v volumeScenario) loseAndRestore(app, snapshot string, forApp *strings.Replacer) {
	volume := volumePath(v.get("PersistentVolumeClaim", app, "data"))
	v.shell(forApp.Replace("kubectl -n shop delete deployment/shop persistentvolumeclaim/data --timeout=3m"))
	check(os.RemoveAll(volume))
	v.deployApp(app)
	v.shell(forApp.Replace("kubectl -n shop exec deployment/shop -- test ! -e /data/file"))
	runbook := commands(volumesRunbook, "Start a backup") + commands(volumesRunbook, "Restore a volume")
	v.shell(forApp.Replace(strings.ReplaceAll(runbook, "SNAPSHOT", snapshot)))
	v.deployApp(app)
}

// awaitFailure starts a pod of K8up, and waits until its container has failed.
func (v volumeScenario) awaitFailure(start string) {
	v.shell(start)
	v.await("the pod has failed", func() error {
		return expect(slices.ContainsFunc(v.list("Pod"), func(pod object) bool {
			statuses := pod.list("status", "containerStatuses")
			return pod.text("metadata", "labels", "k8upjob") != "" && len(statuses) > 0 && statuses[0].number("restartCount") > 0
		}), "none has restarted")
	})
	v.shell(`kubectl -n shop logs -l k8upjob --previous --tail=30 | grep -E "error occurred during backup|permission denied"
		kubectl -n shop delete backups.k8up.io,restores.k8up.io --all --cascade=foreground`)
}
