package report

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// suggestionTTL is how long the "did you mean" suggestion for an unknown URI is cached while calls of that URI
	// continue.
	suggestionTTL = time.Minute
	// searchEvery is the shortest time between two searches for similar URIs, and maxURIsPerSearch the most unknown URIs in
	// one search. Both are limited because a search reads all procedures, and clients can call any number of unknown URIs.
	searchEvery      = time.Second
	maxURIsPerSearch = 8
)

// suggestions caches, for each unknown URI that clients have called, the most similar registered URI.
type suggestions struct {
	mu           sync.Mutex
	byKind       map[view.CallKind]suggestion
	lastSearchAt time.Time
}

type suggestion struct {
	uri string
	at  time.Time
}

// EndedCalls returns the report of this router's recently failed and slow calls, for GET /v1/ended.
func EndedCalls(r *Reporter) *view.EndedCalls {
	out := r.realms.Calls.List()
	out.Member = r.realms.Node.Member()
	for _, record := range out.Inherited {
		for i := range record.Groups {
			record.Groups[i].Resolved = r.isResolved(&record.Groups[i])
		}
	}
	var unknown []*view.CallGroup
	for i := range out.Groups {
		group := &out.Groups[i]
		r.completeGroup(group)
		group.Resolved = r.isResolved(group)
		if group.Cause == view.CauseUnknownURI && !group.Resolved {
			unknown = append(unknown, group)
		}
	}
	r.suggestions.add(r.realms.Node, unknown)
	return out
}

// isResolved reports whether the unknown URI of a group of calls is registered now, or whether its denied call is allowed now.
func (r *Reporter) isResolved(group *view.CallGroup) bool {
	realm := r.realms.Get(group.Realm)
	rules := r.realms.Access(group.Realm)
	switch {
	case realm == nil || rules == nil:
		return false
	case group.Cause == view.CauseUnknownURI:
		return realm.Cluster.Serving(group.URI) != 0
	case group.Cause == view.CauseDenied:
		role := rules.Role(group.Role).ForClient(group.AuthID, group.Attributes)
		return role.Asks(wamp.Exact, group.URI) == nil && role.Allows(auth.Call, group.URI)
	}
	return false
}

// completeGroup fills in the service of a group of failed calls and, if they were denied, the permission that they lack.
func (r *Reporter) completeGroup(group *view.CallGroup) {
	if declared := group.Declaration; declared != nil {
		d := r.realms.Node.Declaration(clusterKey(view.ProcedureKey{Realm: declared.Realm, Match: declared.Match, URI: declared.URI}))
		if d != nil {
			declared.Service = d.Service
		}
		subject, _ := r.subjectOf(clusterKey(view.ProcedureKey{Realm: declared.Realm, Match: declared.Match, URI: declared.URI}))
		foundNoCallee := group.Cause == view.CauseNoCallee || len(group.Latest) > 0 && group.Latest[0].EndedWaiting
		if last := r.silentInstances.of(subject); foundNoCallee && group.Last.After(last.at) {
			group.SilentInstance = last.name
		}
	}
	if group.Cause != view.CauseDenied && group.Cause != view.CausePermissionRemoved {
		return
	}
	rules := r.realms.Access(group.Realm)
	if rules != nil {
		explainDenial(group, rules.Role(group.Role))
	}
}

// explainDenial proposes, in group.Permission, a permission that would allow the denied calls, or else explains the denial
// in group.Detail. If a URI is private to one client, it never proposes to open that URI to all clients of the role.
func explainDenial(group *view.CallGroup, role *auth.Role) {
	own := role.ForClient(group.AuthID, group.Attributes)
	call := access.Request{Action: auth.Call, URI: group.URI}
	general := withPlaceholders(group, role.UnfilledAttribute())
	explanation := access.ExplainPlaceholders(role, group.AuthID, group.Attributes, call)
	switch {
	case own.Asks(wamp.Exact, group.URI) != nil: // an authorizer decides
	case explanation != "":
		group.Detail = explanation
	case own != role && general != group.URI:
		group.Permission = fmt.Sprintf("{uri: %q, allow: [call]}", general)
	case !own.Allows(auth.Call, group.URI) && !access.RefusesAll(role, call):
		group.Detail = fmt.Sprintf("the role %s has %s in this permission, and the URI does not name a proven authid of the caller", group.Role, permissions.Placeholder)
	default:
		group.Permission = fmt.Sprintf("{uri: %s, allow: [call]}", yamlText(group.URI))
	}
}

// withPlaceholders returns the URI of a group of calls as a template. Components that equal the caller's authid, or its
// value of the given attribute, are replaced by placeholders.
func withPlaceholders(group *view.CallGroup, attribute string) string {
	components := strings.Split(group.URI, ".")
	replace := func(value, placeholder string) {
		if i := slices.Index(components, value); i >= 0 && value != "" {
			components[i] = placeholder
		}
	}
	if group.Attributes != nil {
		replace(group.Attributes.Get(attribute), permissions.AttributePlaceholder(attribute))
	}
	replace(group.AuthID, permissions.Placeholder)
	return strings.Join(components, ".")
}

// plainURI matches URIs that YAML reads as the same text without quotes. The dot rules out words such as true.
var plainURI = regexp.MustCompile(`^[A-Za-z][\w-]*(\.[\w-]+)+$`)

// yamlText returns uri as one YAML scalar. It quotes uri if necessary, since a client has chosen it.
func yamlText(uri string) string {
	if plainURI.MatchString(uri) {
		return uri
	}
	return strconv.Quote(uri)
}

// add sets the field Nearest of each group to the most similar registered URI. Searches are rate-limited, and earlier groups
// have priority.
func (s *suggestions) add(node *cluster.Node, groups []*view.CallGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	kept := make(map[view.CallKind]suggestion, len(groups))
	var searches []search
	for _, group := range groups {
		known, found := s.byKind[group.CallKind]
		if found {
			kept[group.CallKind] = known
		}
		outdated := !found || group.Last.Sub(known.at) > suggestionTTL
		if outdated && len(searches) < maxURIsPerSearch && now.Sub(s.lastSearchAt) >= searchEvery {
			searches = append(searches, search{group.CallKind, view.NewSimilarURIFinder(group.URI)})
		}
	}
	if len(searches) > 0 {
		s.lastSearchAt = now
		runSearches(node, searches)
	}
	for _, done := range searches {
		kept[done.kind] = suggestion{uri: done.nearest.URI, at: now}
	}
	s.byKind = kept
	for _, group := range groups {
		group.SimilarURI = kept[group.CallKind].uri
	}
}

type search struct {
	kind    view.CallKind
	nearest *view.SimilarURIFinder
}

func runSearches(node *cluster.Node, searches []search) {
	for key := range node.ProcedureKeys {
		for i := range searches {
			if key.Match == wamp.Exact && key.Realm == searches[i].kind.Realm {
				searches[i].nearest.Consider(key.URI)
			}
		}
	}
}
