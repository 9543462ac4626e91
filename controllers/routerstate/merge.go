package routerstate

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// report is the state that one router has sent on its current stream.
type report = view.Report

// merge combines the routers' reports of one procedure. It reports false if the procedure has no registration.
func merge(key snapshot.ProcedureKey, reports map[string]*report) (Procedure, bool) {
	return view.MergeProcedure(key, sortedReports(reports))
}

func sortedReports(reports map[string]*report) []view.Report {
	sorted := make([]view.Report, 0, len(reports))
	for _, name := range sortedNames(reports) {
		r := *reports[name]
		r.Name = name
		sorted = append(sorted, r)
	}
	return sorted
}

func sortedNames(reports map[string]*report) []string {
	names := make([]string, 0, len(reports))
	for name := range reports {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// addRefusals marks a procedure and its service as changed if a refused registration for it has appeared or disappeared
// between before and after.
func (c *Change) addRefusals(before, after []v1alpha1.RouterRefusedRegistration) {
	for _, refused := range slices.Concat(before, after) {
		if slices.Contains(before, refused) && slices.Contains(after, refused) {
			continue
		}
		c.Procedures = append(c.Procedures, snapshot.ProcedureKey{Realm: refused.Realm, URI: refused.URI, Match: refused.Match})
		if refused.Service != "" {
			c.Services = append(c.Services, refused.Service)
		}
	}
}
