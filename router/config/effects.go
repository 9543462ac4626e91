package config

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
)

// This file finds valid settings with an effect that their author may not want. Most are notes, because the effect may be
// intended, and "wamp-router check --strict" has to pass then.

// noteFunc records a note about a field.
type noteFunc func(field, format string, args ...any)

// RouterNotes returns notes, each with file and line, about the configuration that was loaded from path.
func RouterNotes(path string, cfg *v1alpha1.RouterConfiguration) (notes []string) {
	note := func(field, format string, args ...any) {
		notes = append(notes, ProblemIn(path, field, fmt.Sprintf(format, args...)).Error())
	}
	host, _, _ := net.SplitHostPort(cfg.Admin.Listen)
	if cfg.Admin.TokenFile == "" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		note("admin.tokenFile", "without a token, wamp status, top and ui get 401 from another host or from outside the router's container: "+
			"set admin.tokenFile, and pass --admin-token-file to them")
	}
	noteBurst(note, "limits", &cfg.Limits)
	noteCollectorPort(note, "tracing", cfg.Tracing)
	return notes
}

// noteEffects adds the findings about the resources in users' manifests.
func (p *parser) noteEffects() {
	if len(p.userDocuments) == 0 { // the operator's snapshot needs no index
		return
	}
	docs := p.docs
	index := services.NewIndex(docs.Services, docs.Procedures)
	authorizers := docs.heldAuthorizers()
	for _, from := range p.userDocuments {
		if p.deniedByRealm[from.object] {
			continue
		}
		note := func(field, format string, args ...any) { docs.note(from.doc, field, format, args...) }
		switch o := from.object.(type) {
		case *v1alpha1.WampCluster:
			noteAvailable(note, o)
			noteBurst(note, "spec.limits", &o.Spec.Limits)
			noteCollectorPort(note, "spec.tracing", o.Spec.Tracing)
			noteGoMemoryLimit(note, &o.Spec.Pod)
			docs.checkPodNamespace(from.doc, o)
			for _, autoscaler := range p.autoscalers {
				docs.noteAutoscaler(autoscaler, o)
			}
		case *v1alpha1.WampProcedure:
			// A WampService decides on the failover of the procedures that it selects.
			service, spec := index.Lookup(o.Spec.Realm, o.Spec.Match, o.Spec.URI)
			if service == nil {
				spec = o.Spec
				noteExclusive(note, o, docs.Cluster)
				noteDrain(note, o.Spec.Invoke, o.Spec.Traffic)
				noteHeldAuthorizer(note, &o.Spec, authorizers[o.Spec.Realm])
			}
			docs.noteShortTimeout(note, "spec.timeout", o.Spec.Timeout, &spec)
		case *v1alpha1.WampService:
			noteDrain(note, o.Spec.Invoke, &o.Spec.Traffic)
			spec := o.Spec.ProcedureSpec()
			docs.noteShortTimeout(note, "spec.timeout", o.Spec.Timeout, &spec)
			for i := range o.Spec.Procedures {
				docs.noteShortTimeout(note, fmt.Sprintf("spec.procedures[%d].timeout", i), o.Spec.Procedures[i].Timeout, &spec)
			}
		}
	}
}

// noteAvailable explains a value whose name suggests the opposite of its effect. One router cannot split, and two have a
// warning of their own.
func noteAvailable(note noteFunc, cluster *v1alpha1.WampCluster) {
	replicas := *cluster.Spec.Replicas
	if cluster.Spec.PartitionPolicy == v1alpha1.PartitionAvailable && replicas > 2 {
		note("spec.partitionPolicy", "with Available, WampCluster %s follows Majority, so a take-over from a killed router takes about a second, "+
			"and it stops if it loses %d of its %d routers, as it would with the fuller of two nodes or zones: "+
			"set AllSides to keep every side of a split serving, or Majority to confirm", cluster.Name, (replicas+1)/2, replicas)
	}
}

const kindAutoscaler = "HorizontalPodAutoscaler"

