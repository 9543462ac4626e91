package config

import (
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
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
	return notes
}

// noteEffects adds the findings about the resources in users' manifests.
func (p *parser) noteEffects() {
	if len(p.userDocuments) == 0 { // the operator's snapshot needs no index
		return
	}
	docs := p.docs
	index := services.NewIndex(docs.Services, nil)
	for _, from := range p.userDocuments {
		if p.deniedByRealm[from.object] {
			continue
		}
		note := func(field, format string, args ...any) { docs.note(from.doc, field, format, args...) }
		switch o := from.object.(type) {
		case *v1alpha1.WampCluster:
			noteAvailable(note, o)
			noteGoMemoryLimit(note, &o.Spec.Pod)
			docs.checkPodNamespace(from.doc, o)
			for _, autoscaler := range p.autoscalers {
				docs.noteAutoscaler(autoscaler, o)
			}
		case *v1alpha1.WampRealm:
			noteAnonymousPages(note, o, docs.Cluster)
		case *v1alpha1.WampProcedure:
			service, inherited := index.Lookup(o.Spec.Realm, o.Spec.Match, o.Spec.URI)
			noteOptOut(note, "idempotent", o.Spec.Idempotent, inherited.Idempotent, service)
			noteOptOut(note, "reroute", o.Spec.Reroute, inherited.Reroute, service)
			noteHTTPRetries(note, &o.Spec)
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

// noteAnonymousPages adds a note if pages outside Kubernetes can reach an anonymous realm without TLS, and no origin is listed.
// cluster may be nil.
func noteAnonymousPages(note noteFunc, realm *v1alpha1.WampRealm, cluster *v1alpha1.WampCluster) {
	if realm.Spec.Anonymous == nil || cluster == nil {
		return
	}
	spec := &cluster.Spec
	isExposed := spec.Service.Type == corev1.ServiceTypeLoadBalancer || spec.Service.Type == corev1.ServiceTypeNodePort
	if isExposed && spec.Listener.TLS == nil && len(spec.Listener.WebSocket.AllowedOrigins) == 0 {
		note("spec.anonymous", "a page at http:// with a public host name cannot log in anonymously: "+
			"list its origin in spec.listener.webSocket.allowedOrigins of WampCluster %s, or use TLS", cluster.Name)
	}
}

// noteOptOut adds a note if a WampProcedure turns a setting of its service off. service is nil if nothing is inherited.
func noteOptOut(note noteFunc, field string, own, inherited *bool, service *v1alpha1.WampService) {
	if own != nil && !*own && ptr.Deref(inherited, false) {
		note("spec."+field, "this false overrides the true of WampService %s: leave the field out to inherit that value", service.Name)
	}
}

// noteHTTPRetries adds a note if a procedure asks for retries, but does not state whether its HTTP service is idempotent.
func noteHTTPRetries(note noteFunc, spec *v1alpha1.WampProcedureSpec) {
	if spec.HTTP == nil || spec.Idempotent != nil {
		return
	}
	if ptr.Deref(spec.HTTP.Retries, 0) > 0 || ptr.Deref(spec.Reroute, false) {
		note("spec.http", "a 503 without Retry-After is not retried, because the request may have run: "+
			"send that header and set idempotent: false to confirm, or set idempotent: true")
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
