package main

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// exemptionWarnings returns a warning for each role in limits.rateExempt that no WampRealm declares.
func exemptionWarnings(cfg *v1alpha1.RouterConfiguration, docs *config.Documents) (warnings []string) {
	if cfg.Limits.RateExempt == nil {
		return nil
	}
	declared := map[v1alpha1.RealmRole]bool{}
	for _, realm := range docs.Realms {
		for _, role := range realm.Spec.Roles {
			declared[v1alpha1.RealmRole{Realm: realm.Spec.Realm, Role: role.Name}] = true
		}
	}
	for _, exempt := range cfg.Limits.RateExempt.Roles {
		if !declared[exempt] {
			warnings = append(warnings, fmt.Sprintf("limits.rateExempt lists the role %s of the realm %s, which no WampRealm declares", exempt.Role, exempt.Realm))
		}
	}
	return warnings
}