// noteAutoscaler adds a note if a HorizontalPodAutoscaler can leave the cluster with two routers and Majority.
func (d *Documents) noteAutoscaler(autoscaler *document, cluster *v1alpha1.WampCluster) {
	scalesCluster := autoscaler.text("spec.scaleTargetRef.kind") == v1alpha1.KindWampCluster &&
		autoscaler.text("spec.scaleTargetRef.name") == cluster.Name && !namespacesDiffer(autoscaler.text("metadata.namespace"), cluster.Namespace)
	fewest, _ := strconv.Atoi(autoscaler.text("spec.minReplicas")) // the default is 1
	most, _ := strconv.Atoi(autoscaler.text("spec.maxReplicas"))
	if scalesCluster && fewest <= 2 && most >= 2 && cluster.Spec.PartitionPolicy != v1alpha1.PartitionAllSides {
		d.note(autoscaler, "spec.minReplicas", "scaled to two routers, WampCluster %s keeps Majority, and stops while either is lost or replaced: "+
			"set minReplicas: 3, or partitionPolicy: AllSides in the WampCluster", cluster.Name)
	}
}

// noteExclusive names the price of the default of failover.exclusive in a cluster that states Majority. cluster may be nil.
func noteExclusive(note noteFunc, procedure *v1alpha1.WampProcedure, cluster *v1alpha1.WampCluster) {
	if cluster == nil || cluster.Spec.PartitionPolicy != v1alpha1.PartitionMajority || *cluster.Spec.Replicas < 2 {
		return
	}
	if procedure.Spec.Exclusive(v1alpha1.PartitionMajority) && procedure.Spec.Failover.Exclusive == nil {
		note("spec.failover", "WampProcedure %s is exclusive, so its standby takes over from a killed router after about a second: "+
			"set failover.exclusive to false for a quicker take-over, or to true to confirm", procedure.Name)
	}
}

// noteDrain adds a note for a drain under the policy single that does not cover all instances.
func noteDrain(note noteFunc, invoke v1alpha1.InvocationPolicy, traffic *v1alpha1.Traffic) {
	drained := traffic.Shares() // single allows no percentage but 0
	drainsAll := slices.ContainsFunc(drained, func(share v1alpha1.TrafficShare) bool { return share.Instances == "*" })
	if invoke == v1alpha1.InvokeSingle && len(drained) > 0 && !drainsAll {
		note("spec.traffic", `with invoke: single, another instance takes over from a drained one, and stays active after the drain: to stop all calls, write instances: "*"`)
	}
}

// ownerLossWait is how long, under Majority, a call can wait for a new owner of its procedure after a router was lost.
const ownerLossWait = 2 * time.Second

// noteShortTimeout adds a note if a call of a procedure with the settings in spec can time out while it waits for a new owner.
// timeout may be nil.
func (d *Documents) noteShortTimeout(note noteFunc, field string, timeout *metav1.Duration, spec *v1alpha1.WampProcedureSpec) {
	if timeout == nil || timeout.Duration >= ownerLossWait || !ownerChoosesCallee(spec) {
		return
	}
	if c := d.Cluster; c == nil || c.Spec.PartitionPolicy != v1alpha1.PartitionAllSides && *c.Spec.Replicas > 2 {
		note(field, "with Majority, a pool's calls can wait up to %v after a router was lost, and then time out: "+
			"raise the timeout, or set partitionPolicy: AllSides in the WampCluster", ownerLossWait)
	}
}

// ownerChoosesCallee reports whether all calls pass through the router that owns the procedure.
func ownerChoosesCallee(spec *v1alpha1.WampProcedureSpec) bool {
	if spec.Selection != nil {
		return spec.Selection.By == v1alpha1.SelectLeastBusy
	}
	return spec.Invoke == v1alpha1.InvokeRoundRobin && spec.Rotation != v1alpha1.RotationReplica
}

// authorizersByRealm maps a realm's name to the URIs of the authorizers that are registered in it.
func authorizersByRealm(realms []*v1alpha1.WampRealm) map[string][]string {
	uris := map[string][]string{}
	for _, realm := range realms {
		for i := range realm.Spec.Roles {
			if a := realm.Spec.Roles[i].Authorizer; a != nil {
				name := cmp.Or(a.Realm, realm.Spec.Realm)
				uris[name] = append(uris[name], a.Procedure)
			}
		}
	}
	return uris
}

