package realms

import (
	"reflect"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// realmOverloadSettings maps the declared procedures of one realm to their overload settings, such as spec.queue. It omits procedures
// without any.
type realmOverloadSettings map[registry.ProcedureKey]declaredOverloadSettings

// declaredOverloadSettings holds the overload settings of a declared procedure and, for a service's pattern, the settings of the
// procedures that match it.
type declaredOverloadSettings struct {
	own, ofMatchingProcedures callsettings.Pool
}

// applyOverloadSettings applies changed overload settings, such as spec.queue, to the callees of the affected realms.
func (st *Set) applyOverloadSettings(declared map[registry.ProcedureKey]registry.Declaration) {
	byRealm := map[string]realmOverloadSettings{}
	for key, d := range declared {
		pool := declaredOverloadSettings{own: d.Pool}
		if d.Covers != nil {
			pool.ofMatchingProcedures = d.Covers.Pool
		}
		if pool == (declaredOverloadSettings{}) {
			continue
		}
		if byRealm[key.Realm] == nil {
			byRealm[key.Realm] = realmOverloadSettings{}
		}
		byRealm[key.Realm][key] = pool
	}
	for realm := range st.All {
		if !reflect.DeepEqual(st.overloadSettings[realm.Name], byRealm[realm.Name]) {
			st.applyDeclared(realm)
		}
	}
	st.overloadSettings = byRealm
}
