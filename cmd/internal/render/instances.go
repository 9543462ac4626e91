package render

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// namesService reports whether name refers to the WampService with this ID, either as namespace/name or without the
// namespace.
func namesService(id, name string) bool { return id == name || strings.HasSuffix(id, "/"+name) }

// findService returns the WampService called name, or nil if there is none. An empty realm selects any realm.
func findService(c *routers.Cluster, realm, name string) (*v1alpha1.WampService, error) {
	var ids []string
	var declared *v1alpha1.WampService
	for i := range c.Services {
		service := &c.Services[i]
		if namesService(service.ID(), name) && (realm == "" || service.Spec.Realm == realm) {
			ids = append(ids, service.ID())
			declared = service
		}
	}
	if len(ids) > 1 {
		return nil, fmt.Errorf("several WampServices have the name %s: write %s", name, strings.Join(ids, " or "))
	}
	return declared, nil
}

// NewInstances lists the instances of the WampService called name, in the same format as NewCallees. It returns nil if there
// is no such service. An empty realm selects any realm.
func NewInstances(c *routers.Cluster, realm, name string, now time.Time) (*Callees, error) {
	declared, err := findService(c, realm, name)
	if declared == nil {
		return nil, err
	}
	live := view.MergeAllServices(c.States)[declared.ID()]
	out := &Callees{
		Realm: declared.Spec.Realm, Policy: declared.Spec.Invoke, Declared: declared.ID(), Service: declared.Name,
		Term: live.Term, Items: []Callee{}, now: now,
	}
	out.noteLeaseWait(live.Procedure)
	for i := range live.Instances {
		instance := &live.Instances[i]
		out.Items = append(out.Items, Callee{
			Position: i + 1, Replica: instance.Replica, Session: instance.Session, AuthID: instance.AuthID, Instance: instance.Instance,
			Address: instance.Address, Registered: time.UnixMicro(int64(instance.Stamp)),
			Calls: view.RoleOf(instance, live.Invoke, live.ActiveStamp),
		})
	}
	if live.Omitted > 0 {
		out.Notes = append(out.Notes, "Not shown: "+phrase.Count(live.Omitted, "further instance")+".")
	}
	for _, problem := range view.MergeProblems(c.Problems).Problems {
		if problem.Service == declared.ID() {
			out.Notes = append(out.Notes, "Problem: "+problem.Summary+". "+problem.Text)
		}
	}
	return out, nil
}

// Names returns the URIs of the procedures of a cluster, and the names of its services.
func Names(c *routers.Cluster) (procedures, services []string) {
	for _, item := range NewProcedures(c, Filter{}).Items {
		procedures = append(procedures, item.URI)
	}
	for i := range c.Services {
		services = append(services, c.Services[i].Name)
	}
	return procedures, services
}
