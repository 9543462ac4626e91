package routerstate

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// merge combines the routers' reports of one procedure. It reports false if the procedure has no registration.
func merge(key view.ProcedureKey, reports map[string]*view.Report) (view.Procedure, bool) {
	return view.MergeProcedure(key, sortedReports(reports))
}

func sortedReports(reports map[string]*view.Report) []view.Report {
	sorted := make([]view.Report, 0, len(reports))
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		r := *reports[name]
		r.Name = name
		sorted = append(sorted, r)
	}
	return sorted
}

// addRefusals marks a procedure and its service as changed if a refused registration for it has appeared or disappeared
// between before and after.
func (c *Change) addRefusals(before, after []v1alpha1.RouterRefusedRegistration) {
	for _, refused := range slices.Concat(before, after) {
		if slices.Contains(before, refused) && slices.Contains(after, refused) {
			continue
		}
		c.Procedures = append(c.Procedures, view.ProcedureKey{Realm: refused.Realm, URI: refused.URI, Match: refused.Match})
		if refused.Service != "" {
			c.Services = append(c.Services, refused.Service)
		}
	}
}
