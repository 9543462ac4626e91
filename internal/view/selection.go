package view

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// MaxPage is how many undeclared procedures one answer has at most.
const MaxPage = 10_000

// Selection is the query of GET /v1/state that leaves undeclared procedures out. The answer has all services and all
// declared procedures, and those undeclared ones that the fields select. The zero value selects none, and its cost does
// not depend on their number. Routers before 0.6.0 ignore a selection, and answer with all procedures.
type Selection struct {
	// URI selects the procedures with exactly this URI or pattern, in any realm.
	URI string
	// Limit is the size of a page of procedures, in the order of CompareKeys. Realm, Text and After apply to that page.
	Limit int
	Realm string
	// Text has words that must all be in the URI, in any case.
	Text string
	// After is the last procedure of the previous page. With it, the answer has nothing but the page.
	After ProcedureKey
}

// Beginning is the After of a first page that is wanted without the services and the declared procedures.
var Beginning = ProcedureKey{Match: v1alpha1.MatchExact}

// State is one line of the state stream.
type State struct {
	v1alpha1.RouterState
	// Totals is set if the router has applied a Selection and the line describes the router.
	Totals *Totals `json:"totals,omitempty"`
}

// Totals counts what a Selection may have left out.
type Totals struct {
	// Undeclared is the number of registered procedures in the cluster that nothing declares.
	Undeclared int `json:"undeclared"`
	// Registrations is the number of registrations of the router's own callees.
	Registrations int `json:"registrations"`
	// Matching is the number of undeclared procedures on this page and the following ones.
	Matching int `json:"matching,omitempty"`
	// Next is Selection.After for the next page, if there is one.
	Next *ProcedureKey `json:"next,omitempty"`
}

// Query returns the selection as the query of a request.
func (s Selection) Query() url.Values {
	query := url.Values{"undeclared": {strconv.Itoa(s.Limit)}}
	optional := map[string]string{
		"uri": s.URI, "realm": s.Realm, "text": s.Text,
		"afterRealm": s.After.Realm, "afterURI": s.After.URI, "afterMatch": string(s.After.Match),
	}
	for name, value := range optional {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// ParseSelection returns the selection in a query, or nil if it has none.
func ParseSelection(query url.Values) (*Selection, error) {
	if !query.Has("undeclared") {
		return nil, nil
	}
	limit, err := strconv.Atoi(query.Get("undeclared"))
	if err != nil || limit < 0 || limit > MaxPage {
		return nil, fmt.Errorf("undeclared=%.40q: write a number from 0 to %d", query.Get("undeclared"), MaxPage)
	}
	return &Selection{
		URI: query.Get("uri"), Limit: limit, Realm: query.Get("realm"), Text: query.Get("text"),
		After: ProcedureKey{Realm: query.Get("afterRealm"), URI: query.Get("afterURI"), Match: v1alpha1.MatchPolicy(query.Get("afterMatch"))},
	}, nil
}

// Matcher returns a function that reports whether a procedure belongs to the page, or to a following one.
func (s Selection) Matcher() func(ProcedureKey) bool {
	words := strings.Fields(strings.ToLower(s.Text))
	return func(key ProcedureKey) bool {
		if s.Realm != "" && key.Realm != s.Realm {
			return false
		}
		for _, word := range words {
			if !strings.Contains(strings.ToLower(key.URI), word) {
				return false
			}
		}
		return CompareKeys(key, s.After) > 0
	}
}

// CompareKeys orders procedures by realm, URI and match.
func CompareKeys(a, b ProcedureKey) int {
	if a.Realm != b.Realm {
		return strings.Compare(a.Realm, b.Realm)
	}
	return cmp.Or(strings.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
}

// Lister is the part of a router that applies selections.
type Lister interface {
	// Select returns the selected procedures. Some of them may have no callee.
	Select(Selection) ([]ProcedureKey, *Totals)
	// Totals returns the totals without a page.
	Totals() *Totals
	// IsDeclared reports whether a WampService or WampProcedure declares a procedure.
	IsDeclared(ProcedureKey) bool
}
