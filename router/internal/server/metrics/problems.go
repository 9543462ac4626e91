package metrics

import "github.com/prometheus/client_golang/prometheus"

var (
	descProblem = describe("problem", "1 for each current problem of a declared procedure or service, as wamp status shows them. "+
		"The reasons are NoCallee, NoUsableCallee, ProceduresMissing, CallsUnserved, CallsFail, CallsSlow, PolicyDiffers, "+
		"CalleesFailing, StandbyMissing and GuaranteeLimited.", "realm", "wamp_service", "procedure", "match", "reason")
	descProblemCount = describe("problems", "Number of problems of declared procedures and services.")
)

var descProblems = []*prometheus.Desc{descProblem, descProblemCount}

func (r *Collector) collectProblems(out sink) {
	found := r.Problems()
	out.gauge(descProblemCount, float64(len(found)))
	for i := range found {
		p := &found[i]
		out.gauge(descProblem, 1, p.Realm, p.Service, p.URI, string(p.Match), string(p.Reason))
	}
}
