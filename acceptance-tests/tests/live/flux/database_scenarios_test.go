package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	databaseNamespace = "inferadb"
	classLabel        = "foundationdb.org/fdb-process-class"
)

var sampleTime = regexp.MustCompile(`fdb_status_timestamp_seconds=(\d+)`)

// writer stores notes through the gateway, and remembers those that were acknowledged.
type writer struct {
	host   string
	paused sync.RWMutex // each write has a read lock

	mutex        sync.Mutex
	acknowledged []note
}

type note struct {
	key  string
	time time.Time
}

// run starts two writes a second. The body of a note is its key.
func (w *writer) run(ctx context.Context, client *client) {
	for ticks := time.Tick(500 * time.Millisecond); ctx.Err() == nil; <-ticks {
		w.paused.RLock()
		go func() {
			defer w.paused.RUnlock()
			key := rand.Text()
			if client.send("notes", "PUT", w.host+"/"+key, key) == nil {
				w.mutex.Lock()
				defer w.mutex.Unlock()
				w.acknowledged = append(w.acknowledged, note{key, time.Now()})
			}
		}()
	}
}

func (w *writer) notes() []note {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return slices.Clone(w.acknowledged)
}

// longestPause returns the longest time between two acknowledged writes.
func (w *writer) longestPause(since time.Time) (longest time.Duration) {
	for _, note := range w.notes() {
		if note.time.After(since) {
			longest, since = max(longest, note.time.Sub(since)), note.time
		}
	}
	return longest.Round(time.Second)
}

// databaseScenario breaks the database while the writer runs. Nobody deletes a pod by hand.
type databaseScenario struct {
	scenario
	*writer
	user
}

func (s scenario) testDatabase(t *testing.T) {
	s.client.roots.AppendCertsFromPEM(acmeRoot())
	d := databaseScenario{s, &writer{host: notesHost}, user{s.root, filepath.Dir(s.kubeconfig)}}
	d.addRegion("nyc1", s.kubeconfig, loadBalancerAddress, acmeRoot())
	go d.writer.run(t.Context(), s.client)
	d.awaitDatabase()

	count := 0
	for _, test := range []struct {
		name      string
		run       func(databaseScenario)
		hasOutage bool
	}{
		{"reboot of a node", func(d databaseScenario) { d.reboot(d.cluster.get("Node", "", "database-1")) }, false},
		{"reboot of all nodes", func(d databaseScenario) { d.reboot(d.cluster.list("Node")...) }, true},
		{"restore", databaseScenario.testRestore, true},
		{"replacement", databaseScenario.testReplacement, false},
		{"drains", databaseScenario.testDrains, false},
		{"rotation", databaseScenario.testRotation, false},
		{"resize", databaseScenario.testResize, false},
	} {
		passed := t.Run(test.name, func(t *testing.T) {
			count++
			d.T, d.start = t, time.Now()
			test.run(d)
			d.awaitDatabase()
			requests := d.client.since(d.start)
			d.report("writes paused for at most %s. %v", d.longestPause(d.start), requests)
			if !test.hasOutage && requests.failed > requests.sent/4 {
				t.Errorf("expected only the short pauses of recoveries")
			}
			d.expectAllNotes()
		})
		if !passed {
			return
		}
	}
	if count == 0 {
		t.Fatal("no scenario has that name")
	}
}

func (d databaseScenario) database() object {
	return d.cluster.get(databaseKind, databaseNamespace, "inferadb-fdb")
}

// awaitDatabase waits until each database node runs a server of each class, a node may go down, and a write succeeds.
func (d databaseScenario) awaitDatabase() {
	d.Helper()
	start := time.Now()
	lastChange := start
	d.eventually("the database is healthy", func() (err error) {
		places := map[string]bool{}
		servers, count := d.cluster.servers(), 3*(len(d.cluster.list("Node"))-1)
		for _, pod := range servers {
			err = cmp.Or(err, expect(pod.is("Ready") && !pod.deleted(), "%s is %s, and not ready", pod.id(), pod.text("status", "phase")))
			places[pod.text("spec", "nodeName")+pod.text("metadata", "labels", classLabel)] = true
		}
		if err = cmp.Or(err, expect(len(servers) == count && len(places) == count, "%d servers run in %d places", len(servers), len(places))); err != nil {
			lastChange = time.Now()
			return err
		}
		notes := d.notes()
		guard := d.cluster.get("Deployment.apps", databaseNamespace, "fdb-drain-guard")
		if err := cmp.Or(d.checkSampleSince(lastChange), expect(guard.number("status", "readyReplicas") == 1, "no node may go down"),
			expect(len(notes) > 0 && notes[len(notes)-1].time.After(start), "%v", d.client.since(start))); err != nil {
			return err
		}
		// Alerts outlast their cause by up to an hour, and the probe of the public name does not trust Pebble.
		problems := slices.DeleteFunc(slices.Collect(strings.Lines(d.problems())), func(line string) bool { return strings.HasPrefix(line, "Alert ") })
		return expect(len(problems) == 0, "%s", problems)
	})
}

