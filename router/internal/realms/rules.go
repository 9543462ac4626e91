package realms

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// electionRules tells the election of active callees which procedures are optional, and which roles may register them. It
// implements election.Rules for one version of the configuration.
type electionRules struct {
	services *services.Index
	realms   map[string]*auth.Realm
	owners   map[rolePattern][]string
}

// rolePattern identifies the URI pattern of a role's permission in a realm.
type rolePattern struct{ realm, match, uri string }

// ownersOf maps each URI pattern for which a permission allows REGISTER to the names of the roles with that permission.
func ownersOf(realms []*v1alpha1.WampRealm) map[rolePattern][]string {
	owners := map[rolePattern][]string{}
	for _, realm := range realms {
		for _, role := range realm.Spec.Roles {
			for _, p := range role.Permissions {
				if slices.Contains(p.Allow, v1alpha1.ActionRegister) {
					pattern := rolePattern{realm: realm.Spec.Realm, match: string(p.Match), uri: p.URI}
					owners[pattern] = append(owners[pattern], role.Name)
				}
			}
		}
	}
	return owners
}

// SetRules passes the optional procedures and the roles' permissions in docs to the election of active callees. Call Declare
// afterwards.
func (st *Set) SetRules(docs *config.Documents, realms map[string]*auth.Realm) {
	index := services.NewIndex(docs.Services, nil)
	st.services.Store(index)
	st.Node.SetRules(electionRules{services: index, realms: realms, owners: ownersOf(docs.Realms)})
}

// Optional implements election.Rules.
func (e electionRules) Optional(realm string, match wamp.Match, uri string) bool {
	return e.services.Optional(realm, v1alpha1.MatchPolicy(match.String()), uri)
}

// MayRegister implements election.Rules.
func (e electionRules) MayRegister(realm, role string, match wamp.Match, uri string) bool {
	rules := e.realms[realm]
	if rules == nil {
		return false
	}
	request := access.Request{Action: auth.Register, Match: match, URI: uri}
	return !access.RefusesAll(rules.Role(role), request)
}

// Owners implements election.Rules.
func (e electionRules) Owners(realm string, match wamp.Match, uri string) []string {
	return e.owners[rolePattern{realm: realm, match: match.String(), uri: uri}]
}
