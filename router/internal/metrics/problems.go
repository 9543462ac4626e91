package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

var (
	descProblem = describe("problem", "1 for each current problem of a declared procedure or service, as wamp status shows them. "+
		"The reasons are NoCallee, NoUsableCallee, ProceduresMissing, CallsUnserved, CallsFail, CallsSlow, PolicyDiffers, "+
		"CalleesFailing, CalleeFrozen, CalleeRefused, StandbyMissing, GuaranteeLimited, CallsDenied, StateFails, JobFails, JobNotRunning and CalleeCrashes. "+
		"JobBehindHistory and JobLostEvents concern a job that reads events. "+
		"AuthenticatorMissing and AuthenticatorSilent are problems of a realm, as is CalleeFrozen for undeclared procedures. "+
		"RouterFull is a problem of the router itself, and has no other labels.", "realm", "wamp_service", "procedure", "match", "reason")
	descProblemCount  = describe("problems", "Number of problems of declared procedures and services.")
	descCalleeMissing = describe("callee_missing", "1 for each procedure or service without a callee that has standbys: 0, a hold of at most 10 s and no scalesToZero.",
		"realm", "wamp_service", "procedure", "match", "invoke")
)

var descProblems = []*prometheus.Desc{descProblem, descProblemCount, descCalleeMissing}

func (col *Collector) collectProblems(out *sink) {
	found := slices.Clone(col.Problems())
	slices.SortFunc(found, func(a, b view.Problem) int {
		return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Service, b.Service), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	out.gauge(descProblemCount, float64(len(found)))
	for i := range found {
		p := &found[i]
		out.forRealm(p.Realm).gauge(descProblem, 1, p.Service, p.URI, string(p.Match), string(p.Reason))
	}
}

func (col *Collector) collectMissingCallees(out *sink) {
	for _, v := range col.MissingCallees() {
		out.forRealm(v.Realm).gauge(descCalleeMissing, 1, v.Service, v.URI, string(v.Match), string(v.Invoke))
	}
}
