package live

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

const postgresKind = "Cluster.postgresql.cnpg.io"

// postgresScenario changes and breaks the shop while the writer runs.
type postgresScenario struct {
	scenario
	*writer
	guide guide
	host  *cluster // which has the nodes' processes
	nodes map[string]*realNode
	inUse *string // the Cluster, which a restore changes
}

func (p postgresScenario) test(t *testing.T) {
	p.client.roots.AppendCertsFromPEM(acmeRoot())
	go p.writer.run(t.Context(), p.client)
	p.awaitDatabase()
	p.awaitBackup(time.Time{})

	for _, test := range []struct {
		name      string
		run       func(postgresScenario)
		hasOutage bool
	}{
		{"background", postgresScenario.testBackground, false},
		{"secret", postgresScenario.testSecret, false},
		{"release", postgresScenario.testRelease, false},
		{"drain", postgresScenario.testDrain, true},
		{"lost node", postgresScenario.testLostNode, true},
		{"full volume", postgresScenario.testFullVolume, true},
		{"broken backup", postgresScenario.testBrokenBackup, false},
		{"restore", postgresScenario.testRestore, true},
	} {
		passed := t.Run(test.name, func(t *testing.T) {
			p.T, p.start = t, time.Now()
			test.run(p)
			p.awaitDatabase()
			requests, lost := p.client.since(p.start), p.lost(p.notes())
			p.report("writes paused for at most %s. %v. %d acknowledged writes were lost", p.longestPause(p.start), requests, len(lost))
			if len(lost) > 0 || !test.hasOutage && requests.failed > 0 {
				t.Error("expected no loss, and failed requests only during an outage")
			}
		})
		if !passed {
			return
		}
	}
}

func (p postgresScenario) database() object {
	return p.cluster.get(postgresKind, "shop", *p.inUse)
}

func (p postgresScenario) primary() object {
	return p.cluster.get("Pod", "shop", p.database().text("status", "currentPrimary"))
}

func (p postgresScenario) sql(query string) (string, error) {
	output, err := p.tryKubectl(nil, "-n", "shop", "exec", "service/"+*p.inUse+"-rw", "-c", "postgres", "--", "psql", "-At", "-d", "app", "-c", query)
	return strings.TrimSpace(output), err
}

func (p postgresScenario) awaitSQL(what, query string) {
	p.Helper()
	p.eventually(what, func() error {
		answer, err := p.sql(query)
		return cmp.Or(err, expect(answer == "t", "%s is %q", query, answer))
	})
}

// awaitWrite waits until the app has acknowledged a write that is newer than this call.
func (p postgresScenario) awaitWrite() {
	p.Helper()
	start := time.Now().Add(3 * time.Second) // the deadline of a request
	p.eventually("a write succeeds", func() error {
		notes := p.notes()
		return expect(len(notes) > 0 && notes[len(notes)-1].time.After(start), "%v", p.client.since(start))
	})
}

func (p postgresScenario) awaitDatabase() {
	p.Helper()
	p.eventually("both instances are ready", func() error {
		status := p.database().at("status")
		return expect(status.number("readyInstances") == 2 && status.text("phase") == "Cluster in healthy state", "%v", pick(status, "phase", "phaseReason"))
	})
	p.awaitSQL("each commit waits for the replica", "SELECT count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'quorum'")
	p.awaitWrite()
}

// awaitBackup waits until `status` says that the database can be restored to a later time.
func (p postgresScenario) awaitBackup(after time.Time) {
	p.Helper()
	p.eventually("`status` shows a restorable time", func() error {
		cmd := exec.Command(*plugin, "status", "production", "--output=json", "--kubeconfig="+p.host.name+"="+p.kubeconfig)
		cmd.Dir = p.root
		output, _ := cmd.Output() // without Talos, it has a problem
		status := as[object](json.RawMessage(output)).list("clusters")[0]
		databases := slices.DeleteFunc(status.list("postgres"), func(database object) bool { return database.text("name") != "shop/"+*p.inUse })
		until, err := time.Parse(time.RFC3339, append(databases, nil)[0].text("restorableUntil"))
		return expect(err == nil && until.After(after), "%v", pick(status, "postgres", "problems"))
	})
}

