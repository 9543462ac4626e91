package keda

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/keda/externalscaler"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Keys in the metadata of a ScaledObject's trigger.
const (
	keyProcedure       = "procedure"
	keyService         = "service"
	keyNamespace       = "namespace"
	keyTargetCalls     = "targetCalls"
	keyActivationCalls = "activationCalls"
)

// keysOfKEDA are the trigger metadata keys that configure KEDA itself. KEDA sends them to the scaler too, which must not
// reject them as unknown.
var keysOfKEDA = []string{"scalerAddress", "enableTLS", "unsafeSsl", "caCert", "tlsCertFile", "tlsClientCert", "tlsClientKey"}

// trigger holds the parsed metadata of a KEDA ScaledObject's trigger.
type trigger struct {
	// scaledObject is the name of the ScaledObject that contains the trigger.
	scaledObject types.NamespacedName
	// declaration is the WampProcedure or WampService whose calls are counted.
	declaration snapshot.ObjectKey
	// targetCalls is the desired number of open calls per callee pod. If it is 0, the concurrency of the WampProcedure or
	// WampService is used.
	targetCalls float64
	// activationCalls is the number of open calls above which the workload is scaled up from zero.
	activationCalls int
}

// subject returns the kind and name of the trigger's WampProcedure or WampService, for messages.
func (t trigger) subject() string {
	return t.declaration.Kind + " " + t.declaration.String()
}

// parseTrigger parses and validates the trigger metadata in a request from KEDA. Its errors are worded for the author of the
// ScaledObject.
func parseTrigger(ref *externalscaler.ScaledObjectRef) (trigger, error) {
	t := trigger{scaledObject: types.NamespacedName{Namespace: ref.GetNamespace(), Name: ref.GetName()}}
	given := ref.GetScalerMetadata()
	refuse := func(format string, args ...any) (trigger, error) {
		return trigger{}, status.Errorf(codes.InvalidArgument, "the trigger of ScaledObject %s: %s", t.scaledObject, fmt.Sprintf(format, args...))
	}
	if t.scaledObject.Namespace == "" {
		return refuse("the request names no namespace")
	}
	known := []string{keyProcedure, keyService, keyNamespace, keyTargetCalls, keyActivationCalls}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, key) && !slices.Contains(keysOfKEDA, key) {
			return refuse("unknown metadata %q: the scaler has %s", key, strings.Join(known, ", "))
		}
	}
	namespace := cmp.Or(given[keyNamespace], t.scaledObject.Namespace)
	switch procedure, service := given[keyProcedure], given[keyService]; {
	case procedure != "" && service != "":
		return refuse("metadata has both %q and %q: remove one", keyProcedure, keyService)
	case procedure != "":
		t.declaration = snapshot.ProcedureObjectKey(types.NamespacedName{Namespace: namespace, Name: procedure})
	case service != "":
		t.declaration = snapshot.ServiceKey(types.NamespacedName{Namespace: namespace, Name: service})
	default:
		return refuse("metadata has no %q: set it to the name of a WampProcedure, or %q to the name of a WampService", keyProcedure, keyService)
	}
	if text, ok := given[keyTargetCalls]; ok {
		n, err := strconv.ParseFloat(text, 64)
		if err != nil || !(n > 0) || math.IsInf(n, 0) {
			return refuse("%s is %q: set it to a number above 0, the calls for each callee pod", keyTargetCalls, text)
		}
		t.targetCalls = n
	}
	if text, ok := given[keyActivationCalls]; ok {
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return refuse("%s is %q: set it to a whole number from 0 on, the calls that may wait before the first callee pod starts", keyActivationCalls, text)
		}
		t.activationCalls = n
	}
	return t, nil
}