// heldAuthorizers is like authorizersByRealm, but returns only those whose calls wait for a callee because a WampProcedure
// states no hold.
func (d *Documents) heldAuthorizers() map[string][]string {
	authorizers := authorizersByRealm(d.Realms)
	declarations := callsettings.Declarations(d.Services, d.Procedures)
	hasDefaultHold := func(declared callsettings.Declaration) bool { return declared.HasDefaultHold }
	for realm, uris := range authorizers {
		all := callsettings.NewRealm(declarations[realm])
		stated := callsettings.NewRealm(slices.DeleteFunc(slices.Clone(declarations[realm]), hasDefaultHold))
		authorizers[realm] = slices.DeleteFunc(uris, func(uri string) bool { return all.Lookup(uri, nil).Hold <= stated.Lookup(uri, nil).Hold })
	}
	return authorizers
}

// noteHeldAuthorizer names the price of the default of hold for a procedure that declares one of the authorizers.
func noteHeldAuthorizer(note noteFunc, spec *v1alpha1.WampProcedureSpec, authorizers []string) {
	name := callsettings.NameOf(spec.Match, spec.URI)
	i := slices.IndexFunc(authorizers, func(uri string) bool { return pattern.Matches(name.Match, name.URI, uri) })
	if i >= 0 && spec.Hold == nil && spec.HTTP == nil {
		note("spec.hold", "while the authorizer %s has no callee, each request waits 5 s before it is refused: "+
			"set hold: 0s so that only the first one waits, or hold: %v to confirm", authorizers[i], v1alpha1.DefaultServiceHold)
	}
}

func noteBurst(note noteFunc, field string, limits *v1alpha1.Limits) {
	burst := ptr.Deref(limits.MessageBurst, 0)
	if rate := ptr.Deref(limits.MessagesPerSecond, 0); burst > 0 && burst < rate {
		note(field+".messageBurst", "an HTTP client gets 429 beyond %d requests at once, although messagesPerSecond is %d: raise or remove messageBurst", burst, rate)
	}
}

func noteCollectorPort(note noteFunc, field string, tracing *v1alpha1.Tracing) {
	if tracing == nil {
		return
	}
	if u, err := url.Parse(tracing.Endpoint); err == nil && u.Scheme == "http" && u.Port() == "" {
		note(field+".endpoint", "without a port, spans go to port 4317: write the collector's port, as in http://%s:4317 or http://%[1]s:443", u.Host)
	}
}

// goMemoryLimit matches a value of GOMEMLIMIT, and captures it as a Kubernetes quantity.
var goMemoryLimit = regexp.MustCompile(`^(\d{1,19}(?:[KMGT]i)?)B?$`)

// noteGoMemoryLimit adds a note if GOMEMLIMIT keeps the routers from using a quarter of their container's memory or more.
func noteGoMemoryLimit(note noteFunc, pod *v1alpha1.PodShape) {
	var container float64
	if pod.Resources != nil {
		container = pod.Resources.Limits.Memory().AsApproximateFloat64()
	}
	for i, variable := range pod.Env {
		found := goMemoryLimit.FindStringSubmatch(variable.Value)
		if variable.Name != "GOMEMLIMIT" || found == nil {
			continue
		}
		limit, err := resource.ParseQuantity(found[1])
		if err == nil && (container == 0 || limit.AsApproximateFloat64() < 0.75*container) {
			note(fmt.Sprintf("spec.pod.env[%d]", i), "routers refuse connections when their live memory nears GOMEMLIMIT (%s), although their container may use more: "+
				"remove the variable, or raise it", variable.Value)
		}
	}
}

// checkPodNamespace adds a warning if spec.pod.env sets POD_NAMESPACE to something other than the cluster's namespace, and
// a note if the manifest does not show whether it does.
func (d *Documents) checkPodNamespace(doc *document, cluster *v1alpha1.WampCluster) {
	for i, variable := range cluster.Spec.Pod.Env {
		source := ptr.Deref(variable.ValueFrom, corev1.EnvVarSource{})
		isEmpty := variable.Value == "" && variable.ValueFrom == nil
		isNamespace := variable.Value != "" && variable.Value == cluster.Namespace || source.FieldRef != nil && source.FieldRef.FieldPath == "metadata.namespace"
		if variable.Name != "POD_NAMESPACE" || isEmpty || isNamespace {
			continue
		}
		report := d.note
		if namespacesDiffer(variable.Value, cluster.Namespace) && !strings.Contains(variable.Value, "$(") {
			report = d.warn
		}
		report(doc, fmt.Sprintf("spec.pod.env[%d]", i), "a router stays unready unless POD_NAMESPACE is the namespace of WampCluster %s: rename the variable", cluster.Name)
	}
}
