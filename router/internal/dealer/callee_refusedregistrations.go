package dealer

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxRefusedRegistrations is the maximum number of refused REGISTERs that are remembered for one realm.
	maxRefusedRegistrations = 50
	// A refused REGISTER is reported for refusalTTL. If it is repeated, its timestamp is updated at most once per
	// refusalRenewal, so that a callee in a retry loop causes few status updates.
	refusalTTL     = time.Hour
	refusalRenewal = time.Minute
)

// refusedRegistrations are the latest refused REGISTERs of declared procedures, the oldest first.
type refusedRegistrations struct {
	mu   sync.Mutex
	list []v1alpha1.RouterRefusedRegistration
}

// RefusedRegistrations returns the latest refused REGISTER of each declared procedure, the oldest first. It does not fill in
// the entries' services.
func (d *Dealer) RefusedRegistrations() []v1alpha1.RouterRefusedRegistration {
	refused := &d.log.refused
	refused.mu.Lock()
	defer refused.mu.Unlock()
	oldest := time.Now().Add(-refusalTTL).Unix()
	refused.list = slices.DeleteFunc(refused.list, func(r v1alpha1.RouterRefusedRegistration) bool { return r.At < oldest })
	return slices.Clone(refused.list)
}

// noteRefusedRegistration records a refused REGISTER for RefusedRegistrations and in the call log, if its procedure is declared.
func (cl *calleeSide) noteRefusedRegistration(match wamp.Match, uri, reason string) {
	d := cl.dealer
	if len(uri) > v1alpha1.MaxURILength || !d.isDeclared(uri) {
		return
	}
	d.endedCalls.AddRefusal(calllog.Refusal{
		Realm: d.name, Procedure: calllog.Pattern{Match: match, URI: uri}, Session: uint64(cl.session.ID), Instance: cl.name(), Reason: reason,
	})
	d.listRefusedRegistration(match, uri, reason)
}

// isStandbyOfSingle reports whether err only says that a procedure that is declared as single has its one callee. Standbys
// get that error until they take over, so it is not reported as a problem.
func (cl *calleeSide) isStandbyOfSingle(reg *cluster.Registration, err error) bool {
	if !refusedWith(err, wamp.ErrProcedureAlreadyExists) {
		return false
	}
	invoke, declared := cl.dealer.realm.Declared(reg.Match, reg.URI)
	return declared && invoke == registry.Single
}

// listRefusedRegistration records a refused REGISTER of a declared procedure for RefusedRegistrations.
func (d *Dealer) listRefusedRegistration(match wamp.Match, uri, reason string) {
	if len(uri) > v1alpha1.MaxURILength {
		return
	}
	now := time.Now()
	next := v1alpha1.RouterRefusedRegistration{
		Realm:  d.name,
		URI:    strings.Clone(uri),
		Match:  v1alpha1.MatchPolicy(match.String()),
		Reason: strings.Clone(session.TruncateName(reason)),
		At:     now.Unix(),
	}
	refused := &d.log.refused
	refused.mu.Lock()
	defer refused.mu.Unlock()
	at := slices.IndexFunc(refused.list, func(r v1alpha1.RouterRefusedRegistration) bool { return r.URI == next.URI && r.Match == next.Match })
	switch {
	case at >= 0 && refused.list[at].Reason == next.Reason && now.Sub(time.Unix(refused.list[at].At, 0)) < refusalRenewal:
		return
	case at >= 0:
		refused.list = slices.Delete(refused.list, at, at+1)
	case len(refused.list) == maxRefusedRegistrations:
		refused.list = slices.Delete(refused.list, 0, 1)
	}
	refused.list = append(refused.list, next)
}

// isDeclared reports whether a URI is that of a declared procedure, or is selected by a declared pattern.
func (d *Dealer) isDeclared(uri string) bool {
	all := d.stats.Load()
	if all == nil {
		return false
	}
	if all.exact[uri] != nil || all.patterns == nil {
		return all.exact[uri] != nil
	}
	_, selected := all.patterns.Best(uri)
	return selected
}
