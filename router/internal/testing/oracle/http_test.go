package oracle

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// callOverHTTP makes the call of a job by HTTP, at a ready router. The judge treats the request as a session with one call.
func (r *run) callOverHTTP(j *job) {
	ready := r.cluster.Ready()
	s := &session{program: &program{number: j.caller.number}, run: r, at: ready[j.number%len(ready)], life: span{r.now(), forever}}
	s.record.Of = s
	var c *call
	r.do(func() {
		c = s.newCall(j)
		r.calls = append(r.calls, c)
		r.lastEvent = r.now()
		r.payloadBytes += j.size
	})
	go func() {
		answer, err := r.post(c)
		var args []any
		if err == nil {
			args, _, err = answer.Payload.Decode()
		}
		r.do(func() {
			if err == nil {
				c.receive(answer, args)
			}
			s.life.to = r.now()
			s.record.Ended = r.now()
		})
	}()
}

// post sends a call, and returns the response as a RESULT or an ERROR.
func (r *run) post(c *call) (*wamp.Message, error) {
	body, err := json.Marshal(map[string]any{"args": []any{c.id, 0, strings.Repeat("x", c.size)}, "options": c.options(r.timeoutUnit())})
	if err != nil {
		return nil, err
	}
	url := "http://" + r.cluster.Address(c.from.at) + "/" + routertest.Realm + "/call/" + c.uri()
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	client := http.Client{Transport: &http.Transport{DialContext: r.cluster.NetDial, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var answer struct {
		Error  string          `json:"error"`
		Args   json.RawMessage `json:"args"`
		Kwargs json.RawMessage `json:"kwargs"`
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return nil, err
	}
	m := &wamp.Message{Type: wamp.Result, URI: answer.Error, Payload: wamp.Payload{Format: wamp.JSON, Args: answer.Args, Kwargs: answer.Kwargs}}
	if response.StatusCode != http.StatusOK {
		m.Type = wamp.Error
	}
	return m, nil
}
