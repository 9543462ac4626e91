package realms

import "sync"

// Leave announces in all realms that this router publishes no more events. Without that, the other routers would treat its
// exit as a crash, and tell subscribers that events may be missing.
func (st *Set) Leave() {
	var all sync.WaitGroup
	for realm := range st.All {
		all.Go(realm.Broker.Leave)
	}
	all.Wait()
}
