package ui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// silence is how long a stream may have no data: a router sends an empty line every 5 s.
	silence = 12 * time.Second
	// retry is the first pause before a stream is opened again. It doubles up to 20 times that.
	retry = 100 * time.Millisecond
	// answerLimit bounds what is read of one answer that is not a stream.
	answerLimit = 16 << 20
)

var errSilent = fmt.Errorf("no data for %s", silence)

// peer is a router that the hub follows. The mutex of the hub guards it.
type peer struct {
	Router
	hub    *hub
	cancel context.CancelFunc

	connected  bool
	trouble    string // why it is not connected
	lostAt     time.Time
	full       bool // it reports all procedures
	state      *v1alpha1.RouterReplicaState
	procedures map[Key]v1alpha1.RouterProcedureState
	services   map[string]v1alpha1.RouterServiceState // by WampService.ID
	links      []v1alpha1.RouterLinkState
	reported   *view.Problems // nil until the router has answered
	activity   activity
	load       map[Key]load // without those that have none
	figures    map[Key]readings
	recount    chan struct{} // wakes followFigures
	hurry      chan struct{} // wakes poll
}

// speaks reports whether pages can show the lists of this router.
func (p *peer) speaks() bool {
	return p.connected && p.full && p.procedures != nil && (p.state.Ready || p.state.Draining)
}

// follow keeps the state stream open.
func (p *peer) follow(ctx context.Context) {
	pause := retry
	for {
		err := p.streamState(ctx)
		if ctx.Err() != nil {
			return
		}
		p.hub.mu.Lock()
		if p.connected {
			pause = retry
		}
		p.hub.lost(p, err.Error())
		p.hub.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		pause = min(2*pause, 20*retry)
	}
}

// streamState reads the state stream until it ends, which is always an error.
func (p *peer) streamState(ctx context.Context) error {
	p.hub.mu.Lock()
	p.full = p.hub.wantsFull(p)
	path := "/v1/state?watch=true"
	if !p.full {
		path += "&procedures=none"
	}
	busy, listed := p.full && p.hub.loading(p), p.hub.listed
	p.hub.mu.Unlock()
	if busy {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-listed:
		case <-time.After(firstList):
		}
	}
	return stream(ctx, p, path, func(line *v1alpha1.RouterState) { p.take(ctx, line) })
}

// stream passes each line of a stream to take, until the stream ends or is silent. It always returns an error.
func stream[T any](ctx context.Context, p *peer, path string, take func(*T)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(silence, func() { cancel(errSilent) })
	defer watchdog.Stop()
	response, err := p.Get(ctx, path) //nolint:bodyclose // it is closed below
	if err != nil {
		return causeOf(ctx, err)
	}
	defer response.Body.Close()
	if err := refusal(response); err != nil {
		return err
	}
	decoder := json.NewDecoder(reader(func(b []byte) (int, error) {
		n, err := response.Body.Read(b)
		watchdog.Reset(silence)
		return n, err
	}))
	for {
		line := new(T)
		if err := decoder.Decode(line); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return errors.New("the router closed the connection")
			}
			return causeOf(ctx, err)
		}
		take(line)
	}
}

type reader func([]byte) (int, error)

func (r reader) Read(b []byte) (int, error) { return r(b) }

// take applies a line of the stream.
func (p *peer) take(ctx context.Context, line *v1alpha1.RouterState) {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || !p.connected && (!line.Complete || line.Router == nil) {
		return
	}
	if !p.connected {
		p.connected, p.trouble = true, ""
		wake(p.recount)
		wake(p.hurry)
		if h.complete && p.state != nil {
			h.journal.add(Event{Kind: "back", Replica: p.Name})
		}
	}
	if line.Router != nil {
		p.state = line.Router
		h.each(func(page *page) { page.cluster = true })
	}
	if !p.full {
		h.choose()
		return
	}
	if line.Complete {
		p.procedures = make(map[Key]v1alpha1.RouterProcedureState, len(line.Procedures))
	}
	p.takeServices(line)
	changed := make([]Key, 0, len(line.Procedures))
	for _, next := range line.Procedures {
		key := Key{Realm: next.Realm, Match: next.Match, URI: next.URI}
		h.journal.departed(key, p.Name, p.procedures[key].Callees, next.Callees)
		if changed = append(changed, key); len(next.Callees) == 0 {
			delete(p.procedures, key)
		} else {
			p.procedures[key] = next
		}
	}
	if h.speaker == p && !line.Complete && p.speaks() && (line.Router == nil || !h.isolated(p)) {
		for _, key := range changed {
			h.apply(key, p.procedures[key])
		}
	} else {
		if h.speaker == p {
			h.speaker = nil // it may have another list than before
		}
		h.choose()
	}
}

// lost notes that a router is not heard any more.
func (h *hub) lost(p *peer, why string) {
	if p.connected {
		p.connected, p.full, p.lostAt = false, false, time.Now()
		p.activity, p.figures = activity{}, nil
		p.reported = nil
		h.mergeProblems()
		if h.complete {
			h.journal.add(Event{Kind: "lost", Replica: p.Name})
		}
		h.choose()
	}
	p.trouble = why
	h.each(func(page *page) { page.cluster, page.activity, page.figures = true, true, true })
}

// refusal returns the error of an answer that is not OK.
func refusal(response *http.Response) error {
	if response.StatusCode == http.StatusOK {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1000))
	return &refusedError{code: response.StatusCode, text: strings.TrimSpace(string(text))}
}

type refusedError struct {
	code int
	text string
}

func (e *refusedError) Error() string {
	return fmt.Sprintf("the router answered %d %s: %s", e.code, http.StatusText(e.code), e.text)
}

// isUnknownPath reports whether a router is of a version that does not serve a path.
func isUnknownPath(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.code == http.StatusNotFound
}

// ask requests a path once.
func ask[T any](ctx context.Context, p *peer, path string) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	response, err := p.Get(ctx, path)
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	defer response.Body.Close()
	if err := refusal(response); err != nil {
		return nil, err
	}
	out := new(T)
	if err := json.NewDecoder(io.LimitReader(response.Body, answerLimit)).Decode(out); err != nil {
		return nil, fmt.Errorf("reading the answer of %s: %w", p.Name, err)
	}
	return out, nil
}

func causeOf(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		return request.Err // the URL means nothing to the reader
	}
	return err
}

// sees reports whether a router has another one among the members of the cluster.
func (p *peer) sees(replica string) bool {
	return p.state != nil && slices.Contains(p.state.Members, replica)
}
