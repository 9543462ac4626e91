package report

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Lister implements view.Lister for the administration port.
type Lister struct{ *Reporter }

// IsDeclared implements view.Lister.
func (l Lister) IsDeclared(key view.ProcedureKey) bool {
	return l.realms.Node.Declared(clusterKey(key))
}

// Totals implements view.Lister.
func (l Lister) Totals() *view.Totals {
	undeclared, local := l.realms.Node.Census()
	return &view.Totals{Undeclared: undeclared, Registrations: local}
}

// Select implements view.Lister.
func (l Lister) Select(selection view.Selection) ([]view.ProcedureKey, *view.Totals) {
	var keys []view.ProcedureKey
	if selection.After == (view.Cursor{}) {
		for key := range l.realms.Node.DeclaredKeys {
			keys = append(keys, viewKey(key))
		}
	}
	totals := l.Totals()
	page := l.page(selection, totals)
	for _, key := range l.withURI(selection.URI) {
		if !l.IsDeclared(key) && !slices.Contains(page, key) {
			keys = append(keys, key)
		}
	}
	return append(keys, page...), totals
}

// withURI returns every key that a procedure with uri could have: one for each realm and match policy.
func (l Lister) withURI(uri string) (keys []view.ProcedureKey) {
	if uri == "" {
		return nil
	}
	for realm := range l.realms.All {
		for _, match := range []v1alpha1.MatchPolicy{v1alpha1.MatchExact, v1alpha1.MatchPrefix, v1alpha1.MatchWildcard} {
			keys = append(keys, view.ProcedureKey{Realm: realm.Name, URI: uri, Match: match})
		}
	}
	return keys
}

// page returns the selected page of undeclared procedures, and sets totals.Matching and totals.Next. It holds at most two
// pages of keys in memory.
func (l Lister) page(selection view.Selection, totals *view.Totals) []view.ProcedureKey {
	if selection.Limit == 0 {
		return nil
	}
	var page []view.ProcedureKey
	var last *view.ProcedureKey // the page's last key, once more keys match than fit
	trim := func() {
		slices.SortFunc(page, view.CompareKeys)
		if len(page) > selection.Limit {
			page = page[:selection.Limit]
			last = new(page[len(page)-1])
		}
	}
	matches := selection.Matcher()
	for found := range l.realms.Node.ProcedureKeys {
		key := viewKey(found)
		if !matches(key) || l.realms.Node.Declared(found) {
			continue
		}
		totals.Matching++
		if last == nil || view.CompareKeys(key, *last) < 0 {
			page = append(page, key)
		}
		if len(page) == 2*selection.Limit {
			trim()
		}
	}
	trim()
	if last != nil {
		totals.Next = &view.Cursor{Realm: last.Realm, URI: last.URI, Match: last.Match}
	}
	return page
}

func viewKey(key registry.ProcedureKey) view.ProcedureKey {
	return view.ProcedureKey{Realm: key.Realm, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}
}
