package render

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Service is one row of the service table in "status": a WampService with the state that the routers report for it.
type Service struct {
	// Service identifies the WampService, as returned by WampService.ID.
	Service    string                    `json:"service"`
	Realm      string                    `json:"realm"`
	Policy     v1alpha1.InvocationPolicy `json:"policy"`
	Procedures int                       `json:"procedures"`
	Instances  int                       `json:"instances"`
	// Active is the name of the active instance; empty if there is none, or the policy shares the calls.
	Active string              `json:"active,omitempty"`
	Term   uint64              `json:"term,omitempty"`
	Lease  v1alpha1.LeaseState `json:"lease,omitempty"`
}

// newServices returns a table row for each WampService of the cluster, sorted by ID.
func newServices(c *routers.Cluster) []Service {
	reports := view.ServiceReports(c.States)
	var out []Service
	for i := range c.Services {
		declared := &c.Services[i]
		state := view.ServiceState(declared.ID(), reports)
		service := Service{
			Service: declared.ID(), Realm: declared.Spec.Realm, Policy: declared.Spec.Invoke,
			Procedures: state.Procedures, Instances: len(state.Instances) + state.Omitted, Term: state.Term, Lease: state.Lease,
		}
		for _, instance := range state.Instances {
			if state.Active != 0 && instance.Stamp == state.Active {
				service.Active = instance.Name()
			}
		}
		out = append(out, service)
	}
	slices.SortFunc(out, func(a, b Service) int { return cmp.Compare(a.Service, b.Service) })
	return out
}

// leaseNotices returns the notices about the services, and the procedures outside of services, whose calls wait for a lease.
func leaseNotices(c *routers.Cluster, services []Service) []view.Problem {
	var waiting []view.Subject
	for _, s := range services {
		if view.AwaitsLease(s.Policy, s.Lease, s.Term) {
			waiting = append(waiting, view.Subject{Realm: s.Realm, Service: s.Service})
		}
	}
	live := c.Registered()
	for key, declared := range declarations(c) {
		if declared.Status.Service == "" && live[key].AwaitsLease() {
			waiting = append(waiting, view.Subject{Realm: key.Realm, URI: key.URI, Match: key.Match})
		}
	}
	return view.LeaseNotices(waiting)
}

// refusedServices describes the WampServices whose Accepted condition is False. Routers never receive these services, so
// they cannot report them. The first result covers the services in the cluster's namespace. The others are only notices, so
// that one tenant's mistake does not make "status --check" fail for everyone.
func refusedServices(c *routers.Cluster) (own []string, notices []view.Problem) {
	for i := range c.Services {
		service := &c.Services[i]
		verdict := meta.FindStatusCondition(service.Status.Conditions, v1alpha1.ConditionAccepted)
		if verdict == nil || verdict.Status != metav1.ConditionFalse {
			continue
		}
		summary := fmt.Sprintf("not accepted (%s)", verdict.Reason)
		if service.Namespace == c.Object.Namespace {
			own = append(own, fmt.Sprintf("WampService %s is %s: %s", service.ID(), summary, verdict.Message))
			continue
		}
		subject := view.Subject{Realm: service.Spec.Realm, Service: service.ID()}
		notices = append(notices, view.Problem{Subject: subject, Summary: summary, Text: verdict.Message})
	}
	slices.Sort(own)
	return own, notices
}

func writeServices(w io.Writer, services []Service) error {
	if len(services) == 0 {
		return nil
	}
	var rows [][]string
	for _, s := range services {
		term := ""
		if s.Term != 0 {
			term = fmt.Sprint(s.Term)
		}
		active := s.Active
		lease := string(s.Lease)
		if view.AwaitsLease(s.Policy, s.Lease, s.Term) {
			active = ""
			lease = "Awaited"
		}
		rows = append(rows, []string{s.Service, s.Realm, string(s.Policy), fmt.Sprint(s.Procedures), fmt.Sprint(s.Instances), active, term, lease})
	}
	fmt.Fprintln(w)
	return table(w, []string{"SERVICE", "REALM", "POLICY", "PROCEDURES", "INSTANCES", "ACTIVE", "TERM", "LEASE"}, rows)
}
