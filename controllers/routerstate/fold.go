package routerstate

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// report is what one router has reported on its current stream.
type report struct {
	replica    v1alpha1.RouterReplicaState
	procedures map[snapshot.ProcedureKey]v1alpha1.RouterProcedureState
	services   map[string]v1alpha1.RouterServiceState
}

// fold adds a line of the stream and returns the procedures that it changed. Lines before the first
// complete one are ignored; heard is false for them.
func (r *report) fold(line *v1alpha1.RouterState) (changed []snapshot.ProcedureKey, heard bool) {
	if r.procedures == nil && !line.Complete {
		return nil, false
	}
	if line.Router != nil {
		r.replica = *line.Router
	}
	if line.Complete {
		return r.replace(line.Procedures), true
	}
	for _, p := range line.Procedures {
		key := keyOf(p)
		old, known := r.procedures[key]
		switch {
		case len(p.Callees) == 0 && known:
			delete(r.procedures, key)
			changed = append(changed, key)
		case len(p.Callees) > 0 && (!known || !equal(old, p)):
			r.procedures[key] = p
			changed = append(changed, key)
		}
	}
	return changed, true
}

func (r *report) replace(procedures []v1alpha1.RouterProcedureState) (changed []snapshot.ProcedureKey) {
	next := make(map[snapshot.ProcedureKey]v1alpha1.RouterProcedureState, len(procedures))
	for _, p := range procedures {
		if len(p.Callees) > 0 {
			next[keyOf(p)] = p
		}
	}
	for key, p := range next {
		if old, known := r.procedures[key]; !known || !equal(old, p) {
			changed = append(changed, key)
		}
	}
	for key := range r.procedures {
		if _, still := next[key]; !still {
			changed = append(changed, key)
		}
	}
	r.procedures = next
	return changed
}

// merge returns a procedure of the cluster from the reports of its routers.
func merge(key snapshot.ProcedureKey, reports map[string]*report) (Procedure, bool) {
	return view.OneProcedure(key, sortedReports(reports))
}

func sortedReports(reports map[string]*report) []view.Report {
	sorted := make([]view.Report, 0, len(reports))
	for _, name := range sortedNames(reports) {
		r := reports[name]
		sorted = append(sorted, view.Report{Name: name, Router: &r.replica, Procedures: r.procedures, Services: r.services})
	}
	return sorted
}

func keyOf(p v1alpha1.RouterProcedureState) snapshot.ProcedureKey {
	return snapshot.ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
}

func equal(a, b v1alpha1.RouterProcedureState) bool {
	return a.Invoke == b.Invoke && a.Registration == b.Registration && slices.Equal(a.Callees, b.Callees) &&
		a.Active == b.Active && a.Term == b.Term && slices.Equal(a.ActiveChanges, b.ActiveChanges)
}

func sortedNames(reports map[string]*report) []string {
	names := make([]string, 0, len(reports))
	for name := range reports {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// addRefusals adds the procedures and services whose refused registration is in only one of two lists.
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
