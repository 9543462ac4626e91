package programs

import "testing"

// The receiver's router converts the large calls, and the small event must not overtake them meanwhile.
func TestEventFollowsTheLargeCallsBeforeIt(t *testing.T) {
	compare(t, scenario{release: "0.12.0", peers: 1, outcome: "1 2 3 4 5 complete", play: func(w *world) string {
		store := w.start("store.js", "store", "ROUTER=ws://"+w.second.Address+"/ws")
		store.awaitLog("registered")
		w.start("upload.js", "upload")
		store.exitStatus()
		return store.output()
	}})
}
