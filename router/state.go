package router

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/server/metrics"
)

// State implements admin.Source.
func (r *Router) State() v1alpha1.RouterReplicaState {
	return v1alpha1.RouterReplicaState{
		Replica:   r.replica(),
		Member:    r.node.Member(),
		Version:   r.cfg.Version,
		Ready:     len(r.Missing()) == 0,
		Draining:  r.draining.Load(),
		Documents: *r.served.Load(),
		Members:   r.node.Members(),
		ListHash:  r.node.ListHash(),
		Sessions:  r.realms.Count(),
		Minority:  r.node.Minority(),
		Surplus:   r.surplus(),
		Keys:      v1alpha1.KeyFingerprints(r.node.Keys()),
		KeysError: r.keys.text(),
		Waiting:   r.waiting(),
		Lookup:    r.lookup(),

		UnknownTokenKeys: r.realms.UnknownTokenKeys(),
		CPUShortage:      r.cpu.Shortage(),
		Features: []v1alpha1.RouterFeature{
			v1alpha1.FeatureServices, v1alpha1.FeatureLeases, v1alpha1.FeaturePreferPatterns, v1alpha1.FeatureTraffic,
			v1alpha1.FeatureOptionalProcedures, v1alpha1.FeatureDuringHandover, v1alpha1.FeaturePools,
			v1alpha1.FeatureQueueShare, v1alpha1.FeatureScalesToZero,
		},
		RefusedRegistrations: r.realms.RefusedRegistrations(),
	}
}

// waiting returns what the replica waits for before it serves clients.
func (r *Router) waiting() string {
	if r.hasJoined() {
		return ""
	}
	return r.node.Waiting()
}

// maxUnreached bounds the addresses in the state.
const maxUnreached = 10

// lookup returns the problems with the addresses of the other replicas, or nil.
func (r *Router) lookup() *v1alpha1.RouterLookupState {
	l := r.node.Lookup()
	if l.Error == "" && len(l.Unreached) == 0 {
		return nil
	}
	return &v1alpha1.RouterLookupState{Error: l.Error, Unreached: l.Unreached[:min(maxUnreached, len(l.Unreached))]}
}

func (r *Router) replica() string {
	if c := r.cfg.Configuration.Cluster; c != nil {
		return c.Replica
	}
	return "wamp-router"
}

// stopping is why a replica that is to stop is not ready.
const stopping = "the router is stopping"

// Missing implements admin.Source: it returns why the replica is not ready.
func (r *Router) Missing() []string {
	if r.draining.Load() {
		return []string{stopping}
	}
	return r.NotServing()
}

// maxStall is how long a step of the cluster protocol may last in a router that is ready. Registrations, leases and
// take-overs wait meanwhile.
const maxStall = 2 * time.Second

// SinceLastStep returns how long ago the cluster protocol began its latest step. A healthy router begins one every 20 ms.
// It returns 0 once Close has begun, which ends the steps. It takes no lock, so it also answers while a step is blocked.
func (r *Router) SinceLastStep() time.Duration {
	if r.ctx.Err() != nil {
		return 0
	}
	return r.node.SinceLastStep()
}

// NotServing implements admin.Source: it returns why the replica does not serve clients. During
// drainDelay it still does.
func (r *Router) NotServing() []string {
	if r.stopped.Load() {
		return []string{stopping}
	}
	stalled := r.node.SinceLastStep()
	if stalled > maxStall { // what follows could wait for that step
		return []string{"the cluster protocol has been in one step for " + stalled.Round(time.Second).String()}
	}
	var missing []string
	if !r.hasJoined() {
		why := "the router has not joined the others yet"
		if waits := r.node.Waiting(); waits != "" && !r.node.Minority() {
			why += ": " + waits
		}
		missing = append(missing, why)
		if conflict := r.nameConflict(); conflict != "" {
			missing = append(missing, conflict)
		}
	}
	if !r.loaded.Load() {
		why := "they have not been read yet"
		if err := r.served.Load().Error; err != "" {
			why = err
		}
		missing = append(missing, "no documents are served: "+why)
	}
	if r.node.Minority() {
		missing = append(missing, fmt.Sprintf("the router cannot reach more than half of the %d routers: until it can, it refuses registrations and rotations (partitionPolicy: Majority)", r.quorum.Load()))
	}
	return missing
}

