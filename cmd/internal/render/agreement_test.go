package render

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/testing/servicestates"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

func TestCommandsAgreeWithTheView(t *testing.T) {
	servicestates.Each(t, func(c *servicestates.Case) {
		cluster := &routers.Cluster{
			States: c.States, Services: []v1alpha1.WampService{*c.Service}, Addresses: map[string]string{}, Problems: map[string]*view.Problems{},
		}
		for name := range c.States {
			cluster.Addresses[name] = name + ":9090"
			cluster.Problems[name] = view.NewProblems(c.Problems)
			cluster.Problems[name].Jobs = []view.JobProgress{{Topic: "com.placed", Backlog: 900, HistoryFraction: 0.9, LastPossibleLoss: now}}
			cluster.Problems[name].Links = []view.UnhealthyLink{{Breaks: linkhealth.FailureSeries{Count: 6, Last: now}}}
		}
		status := NewStatus(cluster, now)
		// The notices report broken links, a backlog and a possible gap. None of them needs attention.
		if len(status.Notices) != 3 {
			t.Errorf("notices = %+v, want 3", status.Notices)
		}
		if row := status.Services[0]; row.Instances != len(c.Roles) || row.Active != c.ActiveName() {
			t.Errorf("service in the status = %+v, want %d instances with %q active", row, len(c.Roles), c.ActiveName())
		}
		if status.NeedsAttention != (len(c.Problems) > 0) || len(status.Problems) != len(c.Problems) {
			t.Errorf("NeedsAttention = %v, problems = %+v, findings = %v; want the problems %v", status.NeedsAttention, status.Problems, status.Findings, c.Problems)
		}
		instances, err := NewInstances(cluster, "", c.Service.Name, now)
		if err != nil {
			t.Fatal(err)
		}
		var roles []string
		for _, instance := range instances.Items {
			roles = append(roles, instance.Calls)
		}
		if !slices.Equal(roles, c.Roles) {
			t.Errorf("roles of the callees = %v, want %v", roles, c.Roles)
		}
	})
}
