package report

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// coverage compares the instances of a service with the procedures that are expected of them.
type coverage struct {
	// listed holds the procedures that the WampService names by exact URI. served holds the procedures registered by the
	// instances that get calls.
	listed   []registry.ProcedureKey
	served   map[registry.ProcedureKey]bool
	optional func(registry.ProcedureKey) bool
	// patterns maps the IDs of the service's pattern registrations to their keys. registrationFor returns the ID of the
	// registration that gets the calls of a URI.
	patterns        map[wamp.ID]registry.ProcedureKey
	registrationFor func(uri string) wamp.ID
}

// coverageOf returns the data for finding the missing procedures of a service. serving lists the instances that get its
// calls.
func (r *Reporter) coverageOf(service registry.ProcedureKey, registered []registry.ProcedureInfo, serving []*instance) coverage {
	c := coverage{
		listed:          r.realms.Node.ListedProcedures(service),
		served:          map[registry.ProcedureKey]bool{},
		optional:        r.realms.IsOptional,
		patterns:        map[wamp.ID]registry.ProcedureKey{},
		registrationFor: r.realms.Node.Realm(service.Realm).Serving,
	}
	for i := range registered {
		if registered[i].Match != wamp.Exact {
			c.patterns[registered[i].Registration] = registered[i].ProcedureKey
		}
	}
	for _, i := range serving {
		maps.Copy(c.served, i.procedures)
	}
	return c
}

// notOffered returns the sorted URIs of the wanted procedures that are not offered, either directly or through a pattern
// registration. It skips optional procedures.
func (c coverage) notOffered(wanted iter.Seq[registry.ProcedureKey], offered map[registry.ProcedureKey]bool) (uris []string) {
	registered := func(key registry.ProcedureKey) bool {
		if offered[key] || key.Match != wamp.Exact {
			return offered[key]
		}
		pattern, byPattern := c.patterns[c.registrationFor(key.URI)]
		return byPattern && offered[pattern]
	}
	byURI := func(a, b registry.ProcedureKey) int {
		return cmp.Or(cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	}
	for _, key := range succession.Missing(wanted, registered, c.optional, byURI) {
		uris = append(uris, key.URI)
	}
	return uris
}

// describeMissing fills in the fields of state that list the procedures which instance i has not registered.
func (c coverage) describeMissing(state *v1alpha1.RouterInstanceState, i *instance) {
	served := c.notOffered(maps.Keys(c.served), i.procedures)
	state.Lacks = len(served)
	state.Lacked = v1alpha1.NewURIList(served[:min(len(served), v1alpha1.MaxLackedProcedures)]...)
	listed := c.notOffered(slices.Values(c.listed), i.procedures)
	state.LacksListed = len(listed)
	state.LackedListed = v1alpha1.NewURIList(listed[:min(len(listed), v1alpha1.MaxLackedProcedures)]...)
}

// missing returns the sorted URIs of the procedures that the WampService lists or some instance has registered, but that no
// serving instance offers. If allServed is true, every registered procedure is treated as offered.
func (c coverage) missing(registered []registry.ProcedureInfo, allServed bool) []string {
	all := make(map[registry.ProcedureKey]bool, len(registered))
	for i := range registered {
		all[registered[i].ProcedureKey] = true
	}
	if allServed {
		return c.notOffered(slices.Values(c.listed), all)
	}
	return c.notOffered(slices.Values(slices.AppendSeq(slices.Clone(c.listed), maps.Keys(all))), c.served)
}
