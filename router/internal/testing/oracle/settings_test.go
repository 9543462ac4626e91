package oracle

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// setting is a configuration option that must not affect any guarantee.
type setting string

const (
	crossbarDialect   setting = "dialect"
	slowAuthorizer    setting = "authorizer"
	httpCallers       setting = "HTTP callers"
	wildcards         setting = "wildcards"
	distantLimits     setting = "limits"
	otherDeclarations setting = "other declarations"
	otherHistories    setting = "other histories"
)

var allSettings = []setting{crossbarDialect, slowAuthorizer, httpCallers, wildcards, distantLimits, otherDeclarations, otherHistories}

// seedsPerBlock is how many seeds cover all pairs of settings. It is a power of two above the number of settings.
const seedsPerBlock = 8

func TestNoSettingBreaksAGuarantee(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 2*seedsPerBlock, 8*seedsPerBlock, 25*seedsPerBlock) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			p := generateWithSettings(seed)
			p.addEncodingWork()
			r := newVirtualRun(p)
			cfg := routertest.Config{Replicas: 3, Documents: p.documents(), Seed: seed, Configure: p.configure}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				if p.editAt > 0 {
					r.edit = func() { c.Declare(p.documentsWith(!p.othersFirst)) }
				}
				r.executeOn(t, virtualCluster{c}, p.faults)
			})
			if found := r.report("settings"); found != "" {
				t.Errorf("%s\nsettings %q, edit at %v\n%s%v", testrun.Replay(t, seed), p.settings, p.editAt, found, p)
			}
		})
	}
}

func TestSeedsCoverEachPairOfSettings(t *testing.T) {
	for i, a := range allSettings {
		for _, b := range allSettings[:i] {
			seen := map[[2]bool]bool{}
			for seed := range uint64(seedsPerBlock) {
				p := generateWithSettings(1 + seed)
				seen[[2]bool{p.has(a), p.has(b)}] = true
			}
			if len(seen) != 4 {
				t.Errorf("the settings %s and %s occur only in the combinations %v, want all four", a, b, seen)
			}
		}
	}
}

// settingsOf returns the settings of a seed. The seeds of a block are the rows of a Hadamard matrix, in which any two columns
// have all four combinations. Each block inverts other columns, so that many blocks reach every set of settings.
func settingsOf(seed uint64) []setting {
	row := (seed - 1) % seedsPerBlock
	inversions := rand.New(rand.NewPCG((seed-1)/seedsPerBlock, 4))
	var drawn []setting
	for i, s := range allSettings {
		if bits.OnesCount64(row&uint64(i+1))%2 == inversions.IntN(2) {
			drawn = append(drawn, s)
		}
	}
	return drawn
}

func (p *plan) has(s setting) bool { return slices.Contains(p.settings, s) }

// generateWithSettings returns a small application with calls and stored events, and adapts it to the settings of the seed.
func generateWithSettings(seed uint64) *plan {
	g := newGenerator(seed)
	g.settings = settingsOf(seed)
	g.mixed()
	pick(g, light...)(g)
	if g.oneIn(3) {
		g.misbehave()
	}
	g.vary()
	g.addQueues()
	g.storedEvents()
	g.faults = g.faults[:pick(g, 0, 1, 1)]
	g.authorizerDelay = g.between(2*ms, 20*ms)
	g.authorizerCaches = g.oneIn(4)
	g.othersFirst = true
	if (g.has(otherDeclarations) || g.has(otherHistories)) && g.oneIn(2) {
		g.editAt = g.between(100*ms, 2000*ms)
		g.othersFirst = g.oneIn(2)
	}
	for i, p := range g.procedures {
		if g.has(wildcards) && (i == 0 || g.oneIn(2)) {
			p.uri += "..run"
			p.prefix = false
		}
	}
	for _, j := range g.jobs {
		g.adapt(j)
	}
	return g.plan
}

// adapt changes the timeout and the transport of a job as the plan's settings require.
func (g *generator) adapt(j *job) {
	if j.timeout == 0 && g.oneIn(3) {
		j.timeout = 10 * time.Second // Imitate the project's client packages, which send a long timeout by default.
	}
	if g.has(crossbarDialect) {
		j.timeout = (j.timeout + time.Second - 1).Truncate(time.Second)
	}
	fitsRequest := j.caller != nil && j.pieces == 0 && j.stream == 0 && j.cancel == 0
	j.overHTTP = g.has(httpCallers) && fitsRequest && g.oneIn(3)
}

// timeoutUnit returns the unit of the call option timeout.
func (p *plan) timeoutUnit() time.Duration {
	if p.has(crossbarDialect) {
		return time.Second
	}
	return ms
}

// standardOutcome returns the error that a call would have had in the default dialect; see docs/errors.md.
func (c *call) standardOutcome() string {
	r := c.from.run
	switch {
	case !r.has(crossbarDialect) || c.overHTTP:
	case c.outcome == wampext.CrossbarOverloaded, c.outcome == wamp.ErrCanceled && strings.Contains(c.message, "no result within"):
		return wamp.ErrTimeout
	case c.outcome == wamp.ErrTimeout:
		r.failf("dialect", "the error is not that of Crossbar.io: %v", c)
	}
	return c.outcome
}

// setDistantLimits sets limits that no client of a small application reaches.
func setDistantLimits(c *v1alpha1.RouterConfiguration) {
	c.Limits.MessagesPerSecond = new(int32(5000))
	c.Limits.MessageSize = resource.NewQuantity(64<<10, resource.BinarySI)
	c.Limits.Connections = new(int32(300))
	c.Limits.ConnectionsPerAddress = new(int32(300))
	c.Limits.SessionsPerPrincipal = new(int32(50))
	c.Limits.CallsInFlight = new(int32(300))
	c.Limits.CallMemory = resource.NewQuantity(4<<20, resource.BinarySI)
	c.Limits.Registrations = new(int32(10))
	c.Limits.Subscriptions = new(int32(10))
}
