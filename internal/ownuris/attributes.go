package ownuris

import "github.com/wamp-operator/wamp-operator/api/v1alpha1"

// DeclaredAttributes returns the names of the attributes that any log-in of a realm can give to a session.
func DeclaredAttributes(realm *v1alpha1.WampRealmSpec) map[string]bool {
	names := map[string]bool{}
	add := func(byName map[string]string) {
		for name := range byName {
			names[name] = true
		}
	}
	for i := range realm.Principals {
		if a := realm.Principals[i].Attributes; a != nil {
			add(a.Values)
		}
	}
	for i := range realm.Tokens {
		if a := realm.Tokens[i].Attributes; a != nil {
			add(a.Claims)
		}
	}
	for i := range realm.Authenticators {
		if a := realm.Authenticators[i].Attributes; a != nil {
			add(a.Fields)
		}
	}
	return names
}
