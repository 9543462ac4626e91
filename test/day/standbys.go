package day

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// withoutStandby returns the services with fewer than two instances that could serve all current procedures. A drain or an unfinished
// rollout causes this state, and the reports must warn of it.
func (d *driver) withoutStandby() []string {
	var found []string
	for _, service := range services {
		undrained := slices.DeleteFunc(d.serving(service), func(i *instance) bool { return d.manifest.drains(i.name) })
		var served []string
		for _, i := range undrained {
			if service == stock || i.name == d.journal.jobHolder(service) {
				served = append(served, i.release.procedures(service)...)
			}
		}
		served = slices.DeleteFunc(served, func(uri string) bool { return !d.manifest.requires(uri) })
		complete := slices.DeleteFunc(undrained, func(i *instance) bool {
			return slices.ContainsFunc(served, func(uri string) bool { return !slices.Contains(i.release.procedures(service), uri) })
		})
		if len(complete) < replicas {
			found = append(found, service)
		}
	}
	return found
}

// drains reports whether the manifest gives an instance no calls.
func (m *manifest) drains(instance string) bool {
	for _, service := range m.Services {
		for _, rule := range service.Traffic {
			if rule.Instances == instance && rule.Percent == 0 {
				return true
			}
		}
	}
	return false
}

// requires reports whether a procedure belongs to a WampService, and is not optional.
func (m *manifest) requires(uri string) bool {
	for _, service := range m.Services {
		if slices.ContainsFunc(service.Procedures, func(p v1alpha1.ServiceProcedure) bool { return p.URI == uri && p.Optional }) {
			return false
		}
	}
	return m.declares(uri)
}
