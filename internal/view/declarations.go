package view

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Declarations is the response of GET /v1/declarations: the realms, procedures and services that a router serves. Without
// Kubernetes, tools read it instead of querying the API server.
type Declarations struct {
	// Cluster is cluster.name of the router's configuration; empty for a router that runs alone.
	Cluster string `json:"cluster,omitempty"`
	// Realms are the names of the served realms.
	Realms     []string                 `json:"realms,omitempty"`
	Procedures []v1alpha1.WampProcedure `json:"procedures,omitempty"`
	Services   []v1alpha1.WampService   `json:"services,omitempty"`
}

// AddProcedure adds a copy of p without spec.http, whose URL and headers may be secret.
func (d *Declarations) AddProcedure(p *v1alpha1.WampProcedure) {
	spec := p.Spec
	spec.HTTP = nil
	d.Procedures = append(d.Procedures, v1alpha1.WampProcedure{ObjectMeta: nameOf(&p.ObjectMeta), Spec: spec})
}

// AddService adds the name, namespace and spec of a service.
func (d *Declarations) AddService(s *v1alpha1.WampService) {
	d.Services = append(d.Services, v1alpha1.WampService{ObjectMeta: nameOf(&s.ObjectMeta), Spec: s.Spec})
}

func nameOf(object *metav1.ObjectMeta) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: object.Namespace, Name: object.Name}
}
