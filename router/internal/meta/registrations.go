package meta

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func registrationDetails(id wamp.ID, created time.Time, uri string, match wamp.Match, invoke registry.Policy) map[string]any {
	return map[string]any{
		"id": uint64(id), "created": formatTime(created), "uri": uri, "match": match.String(), "invoke": invoke.String(),
	}
}

// idsByMatchPolicy maps the name of a match policy to a []wamp.ID. It is the result of wamp.registration.list and
// wamp.subscription.list.
type idsByMatchPolicy map[string]any

func newIDsByMatchPolicy() idsByMatchPolicy {
	return idsByMatchPolicy{wamp.Exact.String(): []wamp.ID{}, wamp.Prefix.String(): []wamp.ID{}, wamp.Wildcard.String(): []wamp.ID{}}
}

func (p idsByMatchPolicy) add(match wamp.Match, id wamp.ID) {
	p[match.String()] = append(p[match.String()].([]wamp.ID), id)
}

func (p idsByMatchPolicy) sorted() map[string]any {
	for _, ids := range p {
		slices.Sort(ids.([]wamp.ID))
	}
	return p
}

func (m *Meta) registrationList(a *arguments) (result, error) {
	callee, err := m.crossbarSession(a)
	if err != nil {
		return result{}, err
	}
	list := newIDsByMatchPolicy()
	for p := range m.realm.Procedures {
		if callee == 0 || slices.ContainsFunc(p.Callees, func(c registry.CalleeInfo) bool { return c.Session == callee }) {
			list.add(p.Match, m.listedID(a, callee, p.PublicID, func(of wamp.ID) wamp.ID { return m.registrationID(of, &p) }))
		}
	}
	return singleResult(list.sorted()), nil
}

func (m *Meta) registrationLookup(a *arguments) (result, error) {
	match, err := a.match(1)
	if err != nil {
		return result{}, err
	}
	uri, err := a.uri("procedure", match)
	if err != nil {
		return result{}, err
	}
	if p, ok := m.realm.Procedure(match, uri); ok {
		return singleResult(m.registrationID(a.caller.ID, &p)), nil
	}
	return singleResult(nil), nil
}

func (m *Meta) registrationMatch(a *arguments) (result, error) {
	uri, err := a.uri("procedure", wamp.Exact)
	if err != nil {
		return result{}, err
	}
	if p, ok := m.realm.BestMatch(uri); ok {
		return singleResult(m.registrationID(a.caller.ID, &p)), nil
	}
	return singleResult(nil), nil
}

// registration looks up the registration whose id is the call's first argument.
func (m *Meta) registration(a *arguments) (registry.ProcedureInfo, error) {
	id, err := a.id(0, "registration", true)
	if err != nil {
		return registry.ProcedureInfo{}, err
	}
	p, ok := m.realm.Registration(m.findRegistration(a, id))
	if !ok {
		return p, &registry.Error{URI: wamp.ErrNoSuchRegistration, Message: fmt.Sprintf("the realm has no registration %d", id)}
	}
	return p, nil
}

func (m *Meta) registrationGet(a *arguments) (result, error) {
	p, err := m.registration(a)
	return singleResult(registrationDetails(m.registrationID(a.caller.ID, &p), p.Created, p.URI, p.Match, p.Invoke)), err
}

func (m *Meta) listCallees(a *arguments) (result, error) {
	p, err := m.registration(a)
	ids := []wamp.ID{}
	for _, c := range p.Callees {
		ids = append(ids, c.Session)
	}
	return singleResult(ids), err
}

func (m *Meta) countCallees(a *arguments) (result, error) {
	p, err := m.registration(a)
	return singleResult(len(p.Callees)), err
}

// removeCallee removes a callee from a registration (WAMP advanced profile, "Registration
// Revocation").
func (m *Meta) removeCallee(a *arguments) (result, error) {
	p, err := m.registration(a)
	if err != nil {
		return result{}, err
	}
	callee, err := a.id(1, "session", true, "callee_id")
	if err != nil {
		return result{}, err
	}
	reason, err := a.reason(2)
	if err != nil {
		return result{}, err
	}
	stayedInReach := m.realm.WatchRouterOf(callee)
	if !slices.ContainsFunc(p.Callees, func(c registry.CalleeInfo) bool { return c.Session == callee }) || !m.remove(p.Registration, callee, reason) {
		return result{}, &registry.Error{URI: m.notAttachedErrorURI(callee, wamp.ErrNoSuchRegistration), Message: fmt.Sprintf("the session %d is not a callee of %s", callee, p.URI)}
	}
	return result{}, awaitRemoval(stayedInReach, func() bool {
		current, _ := m.realm.Registration(p.Registration)
		return slices.ContainsFunc(current.Callees, func(c registry.CalleeInfo) bool { return c.Session == callee })
	})
}

func (m *Meta) remove(registration, callee wamp.ID, reason string) bool {
	p, ok := m.realm.Registration(registration)
	if !ok {
		return false
	}
	o := command{Do: doRevoke, Match: p.Match, URI: p.URI, Reason: reason}
	return m.realm.SendToSession(callee, o.encode())
}

// RemoveCallee implements dealer.MetaProcedures.
func (m *Meta) RemoveCallee(registration, callee wamp.ID, reason string) {
	_ = m.remove(registration, callee, reason) // if the session has ended, its registrations are removed anyway
}

const (
	// removalWait is how long awaitRemoval waits at most for a removed callee or subscriber to disappear from this router's
	// registry. removalPollInterval is the time between its checks.
	removalWait         = time.Second
	removalPollInterval = 2 * time.Millisecond
)

// awaitRemoval waits up to removalWait until listed returns false. Once this router no longer lists a callee or subscriber,
// the router of that session has removed it too, unless it is out of reach. In that case awaitRemoval returns an error.
func awaitRemoval(stayedInReach, listed func() bool) error {
	end := time.Now().Add(removalWait)
	for listed() && time.Now().Before(end) {
		time.Sleep(removalPollInterval)
	}
	if !stayedInReach() {
		return &registry.Error{URI: wamp.ErrUnavailable, Message: "the router of the session is out of reach: repeat the call later, or kill the session"}
	}
	return nil
}
