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

// Router is one row of the router table in "status". It combines the pod's state with the router's own report.
type Router struct {
	Pod   string `json:"pod"`
	Node  string `json:"node,omitempty"`
	Image string `json:"image,omitempty"`
	// Address is the router's admin address. It is set only without Kubernetes; Pod then holds the router's name.
	Address string `json:"address,omitempty"`
	// State is "ready", "not ready", "draining", "minority", or the reason why the pod is not running.
	State    string `json:"state"`
	Restarts int32  `json:"restarts"`
	// Responded is true if the router reported its state, from which the fields from Version on are filled. Otherwise Error
	// says why it did not.
	Responded     bool   `json:"heard"`
	Error         string `json:"trouble,omitempty"`
	Version       string `json:"version,omitempty"`
	Sessions      int    `json:"sessions"`
	Registrations int    `json:"registrations"`
	// Snapshot is "served" if the router has loaded the latest snapshot, or else "older" or "refused". Without Kubernetes it
	// is the snapshot's hash, or "refused".
	Snapshot string   `json:"snapshot,omitempty"`
	Members  []string `json:"members,omitempty"`
	// Links lists the routers to which this router has a working connection for calls. It is nil if there are none, or if
	// the request for them has failed.
	Links    []string `json:"links,omitempty"`
	ListHash string   `json:"listHash,omitempty"`
	Keys     []string `json:"keys,omitempty"`

	linksKnown bool
}

func newRouters(c *routers.Cluster) []Router {
	var out []Router
	for i := range c.Pods {
		out = append(out, newRouter(c, &c.Pods[i]))
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.Addresses), routers.CompareNames) {
		r := Router{Pod: name, Address: c.Addresses[name], State: "out of reach", Error: c.Errors[name]}
		out = append(out, withState(c, r))
	}
	return out
}

func newRouter(c *routers.Cluster, pod *corev1.Pod) Router {
	r := Router{Pod: pod.Name, Node: pod.Spec.NodeName, State: podState(pod), Error: c.Errors[pod.Name]}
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

// withState returns r with the fields filled in from the router's state in c. It returns r unchanged if the router did not
// respond.
func withState(c *routers.Cluster, r Router) Router {
	line := c.States[r.Pod]
	if line == nil {
		return r
	}
	self := line.Router
	r.Responded, r.Version, r.Sessions, r.Members, r.ListHash, r.Keys = true, self.Version, self.Sessions, self.Members, self.ListHash, self.Keys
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
		r.Snapshot = shortHash(self.Documents.Hash)
	case self.Documents.Hash == c.Object.Status.SnapshotHash:
		r.Snapshot = "served"
	default:
		r.Snapshot = "older"
	}
	if links := c.Links[r.Pod]; links != nil {
		r.linksKnown = true
		for _, l := range links.Links {
			if l.Up {
				r.Links = append(r.Links, l.Replica)
			}
		}
	}
	return r
}

// routerState returns the text of the STATE column from the router's own report. If the pod's state is "stopping", that
// overrides every state but "draining".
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

// podState returns "ready", "not ready", "stopping", or Kubernetes' reason why the pod is not running, such as
// "CrashLoopBackOff".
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

// row returns the router's cells in the status table. Values that the router did not report are shown as "?", not as zero.
func (r *Router) row(replicas int) []string {
	image := path.Base(r.Image)
	if name, digest, found := strings.Cut(image, "@sha256:"); found && len(digest) > 12 {
		image = name + "@" + digest[:12]
	}
	row := []string{r.Pod, r.Node, image, r.State}
	if r.Address != "" {
		row = []string{r.Pod, r.Address, r.Version, r.State}
	}
	if !r.Responded {
		return append(row, "?", "?", "?", "?", "?", "?")
	}
	links := "?"
	if r.linksKnown {
		links = fmt.Sprintf("%d/%d", len(r.Links), max(replicas-1, 0))
	}
	return append(row, fmt.Sprint(r.Sessions), fmt.Sprint(r.Registrations), r.Snapshot,
		fmt.Sprintf("%d/%d", len(r.Members), replicas), links, shortHash(r.ListHash))
}

func shortHash(hash string) string { return hash[:min(len(hash), 8)] }

// findings describes the routers that did not respond, and the problems in the reports of the others. The operator derives
// the WampCluster's conditions from the same reports, but it may not be running.
func findings(c *routers.Cluster, all []Router, now time.Time) []string {
	out := noResponseFindings(all)
	states := c.RouterStates()
	for _, r := range all {
		if !r.Responded {
			continue
		}
		var links []v1alpha1.RouterLinkState
		if answer := c.Links[r.Pod]; answer != nil {
			links = answer.Links
		}
		for _, p := range view.EvaluateRouter(r.Pod, links, states) {
			title := p.Title()
			if !p.Since.IsZero() {
				title += " (for " + ago(now, p.Since) + ")"
			}
			out = append(out, title+": "+p.Text)
		}
	}
	return out
}

// noResponseFindings returns sentences that say which routers did not respond, and why. Routers with the same error share a
// sentence.
func noResponseFindings(all []Router) []string {
	var reasons []string
	pods := map[string][]string{}
	for _, r := range all {
		if r.Error == "" {
			continue
		}
		reason := strings.TrimRight(strings.ReplaceAll(r.Error, r.Pod, "POD"), ".")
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
