package config

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
)

// enforceGrants drops the resources and references in users' manifests that use a WampRealm of another namespace, unless
// that realm grants their namespace access. It skips the operator's snapshot, to which the operator has already applied the
// same rule.
func (p *parser) enforceGrants() {
	realms := make(map[string]*v1alpha1.WampRealm, len(p.docs.Realms))
	for _, realm := range p.docs.Realms {
		realms[realm.Spec.Realm] = realm
	}
	for _, d := range p.userDocuments {
		refuse := func(outcome string, err error) {
			p.docs.Refused++
			p.docs.Ignored = append(p.docs.Ignored, fmt.Sprintf("%s:%d: %s is %s: %v", d.doc.file, d.doc.Line, nameOf(d.doc.Node), outcome, err))
		}
		switch o := d.object.(type) {
		case *v1alpha1.WampRealm:
			served, missing := permissions.ApplyGrants(o, realms)
			o.Spec = served.Spec
			o.Annotations = served.Annotations
			for _, err := range missing {
				refuse("served only in part", err)
			}
		case *v1alpha1.WampProcedure:
			if realm := realms[o.Spec.Realm]; realm != nil {
				if err := realm.CheckProcedureNamespace(o.Namespace); err != nil {
					refuse("not served", err)
					p.deniedByRealm[o] = true
					p.docs.Procedures = slices.DeleteFunc(p.docs.Procedures, func(other *v1alpha1.WampProcedure) bool { return other == o })
				}
			}
		case *v1alpha1.WampService:
			if realm := realms[o.Spec.Realm]; realm != nil {
				if err := realm.CheckProcedureNamespace(o.Namespace); err != nil {
					refuse("not served", err)
					p.deniedByRealm[o] = true
					p.docs.Services = slices.DeleteFunc(p.docs.Services, func(other *v1alpha1.WampService) bool { return other == o })
				}
			}
		}
	}
}
