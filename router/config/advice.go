package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// userDocument is a decoded resource from a user's manifest, with its document for error messages.
type userDocument struct {
	doc    *document
	object any
}

// recordUserDocument keeps a resource for the checks that run after all files are read. It skips the operator's snapshot
// files, whose line numbers mean nothing to users.
func (p *parser) recordUserDocument(f file, doc *document, object any) {
	if !f.fromOperator {
		p.userDocuments = append(p.userDocuments, userDocument{doc, object})
	}
}

// addAdvice adds warnings about valid fields that do not have the effect that their author probably
// expects.
func (d *Documents) addAdvice(from userDocument) {
	warn := func(field, format string, args ...any) { d.warn(from.doc, field, format, args...) }
	pattern := func(field, match, uri string) {
		if text := permissions.StarWarning(match, uri); text != "" {
			warn(field, "%s", text)
		}
	}
	d.adviseOnCluster(from.object, warn)
	switch o := from.object.(type) {
	case *v1alpha1.WampProcedure:
		pattern("spec.uri", string(o.Spec.Match), o.Spec.URI)
	case *v1alpha1.WampService:
		for i, entry := range o.Spec.Procedures {
			pattern(fmt.Sprintf("spec.procedures[%d]", i), string(entry.Match), entry.URI)
		}
	case *v1alpha1.WampRealm:
		for _, found := range slices.Concat(permissions.RefusedLogins(o), permissions.PatternWarnings(&o.Spec), permissions.Warnings(&o.Spec)) {
			if !found.Uncertain { // "wamp-router check" prints uncertain findings as notes
				warn(found.Field, "%s", found.Text)
			}
		}
		for i := range o.Spec.Principals {
			c := o.Spec.Principals[i].WampCRA
			if c == nil || c.Salted == nil {
				continue
			}
			secret, _ := d.Secret(o.Namespace, c.SecretRef.Name)
			if value := strings.TrimSpace(string(secret[c.SecretRef.Key])); value != "" && !auth.Derived(value, int(c.Salted.KeyLength)) {
				warn(fmt.Sprintf("spec.principals[%d].wampcra", i),
					"with salted, the key %s of the Secret %s has to be the derived key, %d bytes in base64, and is something else, perhaps the password: make it with wamp-router credential wampcra %s, or leave salted out",
					c.SecretRef.Key, c.SecretRef.Name, c.Salted.KeyLength, o.Spec.Principals[i].AuthID)
			}
		}
	}
}
