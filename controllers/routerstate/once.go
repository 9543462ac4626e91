package routerstate

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Merge returns the procedures of a cluster, from one complete line of each router by the name of its
// pod. It is for clients that read the state once, without a Watcher.
func Merge(lines map[string]*v1alpha1.RouterState) map[snapshot.ProcedureKey]Procedure {
	return view.AllProcedures(lines)
}
