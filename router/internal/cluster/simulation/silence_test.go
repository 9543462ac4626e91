package simulation

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestSimulationOfSilentWorkersKeepsAllGuarantees(t *testing.T) {
	t.Parallel()
	const silenceEvery = 150 * time.Millisecond
	for name, faults := range map[string]simOption{
		"without other faults": withFaults(simFaults{silence: silenceEvery}),
		"under further faults": func(w *simCluster) { w.faults.silence = silenceEvery },
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, testrun.Seeds(t, 3, 10, 100), &simStats{}, func(seed uint64, options ...simOption) *simCluster {
				return runCalls(t, seed, append(options, faults)...)
			})
		})
	}
}
