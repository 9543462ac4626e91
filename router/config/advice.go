package config

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// declared is a document with its location.
type declared struct {
	path   string
	doc    *yaml.Node
	object any
}

// remember keeps a document until all are read. Documents from the operator are skipped, since
// their line numbers mean nothing to users.
func (p *parser) remember(f file, doc *yaml.Node, object any) {
	if !f.operator {
		p.declared = append(p.declared, declared{f.path, doc, object})
	}
}

// addAdvice adds warnings about valid fields that do not have the effect that their author probably
// expects.
func (d *Documents) addAdvice(from declared) {
	say := func(field, format string, args ...any) {
		d.advice = append(d.advice, fmt.Sprintf("%s:%d: %s: %s", from.path, lineOf(from.doc, field), field, fmt.Sprintf(format, args...)))
	}
	pattern := func(field, match, uri string) {
		if instead := withoutStar(match, uri); instead != "" {
			say(field, "the uri %q matches '*' alone, not any text: write %s", uri, instead)
		}
	}
	d.adviseOnCluster(from.object, say)
	switch o := from.object.(type) {
	case *v1alpha1.WampProcedure:
		pattern("spec.uri", string(o.Spec.Match), o.Spec.URI)
	case *v1alpha1.WampService:
		for i, entry := range o.Spec.Procedures {
			pattern(fmt.Sprintf("spec.procedures[%d]", i), string(entry.Match), entry.URI)
		}
	case *v1alpha1.WampRealm:
		for i := range o.Spec.Roles {
			for j, p := range o.Spec.Roles[i].Permissions {
				field := fmt.Sprintf("spec.roles[%d].permissions[%d]", i, j)
				pattern(field, string(p.Match), p.URI)
				if misplacedAuthID(p.URI) {
					say(field, "{authid} in the uri %q is only text: write it as a whole component, between dots", p.URI)
				}
			}
		}
		for _, found := range ownuris.Warnings(&o.Spec) {
			if !found.Uncertain { // check prints the others as notes
				say(found.Field, "%s", found.Text)
			}
		}
		for i, h := range o.Spec.EventHistory {
			pattern(fmt.Sprintf("spec.eventHistory[%d]", i), string(h.Match), h.URI)
		}
		for i, w := range o.Spec.Webhooks {
			pattern(fmt.Sprintf("spec.webhooks[%d]", i), string(w.Match), w.URI)
		}
		for i := range o.Spec.Principals {
			c := o.Spec.Principals[i].WampCRA
			if c == nil || c.Salted == nil {
				continue
			}
			secret, _ := d.Secret(o.Namespace, c.SecretRef.Name)
			if value := strings.TrimSpace(string(secret[c.SecretRef.Key])); value != "" && !auth.Derived(value, int(c.Salted.KeyLength)) {
				say(fmt.Sprintf("spec.principals[%d].wampcra", i),
					"with salted, the key %s of the Secret %s has to be the derived key, %d bytes in base64, and is something else, perhaps the password: make it with wamp-router credential wampcra %s, or leave salted out",
					c.SecretRef.Key, c.SecretRef.Name, c.Salted.KeyLength, o.Spec.Principals[i].AuthID)
			}
		}
	}
}

// withoutStar returns the equivalent of a URI with a star, as in other routers and shells, or ""
// without a star.
func withoutStar(match, uri string) string {
	head, more := strings.CutSuffix(uri, "*")
	switch {
	case !strings.Contains(uri, "*"):
		return ""
	case more && !strings.Contains(head, "*") && match != string(v1alpha1.PatternWildcard):
		return fmt.Sprintf("uri: %q, match: prefix", head)
	}
	return fmt.Sprintf("uri: %q, match: wildcard, in which an empty component stands for any", strings.ReplaceAll(uri, "*", ""))
}
