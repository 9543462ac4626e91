package render

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Versions is the output of the "version" command: the versions of the plugin, the operators and the routers.
type Versions struct {
	Client    string           `json:"client"`
	Operators []Operator       `json:"operators,omitempty"`
	Clusters  []RouterVersions `json:"clusters,omitempty"`
	Notes     []string         `json:"notes,omitempty"`
}

// Operator is a Deployment of the operator.
type Operator struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Image     string `json:"image"`
	Ready     int32  `json:"ready"`
	Replicas  int32  `json:"replicas"`
}

// RouterVersions holds the number of a WampCluster's routers that run each version. Routers that did not respond are counted
// under "?".
type RouterVersions struct {
	Namespace string         `json:"namespace"`
	Name      string         `json:"name"`
	Versions  map[string]int `json:"versions"`
}

// NewRouterVersions counts the cluster's routers by the version that they report.
func NewRouterVersions(c *routers.Cluster) RouterVersions {
	out := RouterVersions{Namespace: c.Object.Namespace, Name: c.Object.Name, Versions: map[string]int{}}
	for _, r := range newRouters(c) {
		if r.Responded {
			out.Versions[r.Version]++
		} else {
			out.Versions["?"]++
		}
	}
	return out
}

// Write prints the versions as a table.
func (v *Versions) Write(w io.Writer) error {
	rows := [][]string{{"client", "kubectl-wamp", v.Client, ""}}
	for _, o := range v.Operators {
		rows = append(rows, []string{"operator", o.Namespace + "/" + o.Name, o.Image, fmt.Sprintf("%d/%d ready", o.Ready, o.Replicas)})
	}
	for _, c := range v.Clusters {
		if len(c.Versions) == 0 {
			rows = append(rows, []string{"routers", c.Namespace + "/" + c.Name, "", "none"})
		}
		for _, version := range slices.SortedFunc(maps.Keys(c.Versions), view.CompareVersions) {
			rows = append(rows, []string{"routers", c.Namespace + "/" + c.Name, version, phrase.Count(c.Versions[version], "router")})
		}
	}
	if err := table(w, []string{"PART", "NAME", "VERSION", "STATE"}, rows); err != nil {
		return err
	}
	for i, note := range v.Notes {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprint(w, wrapped("", note))
	}
	return nil
}
