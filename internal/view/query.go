package view

import "sync"

// QueryAll calls the function query for every router, with at most parallelism calls at a time. It returns the non-nil
// answers and the errors, both keyed by the router's name.
func QueryAll[Router, T any](routers map[string]Router, parallelism int, query func(Router) (*T, error)) (map[string]*T, map[string]error) {
	answers := map[string]*T{}
	failures := map[string]error{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	permits := make(chan struct{}, parallelism)
	for name, router := range routers {
		permits <- struct{}{}
		asking.Go(func() {
			defer func() { <-permits }()
			answer, err := query(router)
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