// lost returns the notes that the database does not have.
func (p postgresScenario) lost(notes []note) []note {
	var keys []string
	p.eventually("the notes can be read", func() error {
		answer, err := p.sql("SELECT key FROM shop_note")
		keys = strings.Fields(answer)
		return err
	})
	return slices.DeleteFunc(notes, func(n note) bool { return slices.Contains(keys, n.key) })
}

func (p postgresScenario) testBackground() {
	p.awaitSQL("the worker has counted words", "SELECT count(words) > 0 FROM shop_note")
	p.kubectl(nil, "-n", "shop", "create", "job", "report-now", "--from=cronjob/report")
	p.kubectl(nil, "-n", "shop", "wait", "job/report-now", "--for=condition=Complete", "--timeout=5m")
	if log := p.kubectl(nil, "-n", "shop", "logs", "job/report-now"); !strings.Contains(log, " notes with ") {
		p.Errorf("the cron job has printed %q", log)
	}
	// The alerts read these series.
	for _, series := range []string{
		"barman_cloud_cloudnative_pg_io_last_available_backup_timestamp > 0", "barman_cloud_cloudnative_pg_io_last_failed_backup_timestamp",
		"cnpg_collector_up", `cnpg_collector_pg_wal_archive_status{value="ready"}`, "cnpg_pg_stat_archiver_archived_count",
	} {
		p.eventually("Prometheus has "+series, func() error {
			result, err := p.query(fmt.Sprintf(`count by (namespace) (%s)`, series))
			return cmp.Or(err, expect(len(result) == 1 && result[0].text("metric", "namespace") == "shop", "%v", result))
		})
	}
}

func (p postgresScenario) testSecret() {
	p.guide.follow(p.T, blocks(djangoGuide, "Change a secret")...)
	want := string(as[[]byte](p.cluster.fetch(entry{"Secret", "shop", "env"}).get("data", "SECRET_KEY")))
	checked := 0
	for _, pod := range p.cluster.list("Pod") {
		if pod.text("metadata", "labels", "app.kubernetes.io/part-of") == "shop" && pod.is("Ready") && !pod.deleted() {
			checked++
			if got := p.kubectl(nil, "-n", "shop", "exec", "--quiet", pod.name(), "--", "sh", "-c", "printf %s $SECRET_KEY"); got != want || len(got) != 64 {
				p.Errorf("%s does not have the new value", pod.id())
			}
		}
	}
	if checked < 3 {
		p.Errorf("expected the pods of the app and of the worker, but found %d", checked)
	}
}

// The new version fails each write until its slow migration has added a column.
func (p postgresScenario) testRelease() {
	p.guide.run(p.T, "git fetch origin main && git reset --hard FETCH_HEAD")
	p.guide.follow(p.T, blocks(djangoGuide, "Release from the app's CI")...)
	p.guide.run(p.T, "flux reconcile source git flux-system")
	p.awaitSQL("the new version writes", "SELECT count(release) > 0 FROM shop_note")
	p.kubectl(nil, "-n", "shop", "rollout", "status", "deployment/shop", "--timeout=5m")
	p.awaitRequests(15 * time.Second) // the old pods end
}

func (p postgresScenario) awaitOtherPrimary(earlier object) {
	p.eventually("another instance is the primary", func() error {
		return expect(p.primary() != nil && p.primary().name() != earlier.name(), "%s", p.database().text("status", "phase"))
	})
	p.awaitWrite()
}

func (p postgresScenario) testDrain() {
	primary := p.primary()
	node := primary.text("spec", "nodeName")
	p.kubectl(nil, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=5m")
	p.awaitOtherPrimary(primary)
	p.kubectl(nil, "uncordon", node)
}

func (p postgresScenario) testLostNode() {
	primary := p.primary()
	node := p.nodes[primary.text("spec", "nodeName")]
	// A lost node does not even refuse connections.
	unplug := `for name in $(ls /run/netns); do if ip -n $name address | grep -q " $0/"; then ip -n $name link set eth0 down; echo done; fi; done`
	if output := must(exec.Command("sh", "-c", unplug, primary.text("status", "podIP")).Output()); len(output) == 0 {
		p.Fatal("the primary has no network namespace")
	}
	node.kill()
	p.awaitOtherPrimary(primary)
	p.host.startKubelet(node)
}
