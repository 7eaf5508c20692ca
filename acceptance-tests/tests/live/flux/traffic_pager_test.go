package live

import (
	"cmp"
	"encoding/json"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
)

// The host, as the pods of dev see it. testdata/paging and testdata/apps send pages here.
const pagerAddress = "10.5.0.1:9099"

// pager plays PagerDuty, which opens one incident for each key, and a webhook, for which each notification is a page.
type pager struct {
	mutex sync.Mutex
	open  map[string]string
	pages []page
}

type page struct {
	time    time.Time
	summary string
}

func (p page) String() string { return p.time.Format(time.TimeOnly) + " " + p.summary }

func startPager(t *testing.T) *pager {
	p := &pager{open: map[string]string{}}
	serveHTTP(t, pagerAddress, func(w http.ResponseWriter, r *http.Request) {
		var event object
		if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		p.mutex.Lock()
		defer p.mutex.Unlock()
		key := cmp.Or(event.text("dedup_key"), event.text("groupKey"))
		if event.text("event_action") == "resolve" || event.text("status") == "resolved" {
			delete(p.open, key)
		} else if _, isOpen := p.open[key]; !isOpen || event.text("status") == "firing" {
			p.open[key] = cmp.Or(event.text("payload", "summary"), event.text("commonAnnotations", "summary"))
			p.pages = append(p.pages, page{time.Now(), p.open[key]})
		}
	})
	return p
}

func (p *pager) since(start time.Time) []page {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return slices.DeleteFunc(slices.Clone(p.pages), func(one page) bool { return one.time.Before(start) })
}

func (p *pager) isQuiet() error {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return expect(len(p.open) == 0, "open pages: %v", p.open)
}

func serveHTTP(t *testing.T, address string, handler http.HandlerFunc) {
	server := &http.Server{Handler: handler}
	go server.Serve(must(net.Listen("tcp", address)))
	t.Cleanup(func() { server.Close() })
}
