package main

import (
	"os"
	"slices"
	"testing"
)

func TestPowerFailureCoversTheDNSCacheOfItsNode(t *testing.T) {
	for _, kind := range []dnsKind{dnsUncached, dnsCached, dnsNodeLocal} {
		l := layout{Cache: t.TempDir()}
		if err := os.MkdirAll(l.RunDir(), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := writeCluster(l, cluster{Nodes: 2, DNS: kind}); err != nil {
			t.Fatal(err)
		}
		_, programs, err := workerNode(l, "node2")
		if err != nil || slices.Contains(programs, "node-cache@node2") != (kind == dnsNodeLocal) {
			t.Errorf("%s: components = %q (error: %v), want node-cache@node2 exactly with node-local DNS", kind, programs, err)
		}
	}
}
