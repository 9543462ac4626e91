package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// leastRenewalPause and leastRetryPause are the shortest pauses after a renewal, and after an attempt that has failed.
	leastRenewalPause = 100 * time.Millisecond
	leastRetryPause   = time.Second
)

// renewal keeps the token of one session fresh. It belongs to one goroutine.
type renewal struct {
	s       *session
	expires time.Time
	// used is the latest token that the router has accepted or denied. It is not sent again.
	used    string
	retries retryLog
}

// startRenewal presents fresh tokens while the session is in use, if the router takes them and the log-in has a source.
func (s *session) startRenewal(token string) {
	login := s.c.cfg.Login
	if s.abilities.TokenExpiresIn == 0 || login == nil || login.freshTicket == nil {
		return
	}
	r := &renewal{s: s, expires: time.Now().Add(s.abilities.TokenExpiresIn), used: token}
	r.retries = retryLog{client: s.c, subject: "token renewal"}
	go r.run()
}

func (r *renewal) run() {
	wait := time.Until(r.expires) / 2
	for pause(r.s.ctx, max(wait, leastRenewalPause)) && time.Now().Before(r.expires) {
		wait = r.attempt()
	}
}

// attempt presents the source's token if that is a new one, and returns the time until the next attempt.
func (r *renewal) attempt() time.Duration {
	soon := max(time.Until(r.expires)/10, leastRetryPause)
	c := r.s.c
	c.loginMu.Lock()
	token, err := c.cfg.Login.freshTicket()
	c.loginMu.Unlock()
	if err != nil {
		r.report(err)
		return soon
	}
	if token == r.used { // many sources replace a token only shortly before it expires
		return soon
	}
	err = r.present(token)
	if err == nil {
		r.retries.succeeded()
		r.used = token
		return time.Until(r.expires) / 2
	}
	r.report(err)
	if errors.Is(err, ErrAuthenticationDenied) {
		r.used = token
	}
	return soon
}

func (r *renewal) present(token string) error {
	sent := time.Now()
	answer, err := r.s.ask(r.s.ctx, order{what: wamp.Call, uri: contract.RenewTokenProcedure}, &content{args: []any{token}}, nil)
	if err != nil {
		return err
	}
	defer answer.free()
	var milliseconds int64
	if err := answer.result.Decode(&milliseconds); err != nil {
		return err
	}
	r.expires = sent.Add(time.Duration(milliseconds) * time.Millisecond)
	return nil
}

// report reports an error unless the end of the session has caused it.
func (r *renewal) report(err error) {
	if r.s.ctx.Err() == nil && !errors.Is(err, errGone) && !errors.Is(err, ErrLost) {
		r.retries.failed(fmt.Errorf("the token was not renewed: %w", err))
	}
}
