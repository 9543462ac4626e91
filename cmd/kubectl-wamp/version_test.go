package main

import (
	"errors"
	"strings"
	"testing"
)

func TestVersionWithoutACluster(t *testing.T) {
	noCluster := errors.New("no cluster is configured")
	p := &plugin{connect: func(*plugin) (*kubeSession, error) { return nil, noCluster }}
	out, err := run(p, "version")
	if !errors.Is(err, noCluster) || !strings.Contains(out, "kubectl-wamp "+versionString()) {
		t.Errorf("got the error %v and the output %q, want the error and the version", err, out)
	}
}
