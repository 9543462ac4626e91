package callsettings

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// NameOf converts a resource's match policy and URI to a Name. match must be valid.
func NameOf(match v1alpha1.MatchPolicy, uri string) Name {
	parsed, _ := wamp.ParseMatch(string(match))
	return Name{Match: parsed, URI: uri}
}

// Declarations converts WampServices and WampProcedures to declarations, grouped by realm. The resources must be defaulted
// and free of conflicts.
func Declarations(all []*v1alpha1.WampService, procedures []*v1alpha1.WampProcedure) map[string][]Declaration {
	type key struct {
		realm string
		name  Name
	}
	byRealm := map[string][]Declaration{}
	listedAt := map[key]int{}
	bases := map[*v1alpha1.WampService]Settings{}
	for _, service := range all {
		realm := service.Spec.Realm
		spec := service.Spec.ProcedureSpec()
		bases[service] = procedureOverrides(&spec).applyTo(Settings{})
		id := service.ID()
		for i := range service.Spec.Procedures {
			entry := &service.Spec.Procedures[i]
			name := NameOf(entry.Match, entry.URI)
			listedAt[key{realm, name}] = len(byRealm[realm])
			byRealm[realm] = append(byRealm[realm], Declaration{Name: name, Service: id, Base: bases[service], Position: i + 1, Entry: entryOverrides(entry)})
		}
	}
	index := services.NewIndex(all, nil)
	for _, p := range procedures {
		realm := p.Spec.Realm
		name := NameOf(p.Spec.Match, p.Spec.URI)
		overrides := procedureOverrides(&p.Spec)
		service, _ := index.Lookup(realm, p.Spec.Match, p.Spec.URI)
		at, listed := listedAt[key{realm, name}]
		switch {
		case listed:
			byRealm[realm][at].Procedure = overrides
		case service != nil:
			byRealm[realm] = append(byRealm[realm], Declaration{Name: name, Service: service.ID(), Base: bases[service], Procedure: overrides})
		default:
			base := overrides.applyTo(Settings{Hold: v1alpha1.DefaultServiceHold})
			byRealm[realm] = append(byRealm[realm], Declaration{Name: name, Base: base, HasDefaultHold: !overrides.Hold.Set})
		}
	}
	return byRealm
}

func entryOverrides(entry *v1alpha1.ServiceProcedure) Overrides {
	return Overrides{
		Idempotent: boolOverride(entry.Idempotent),
		Hold:       durationOverride(entry.Hold),
		Timeout:    durationOverride(entry.Timeout),

		DuringHandover: handoverOverride(entry.DuringHandover),
	}
}

// procedureOverrides returns the overrides that a WampProcedure sets.
func procedureOverrides(spec *v1alpha1.WampProcedureSpec) Overrides {
	o := Overrides{
		Idempotent: boolOverride(spec.Idempotent),
		Hold:       durationOverride(spec.Hold),
		Timeout:    durationOverride(spec.Timeout),

		DuringHandover: handoverOverride(spec.DuringHandover),
	}
	if spec.Failover != nil && spec.Failover.MaxAttempts != nil {
		o.MaxAttempts = Override[int]{Value: int(*spec.Failover.MaxAttempts), Set: true}
	}
	return o
}

func boolOverride(b *bool) Override[bool] {
	if b == nil {
		return Override[bool]{}
	}
	return Override[bool]{Value: *b, Set: true}
}

func durationOverride(d *metav1.Duration) Override[time.Duration] {
	if d == nil {
		return Override[time.Duration]{}
	}
	return Override[time.Duration]{Value: d.Duration, Set: true}
}

func handoverOverride(policy v1alpha1.HandoverPolicy) Override[HandoverPolicy] {
	o := Override[HandoverPolicy]{Set: policy != ""}
	switch policy {
	case v1alpha1.HandoverOverlap:
		o.Value = Overlap
	case v1alpha1.HandoverEnd:
		o.Value = End
	}
	return o
}

func (o Overrides) applyTo(base Settings) Settings {
	var folded rankedOverrides
	folded.add(&o, 1)
	return folded.applyTo(base)
}

// OverridesOf returns Overrides that set every setting to its value in s.
func OverridesOf(s Settings) Overrides {
	return Overrides{
		Idempotent:  Override[bool]{Value: s.Idempotent, Set: true},
		Hold:        Override[time.Duration]{Value: s.Hold, Set: true},
		Timeout:     Override[time.Duration]{Value: s.Timeout, Set: true},
		MaxAttempts: Override[int]{Value: s.MaxAttempts, Set: true},

		DuringHandover: Override[HandoverPolicy]{Value: s.DuringHandover, Set: true},
	}
}
