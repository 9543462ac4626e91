package realms

import "sync"

// Leave announces in all realms that this replica publishes no more events. Without it, the other replicas
// treat its end as a crash and send gap notices.
func (r *Set) Leave() {
	var all sync.WaitGroup
	for realm := range r.All {
		all.Go(realm.Broker.Leave)
	}
	all.Wait()
}
