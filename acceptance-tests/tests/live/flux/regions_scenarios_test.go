package live

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var fillMegabytes = flag.Int64("fill", 2000, "how many megabytes TestRegions/rates writes")

// regionsScenario moves the database between the regions while the writer transfers money through the public name.
type regionsScenario struct {
	scenario // only for its waits and reports
	user
	*writer
	regions map[string]scenario
	client  *client
	pager   *pager
	givenUp int // the acknowledged transfers that earlier scenarios have lost
}

func (r *regionsScenario) test(t *testing.T) {
	r.T, r.start = t, time.Now()
	go r.writer.run(t.Context(), r.client)
	r.awaitTransfer()
	r.command("replicate", databaseEnvironment, "tor1", "--yes")
	r.awaitCopyIn("tor1")

	for _, test := range []struct {
		name    string
		run     func()
		mayLose bool
	}{
		{"switch and back", r.testSwitches, false},
		{"cut tailnet", r.testCutTailnet, false},
		{"lost region", r.testLostRegion, true},
		{"rates", r.testRates, false},
	} {
		if !t.Run(test.name, func(t *testing.T) {
			r.T, r.start = t, time.Now()
			test.run()
			r.audit(test.mayLose)
		}) {
			return
		}
	}
}

func (r *regionsScenario) command(args ...string) {
	r.Helper()
	if err := r.user.run(publicAddress, args...); err != nil {
		r.Fatal(err)
	}
}

func (r *regionsScenario) awaitTransfer() {
	start := time.Now()
	r.eventually("a transfer succeeds", func() error {
		notes := r.notes()
		return expect(len(notes) > 0 && notes[len(notes)-1].time.After(start), "%v", r.client.since(start))
	})
}

// awaitCopyIn waits until a standby has a complete copy, with a heartbeat from after the call.
func (r *regionsScenario) awaitCopyIn(region string) {
	const query = "max(fdb_dr_complete_copy) == 1 and max(fdb_status_timestamp_seconds - fdb_heartbeat_age_seconds) > %d"
	r.awaitMetric(region, "has a current copy", fmt.Sprintf(query, time.Now().Unix()))
}

// awaitMetric waits until a query to a region's Prometheus has a result.
func (r *regionsScenario) awaitMetric(region, state, query string) {
	r.eventually(region+" "+state, func() error {
		samples, err := r.regions[region].query(query)
		return cmp.Or(err, expect(samples != nil, "it has not"))
	})
}

// audit checks the money, and that all acknowledged transfers exist.
func (r *regionsScenario) audit(mayLose bool) {
	r.awaitTransfer()
	notes := r.notes()
	var books object
	r.eventually("the app answers", func() error {
		answer, err := r.client.call("GET", notesHost+"/audit", "")
		if err == nil {
			books = as[object](json.RawMessage(answer))
		}
		return err
	})
	if books.number("total") != 0 || books["isExplained"] != true {
		r.Fatalf("money has appeared or disappeared: the total is %d", books.number("total"))
	}
	stored := books.texts("transfers")
	missing := len(slices.DeleteFunc(notes, func(one note) bool { return slices.Contains(stored, one.key) }))
	r.report("the total holds after %d transfers. %d acknowledged transfers were lost, and the service paused for at most %s",
		len(stored), missing-r.givenUp, r.longestPause(r.start))
	if missing > r.givenUp && !mayLose {
		r.Error("expected no loss")
	}
	r.givenUp = missing
}

func (r *regionsScenario) testSwitches() {
	for _, pair := range [][2]string{{"tor1", "nyc1"}, {"nyc1", "tor1"}} {
		r.start = time.Now()
		// Without a limit for the loss, the command refuses a promotion.
		r.command("failover", databaseEnvironment, "--to", pair[0], "--yes")
		r.audit(false)
		r.command("replicate", databaseEnvironment, pair[1], "--yes")
		r.awaitCopyIn(pair[1])
	}
}

// testCutTailnet leaves both regions on the internet. They only lose each other, and Tailscale's service with its relay.
func (r *regionsScenario) testCutTailnet() {
	set := func(isolated, action string) {
		for _, region := range regionNames {
			run("bridge link set dev " + region + " isolated " + isolated)
		}
		run("iptables " + action + " INPUT --destination " + tailnetAddress + " --jump DROP")
	}
	set("on", "--append")
	r.eventually("five minutes have passed", func() error { return expect(time.Since(r.start) > 5*time.Minute, "they have not") })
	set("off", "--delete")
	repaired := time.Now()
	r.awaitCopyIn("tor1")
	pages := r.pager.since(r.start)
	r.report("the copy was current %s after the repair. Pages: %v", time.Since(repaired).Round(time.Second), pages)
	if !slices.ContainsFunc(pages, func(one page) bool { return one.summary == "FoundationDBReplicationStale " }) {
		r.Error("expected a page for the replication")
	}
}

// testLostRegion takes nyc1 off the internet. It keeps running, and so returns with an unlocked database.
func (r *regionsScenario) testLostRegion() {
	run("ip link set nyc1 nomaster")
	r.command("failover", databaseEnvironment, "--to", "tor1", "--yes", "--max-loss", "10m")
	r.audit(true)

	// The gate only counts a minute without internet as an outage.
	r.eventually("three minutes have passed", func() error { return expect(time.Since(r.start) > 3*time.Minute, "they have not") })
	direct := &writer{host: notesHost}
	go direct.run(r.Context(), r.regions["nyc1"].client)
	run("ip link set nyc1 master " + internetBridge)
	returned := time.Now()
	r.awaitMetric("nyc1", "has locked itself", "max(fdb_fenced) == 1 and max(fdb_database_locked) == 1")
	r.command("replicate", databaseEnvironment, "nyc1", "--yes")
	r.awaitCopyIn("nyc1")
	served := direct.notes()
	r.report("after its return, nyc1 has served %d transfers of a client that ignores DNS: %v", len(served), r.regions["nyc1"].client.since(returned))
	if len(served) > 0 {
		r.Errorf("nyc1 has still served %s after its return", served[len(served)-1].time.Sub(returned))
	}
}

// testRates measures what docs/develop/benchmarks.md reports.
func (r *regionsScenario) testRates() {
	measure := func(what string, work func()) {
		start := time.Now()
		work()
		r.report("%s of %d MB: %s, %.1f MB/s", what, *fillMegabytes, time.Since(start).Round(time.Second), float64(*fillMegabytes)/time.Since(start).Seconds())
	}
	active, standby := "nyc1", "tor1"
	if r.dnsRecord() == regionAddresses[standby] {
		active, standby = standby, active
	}
	r.paused.Lock() // a restore goes back in time
	defer r.paused.Unlock()
	measure("the filling", r.fill)
	// The command first saves the standby's old copy in a new backup, and prints the time of each step.
	measure("a backup and a first copy", func() { r.command("replicate", databaseEnvironment, standby, "--rebuild", "--yes") })
	filled := time.Now().UTC().Format(time.RFC3339)
	r.command("backup", "now", databaseEnvironment)
	measure("a backup and a restore", func() { r.command("restore", databaseEnvironment, active, "--to", filled, "--yes") })
}

func (r *regionsScenario) fill() {
	var next atomic.Int64
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for index := next.Add(1); index <= 2**fillMegabytes; index = next.Add(1) {
				// Scattered, as the keys of a real app are.
				name := fmt.Sprintf("%s/fill/%03d-%d", notesHost, index%251, index)
				r.eventually("the database accepts data", func() error { return r.client.send("fill", "PUT", name, "") })
			}
		})
	}
	writers.Wait()
}
