package controllers

import (
	"cmp"
	"os"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	ctrl "sigs.k8s.io/controller-runtime"
)

// LeaseName is the name of the Lease that the operator's pods use for leader election.
const LeaseName = "wamp-operator.wamp-operator.io"

// Timing of the leader election. Standby pods try to acquire the Lease every leaseRetry, or up to 2.2 times that with
// jitter. A leader that shuts down releases the Lease. After a crash or the loss of its node, the Lease stays held for
// leaseDuration. A leader that cannot renew the Lease within renewDeadline exits and is restarted, so it survives only
// shorter outages of the API server.
const (
	leaseDuration = 15 * time.Second
	renewDeadline = 10 * time.Second
	leaseRetry    = time.Second
)

// ElectLeader enables leader election in options, with the Lease in namespace. The process must exit when the manager stops,
// because the Lease is released then and another pod becomes the leader.
func ElectLeader(options *ctrl.Options, namespace string) {
	options.LeaderElection = true
	options.LeaderElectionID = LeaseName
	options.LeaderElectionNamespace = namespace
	options.LeaderElectionReleaseOnCancel = true
	options.LeaseDuration, options.RenewDeadline, options.RetryPeriod = new(leaseDuration), new(renewDeadline), new(leaseRetry)
}

// NameLeader makes the pod's name the identity in the leader election. Call it after ElectLeader. A leader that crashes and
// restarts in the same pod then regains the Lease at once, without waiting for it to expire. NameLeader does nothing if pod
// is empty.
func NameLeader(options *ctrl.Options, config *rest.Config, pod string) error {
	if pod == "" {
		return nil
	}
	if options.LeaderElectionNamespace == "" {
		own, err := podNamespace()
		if err != nil {
			return err
		}
		options.LeaderElectionNamespace = own
	}
	lock, err := resourcelock.NewFromKubeconfig(resourcelock.LeasesResourceLock, options.LeaderElectionNamespace, options.LeaderElectionID,
		resourcelock.ResourceLockConfig{Identity: pod}, config, renewDeadline)
	options.LeaderElectionResourceLockInterface = lock
	return err
}

// PodNamespace returns the namespace of this pod, or an empty string outside of a pod.
func PodNamespace() string {
	own, _ := podNamespace()
	return own
}

func podNamespace() (string, error) {
	own, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
	return strings.TrimSpace(string(own)), err
}

// OperatorName returns the name under which this operator installation claims namespaces (see package ownership). The name
// is the namespace of the leader election Lease, which an upgrade does not change. Outside of a pod it defaults to the host
// name.
func OperatorName(options *ctrl.Options) string {
	own, _ := podNamespace()
	host, _ := os.Hostname()
	return cmp.Or(options.LeaderElectionNamespace, own, host)
}
