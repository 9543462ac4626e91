package failover

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// clustersAtOnce keeps the routers from being short of CPU time on two cores.
const clustersAtOnce = 2

func TestMain(m *testing.M) {
	testrun.Parallel(clustersAtOnce)
	goleak.VerifyTestMain(m)
}

// After each fault, every new call is answered again in time, and each living callee has its registration.
func TestPlainCalleesFailOver(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	faults := slices.Concat(calleeFaults, []fault{frozenSingle}, routerFaults, majorityFaults())
	if !testrun.AtLeast(testrun.Long) {
		faults = sample(t)
	}
	times := &table{longest: map[position]time.Duration{}}
	t.Cleanup(func() { fmt.Print(times.markdown(faults)) })
	// The flag -parallel of the other interop tests would allow more.
	clusters := make(chan struct{}, clustersAtOnce)
	for _, f := range faults {
		t.Run(strings.TrimSpace(f.row+" "+f.variant), func(t *testing.T) {
			t.Parallel()
			clusters <- struct{}{}
			t.Cleanup(func() { <-clusters })
			w := newWorld(t, f)
			f.play(w)
			w.judge(times)
		})
	}
}

// sample returns one fault of the callees, one of a router, and one loss of the majority.
func sample(t *testing.T) []fault {
	t.Setenv("TEST_TARGET", "test-interop PKG=./test/interop/failover")
	choice := rand.New(rand.NewPCG(testrun.Seed(t), 0))
	var chosen []fault
	for _, kind := range [][]fault{calleeFaults, routerFaults, majorityFaults()} {
		chosen = append(chosen, kind[choice.IntN(len(kind))])
	}
	return chosen
}
