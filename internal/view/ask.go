package view

import "sync"

// AskAll calls ask for every router, for at most together of them at a time. It returns the answers that are not nil
// and the errors, both by the name of the router.
func AskAll[Router, T any](routers map[string]Router, together int, ask func(Router) (*T, error)) (map[string]*T, map[string]error) {
	answers := map[string]*T{}
	failures := map[string]error{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	room := make(chan struct{}, together)
	for name, router := range routers {
		room <- struct{}{}
		asking.Go(func() {
			defer func() { <-room }()
			answer, err := ask(router)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err != nil:
				failures[name] = err
			case answer != nil:
				answers[name] = answer
			}
		})
	}
	asking.Wait()
	return answers, failures
}
