package broker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// audience is the set of subscribers that a publisher selects for an event (WAMP advanced profile,
// "Subscriber Black- and Whitelisting"). A nil list was not given; an empty whitelist selects no
// one. Lists are sorted. Strings alias the options that they were read from.
type audience struct {
	exclude, eligible                 []wamp.ID
	excludeAuthID, eligibleAuthID     []string
	excludeAuthRole, eligibleAuthRole []string
	attributes                        []attributeList
	// rewritten reports that eligibleAuthID or eligibleAuthRole differ from the options with these names.
	rewritten bool
}

// attributeList is an option exclude_NAME or eligible_NAME, as in nexus. It selects subscribers by
// the attributes in their HELLO.Details, unless it is verified; see verified.go.
type attributeList struct {
	name     string
	eligible bool // otherwise excluded
	verified bool
	values   []string
}

// maxAttributes is how many of them a publication may have: each is compared for every subscriber.
const maxAttributes = 16

// Thruway's names for eligible_authid and eligible_authrole.
const (
	thruwayAuthIDs   = "_thruway_eligible_authids"
	thruwayAuthRoles = "_thruway_eligible_authroles"
)

// narrow reads a list of eligible names. After an earlier list, only names in both are eligible.
func narrow(earlier []string, key string, value wamp.Value) ([]string, error) {
	list, err := names(key, value)
	return slices.DeleteFunc(list, func(name string) bool { return earlier != nil && !within(earlier, name) }), err
}

// withStandardNames returns the options with the eligible names under the keys that every router
// version knows.
func (a *audience) withStandardNames(given wamp.Dict) wamp.Dict {
	lists := map[string]any{}
	if a.eligibleAuthID != nil {
		lists["eligible_authid"] = a.eligibleAuthID
	}
	if a.eligibleAuthRole != nil {
		lists["eligible_authrole"] = a.eligibleAuthRole
	}
	return extend(wamp.MustDict(given.Format, lists), given.Format, nil, func(w *wamp.DictWriter) {
		for key, value := range given.All() {
			if lists[key] == nil {
				w.Value(key, value)
			}
		}
	})
}

// option reads an option that selects subscribers.
func (a *audience) option(key string, value wamp.Value) (err error) {
	a.rewritten = a.rewritten || key == thruwayAuthIDs || key == thruwayAuthRoles
	switch key {
	case "exclude":
		a.exclude, err = sessions(key, value)
	case "eligible":
		a.eligible, err = sessions(key, value)
	case "exclude_authid":
		a.excludeAuthID, err = names(key, value)
	case "eligible_authid", thruwayAuthIDs:
		a.eligibleAuthID, err = narrow(a.eligibleAuthID, key, value)
	case "exclude_authrole":
		a.excludeAuthRole, err = names(key, value)
	case "eligible_authrole", thruwayAuthRoles:
		a.eligibleAuthRole, err = narrow(a.eligibleAuthRole, key, value)
	default:
		err = a.attribute(key, value)
	}
	return err
}

// attribute reads an option about an attribute. One that is not a list of strings is ignored, as in
// nexus.
func (a *audience) attribute(key string, value wamp.Value) error {
	name, eligible, ok := attributeIn(key)
	if !ok {
		return nil
	}
	values, err := names(key, value)
	if err != nil || len(values) == 0 {
		return nil //nolint:nilerr // see above
	}
	if len(a.attributes) == maxAttributes {
		return fmt.Errorf("option %s: a publication may name at most %d subscriber attributes", key, maxAttributes)
	}
	a.attributes = append(a.attributes, attributeList{name: name, eligible: eligible, values: values})
	return nil
}

// admits reports whether the session may get the event.
func (a *audience) admits(s *session.Session) bool {
	if a == nil {
		return true
	}
	return !within(a.exclude, s.ID) && (a.eligible == nil || within(a.eligible, s.ID)) &&
		a.admitsName(s.Identity.AuthID, s.Identity.Role.Name) && (a.attributes == nil || a.admitsAttributes(s))
}

func (a *audience) admitsAttributes(s *session.Session) bool {
	for i := range a.attributes {
		if !a.attributes[i].admits(s) {
			return false
		}
	}
	return true
}

func (l *attributeList) admits(s *session.Session) bool {
	switch {
	case !l.verified:
		return l.has(s.Attribute(l.name)) == l.eligible
	case l.eligible:
		return l.has(s.Identity.Attributes.Get(l.name))
	}
	return !l.has(s.Identity.Attributes.Get(l.name)) && !l.has(s.Attribute(l.name))
}

func (l *attributeList) has(value string) bool { return value != "" && within(l.values, value) }

// attributeIn returns the attribute by which an option selects subscribers, if it does.
func attributeIn(key string) (name string, eligible, ok bool) {
	name, eligible = strings.CutPrefix(key, "eligible_")
	ok = eligible
	if !eligible {
		name, ok = strings.CutPrefix(key, "exclude_")
	}
	return name, eligible, ok && name != "authid" && name != "authrole" && key != "exclude_me"
}

// choosesAttributes reports whether only subscribers with some attribute are eligible.
func (a *audience) choosesAttributes() bool {
	return a != nil && slices.ContainsFunc(a.attributes, func(l attributeList) bool { return l.eligible })
}

func (a *audience) admitsName(authID, authRole string) bool {
	return !within(a.excludeAuthID, authID) && !within(a.excludeAuthRole, authRole) &&
		(a.eligibleAuthID == nil || within(a.eligibleAuthID, authID)) &&
		(a.eligibleAuthRole == nil || within(a.eligibleAuthRole, authRole))
}

// bySession reports whether the audience names sessions, which are short-lived.
func (a *audience) bySession() bool { return a != nil && (len(a.exclude) > 0 || a.eligible != nil) }

func within[T wamp.ID | string](sorted []T, v T) bool {
	if len(sorted) == 0 {
		return false
	}
	_, found := slices.BinarySearch(sorted, v)
	return found
}

func sessions(key string, value wamp.Value) ([]wamp.ID, error) {
	list, ok := value.Elements()
	if !ok {
		return nil, wrongType(key, "a list of session ids", value)
	}
	ids := []wamp.ID{}
	for v := range list {
		id, ok := v.Uint()
		if !ok {
			return nil, wrongElement(key, "session ids", v)
		}
		ids = append(ids, wamp.ID(id))
	}
	slices.Sort(ids)
	return ids, nil
}

func names(key string, value wamp.Value) ([]string, error) {
	list, ok := value.Elements()
	if !ok {
		return nil, wrongType(key, "a list of strings", value)
	}
	all := []string{}
	for v := range list {
		name, ok := v.Str()
		if !ok {
			return nil, wrongElement(key, "strings", v)
		}
		all = append(all, name)
	}
	slices.SortFunc(all, strings.Compare)
	return all, nil
}
