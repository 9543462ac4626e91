// Package callsettings looks up the settings of a call, such as its timeout, from the called URI and the WampProcedures and
// WampServices. It is the only implementation of that rule, which docs/policies.md describes for users.
//
// To add a setting, add it to Settings and Overrides, merge it in rankedOverrides.add and rankedOverrides.applyTo, and read
// it from the resources in resources.go. Also add it to the reference implementation in the tests of
// router/internal/realms.
package callsettings

import (
	"math"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Settings holds the settings that apply to one call. The zero value applies if no WampProcedure or WampService covers the
// call.
type Settings struct {
	Idempotent bool
	// Hold is how long the call may wait while its procedure has no callee. To get it, call Lookup with a nil registration.
	Hold time.Duration
	// Timeout and MaxAttempts are 0 if they are not declared.
	Timeout     time.Duration
	MaxAttempts int

	DuringHandover HandoverPolicy
}

// None holds the settings of a call that no WampProcedure or WampService covers. Like any *Settings, it must not be
// modified.
var None = &Settings{}

// HandoverPolicy selects what happens to an open call during a planned change of the active instance.
type HandoverPolicy uint8

// The values of duringHandover, which package v1alpha1 describes.
const (
	Wait HandoverPolicy = iota
	Overlap
	End
)

// Name identifies a registration, or a procedure in a manifest, by its URI and match policy.
type Name struct {
	Match wamp.Match
	URI   string
}

// Override is a value that may be unset.
type Override[T any] struct {
	Value T
	Set   bool
}

// Overrides holds the settings that replace a WampService's for some of its procedures. They come from an entry of its
// spec.procedures, or from a WampProcedure that the service covers.
type Overrides struct {
	Idempotent  Override[bool]
	Hold        Override[time.Duration]
	Timeout     Override[time.Duration]
	MaxAttempts Override[int]

	DuringHandover Override[HandoverPolicy]
}

// Declaration combines the WampService entry and the WampProcedure for one URI and match policy. Either may be absent.
type Declaration struct {
	Name
	// Service is the ID of the WampService that covers this URI or pattern, or "".
	Service string
	// Base holds the WampService's settings, or the WampProcedure's if Service is empty.
	Base Settings
	// HasDefaultHold is true if Service is empty and the WampProcedure states no hold.
	HasDefaultHold bool
	// Position is the 1-based index of this URI or pattern in the service's spec.procedures, or 0 if it is not listed there.
	Position int
	// Entry holds the overrides from the service's spec.procedures, and Procedure those from a WampProcedure with this name.
	Entry, Procedure Overrides
}

// Realm indexes the declared call settings of one realm. It is immutable and safe for concurrent use. A nil Realm is empty.
type Realm struct {
	byName   map[Name]*Declaration
	patterns pattern.Index[*Declaration]
	// exactURIs maps a service's ID to its declared exact URIs. idempotentServices is the set of services with any
	// idempotent procedure.
	exactURIs          map[string][]string
	idempotentServices map[string]bool
	// hasHandoverPolicy is true if any declaration sets duringHandover to Overlap or End.
	hasHandoverPolicy bool
}

// NewRealm indexes declarations. Their names must be distinct, and their services must not overlap.
func NewRealm(declarations []Declaration) *Realm {
	r := &Realm{byName: make(map[Name]*Declaration, len(declarations)), exactURIs: map[string][]string{}, idempotentServices: map[string]bool{}}
	for i := range declarations {
		d := &declarations[i]
		r.byName[d.Name] = d
		r.hasHandoverPolicy = r.hasHandoverPolicy || d.Base.DuringHandover != Wait || d.Entry.DuringHandover.Value != Wait || d.Procedure.DuringHandover.Value != Wait
		if d.Match != wamp.Exact {
			r.patterns.Add(d.Match, d.URI, d)
		}
		if d.Service == "" {
			continue
		}
		if d.Match == wamp.Exact {
			r.exactURIs[d.Service] = append(r.exactURIs[d.Service], d.URI)
		}
		if d.Base.Idempotent || d.Entry.Idempotent.Value || d.Procedure.Idempotent.Value {
			r.idempotentServices[d.Service] = true
		}
	}
	return r
}

// Lookup returns the settings for a call of uri. registration names the registration that receives the call, or is nil if
// there is none.
//
// The settings come from the WampProcedure or WampService that covers the registration. Without a registration, they come
// from the most specific one that matches uri. In a WampService, every entry of spec.procedures that matches uri overrides
// the service's settings, whatever was registered.
func (r *Realm) Lookup(uri string, registration *Name) Settings {
	if r == nil {
		return Settings{}
	}
	exact := r.byName[Name{Match: wamp.Exact, URI: uri}]
	if registration == nil {
		return r.withoutRegistration(uri, exact)
	}
	own := exact
	if registration.Match != wamp.Exact {
		own = r.byName[*registration]
	}
	settings := r.resolve(uri, *registration, own, exact)
	if settings.Idempotent && exact != nil && exact != own {
		// If the exact URI is declared as not idempotent, an unrelated idempotent pattern must not make the call run twice.
		sameService := exact.Service != "" && r.serviceOf(*registration) == exact.Service
		settings.Idempotent = sameService || r.resolve(uri, exact.Name, exact, exact).Idempotent
	}
	return settings
}

// DuringHandover returns what happens to an open call of uri during a planned change of the active instance. It is faster
// than Lookup if the whole realm uses the default.
func (r *Realm) DuringHandover(uri string, registration Name) HandoverPolicy {
	if r == nil || !r.hasHandoverPolicy {
		return Wait
	}
	return r.Lookup(uri, &registration).DuringHandover
}

func (r *Realm) withoutRegistration(uri string, exact *Declaration) Settings {
	best := exact
	if best == nil {
		best, _ = r.patterns.Best(uri)
	}
	if best == nil {
		return Settings{}
	}
	settings := r.resolve(uri, best.Name, best, exact)
	if best.Service == "" {
		// A callee that registers any matching pattern would receive the call. So let the call wait for a callee for the
		// longest spec.hold that those patterns state. A pattern's default must not overrule a more specific "hold: 0s".
		r.patterns.Each(uri, func(d *Declaration) {
			if !d.HasDefaultHold {
				settings.Hold = max(settings.Hold, r.resolve(uri, d.Name, d, exact).Hold)
			}
		})
	}
	return settings
}

// resolve returns the settings for a call of uri that goes to registration. own is the declaration with the registration's
// name, and exact the declaration of uri itself. Both may be nil.
func (r *Realm) resolve(uri string, registration Name, own, exact *Declaration) Settings {
	if own != nil && own.Service == "" {
		return own.Base
	}
	member := own // a declaration of the service that the registration belongs to
	var folded rankedOverrides
	r.patterns.Each(uri, func(d *Declaration) {
		if d.Position == 0 {
			return
		}
		folded.add(&d.Entry, d.rank())
		if member == nil && d.selects(registration) {
			member = d
		}
	})
	if member == nil {
		return Settings{}
	}
	if own != nil && own != exact {
		folded.add(&own.Procedure, prefixRank(own.URI)+1)
	}
	if exact != nil {
		folded.add(&exact.Entry, math.MaxInt-1)
		folded.add(&exact.Procedure, math.MaxInt)
	}
	return folded.applyTo(member.Base)
}

// selects reports whether d, an entry of a WampService's spec.procedures, makes registration part of that service. It
// assumes that d and registration both match the same called URI.
func (d *Declaration) selects(registration Name) bool {
	return registration.Match == wamp.Exact || d.Match == wamp.Prefix && strings.HasPrefix(registration.URI, d.URI)
}

// rank returns the precedence of a pattern entry within its service; the highest wins. Wildcards rank lowest, in the order
// of their listing, followed by prefixes from short to long.
func (d *Declaration) rank() int {
	if d.Match == wamp.Wildcard {
		return d.Position
	}
	return prefixRank(d.URI)
}

// prefixRank returns the precedence of a prefix entry, which is higher than any wildcard's. Ranks are two apart, so that a
// WampProcedure can rank just above the entry with the same prefix.
func prefixRank(uri string) int { return 1<<24 + 2*len(uri) }

// serviceOf returns the service that a registration of a pattern belongs to, or "".
func (r *Realm) serviceOf(registration Name) (service string) {
	own := r.byName[registration]
	if own != nil {
		return own.Service
	}
	r.patterns.Each(registration.URI, func(d *Declaration) {
		if d.Position > 0 && d.selects(registration) {
			service = d.Service
		}
	})
	return service
}

// Matches reports whether any WampProcedure or WampService covers uri. If none does, its calls have no settings.
func (r *Realm) Matches(uri string) bool {
	if r == nil {
		return false
	}
	if r.byName[Name{Match: wamp.Exact, URI: uri}] != nil {
		return true
	}
	_, found := r.patterns.Best(uri)
	return found
}

// MayResend reports whether any call to registration can be idempotent. If not, callers can skip Lookup when they decide
// whether to resend a call.
func (r *Realm) MayResend(registration Name) bool {
	switch {
	case r == nil:
		return false
	case registration.Match == wamp.Exact:
		return r.Lookup(registration.URI, &registration).Idempotent
	}
	own := r.byName[registration]
	if own != nil && own.Service == "" {
		return own.Base.Idempotent
	}
	return r.idempotentServices[r.serviceOf(registration)]
}

// ExactURIs returns the exact URIs that are declared in a service. The result must not be modified.
func (r *Realm) ExactURIs(service string) []string {
	if r == nil {
		return nil
	}
	return r.exactURIs[service]
}

// rankedOverrides keeps, for each call setting, the override with the highest precedence so far. So overrides may be added
// in any order.
type rankedOverrides struct {
	idempotent  rankedOverride[bool]
	hold        rankedOverride[time.Duration]
	timeout     rankedOverride[time.Duration]
	maxAttempts rankedOverride[int]
	handover    rankedOverride[HandoverPolicy]
}

func (r *rankedOverrides) add(o *Overrides, rank int) {
	r.idempotent.add(o.Idempotent, rank)
	r.hold.add(o.Hold, rank)
	r.timeout.add(o.Timeout, rank)
	r.maxAttempts.add(o.MaxAttempts, rank)
	r.handover.add(o.DuringHandover, rank)
}

func (r *rankedOverrides) applyTo(base Settings) Settings {
	return Settings{
		Idempotent:  r.idempotent.valueOr(base.Idempotent),
		Hold:        r.hold.valueOr(base.Hold),
		Timeout:     r.timeout.valueOr(base.Timeout),
		MaxAttempts: r.maxAttempts.valueOr(base.MaxAttempts),

		DuringHandover: r.handover.valueOr(base.DuringHandover),
	}
}

// rankedOverride is the highest-ranking override so far for one setting. Its rank is 0 if there is none.
type rankedOverride[T any] struct {
	value T
	rank  int
}

func (r *rankedOverride[T]) add(o Override[T], rank int) {
	if o.Set && rank > r.rank {
		r.value = o.Value
		r.rank = rank
	}
}

func (r *rankedOverride[T]) valueOr(base T) T {
	if r.rank == 0 {
		return base
	}
	return r.value
}
