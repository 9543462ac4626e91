package router

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// apply serves new documents. When they are invalid, the previous ones stay in use, and the state
// has the error.
func (r *Router) apply(docs *config.Documents, err error) {
	r.applying.Lock()
	defer r.applying.Unlock()
	r.applyNow(docs, err)
}

func (r *Router) applyNow(docs *config.Documents, err error) {
	now := *r.served.Load()
	if err == nil {
		var declared map[cluster.ProcedureKey]cluster.Declaration
		if declared, err = declarations(docs.Procedures); err == nil {
			now = v1alpha1.RouterDocumentsState{Hash: docs.Hash, Warnings: r.use(docs, declared)}
			r.applied = docs
		}
	}
	switch {
	case err == nil:
	case config.IsTemporary(err):
		now.Error = err.Error()
		r.log.Info("waiting for the rest of the new documents, the previous ones stay in use", "missing", err, "hash", now.Hash)
	case !r.loaded.Load():
		now.Error = err.Error()
		r.log.Error("documents are invalid: no realm is served until they are corrected", "error", err)
	default:
		now.Error = err.Error()
		r.log.Error("documents are invalid, the previous ones stay in use", "error", err, "hash", now.Hash)
	}
	r.served.Store(&now)
	r.admin.Changed(admin.ProcedureKey{})
}

// maxWarnings bounds the warnings about served documents in the state.
const maxWarnings = 20

// use serves documents, and returns warnings about them, one per line.
func (r *Router) use(docs *config.Documents, declared map[cluster.ProcedureKey]cluster.Declaration) string {
	var warnings []string
	access := make(map[string]*auth.Realm, len(docs.Realms))
	history := make(map[string][]broker.HistoryRule, len(docs.Realms))
	options := auth.Options{Secret: docs.Secret, Key: r.decoyKey()}
	for _, realm := range docs.Realms {
		options.Warn = func(message string) { r.log.Warn(message, "realm", realm.Spec.Realm) }
		rules := auth.CompileWith(realm, options)
		for _, problem := range rules.Problems() {
			if problem.Issuer != "" {
				r.log.Error("tokens cannot be verified", "realm", problem.Realm, "issuer", problem.Issuer, "error", problem.Message)
			} else {
				r.log.Error("principal cannot authenticate", "realm", problem.Realm, "authid", problem.AuthID,
					"method", problem.Method, "error", problem.Message)
			}
			if len(warnings) < maxWarnings {
				warnings = append(warnings, problem.String())
			}
		}
		access[realm.Spec.Realm] = rules
		history[realm.Spec.Realm] = remembered(realm.Spec.EventHistory)
	}
	for _, procedure := range docs.Procedures {
		if access[procedure.Spec.Realm] == nil {
			r.log.Warn("procedure declared in a realm without a WampRealm: it cannot be registered",
				"procedure", procedure.Spec.URI, "realm", procedure.Spec.Realm)
		}
	}
	for _, unknown := range docs.Unknown {
		r.log.Warn("documents have a field that this version does not know, it has no effect", "unknown", unknown)
		if len(warnings) < maxWarnings {
			warnings = append(warnings, unknown)
		}
	}
	for _, document := range docs.Ignored {
		r.log.Info("part of the documents has no effect", "document", document)
	}
	r.quorum.Store(int64(docs.Quorum()))
	r.node.SetQuorum(docs.Quorum())
	r.node.SetDeclared(declared)
	r.declareSilences(declared)
	plan := r.planOutgoing(docs)
	warnings = append(warnings, plan.Problems[:min(len(plan.Problems), maxWarnings-len(warnings))]...)
	unsafe := r.exclusiveWarnings(docs.Procedures)
	warnings = append(warnings, unsafe[:min(len(unsafe), maxWarnings-len(warnings))]...)
	r.realms.serve(access, history, concurrencies(docs.Procedures), measured(docs.Procedures))
	r.services.Apply(plan)
	r.watchAuthorizers(access)
	r.describeProcedures(docs.Procedures)
	r.loaded.Store(true)
	r.log.Info("serving documents", "realms", len(docs.Realms), "procedures", len(docs.Procedures), "hash", docs.Hash)
	return strings.Join(warnings, "\n")
}

