package admin

import (
	"net/http"
	"net/url"
)

// Report computes the response to a GET request from its query. The result is sent as JSON. An error means that the query is
// invalid, and is sent with status 400.
type Report func(query url.Values) (any, error)

func (report Report) serve(w http.ResponseWriter, r *http.Request) {
	what, err := report(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	writeJSON(w, what)
}
