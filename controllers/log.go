package controllers

import (
	"strings"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
)

// logConstructor returns the LogConstructor for the controller of a kind. The logger of a reconcile includes the object's
// name. The controller's own messages, such as one line for each watched kind, are logged at debug level.
func logConstructor(logger logr.Logger, kind string) func(*ctrl.Request) logr.Logger {
	logger = logger.WithValues("controller", strings.ToLower(kind))
	return func(request *ctrl.Request) logr.Logger {
		if request == nil {
			return logger.V(1)
		}
		return logger.WithValues(kind, klog.KRef(request.Namespace, request.Name))
	}
}
