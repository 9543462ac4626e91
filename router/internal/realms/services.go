package realms

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// effectiveProcedure is a declared procedure or pattern with its effective settings, including those inherited from its
// WampService.
type effectiveProcedure struct {
	*v1alpha1.WampProcedure
	// service is the WampService that the procedure belongs to, or nil.
	service *v1alpha1.WampService
	// overridesService is true if the procedure belongs to a service and also has its own WampProcedure. isServicePattern is
	// true if it is a pattern in spec.procedures of its service.
	overridesService, isServicePattern bool
}

// effectiveProcedures returns the WampProcedures and the entries in spec.procedures of the WampServices, without duplicates.
// A procedure that belongs to a service inherits the service's settings.
func effectiveProcedures(docs *config.Documents) (all []effectiveProcedure) {
	index := services.NewIndex(docs.Services, docs.Procedures)
	positions := map[view.ProcedureKey]int{}
	for _, p := range docs.Procedures {
		service, spec := index.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if service != nil {
			p = &v1alpha1.WampProcedure{Spec: spec}
		}
		positions[view.ProcedureKey{Realm: p.Spec.Realm, Match: p.Spec.Match, URI: p.Spec.URI}] = len(all)
		all = append(all, effectiveProcedure{WampProcedure: p, service: service, overridesService: service != nil})
	}
	for _, service := range docs.Services {
		for _, entry := range service.Spec.Procedures {
			name := view.ProcedureKey{Realm: service.Spec.Realm, Match: entry.Match, URI: entry.URI}
			if _, listed := positions[name]; !listed {
				_, spec := index.Lookup(name.Realm, name.Match, name.URI)
				positions[name] = len(all)
				all = append(all, effectiveProcedure{WampProcedure: &v1alpha1.WampProcedure{Spec: spec}, service: service})
			}
			all[positions[name]].isServicePattern = entry.Match != v1alpha1.MatchExact
		}
	}
	return all
}

func proceduresOf(all []effectiveProcedure) []*v1alpha1.WampProcedure {
	procedures := make([]*v1alpha1.WampProcedure, len(all))
	for i, p := range all {
		procedures[i] = p.WampProcedure
	}
	return procedures
}

// DeclarationsOf converts the WampProcedures and WampServices of docs to the settings that package cluster routes by, under the
// given partition policy.
func DeclarationsOf(docs *config.Documents, policy v1alpha1.PartitionPolicy) (map[registry.ProcedureKey]registry.Declaration, error) {
	all := effectiveProcedures(docs)
	declared, err := Declarations(proceduresOf(all), policy)
	if err != nil {
		return nil, err
	}
	// If a WampProcedure has the same pattern as a service's entry, its settings apply only to registrations of that very
	// pattern. Procedures that merely match the pattern keep the service's settings.
	unrefined := services.NewIndex(docs.Services, nil)
	var patterns []*v1alpha1.WampProcedure
	for _, p := range all {
		if p.isServicePattern {
			_, spec := unrefined.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
			patterns = append(patterns, &v1alpha1.WampProcedure{Spec: spec})
		}
	}
	covering, err := Declarations(patterns, policy)
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		if p.service == nil {
			continue
		}
		// This cannot fail: the call of Declarations above has already validated spec.match.
		match, _ := wamp.ParseMatch(string(p.Spec.Match))
		key := registry.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI}
		d := declared[key]
		d.Service = p.service.ID()
		d.Refined = p.overridesService
		d.Pool.InstanceConcurrency = unrefined.InstanceConcurrency(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if d.Pool.InstanceConcurrency > 0 {
			d.Pool.Service = d.Service
		}
		if p.isServicePattern {
			d.Covers = new(covering[key])
			d.Covers.Service = d.Service
			d.Covers.Pool.InstanceConcurrency = d.Pool.InstanceConcurrency
			d.Covers.Pool.Service = d.Pool.Service
		}
		declared[key] = d
	}
	for realm, declarations := range callsettings.Declarations(docs.Services, docs.Procedures) {
		for _, forCalls := range declarations {
			key := registry.ProcedureKey{Realm: realm, Match: forCalls.Match, URI: forCalls.URI}
			d := declared[key]
			d.ForCalls = forCalls
			declared[key] = d
		}
	}
	for _, service := range docs.Services {
		spec := service.Spec.ProcedureSpec()
		d, err := serviceDeclaration(service, &spec, policy)
		if err != nil {
			return nil, err
		}
		d.Override = true
		declared[registry.ServiceKey(service.Spec.Realm, service.ID())] = *d
	}
	return declared, nil
}

// serviceDeclaration returns the registry.Declaration for a WampService as a whole, with the settings in spec.
func serviceDeclaration(service *v1alpha1.WampService, spec *v1alpha1.WampProcedureSpec, policy v1alpha1.PartitionPolicy) (*registry.Declaration, error) {
	procedure := &v1alpha1.WampProcedure{Spec: *spec}
	procedure.Spec.Match = v1alpha1.MatchExact
	one, err := Declarations([]*v1alpha1.WampProcedure{procedure}, policy)
	d := one[registry.ProcedureKey{Realm: spec.Realm, URI: spec.URI}]
	d.Service = service.ID()
	return &d, err
}

// IsOptional reports whether a procedure is optional in its WampService, so that an instance may take over without
// registering it.
func (st *Set) IsOptional(key registry.ProcedureKey) bool {
	return st.services.Load().Optional(key.Realm, v1alpha1.MatchPolicy(key.Match.String()), key.URI)
}
