package main

import (
	"errors"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
)

// status --check fails if an object needs attention. Here the WampProcedure subtract is not Ready.
func TestStatusCheck(t *testing.T) {
	for _, line := range []string{"status --check", "status demo --check -o json", "status -A --check"} {
		out, err := run(newFakePlugin(t, interceptor.Funcs{}), strings.Fields(line)...)
		if !errors.Is(err, clientcmd.ErrNeedsAttention) || !strings.Contains(out, "demo") {
			t.Errorf("%s returned %v, want ErrNeedsAttention and the status of demo:\n%s", line, err, out)
		}
	}
}