// hasJoined reports whether the replica has joined the others since it started. It stays ready when
// members join and leave later; calls that depend on the change wait shortly.
func (r *Router) hasJoined() bool {
	if !r.joined.Load() && r.node.Joined() {
		r.joined.Store(true)
	}
	return r.joined.Load()
}

// watchReadiness notifies the state stream when the readiness of the replica changes, when it joins
// or leaves a minority, and at most once a second when it waits for something else, the addresses
// of the others change, a token has an unknown key, or a registration is refused.
func (r *Router) watchReadiness() {
	look := time.NewTicker(readinessEvery)
	defer look.Stop()
	ready, minority := false, false
	var waiting, shortage, surplus string
	var lookup *v1alpha1.RouterLookupState
	var told time.Time
	var unknownKeys map[string]int64
	var refused []v1alpha1.RouterRefusedRegistration
	for {
		if time.Since(told) >= time.Second {
			if why, found := r.waiting(), r.lookup(); why != waiting || !reflect.DeepEqual(found, lookup) {
				waiting, lookup, told = why, found, time.Now()
				r.admin.Changed(admin.ProcedureKey{})
			}
		}
		if now := r.realms.UnknownTokenKeys(); time.Since(told) >= time.Second && !maps.Equal(now, unknownKeys) {
			unknownKeys, told = now, time.Now()
			r.admin.Changed(admin.ProcedureKey{})
		}
		if time.Since(told) >= time.Second {
			if now := r.realms.RefusedRegistrations(); !slices.Equal(now, refused) {
				refused = now
				told = time.Now()
				r.admin.Changed(admin.ProcedureKey{})
			}
		}
		if now := len(r.Missing()) == 0; now != ready {
			ready = now
			r.log.Info("readiness changed", "ready", ready, "members", r.node.Members())
			r.admin.Changed(admin.ProcedureKey{})
		}
		shortage = r.reportCPUShortage(shortage)
		surplus = r.reportSurplus(surplus)
		if now := r.node.Minority(); now != minority {
			minority = now
			r.admin.Changed(admin.ProcedureKey{})
		}
		select {
		case <-r.ctx.Done():
			return
		case <-look.C:
		}
	}
}

// reportCPUShortage returns the current CPU shortage. If it differs from the one before, it is reported.
func (r *Router) reportCPUShortage(before string) string {
	shortage := r.cpu.Shortage()
	if shortage == before {
		return shortage
	}
	if shortage != "" {
		r.log.Warn("CPU limit is too low: raise or remove it", "detail", shortage)
	}
	r.admin.Changed(admin.ProcedureKey{})
	return shortage
}

// surplus returns the surplus of routers. A router that is still joining knows only some of the others.
func (r *Router) surplus() string {
	if !r.joined.Load() {
		return ""
	}
	return r.node.Surplus()
}

// reportSurplus returns the current surplus of routers. If it differs from the one before, it is reported.
func (r *Router) reportSurplus(before string) string {
	surplus := r.surplus()
	if surplus == before {
		return surplus
	}
	if surplus != "" {
		r.log.Warn("the routers that run do not match replicas of the WampCluster", "detail", surplus)
	}
	r.admin.Changed(admin.ProcedureKey{})
	return surplus
}

const readinessEvery = 100 * time.Millisecond

// DescribeMetrics sends the descriptions of all metrics of a router, including those without a
// value. Alerts and dashboards are checked against them.
func DescribeMetrics(out chan<- *prometheus.Desc) { (&metrics.Collector{}).Describe(out) }

func (r *Router) registerMetrics() {
	own := &metrics.Collector{
		Version: r.cfg.Version, State: r, Documents: r.served.Load, Clients: &r.clients, HTTP: r.http,
		Logins: r.logins, Realms: r.realms, Webhooks: r.webhooks, Memory: r.memory, Problems: r.problems.Find,
		Overloads: r.problems.Overloads,
		Readings:  r.problems.Readings,
		Vacancies: r.problems.Vacancies,
	}
	if r.certificate != nil {
		own.Certificate = r.certificate.report
	}
	r.registry.MustRegister(own, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
}
