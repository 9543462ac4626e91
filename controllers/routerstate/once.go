package routerstate

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Merge combines the routers' states into the procedures of the cluster. lines maps each pod's name to its router's full
// state. Merge is for clients that read the state once, without a Watcher.
func Merge(lines map[string]*v1alpha1.RouterState) map[snapshot.ProcedureKey]Procedure {
	return view.MergeAllProcedures(lines)
}
