package router

import (
	"context"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/httpapi"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// newHTTP returns the server of the HTTP requests that belong to no transport of WAMP.
func (r *Router) newHTTP() *httpapi.Server {
	return httpapi.New(httpapi.Config{
		Realm: r.httpRealm, Admit: r.admitRequest, Sessions: r.sessions,
		Rate: r.cfg.Limits.MessageRate, Burst: r.cfg.Limits.MessageBurst, Stopping: r.draining.Load,
		Mixed:  func() bool { return r.node.Mixed() },
		Close:  func(session wamp.ID) { r.node.CloseSession(session) },
		Memory: r.memory, Backlog: r.cfg.Limits.SoftLimit, MaxBacklog: r.cfg.Limits.HardLimit, MaxBody: r.cfg.Limits.MaxMessage,
	})
}

// httpRealm returns a realm that HTTP clients can use, or nil.
func (r *Router) httpRealm(name string) *httpapi.Realm {
	if found := r.realms.get(name); found != nil && found.access.Load().HTTP() {
		return &found.http
	}
	return nil
}

// admitRequest authenticates an HTTP request. It joins no realm: no list names its session.
func (r *Router) admitRequest(ctx context.Context, s *session.Session, in *httpapi.Realm, c *httpapi.Credentials) *session.Refusal {
	rules := in.Access.Load()
	if rules == nil {
		return noSuchRealm(in.Name)
	}
	hello := &session.Hello{Realm: in.Name, AuthID: c.AuthID, AuthMethods: []string{c.Method}}
	attempt, err := r.newAttempt(s, hello)
	if err != nil {
		return r.refuse(in.Name, err)
	}
	identity, err := r.authenticate(ctx, s, hello, func() (auth.Identity, error) { return c.Check(ctx, rules, attempt) })
	if err == nil && identity.Realm != "" && identity.Realm != in.Name {
		err = &auth.Refusal{URI: wamp.ErrNotAuthorized, Message: "the authenticator selected the realm " + identity.Realm + ": send the request there"}
	}
	if err != nil {
		return r.refuse(in.Name, err)
	}
	s.Admitted(in.Name, identity, in.Access)
	return nil
}

// describeProcedures passes the declared procedures to the realms that HTTP clients can use. Patterns are left
// out: they have no URI to call.
func (r *Router) describeProcedures(declared []*v1alpha1.WampProcedure) {
	all := map[string][]httpapi.Procedure{}
	for _, p := range declared {
		if p.Spec.Match == v1alpha1.MatchExact {
			described := httpapi.Procedure{URI: p.Spec.URI}
			if p.Spec.Timeout != nil {
				described.Timeout = p.Spec.Timeout.Duration
			}
			all[p.Spec.Realm] = append(all[p.Spec.Realm], described)
		}
	}
	for _, found := range r.realms.byName.Range {
		found := found.(*realm)
		found.http.Describe(all[found.name])
	}
}
