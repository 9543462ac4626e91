package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// deleted matches the objects that a test run deletes in a user-supplied cluster.
var deleted = regexp.MustCompile(`(?m)^(customresourcedefinition\S*/\S+\.wamp-operator\.io|namespace/wamp-(operator|demo|founding|order-\d+))$`)

// checkClusterUnused returns an error if the cluster has any object that deleted matches.
func checkClusterUnused(ctx context.Context, kubectl func(context.Context, ...string) (string, error)) error {
	names, err := kubectl(ctx, "get", "customresourcedefinitions,namespaces", "-o", "name")
	if err != nil {
		return err
	}
	if found := deleted.FindAllString(names, -1); found != nil {
		return fmt.Errorf("refusing to run: the test would delete these objects with all that they hold, and has not created them:\n  %s\n"+
			"Use a cluster without wamp-operator. If they are left from `make demo` or a failed run, remove them first", strings.Join(found, "\n  "))
	}
	return nil
}

// guard ends the test if it would delete objects that it has not created. guard is not a step, so that -run cannot skip it.
func (h *harness) guard(t *testing.T) {
	t.Helper()
	if !h.Cluster.Local() {
		must.Succeed(t, h.Cluster.Up(t.Context(), os.Stdout))
		must.Succeed(t, checkClusterUnused(t.Context(), h.Cluster.Kubectl))
	}
}

func TestGuard(t *testing.T) {
	const others = "customresourcedefinition.apiextensions.k8s.io/certificates.cert-manager.io\nnamespace/default\nnamespace/wamp-demos\n"
	check := func(names string, err error) error {
		return checkClusterUnused(t.Context(), func(context.Context, ...string) (string, error) { return names, err })
	}
	must.Succeed(t, check(others, nil))
	for _, name := range []string{
		"customresourcedefinition.apiextensions.k8s.io/wampclusters.wamp-operator.io",
		"namespace/wamp-operator", "namespace/wamp-demo", "namespace/wamp-founding", "namespace/wamp-order-3",
	} {
		if err := check(others+name+"\n", nil); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("checking a cluster with %s returned %v, want an error that names the object", name, err)
		}
	}
	if check("", errors.New("forbidden")) == nil {
		t.Error("checking a cluster whose objects cannot be listed succeeded, want an error")
	}
}
