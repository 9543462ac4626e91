package programs

import (
	"fmt"
	"testing"
)

// resultOf returns a scenario's play that calls one procedure of a program.
func resultOf(file, procedure string) func(*world) string {
	return func(w *world) string {
		w.start(file, "worker").awaitReady()
		result, err := w.join("caller").Call(w.ctx, procedure)
		must(w.t, err)
		return fmt.Sprint(result.Args()...)
	}
}

func TestHandlerTerminatesItsChild(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, play: resultOf("forks.py", "com.terminate"), outcome: "-15", wrongOutcome: "0"})
}

func TestHandlerKeepsItsChildWhenSystemdStopsTheUnit(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, play: resultOf("forks.py", "com.stop_unit"), outcome: "0"})
}

func TestHandlerReturnsTheStreamOfALibrary(t *testing.T) {
	compare(t, scenario{
		release: "0.8.0", long: true, play: resultOf("iterables.js", "com.stream"),
		outcome: "[a b]", wrongOutcome: "map[controller:map[]]",
	})
}

func TestHandlerReturnsAnIterableWithToJSON(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, play: resultOf("iterables.js", "com.page"), outcome: "first page"})
}

func TestHandlerReturnsThePageOfALibrary(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, play: resultOf("iterables.js", "com.list"), outcome: "map[data:[a] more:true]"})
}

func TestHandlerPassesAnAudienceAsWithAutobahn(t *testing.T) {
	compare(t, scenario{
		release: "0.8.0", long: true, play: resultOf("fourth.js", "com.addressed"),
		outcome: "TypeError", wrongOutcome: "published",
	})
}

func TestHandlerPassesOtherOptionsAsWithAutobahn(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, play: resultOf("fourth.js", "com.acknowledged"), outcome: "published"})
}
