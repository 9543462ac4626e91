package render

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Clusters is an overview of several WampClusters, with one row for each.
type Clusters struct {
	Items []ClusterLine `json:"items"`
	// Notes holds a warning for each namespace without an active operator.
	Notes []string `json:"notes,omitempty"`

	now time.Time
}

// ClusterLine summarizes the status of one WampCluster.
type ClusterLine struct {
	Namespace     string      `json:"namespace"`
	Name          string      `json:"name"`
	Ready         bool        `json:"ready"`
	Replicas      int32       `json:"replicas"`
	ReadyReplicas int32       `json:"readyReplicas"`
	Realms        int32       `json:"realms"`
	Procedures    int32       `json:"procedures"`
	Conditions    []Condition `json:"conditions,omitempty"`
	Created       time.Time   `json:"created"`

	message string
}

// NewClusters builds the overview of items, in the given order. operatorLastSeen maps a namespace to the time at which an
// operator was last active there, or to the zero time if an operator is active now.
func NewClusters(items []v1alpha1.WampCluster, operatorLastSeen map[string]time.Time, now time.Time) *Clusters {
	out := &Clusters{Items: []ClusterLine{}, now: now}
	for i := range items {
		c := &items[i]
		line := ClusterLine{
			Namespace: c.Namespace, Name: c.Name, Ready: isReady(c.Status.Conditions, c.Generation), Replicas: 3,
			ReadyReplicas: c.Status.ReadyReplicas, Realms: c.Status.Realms, Procedures: c.Status.Procedures,
			Conditions: unhealthyConditions(c.Status.Conditions), Created: c.CreationTimestamp.Time,
		}
		if c.Spec.Replicas != nil {
			line.Replicas = *c.Spec.Replicas
		}
		if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
			line.message = ready.Message
		}
		out.Items = append(out.Items, line)
	}
	for _, namespace := range slices.Sorted(maps.Keys(operatorLastSeen)) {
		if last := operatorLastSeen[namespace]; !last.IsZero() {
			out.Notes = append(out.Notes, fmt.Sprintf("No operator has been active in namespace %s for %s: the status above is that old. "+
				"For the current state see kubectl wamp status CLUSTER -n %s.", namespace, ago(now, last), namespace))
		}
	}
	return out
}

// Write prints the clusters as a table.
func (c *Clusters) Write(w io.Writer) error {
	var rows [][]string
	for _, l := range c.Items {
		ready := "True"
		if !l.Ready {
			ready = "False"
		}
		rows = append(rows, []string{
			l.Namespace, l.Name, ready, fmt.Sprintf("%d/%d", l.ReadyReplicas, l.Replicas), fmt.Sprint(l.Realms), fmt.Sprint(l.Procedures),
			ago(c.now, l.Created), l.message,
		})
	}
	if err := table(w, []string{"NAMESPACE", "CLUSTER", "READY", "ROUTERS", "REALMS", "PROCEDURES", "AGE", "MESSAGE"}, rows); err != nil {
		return err
	}
	for i, note := range c.Notes {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}
