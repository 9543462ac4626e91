package realms

import (
	"maps"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// declaredElections holds the election of a declared procedure, and for a pattern that of the procedures which it selects.
type declaredElections struct {
	own, ofMatchingProcedures cluster.Election
}

// realmElections holds the elections of a realm's declared procedures.
type realmElections map[registry.ProcedureKey]declaredElections

// applyElections updates the callees of each realm in which a procedure has joined or left an election.
func (st *Set) applyElections(declared map[registry.ProcedureKey]registry.Declaration) {
	byRealm := map[string]realmElections{}
	for key, d := range declared {
		if byRealm[key.Realm] == nil {
			byRealm[key.Realm] = realmElections{}
		}
		byRealm[key.Realm][key] = declaredElections{
			own:                  cluster.DeclaredElection(key, &d),
			ofMatchingProcedures: cluster.DeclaredElection(key, d.Covers),
		}
	}
	for realm := range st.All {
		if !maps.Equal(st.elections[realm.Name], byRealm[realm.Name]) {
			st.applyDeclared(realm)
		}
	}
	st.elections = byRealm
}

// noteElection passes a change of the active callee to the realm's dealer. It ignores other meta events.
func (st *Set) noteElection(in *Realm, e *control.MetaEvent) {
	if e.Active == nil {
		return
	}
	var winner *dealer.Client
	if e.Elected && e.Active.Term != 0 {
		_, winner, _, _ = st.Session(e.Session)
	}
	in.Dealer.SetElected(registry.ProcedureKey{Realm: e.Realm, Match: e.Match, URI: e.URI}, winner)
}
