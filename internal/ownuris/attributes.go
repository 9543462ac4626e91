package ownuris

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const attributePrefix = "{attribute:"

// Attributes are the verified attributes of a client.
type Attributes interface {
	// Get returns the value of an attribute, or "".
	Get(name string) string
}

// Value is the Attributes of a supposed client, which has this value for whichever attribute its role uses.
type Value string

// Get implements Attributes.
func (v Value) Get(string) string { return string(v) }

// AttributePlaceholder returns the component that stands for the value of an attribute.
func AttributePlaceholder(name string) string { return attributePrefix + name + "}" }

// AttributeIn returns the name of the attribute that a component of a URI stands for, or "".
func AttributeIn(component string) string {
	rest, opened := strings.CutPrefix(component, attributePrefix)
	name, closed := strings.CutSuffix(rest, "}")
	if !opened || !closed || strings.ContainsAny(name, "{}") {
		return ""
	}
	return name
}

// HasAttribute reports whether the URI of a permission has the placeholder of an attribute.
func HasAttribute(p v1alpha1.Permission) bool { return len(AttributesOf(p)) > 0 }

// AttributesOf returns the names of the attributes in some permissions, each once.
func AttributesOf(permissions ...v1alpha1.Permission) (names []string) {
	for _, p := range permissions {
		for component := range strings.SplitSeq(p.URI, ".") {
			if name := AttributeIn(component); name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// ValueFlaw is Flaw for the value of an attribute, which is JSON text if it was a list or an object.
func ValueFlaw(value string) string {
	switch {
	case value == "":
		return "is missing"
	case value[0] == '[' || value[0] == '{':
		return "is a list or an object"
	}
	return Flaw(value)
}

// Served returns a role as routers apply it. The permissions of a role may refer to only one attribute. If they refer to
// several, no permission that contains an attribute allows anything.
func Served(role v1alpha1.Role) v1alpha1.Role {
	if len(AttributesOf(role.Permissions...)) > 1 {
		return without(role, HasAttribute)
	}
	return role
}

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
