package routerstate

import (
	"strings"
)

// IgnoresFailover reports whether any serving router has warned that it does not support a WampProcedure's spec.failover.
func (v View) IgnoresFailover() bool {
	for _, r := range v.Replicas {
		if r.Serving() && strings.Contains("\n"+r.State.Documents.Warnings, "\nspec.failover of procedure ") {
			return true
		}
	}
	return false
}
