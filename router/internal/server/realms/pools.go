package realms

import (
	"reflect"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// realmPools maps the declared procedures of one realm to their overload settings, such as spec.queue. It omits procedures
// without any.
type realmPools map[cluster.ProcedureKey]declaredPool

// declaredPool holds the overload settings of a declared procedure and, for a service's pattern, the settings of the
// procedures that match it.
type declaredPool struct {
	own, covered callsettings.Pool
}

// declarePools applies changed overload settings, such as spec.queue, to the callees of the affected realms.
func (r *Set) declarePools(declared map[cluster.ProcedureKey]cluster.Declaration) {
	byRealm := map[string]realmPools{}
	for key, d := range declared {
		pool := declaredPool{own: d.Pool}
		if d.Covers != nil {
			pool.covered = d.Covers.Pool
		}
		if pool == (declaredPool{}) {
			continue
		}
		if byRealm[key.Realm] == nil {
			byRealm[key.Realm] = realmPools{}
		}
		byRealm[key.Realm][key] = pool
	}
	for realm := range r.All {
		if !reflect.DeepEqual(r.pools[realm.Name], byRealm[realm.Name]) {
			r.applyDeclared(realm)
		}
	}
	r.pools = byRealm
}
