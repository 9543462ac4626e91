package socket

import (
	"flag"
	"testing"
)

var sandboxed = flag.Bool("sandboxed", false, "the test runs under gVisor")

func TestLacksTCPState(t *testing.T) {
	if got := LacksTCPState(); got != *sandboxed {
		t.Errorf("LacksTCPState() = %v; under gVisor, run this test with -sandboxed", got)
	}
}
