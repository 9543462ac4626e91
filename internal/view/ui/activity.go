package ui

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// rotationPollInterval is how often routers are polled while a page animates which callee of a round-robin procedure
	// gets each call. fastRotationPollInterval replaces it above fastRotationRate calls a second, because single calls are
	// then too fast to see. Both intervals are multiplied by a quarter of the number of routers, rounded up.
	rotationPollInterval     = 100 * time.Millisecond
	fastRotationPollInterval = 200 * time.Millisecond
	fastRotationRate         = 20
	// countersPollInterval is the polling interval of the call counters while no page shows a round-robin rotation.
	countersPollInterval = time.Second
	linksPollInterval    = 2 * time.Second
)

// activity holds one router's call rates and its number of open calls, from GET /v1/activity.
type activity struct {
	calls rateMeter
	open  int
}

// rotation is the state of a procedure's round-robin rotation, as reported by the router that chooses its callees.
type rotation struct {
	v1alpha1.RouterRotation
	owner string
	turns rateMeter
}

// rateMeter computes call and error rates over about the last second, from samples of cumulative counters.
type rateMeter struct {
	samples  view.Window[view.Tally]
	rates    view.Rates
	hasRates bool
}

func (m *rateMeter) add(now time.Time, count view.Tally) {
	const span = countersPollInterval * 9 / 10
	if len(m.samples) > 0 && count.Calls < m.samples.Last().Calls {
		*m = rateMeter{}
	}
	m.samples = m.samples.Add(now, count, span)
	if seconds := m.samples.Seconds(span); seconds > 0 {
		m.rates = count.Since(m.samples.First()).Rates(seconds)
		m.hasRates = true
	}
}

// poll periodically reads the router's counters, rotations, links, failed calls and incident history, as long as any browser
// page is visible.
func (p *peer) poll(ctx context.Context) {
	var linksReadAt time.Time
	for {
		pause, registrations := p.hub.nextPoll(p)
		if pause > 0 {
			p.readConfig(ctx)
			p.readActivity(ctx, registrations)
			if time.Since(linksReadAt) >= linksPollInterval {
				linksReadAt = time.Now()
				p.readLinks(ctx)
				p.readFailedCalls(ctx)
				p.readHistory(ctx)
			}
		} else {
			pause = countersPollInterval
		}
		select {
		case <-ctx.Done():
			return
		case <-p.pollWake:
		case <-time.After(pause):
		}
	}
}

// nextPoll returns the pause between polls of router p, and the registrations whose round-robin rotations are visible on a
// browser page. The pause is zero if p should not be polled, because no page is visible or p is not connected.
func (h *hub) nextPoll(p *peer) (pause time.Duration, registrations []uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !p.connected {
		return 0, nil
	}
	for _, page := range h.pages {
		if !page.Hidden {
			pause = countersPollInterval
			registrations = append(registrations, page.Registrations...)
		}
	}
	if len(registrations) > 0 {
		pause = rotationPollInterval
		if slices.ContainsFunc(registrations, func(id uint64) bool {
			return h.rotations[id] != nil && h.rotations[id].turns.rates.Calls > fastRotationRate
		}) {
			pause = fastRotationPollInterval
			if len(registrations) > 1 {
				pause *= 2 // poll less often, since each update makes the browser redraw all round-robin animations
			}
		}
		pause *= time.Duration((len(h.peers) + 3) / 4)
		slices.Sort(registrations)
		registrations = slices.Compact(registrations)
	}
	return pause, registrations[:min(len(registrations), v1alpha1.MaxRouterActivity)]
}

func (p *peer) readActivity(ctx context.Context, registrations []uint64) {
	path := "/v1/activity"
	if len(registrations) > 0 {
		ids := make([]string, len(registrations))
		for i, id := range registrations {
			ids[i] = strconv.FormatUint(id, 10)
		}
		path += "?registrations=" + strings.Join(ids, ",")
	}
	got, err := fetch[v1alpha1.RouterActivity](ctx, p, path)
	h, now := p.hub, time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || !p.connected {
		return
	}
	if err != nil {
		p.activity = activity{} // the last rates no longer describe the present
		h.notifyPages(func(page *page) { page.activityChanged = true })
		return
	}
	p.activity.calls.add(now, view.Tally{Calls: got.Calls, Errors: got.Errors})
	p.activity.open = got.Open
	turned := false
	for _, r := range got.Rotations {
		last := h.rotations[r.Registration]
		if last == nil || last.Epoch != r.Epoch {
			last = &rotation{}
			h.rotations[r.Registration] = last
		}
		turned = turned || last.RouterRotation != r
		last.RouterRotation, last.owner = r, p.Name
		last.turns.add(now, view.Tally{Calls: r.Turns})
	}
	for _, page := range h.pages {
		if page.activityChanged = true; turned {
			page.wake()
		} // if no rotation has advanced, the counters wait for the page's next message
	}
}

func (p *peer) readLinks(ctx context.Context) {
	got, err := fetch[v1alpha1.RouterLinks](ctx, p, "/v1/links")
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	if err != nil || ctx.Err() != nil {
		return
	}
	same := slices.EqualFunc(p.links, got.Links, func(a, b v1alpha1.RouterLinkState) bool {
		return a.Member == b.Member && a.Up == b.Up && a.Via == b.Via
	})
	if p.links = got.Links; !same {
		p.hub.notifyPages(func(page *page) { page.clusterChanged = true })
	}
}
