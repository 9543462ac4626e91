package config

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// enforceGrants leaves out the documents of users that reach into a realm of another namespace without its
// consent, as the operator does with objects. A snapshot has no grants: the operator has decided on it.
func (p *parser) enforceGrants() {
	realms := make(map[string]*v1alpha1.WampRealm, len(p.docs.Realms))
	for _, realm := range p.docs.Realms {
		realms[realm.Spec.Realm] = realm
	}
	refused := map[any]bool{}
	for _, d := range p.declared {
		var err error
		switch o := d.object.(type) {
		case *v1alpha1.WampRealm:
			err = o.CheckAuthGrants(realms)
		case *v1alpha1.WampProcedure:
			if realm := realms[o.Spec.Realm]; realm != nil {
				err = realm.CheckProcedureNamespace(o.Namespace)
			}
		}
		if err != nil {
			refused[d.object] = true
			p.docs.Refused++
			p.docs.Ignored = append(p.docs.Ignored, fmt.Sprintf("%s:%d: %s is not served: %v", d.path, d.doc.Line, nameOf(d.doc), err))
		}
	}
	p.docs.Realms = slices.DeleteFunc(p.docs.Realms, func(o *v1alpha1.WampRealm) bool { return refused[o] })
	p.docs.Procedures = slices.DeleteFunc(p.docs.Procedures, func(o *v1alpha1.WampProcedure) bool { return refused[o] })
}
