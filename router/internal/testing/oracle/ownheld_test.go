package oracle

import "testing"

// A session calls a procedure with failover before registering it. Its election can end while the router is going through
// the held calls. That is a race between two goroutines, so the test has several rounds.
func TestHeldCallsToTheirOwnSessionKeepTheirOrder(t *testing.T) {
	const seedWithSuchASession = 301646
	for range 6 {
		p := generate(seedWithSuchASession)
		if found := execute(t, p, 1, nil).report("one"); found != "" {
			t.Fatalf("%s%v", found, p)
		}
	}
}
