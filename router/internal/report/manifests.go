package report

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// maxNamedManifests is how many changed manifests an entry of the history names.
const maxNamedManifests = 4

// DocumentsChanged adds a history entry for the resources that differ between the current configuration (served) and the new
// one (next). Call it before the new one takes effect. served is nil when the router starts.
func (r *Recorder) DocumentsChanged(served, next *config.Documents) {
	if served == nil {
		return
	}
	r.AccessHistory.RememberChangedRoles(served, next)
	changed := changedManifests(served, next)
	if len(changed) == 0 {
		return
	}
	if more := len(changed) - maxNamedManifests; more > 0 {
		changed = append(changed[:maxNamedManifests], fmt.Sprintf("%d more", more))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.since.IsZero() {
		r.add(incidents.Change{At: time.Now(), Kind: incidents.ManifestsChanged, ID: next.Hash, Detail: strings.Join(changed, ", ")})
	}
}

// changedManifests returns a phrase for each realm, service and procedure that was added, changed or removed. It includes no
// field values, which may be secret.
func changedManifests(before, after *config.Documents) []string {
	earlier, current := specsOf(before), specsOf(after)
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(current)) {
		spec, existed := earlier[name]
		switch {
		case !existed:
			changed = append(changed, name+" added")
		case !reflect.DeepEqual(spec, current[name]):
			changed = append(changed, name+" changed")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(earlier)) {
		if current[name] == nil {
			changed = append(changed, name+" removed")
		}
	}
	return changed
}

func specsOf(docs *config.Documents) map[string]any {
	specs := map[string]any{}
	add := func(kind, namespace, name string, spec any) {
		specs[kind+" "+strings.TrimPrefix(namespace+"/"+name, "/")] = spec
	}
	for _, realm := range docs.Realms {
		add("WampRealm", realm.Namespace, realm.Name, &realm.Spec)
	}
	for _, service := range docs.Services {
		add("WampService", service.Namespace, service.Name, &service.Spec)
	}
	for _, procedure := range docs.Procedures {
		add("WampProcedure", procedure.Namespace, procedure.Name, &procedure.Spec)
	}
	return specs
}