// checkSampleSince fails unless a newer line of fdb-status allows drains. The guard and `status` can rely on an older one.
func (d databaseScenario) checkSampleSince(since time.Time) error {
	line, err := d.tryKubectl(nil, "--namespace", databaseNamespace, "logs", "deployment/fdb-status", "--container=foundationdb", "--tail=1")
	match := sampleTime.FindStringSubmatch(line)
	isNew := match != nil && must(strconv.ParseInt(match[1], 10, 64)) > since.Unix()
	return cmp.Or(err, expect(isNew, "fdb-status has no new sample"), expect(slices.Contains(strings.Fields(line), "fdb_drain_allowed=1"), "%s", line))
}

func (d databaseScenario) read(key string) (string, error) {
	body, err := d.client.call("GET", notesHost+"/"+key, "")
	return string(body), err
}

func (d databaseScenario) expectAllNotes() {
	notes := d.notes()
	for _, note := range notes {
		d.eventually("the app answers", func() error {
			body, err := d.read(note.key)
			if isMissing(err) || err == nil && body != note.key {
				d.Fatalf("the write of %s is lost: %q, %v", note.time.Format(time.TimeOnly), body, err)
			}
			return err
		})
	}
	d.report("all %d acknowledged writes exist", len(notes))
}

func isMissing(err error) bool { return err != nil && err.Error() == "404 " }

func (d databaseScenario) command(args ...string) {
	d.Helper()
	if err := d.user.run(loadBalancerAddress, args...); err != nil {
		d.Fatal(err)
	}
}

func (d databaseScenario) reboot(nodes ...object) {
	var ended []object
	for _, node := range nodes {
		check(d.cluster.patch(node, object{"metadata": object{"annotations": object{rebootRequest: "true"}}}))
		ended = append(ended, d.cluster.serversOn(node)...)
	}
	d.awaitSuccessors(ended)
}

// awaitSuccessors waits until the operator has deleted these pods, or has created them again.
func (d databaseScenario) awaitSuccessors(pods []object) {
	d.eventually("the old pods are gone", func() (err error) {
		for _, old := range pods {
			pod := d.cluster.get("Pod", old.namespace(), old.name())
			err = cmp.Or(err, expect(pod.text("metadata", "uid") != old.text("metadata", "uid"), "%s is %s", old.id(), pod.text("status", "phase")))
		}
		return err
	})
}

// testRestore pauses the writer, because the policy that keeps clients away during a restore needs Cilium.
func (d databaseScenario) testRestore() {
	d.paused.Lock()
	defer d.paused.Unlock()
	// The restored data can be about two seconds older than the time, which has no fraction.
	const margin = 5 * time.Second
	before := time.Now().Add(margin)
	d.eventually("the time to restore has passed", func() error { return expect(time.Since(before) > margin, "it has not") })
	d.eventually("the app has stored a mistake", func() error { return d.client.send("notes", "PUT", notesHost+"/mistake", "mistake") })
	d.command("backup", "now", databaseEnvironment)
	d.command("restore", databaseEnvironment, "--to", before.UTC().Format(time.RFC3339), "--yes")
	d.eventually("the mistake is gone", func() error {
		body, err := d.read("mistake")
		return expect(isMissing(err), "%q, %v", body, err)
	})
}

// testReplacement destroys the data of a storage server, so that it cannot start again.
func (d databaseScenario) testReplacement() {
	servers := d.cluster.servers()
	damaged := servers[slices.IndexFunc(servers, func(pod object) bool { return pod.text("metadata", "labels", classLabel) == "storage" })]
	detection := func(seconds any) object {
		return object{"spec": object{"automationOptions": object{"replacements": object{"failureDetectionTimeSeconds": seconds}}}}
	}
	d.set(d.database(), detection(30), detection(nil)) // instead of two hours
	d.kubectl(nil, "--namespace", databaseNamespace, "exec", damaged.name(), "--container=foundationdb", "--", "bash", "-ec", `
		mv /var/fdb/data/1 /var/fdb/data/lost && touch /var/fdb/data/1 && rm -r /var/fdb/data/lost
		for process in /proc/[0-9]*; do if grep -qsx fdbserver "$process/comm"; then kill -KILL "${process#/proc/}"; fi; done`)
	d.awaitSuccessors([]object{damaged})
}

// testDrains drains each database node, as an upgrade of Talos does. Only the budgets hold back the next drain.
func (d databaseScenario) testDrains() {
	servers := d.cluster.servers()
	for _, node := range slices.DeleteFunc(d.cluster.list("Node"), func(node object) bool { return len(d.cluster.serversOn(node)) == 0 }) {
		d.kubectl(nil, "drain", node.name(), "--delete-emptydir-data", fmt.Sprint("--timeout=", *patience))
		d.kubectl(nil, "uncordon", node.name())
	}
	d.awaitSuccessors(servers)
	d.awaitDatabase()
}

func (d databaseScenario) testRotation() {
	trusted := func(namespace, name string) string {
		return d.cluster.fetch(entry{"Secret", namespace, name}).text("data", "ca.crt")
	}
	old, servers := trusted(databaseNamespace, "fdb-server-tls"), d.cluster.servers()
	d.command("secrets", "rotate", databaseEnvironment, "foundationdb-ca", "--yes")
	if current := trusted(databaseNamespace, "fdb-server-tls"); current == old || current != trusted("notes", "fdb-client-tls") {
		d.Fatal("the servers and the app do not trust the same new CA")
	}
	d.awaitSuccessors(servers)
}
