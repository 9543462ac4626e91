package admin

import (
	"net/http"
	"net/url"
)

// Report returns the answer to a request with this query, which is sent as JSON. An error is the fault of
// the request.
type Report func(query url.Values) (any, error)

func (report Report) serve(w http.ResponseWriter, r *http.Request) {
	what, err := report(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer(w, what)
}