func remembered(history []v1alpha1.EventHistory) []broker.HistoryRule {
	var rules []broker.HistoryRule
	for _, h := range history {
		rule := broker.HistoryRule{URI: h.URI, Limit: int(*h.Limit)}
		rule.Match, _ = wamp.ParseMatch(string(h.Match))
		rules = append(rules, rule)
	}
	return rules
}

// concurrencies returns the declared concurrency limits of each realm, by registration id.
func concurrencies(procedures []*v1alpha1.WampProcedure) map[string]map[wamp.ID]int {
	all := map[string]map[wamp.ID]int{}
	for _, p := range procedures {
		if p.Spec.Concurrency == nil {
			continue
		}
		in := all[p.Spec.Realm]
		if in == nil {
			in = map[wamp.ID]int{}
			all[p.Spec.Realm] = in
		}
		match, _ := cluster.ParseMatch(string(p.Spec.Match))
		in[cluster.RegistrationID(p.Spec.Realm, match, p.Spec.URI)] = int(*p.Spec.Concurrency)
	}
	return all
}

func declarations(procedures []*v1alpha1.WampProcedure) (map[cluster.ProcedureKey]cluster.Declaration, error) {
	declared := make(map[cluster.ProcedureKey]cluster.Declaration, len(procedures))
	for _, p := range procedures {
		invoke, err := cluster.ParsePolicy(string(p.Spec.Invoke))
		if err != nil {
			return nil, err
		}
		match, err := cluster.ParseMatch(string(p.Spec.Match))
		if err != nil {
			return nil, err
		}
		key := cluster.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI}
		d := cluster.Declaration{
			Invoke: invoke, Override: p.Spec.Enforcement == v1alpha1.EnforceOverride,
			LocalRotation: p.Spec.Rotation == v1alpha1.RotationReplica, Idempotent: p.Spec.Idempotent,
		}
		d.Selection, d.Key = selection(p.Spec.Selection)
		d.KeyWaits = p.Spec.Selection != nil && p.Spec.Selection.WhenBusy == v1alpha1.BusyKeyWait
		d.Failover = failover(p.Spec.Failover)
		if p.Spec.HTTP != nil && p.Spec.Selection == nil {
			d.Selection = cluster.LocalFirst // every replica reaches the same service
		}
		if o := p.Spec.OutlierDetection; o != nil {
			d.Outliers = &cluster.OutlierDetection{
				Failures: int(*o.ConsecutiveFailures), Base: o.BaseEjectionTime.Duration, Most: o.MaxEjectionTime.Duration,
			}
		}
		if p.Spec.Hold != nil {
			d.Hold = p.Spec.Hold.Duration
		}
		if p.Spec.Timeout != nil {
			d.Timeout = p.Spec.Timeout.Duration
		}
		if p.Spec.Concurrency != nil {
			d.Concurrency = int(*p.Spec.Concurrency)
		}
		declared[key] = d
	}
	return declared, nil
}

// selection returns how callees are chosen where the policy leaves that open.
func selection(s *v1alpha1.CalleeSelection) (cluster.Selection, cluster.KeySource) {
	switch {
	case s == nil:
		return cluster.ByPolicy, cluster.KeySource{}
	case s.By == v1alpha1.SelectLocalFirst:
		return cluster.LocalFirst, cluster.KeySource{}
	case s.By == v1alpha1.SelectLeastBusy:
		return cluster.LeastBusy, cluster.KeySource{}
	case s.Key == nil:
		return cluster.ByKey, cluster.KeySource{}
	case s.Key.Argument != nil:
		return cluster.ByKey, cluster.KeySource{Argument: int(*s.Key.Argument) + 1}
	}
	return cluster.ByKey, cluster.KeySource{Keyword: s.Key.Keyword}
}
