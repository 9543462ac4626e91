package programs

import "testing"

// A small event does not overtake earlier large calls while the receiver's router converts those calls to another serialization.
func TestEventFollowsTheLargeCallsBeforeIt(t *testing.T) {
	compare(t, scenario{release: "0.12.0", peers: 1, outcome: "1 2 3 4 5 complete", play: func(w *world) string {
		store := w.start("store.js", "store", "ROUTER=ws://"+w.second.Address+"/ws")
		store.awaitLog("registered")
		w.start("upload.js", "upload")
		store.exitStatus()
		return store.output()
	}})
}
