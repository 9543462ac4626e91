package render

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Explanation is the output of the "explain" command: a checklist for one WampProcedure or WampService, which begins with
// its WampCluster and ends with its callees.
type Explanation struct {
	// Kind is "WampService", or empty for a WampProcedure.
	Kind      string `json:"kind,omitempty"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Realm     string `json:"realm"`
	URI       string `json:"uri"`
	Ready     bool   `json:"ready"`
	Steps     []Step `json:"steps"`
	// Calls holds the effective call settings of the declared URIs. It is empty unless the resource's Accepted condition is
	// True.
	Calls []CallSettings `json:"calls,omitempty"`
}

// Step is one check in the output of the "explain" command.
type Step struct {
	// Requirement says briefly what is checked, such as "the WampCluster exists".
	Requirement string `json:"what"`
	// Result says whether the check passed: "yes", "no" or "unknown".
	Result  string `json:"holds"`
	Message string `json:"says"`
}

// NewExplanation builds the checklist for a WampProcedure. clusterErr is the error from reading its WampCluster, or nil.
func NewExplanation(p *v1alpha1.WampProcedure, c *routers.Cluster, clusterErr error) *Explanation {
	e := &Explanation{
		Namespace: p.Namespace, Name: p.Name, Realm: p.Spec.Realm, URI: p.Spec.URI,
		Ready: isReady(p.Status.Conditions, p.Generation),
	}
	if e.addDeclarationSteps(p, c, clusterErr) {
		e.addCalleeSteps(p, c)
		if accepted(p) {
			e.Calls = callSettings(c, p.Spec.Realm, []string{p.Spec.URI})
		}
	}
	return e
}

// addDeclarationSteps adds the checks that the WampCluster and WampRealm are Ready, that p is accepted, and that the routers
// have loaded p. It reports whether the WampCluster could be read.
func (e *Explanation) addDeclarationSteps(p *v1alpha1.WampProcedure, c *routers.Cluster, clusterErr error) bool {
	if clusterErr != nil {
		e.add("the WampCluster exists", "no", clusterErr.Error()+".")
		return false
	}
	e.addConditionStep("WampCluster "+c.Object.Namespace+"/"+c.Object.Name+" is Ready", c.Object.Status.Conditions, v1alpha1.ConditionReady, c.Object.Generation)
	e.addRealmStep(p, c)
	e.addConditionStep("the declaration is accepted", p.Status.Conditions, v1alpha1.ConditionAccepted, p.Generation)
	e.addServedStep(p, c)
	return true
}

func (e *Explanation) kind() string { return cmp.Or(e.Kind, v1alpha1.KindWampProcedure) }

func (e *Explanation) add(what, holds, message string) {
	e.Steps = append(e.Steps, Step{Requirement: what, Result: holds, Message: message})
}

func (e *Explanation) addConditionStep(what string, all []metav1.Condition, kind string, generation int64) {
	switch condition := meta.FindStatusCondition(all, kind); {
	case condition == nil || condition.ObservedGeneration < generation:
		e.add(what, "unknown", "The operator has not processed it yet: check with kubectl wamp version that it is running.")
	case condition.Status == metav1.ConditionTrue:
		e.add(what, "yes", condition.Message)
	case condition.Status == metav1.ConditionFalse:
		e.add(what, "no", condition.Message)
	default:
		e.add(what, "unknown", condition.Message)
	}
}

func (e *Explanation) addRealmStep(p *v1alpha1.WampProcedure, c *routers.Cluster) {
	var found *v1alpha1.WampRealm
	for i := range c.Realms {
		r := &c.Realms[i]
		if r.Spec.Realm == p.Spec.Realm && (found == nil || meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionAccepted)) {
			found = r
		}
	}
	if found == nil {
		message := fmt.Sprintf("No WampRealm of WampCluster %s/%s has spec.realm %q: create one, or delete the %s and recreate it with another spec.realm.",
			c.Object.Namespace, c.Object.Name, p.Spec.Realm, e.kind())
		if c.IncompleteReason != "" {
			message += " (" + c.IncompleteReason + ".)"
		}
		e.add("realm "+p.Spec.Realm+" is declared", "no", message)
		return
	}
	e.addConditionStep("WampRealm "+found.Namespace+"/"+found.Name+" is Ready", found.Status.Conditions, v1alpha1.ConditionReady, found.Generation)
}

// addServedStep adds the check that all routers have loaded the latest snapshot.
func (e *Explanation) addServedStep(p *v1alpha1.WampProcedure, c *routers.Cluster) {
	const what = "the routers serve it"
	if len(c.States) == 0 {
		e.addConditionStep(what, p.Status.Conditions, v1alpha1.ConditionProgrammed, p.Generation)
		return
	}
	var behind, refused []string
	for name, state := range c.States {
		switch documents := state.Router.Documents; {
		case documents.Error != "":
			refused = append(refused, name+" serves an older snapshot: "+documents.Error)
		case documents.Hash != c.Object.Status.SnapshotHash:
			behind = append(behind, name)
		}
	}
	slices.Sort(behind)
	slices.Sort(refused)
	switch {
	case len(refused) > 0:
		e.add(what, "no", strings.Join(refused, "; "))
	case len(behind) > 0:
		e.add(what, "no", fmt.Sprintf("The latest snapshot has not reached %s yet: the kubelet updates it within two minutes.", strings.Join(behind, ", ")))
	case meta.IsStatusConditionTrue(p.Status.Conditions, v1alpha1.ConditionProgrammed):
		e.add(what, "yes", fmt.Sprintf("%s of %d responded, all with the latest snapshot.", phrase.Count(len(c.States), "router"), len(c.Pods)))
	default:
		e.addConditionStep(what, p.Status.Conditions, v1alpha1.ConditionProgrammed, p.Generation)
	}
}

func (e *Explanation) addCalleeSteps(p *v1alpha1.WampProcedure, c *routers.Cluster) {
	if e.addScaledToZeroStep(p.Status.Conditions) {
		return
	}
	if len(c.States) == 0 {
		e.addConditionStep("it has a callee", p.Status.Conditions, v1alpha1.ConditionAvailable, p.Generation)
		return
	}
	live := c.Registered()[view.ProcedureKeyOf(p)]
	if len(live.Callees) == 0 {
		message := fmt.Sprintf("No callee has registered %s in realm %s: start the callee, and check in its log that it joins this realm and that its REGISTER succeeds.", p.Spec.URI, p.Spec.Realm)
		if near := similarRegistrations(c, p); near != "" {
			message += " " + near
		}
		e.add("it has a callee", "no", message)
		return
	}
	e.addConditionStep("it has a callee, with the declared policy", p.Status.Conditions, v1alpha1.ConditionAvailable, p.Generation)
	if last := &e.Steps[len(e.Steps)-1]; last.Result == "yes" {
		last.Message = fmt.Sprintf("%s, %s, active: %s.", phrase.Count(len(live.Callees), "callee"), live.Invoke, activeCallee(live))
	}
	if redundant := meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionRedundant); redundant != nil {
		e.addConditionStep("it has its standbys", p.Status.Conditions, v1alpha1.ConditionRedundant, p.Generation)
	}
}

// similarRegistrations returns a sentence that lists the registrations of p's URI in another realm or with another match
// policy, or "" if there are none.
func similarRegistrations(c *routers.Cluster, p *v1alpha1.WampProcedure) string {
	var near []string
	for key := range c.Registered() {
		if key.URI == p.Spec.URI {
			near = append(near, fmt.Sprintf("%s in realm %s (%s)", key.URI, key.Realm, key.Match))
		}
	}
	if len(near) == 0 {
		return ""
	}
	slices.Sort(near)
	return "Registered instead: " + phrase.AtMost(near, 3) + "."
}

// Write prints the checklist and the call settings as text.
func (e *Explanation) Write(w io.Writer) error {
	state := "is Ready"
	if !e.Ready {
		state = "is not Ready"
	}
	fmt.Fprintf(w, "%s %s/%s %s: %s in realm %s\n\n", e.kind(), e.Namespace, e.Name, state, sanitize(e.URI), sanitize(e.Realm))
	for _, s := range e.Steps {
		mark := map[string]string{"yes": "  yes  ", "no": "  NO   ", "unknown": "  ?    "}[s.Result]
		fmt.Fprintln(w, mark+s.Requirement)
		fmt.Fprint(w, wrapped("       ", s.Message))
	}
	fmt.Fprint(w, describeCalls(e.Calls))
	return nil
}
