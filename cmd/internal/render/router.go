package render

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// routerContainer is the name of the router's container in its pod.
const routerContainer = "router"

// Router is one replica: its pod, and what it says of itself.
type Router struct {
	Pod   string `json:"pod"`
	Node  string `json:"node,omitempty"`
	Image string `json:"image,omitempty"`
	// Address is the administration address of a router that was found without Kubernetes. Pod is then its name.
	Address string `json:"address,omitempty"`
	// State is ready, not ready, draining, minority, or why the pod does not run.
	State    string `json:"state"`
	Restarts int32  `json:"restarts"`
	// Heard: the rest is what it said. Trouble is why it was not heard.
	Heard         bool     `json:"heard"`
	Trouble       string   `json:"trouble,omitempty"`
	Version       string   `json:"version,omitempty"`
	Sessions      int      `json:"sessions"`
	Registrations int      `json:"registrations"`
	Snapshot      string   `json:"snapshot,omitempty"` // served, older or refused; without Kubernetes its hash, or refused
	Members       []string `json:"members,omitempty"`
	// Links are the replicas that it can send calls to; nil when its version does not tell.
	Links    []string `json:"links,omitempty"`
	ListHash string   `json:"listHash,omitempty"`
	Keys     []string `json:"keys,omitempty"`

	links bool
}

func newRouters(c *routers.Cluster) []Router {
	var out []Router
	for i := range c.Pods {
		out = append(out, newRouter(c, &c.Pods[i]))
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.Addresses), routers.CompareNames) {
		r := Router{Pod: name, Address: c.Addresses[name], State: "out of reach", Trouble: c.Trouble[name]}
		out = append(out, withState(c, r))
	}
	return out
}

func newRouter(c *routers.Cluster, pod *corev1.Pod) Router {
	r := Router{Pod: pod.Name, Node: pod.Spec.NodeName, State: podState(pod), Trouble: c.Trouble[pod.Name]}
	for _, container := range pod.Spec.Containers {
		if r.Image == "" || container.Name == routerContainer {
			r.Image = container.Image
		}
	}
	for _, status := range pod.Status.ContainerStatuses {
		r.Restarts += status.RestartCount
	}
	return withState(c, r)
}

// withState returns r with what the router has reported.
func withState(c *routers.Cluster, r Router) Router {
	line := c.States[r.Pod]
	if line == nil {
		return r
	}
	self := line.Router
	r.Heard, r.Version, r.Sessions, r.Members, r.ListHash, r.Keys = true, self.Version, self.Sessions, self.Members, self.ListHash, self.Keys
	for _, p := range line.Procedures {
		for _, callee := range p.Callees {
			if callee.Replica == self.Replica {
				r.Registrations++
			}
		}
	}
	if totals := c.Totals[r.Pod]; totals != nil {
		r.Registrations = totals.Registrations
	}
	r.State = routerState(self, r.State)
	switch {
	case self.Documents.Error != "":
		r.Snapshot = "refused"
	case c.Standalone():
		r.Snapshot = short(self.Documents.Hash)
	case self.Documents.Hash == c.Object.Status.SnapshotHash:
		r.Snapshot = "served"
	default:
		r.Snapshot = "older"
	}
	if links := c.Links[r.Pod]; links != nil {
		r.links = true
		for _, l := range links.Links {
			if l.Up {
				r.Links = append(r.Links, l.Replica)
			}
		}
	}
	return r
}

// routerState is what a router says, unless Kubernetes knows that it is going.
func routerState(self *v1alpha1.RouterReplicaState, pod string) string {
	switch {
	case self.Draining:
		return "draining"
	case pod == "stopping":
		return pod
	case self.Minority:
		return "minority"
	case self.Ready:
		return "ready"
	}
	return "not ready"
}

// podState is why the router of a pod may not be there, in the words of Kubernetes.
func podState(pod *corev1.Pod) string {
	if pod.DeletionTimestamp != nil {
		return "stopping"
	}
	for _, s := range pod.Status.ContainerStatuses {
		if w := s.State.Waiting; w != nil && w.Reason != "" {
			return w.Reason
		}
		if t := s.State.Terminated; t != nil && t.Reason != "" {
			return t.Reason
		}
	}
	for _, condition := range pod.Status.Conditions {
		switch {
		case condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse:
			return condition.Reason
		case condition.Type == corev1.PodReady && condition.Status == corev1.ConditionTrue:
			return "ready"
		}
	}
	if pod.Status.Phase == corev1.PodRunning {
		return "not ready"
	}
	return string(pod.Status.Phase)
}

// row is a line of the table. What was not heard is unknown, and not none.
func (r *Router) row(replicas int) []string {
	image := path.Base(r.Image)
	if name, digest, found := strings.Cut(image, "@sha256:"); found && len(digest) > 12 {
		image = name + "@" + digest[:12]
	}
	row := []string{r.Pod, r.Node, image, r.State}
	if r.Address != "" {
		row = []string{r.Pod, r.Address, r.Version, r.State}
	}
	if !r.Heard {
		return append(row, "?", "?", "?", "?", "?", "?")
	}
	links := "?"
	if r.links {
		links = fmt.Sprintf("%d/%d", len(r.Links), max(replicas-1, 0))
	}
	return append(row, fmt.Sprint(r.Sessions), fmt.Sprint(r.Registrations), r.Snapshot,
		fmt.Sprintf("%d/%d", len(r.Members), replicas), links, short(r.ListHash))
}

func short(hash string) string { return hash[:min(len(hash), 8)] }

// findings are what a router says that somebody should see, beside the conditions: those are what the
// operator makes of it, and the operator may be away.
func findings(c *routers.Cluster, all []Router, now time.Time) []string {
	out := unheard(all)
	states := map[string]*v1alpha1.RouterReplicaState{}
	for name, state := range c.States {
		states[name] = state.Router
	}
	for _, r := range all {
		if !r.Heard {
			continue
		}
		var links []v1alpha1.RouterLinkState
		if answer := c.Links[r.Pod]; answer != nil {
			links = answer.Links
		}
		for _, p := range view.JudgeRouter(r.Pod, links, states) {
			title := p.Title()
			if !p.Since.IsZero() {
				title += " (for " + ago(now, p.Since) + ")"
			}
			out = append(out, title+": "+p.Text)
		}
	}
	return out
}

// unheard says of the routers that were not heard why, once where it is the same of several.
func unheard(all []Router) []string {
	var reasons []string
	pods := map[string][]string{}
	for _, r := range all {
		if r.Trouble == "" {
			continue
		}
		reason := strings.TrimRight(strings.ReplaceAll(r.Trouble, r.Pod, "POD"), ".")
		if pods[reason] == nil {
			reasons = append(reasons, reason)
		}
		pods[reason] = append(pods[reason], r.Pod)
	}
	var out []string
	for _, reason := range reasons {
		text := strings.ReplaceAll(reason, "POD", pods[reason][0])
		out = append(out, fmt.Sprintf("%s did not respond: %s.", strings.Join(pods[reason], ", "), text))
	}
	return out
}
