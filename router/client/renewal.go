package client

import (
	"errors"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// minRenewalPause is the shortest pause after a successful token renewal, and minRenewalRetryPause after any other
	// attempt.
	minRenewalPause      = 100 * time.Millisecond
	minRenewalRetryPause = time.Second
)

// tokenRenewal replaces a session's token before the token expires. Only one goroutine uses it.
type tokenRenewal struct {
	s       *session
	expires time.Time
	// lastSentToken is the latest token that the router has accepted or denied. It is not sent again.
	lastSentToken string
	retries       retryLog
}

// startRenewal starts the goroutine that renews the session's token, if the router has announced the token's expiry and the
// Login can supply new tokens. token is the ticket of the log-in.
func (s *session) startRenewal(token string) {
	login := s.c.cfg.Login
	if s.abilities.TokenExpiresIn == 0 || login == nil || login.freshTicket == nil {
		return
	}
	r := &tokenRenewal{s: s, expires: time.Now().Add(s.abilities.TokenExpiresIn), lastSentToken: token}
	r.retries = retryLog{client: s.c, subject: "token renewal"}
	go r.run()
}

func (r *tokenRenewal) run() {
	wait := time.Until(r.expires) / 2
	for pause(r.s.ctx, max(wait, minRenewalPause)) && time.Now().Before(r.expires) {
		wait = r.attempt()
	}
}

// attempt fetches a token from the Login, and sends it to the router if it is new. It returns the time until the next
// attempt.
func (r *tokenRenewal) attempt() time.Duration {
	soon := max(time.Until(r.expires)/10, minRenewalRetryPause)
	c := r.s.c
	c.loginMu.Lock()
	token, err := c.cfg.Login.freshTicket()
	c.loginMu.Unlock()
	if err != nil {
		r.report(err)
		return soon
	}
	if token == r.lastSentToken { // many token sources return a new token only shortly before the old one expires
		return soon
	}
	err = r.sendToken(token)
	if err == nil {
		r.retries.succeeded()
		r.lastSentToken = token
		return time.Until(r.expires) / 2
	}
	r.report(err)
	if errors.Is(err, ErrAuthenticationDenied) {
		r.lastSentToken = token
	}
	return soon
}

func (r *tokenRenewal) sendToken(token string) error {
	sent := time.Now()
	answer, err := r.s.roundTrip(r.s.ctx, requestHead{msgType: wamp.Call, uri: wampext.RenewTokenProcedure}, &outgoingContent{args: []any{token}})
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

// report passes a failed renewal to Config.OnError, unless the end of the session caused it.
func (r *tokenRenewal) report(err error) {
	if r.s.ctx.Err() == nil && !errors.Is(err, errNotBegun) && !errors.Is(err, ErrLost) {
		r.retries.failed(fmt.Errorf("the token was not renewed: %w", err))
	}
}
