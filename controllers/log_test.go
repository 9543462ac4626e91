package controllers

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
)

// The operator does not log its watches at startup, and each log line about an object names that object.
func TestLogOf(t *testing.T) {
	var out bytes.Buffer
	of := logConstructor(logr.FromSlogHandler(slog.NewTextHandler(&out, nil)), "WampCluster")
	of(nil).Info("Starting EventSource")
	if out.Len() > 0 {
		t.Errorf("log at startup = %q, want it empty", &out)
	}
	of(&ctrl.Request{Namespace: "apps", Name: "demo"}).Info("replacing pod")
	if !strings.Contains(out.String(), "controller=wampcluster WampCluster.name=demo WampCluster.namespace=apps") {
		t.Errorf("log line = %q, want the controller and the WampCluster's name and namespace", &out)
	}
}
