package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// errInstancesUnknown is returned if a check needs all instances of a resource, and nothing lists them all.
var errInstancesUnknown = errors.New("cannot list all callees")

// instanceCheck returns an error unless a command suits the instances of a WampService, or the callees of a WampProcedure.
// A check that passes for some of the instances must pass for all of them.
type instanceCheck func([]v1alpha1.InstanceStatus) error

// verifier runs a check on the instances of one resource.
type verifier func(instanceCheck) error

// verifyInstances runs check on the instances of d. It asks the routers only if the status lists too few instances to pass,
// because that needs further permissions.
func (s *kubeSession) verifyInstances(ctx context.Context, d declaration, check instanceCheck) error {
	instances, omitted := d.instancesInStatus()
	err := check(instances)
	if err == nil || omitted == 0 {
		return err
	}
	cluster, err := s.readLiveCluster(ctx, d.cluster(), view.Selection{})
	if err != nil {
		return fmt.Errorf("%w of %s: its status omits %d, and the routers cannot be asked: %w", errInstancesUnknown, d, omitted, err)
	}
	instances, omitted = d.instancesAtRouters(cluster)
	err = check(instances)
	if err == nil || omitted == 0 {
		return err
	}
	return fmt.Errorf("%w of %s: the routers omit %d", errInstancesUnknown, d, omitted)
}

// instancesInStatus returns the instances that the resource's status lists, and the number of further ones.
func (d declaration) instancesInStatus() (instances []v1alpha1.InstanceStatus, omitted int) {
	if d.service != nil {
		instances = d.service.Status.InstanceList
		return instances, int(d.service.Status.Instances) - len(instances)
	}
	for _, callee := range d.procedure.Status.CalleeList {
		instances = append(instances, v1alpha1.InstanceStatus{CalleeStatus: callee})
	}
	return instances, int(d.procedure.Status.Callees) - len(instances)
}

// instancesAtRouters returns the instances that the routers list, and the number of further ones. It sets only the fields
// that checks read.
func (d declaration) instancesAtRouters(cluster *routers.Cluster) (instances []v1alpha1.InstanceStatus, omitted int) {
	if d.service == nil {
		callees := cluster.Registered()[view.ProcedureKeyOf(d.procedure)].Callees
		for i := range callees {
			instances = append(instances, v1alpha1.InstanceStatus{CalleeStatus: calleeStatus(&callees[i])})
		}
		return instances, 0
	}
	service := view.MergeAllServices(cluster.States)[d.service.ID()]
	for i := range service.Instances {
		instance := &service.Instances[i]
		instances = append(instances, v1alpha1.InstanceStatus{
			CalleeStatus:     calleeStatus(&instance.RouterCalleeState),
			Lacks:            int32(instance.Lacks),
			LackedProcedures: instance.Lacked,
		})
	}
	return instances, service.Omitted
}

func calleeStatus(callee *v1alpha1.RouterCalleeState) v1alpha1.CalleeStatus {
	return v1alpha1.CalleeStatus{Instance: callee.Instance, AuthID: callee.AuthID, Unreachable: callee.Unreachable}
}
