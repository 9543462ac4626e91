// Package callsettings has the one lookup from a called URI to the settings of the call. docs/procedures.md states
// the rule for users.
//
// To add a setting, add it to Settings and Overrides, fold it in layers.add, read it from the resources in
// resources.go, and add it to the plain statement of the rule in the test of router/internal/server/realms.
package callsettings

import (
	"math"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Settings are those of one call. The zero value applies to a call without a declaration.
type Settings struct {
	Idempotent bool
	// Hold is how long the call waits for a callee. Ask for it without a registration.
	Hold time.Duration
	// Timeout and MaxAttempts are 0 if they are not declared.
	Timeout     time.Duration
	MaxAttempts int

	DuringHandover HandoverPolicy
}

// None are the settings of a call without a declaration. Like all Settings behind a pointer, they are never modified.
var None = &Settings{}

// HandoverPolicy is what a planned handover does with an open call.
type HandoverPolicy uint8

// The values of duringHandover, which package v1alpha1 describes.
const (
	Wait HandoverPolicy = iota
	Overlap
	End
)

// Name identifies a registration or a declaration in a realm.
type Name struct {
	Match wamp.Match
	URI   string
}

// Override is a value that may be unset.
type Override[T any] struct {
	Value T
	Set   bool
}

// Overrides are the settings that an entry of a WampService, or a WampProcedure inside of one, changes.
type Overrides struct {
	Idempotent  Override[bool]
	Hold        Override[time.Duration]
	Timeout     Override[time.Duration]
	MaxAttempts Override[int]

	DuringHandover Override[HandoverPolicy]
}

// Declaration is all that is declared under one name.
type Declaration struct {
	Name
	// Service is the id of the WampService that the name belongs to, or "".
	Service string
	// Base are the settings of that service, or else those of the WampProcedure.
	Base Settings
	// Position is that of the service's entry with this name, counted from 1. It is 0 if there is no such entry.
	Position int
	// Entry is what that entry changes, and Procedure what a WampProcedure with this name changes in the service.
	Entry, Procedure Overrides
}

// Realm has the declarations of one realm. It is immutable and safe for concurrent use. A nil Realm has none.
type Realm struct {
	named    map[Name]*Declaration
	patterns pattern.Index[*Declaration]
	// listed has the exact URIs of each service, and resends the services in which some call is idempotent.
	listed  map[string][]string
	resends map[string]bool
	// skipsWait reports that some declaration sets duringHandover to Overlap or End.
	skipsWait bool
}

// NewRealm returns the lookup for declarations with distinct names, whose services do not overlap.
func NewRealm(declarations []Declaration) *Realm {
	r := &Realm{named: make(map[Name]*Declaration, len(declarations)), listed: map[string][]string{}, resends: map[string]bool{}}
	for i := range declarations {
		d := &declarations[i]
		r.named[d.Name] = d
		r.skipsWait = r.skipsWait || d.Base.DuringHandover != Wait || d.Entry.DuringHandover.Value != Wait || d.Procedure.DuringHandover.Value != Wait
		if d.Match != wamp.Exact {
			r.patterns.Add(d.Match, d.URI, d)
		}
		if d.Service == "" {
			continue
		}
		if d.Match == wamp.Exact {
			r.listed[d.Service] = append(r.listed[d.Service], d.URI)
		}
		if d.Base.Idempotent || d.Entry.Idempotent.Value || d.Procedure.Idempotent.Value {
			r.resends[d.Service] = true
		}
	}
	return r
}

// Lookup returns the settings of a call of the URI. registration is the one that gets the call, or nil if there is none.
//
// The declaration of the registration applies. Without a registration, the most specific declaration that matches
// the URI applies. In a service, every entry that matches the URI overrides the service, whatever was registered.
func (r *Realm) Lookup(uri string, registration *Name) Settings {
	if r == nil {
		return Settings{}
	}
	exact := r.named[Name{Match: wamp.Exact, URI: uri}]
	if registration == nil {
		return r.withoutRegistration(uri, exact)
	}
	own := exact
	if registration.Match != wamp.Exact {
		own = r.named[*registration]
	}
	settings := r.resolve(uri, *registration, own, exact)
	if settings.Idempotent && exact != nil && exact != own {
		// A pattern of another declaration must not make a call run twice that is declared by its own name.
		sameService := exact.Service != "" && r.serviceOf(*registration) == exact.Service
		settings.Idempotent = sameService || r.resolve(uri, exact.Name, exact, exact).Idempotent
	}
	return settings
}

// DuringHandover returns that setting of a call. It needs no lookup in a realm where all calls have the default.
func (r *Realm) DuringHandover(uri string, registration Name) HandoverPolicy {
	if r == nil || !r.skipsWait {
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
		// A callee of any matching pattern would take the call, so it waits for each as long as that one allows.
		r.patterns.Each(uri, func(d *Declaration) {
			settings.Hold = max(settings.Hold, r.resolve(uri, d.Name, d, exact).Hold)
		})
	}
	return settings
}

// resolve returns the settings that the declaration of a registration gives to a call. own and exact are the
// declarations with the name of the registration and of the call. Both may be nil.
func (r *Realm) resolve(uri string, registration Name, own, exact *Declaration) Settings {
	if own != nil && own.Service == "" {
		return own.Base
	}
	member := own // a declaration of the service that the registration belongs to
	var folded layers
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
	return folded.over(member.Base)
}

// selects reports whether the entry selects a registration, given that both match one URI.
func (d *Declaration) selects(registration Name) bool {
	return registration.Match == wamp.Exact || d.Match == wamp.Prefix && strings.HasPrefix(registration.URI, d.URI)
}

// rank orders the patterns of a service: wildcards as they are listed, then prefixes from short to long.
func (d *Declaration) rank() int {
	if d.Match == wamp.Wildcard {
		return d.Position
	}
	return prefixRank(d.URI)
}

// prefixRank is above all positions, and leaves room for a WampProcedure after each prefix.
func prefixRank(uri string) int { return 1<<24 + 2*len(uri) }

// serviceOf returns the service that a registration of a pattern belongs to, or "".
func (r *Realm) serviceOf(registration Name) (service string) {
	own := r.named[registration]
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

// Matches reports whether a declaration matches the URI. If none does, its calls have no settings.
func (r *Realm) Matches(uri string) bool {
	if r == nil {
		return false
	}
	if r.named[Name{Match: wamp.Exact, URI: uri}] != nil {
		return true
	}
	_, found := r.patterns.Best(uri)
	return found
}

// MayResend reports whether some call that a registration gets can be idempotent. The calls of other registrations
// need no lookup for that.
func (r *Realm) MayResend(registration Name) bool {
	switch {
	case r == nil:
		return false
	case registration.Match == wamp.Exact:
		return r.Lookup(registration.URI, &registration).Idempotent
	}
	own := r.named[registration]
	if own != nil && own.Service == "" {
		return own.Base.Idempotent
	}
	return r.resends[r.serviceOf(registration)]
}

// Listed returns the exact URIs that are declared in a service. The result must not be modified.
func (r *Realm) Listed(service string) []string {
	if r == nil {
		return nil
	}
	return r.listed[service]
}

// layers has, for each setting, the override with the highest rank so far. So patterns may be added in any order.
type layers struct {
	idempotent  layer[bool]
	hold        layer[time.Duration]
	timeout     layer[time.Duration]
	maxAttempts layer[int]
	handover    layer[HandoverPolicy]
}

func (l *layers) add(o *Overrides, rank int) {
	l.idempotent.add(o.Idempotent, rank)
	l.hold.add(o.Hold, rank)
	l.timeout.add(o.Timeout, rank)
	l.maxAttempts.add(o.MaxAttempts, rank)
	l.handover.add(o.DuringHandover, rank)
}

func (l *layers) over(base Settings) Settings {
	return Settings{
		Idempotent:  l.idempotent.or(base.Idempotent),
		Hold:        l.hold.or(base.Hold),
		Timeout:     l.timeout.or(base.Timeout),
		MaxAttempts: l.maxAttempts.or(base.MaxAttempts),

		DuringHandover: l.handover.or(base.DuringHandover),
	}
}

// layer is one setting. Its rank is 0 until an override has set it.
type layer[T any] struct {
	value T
	rank  int
}

func (l *layer[T]) add(o Override[T], rank int) {
	if o.Set && rank > l.rank {
		l.value = o.Value
		l.rank = rank
	}
}

func (l *layer[T]) or(base T) T {
	if l.rank == 0 {
		return base
	}
	return l.value
}
