package scaler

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

	"github.com/wamp-operator/wamp-operator/controllers/scaler/externalscaler"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Keys of the trigger's metadata.
const (
	keyProcedure       = "procedure"
	keyService         = "service"
	keyNamespace       = "namespace"
	keyTargetCalls     = "targetCalls"
	keyActivationCalls = "activationCalls"
)

// keysOfKEDA are the keys that KEDA itself reads. It passes them on.
var keysOfKEDA = []string{"scalerAddress", "enableTLS", "unsafeSsl", "caCert", "tlsCertFile", "tlsClientCert", "tlsClientKey"}

// trigger is the trigger of a ScaledObject.
type trigger struct {
	// scaledObject is the object that has the trigger.
	scaledObject types.NamespacedName
	// declaration is the WampProcedure or WampService whose calls are counted.
	declaration snapshot.ObjectKey
	// targetCalls is the number of calls for each callee pod, or 0 for the concurrency of the declaration.
	targetCalls float64
	// activationCalls is the number of calls that need no replica.
	activationCalls int
}

// subject returns the kind and the name of the declaration, for messages.
func (t trigger) subject() string {
	return t.declaration.Kind + " " + t.declaration.String()
}

// parseTrigger reads the trigger of a request. The errors are for the author of the ScaledObject.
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
