package realms

import (
	"reflect"

	"github.com/wamp-operator/wamp-operator/internal/callsettings"
	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// realmPools has the declarations of one realm that have settings for overload.
type realmPools map[cluster.ProcedureKey]declaredPool

// declaredPool has the settings of a declaration, and those of the procedures that it covers.
type declaredPool struct {
	own, covered callsettings.Pool
}

// declarePools applies the settings for overload to the callees of each realm in which they have changed.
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
