package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	// rotationGrace is how long a session outlives the secret of its log-in. The kubelet needs up to about 90 s to update a
	// mounted Secret, so by then a client that reads its file again can log in with the new secret.
	rotationGrace = 2 * time.Minute
	// rotationSpread is the time after rotationGrace over which the sessions begin to end, so that a callee and its standbys
	// do not reconnect together.
	rotationSpread = 30 * time.Second
	// rotationWindDown is how long the open calls of such a session then have to finish.
	rotationWindDown = 30 * time.Second
)

// secretDigest identifies the value of a secret. The zero value means that its Secret is missing as a whole.
type secretDigest [sha256.Size]byte

// digestOf returns the digest of the results of secrets.value or secrets.key. A value that was removed from its Secret, or is
// unusable, has been read as random bytes, and so counts as replaced.
func digestOf(secret []byte, err error) secretDigest {
	if _, missing := errors.AsType[*MissingSecretError](err); missing {
		return secretDigest{}
	}
	return sha256.Sum256(secret)
}

// provenSecret is the secret with which a client has logged in as a principal.
type provenSecret struct {
	digest secretDigest
	// accepted returns the secrets that a later version of the principal accepts for the same kind of log-in.
	accepted func(p *principal) []secretDigest
}

// setSecret records the principal's secret for a method.
func (p *principal) setSecret(method string, digest secretDigest) {
	if p.secrets == nil {
		p.secrets = map[string]secretDigest{}
		p.verifications = map[string]*loginVerification{}
	}
	p.secrets[method] = digest
	accepted := func(now *principal) []secretDigest { return []secretDigest{now.secrets[method]} }
	p.verifications[method] = &loginVerification{secret: &provenSecret{digest: digest, accepted: accepted}}
}

// secretState is the state of a log-in's secret under later rules.
type secretState int

const (
	secretCurrent secretState = iota
	// secretUnreadable means that a Secret is missing, as while it is created again. Its value may be the same afterwards.
	secretUnreadable
	secretReplaced
)

// secretStateOf returns the state of the secret of a log-in. It is secretCurrent if the log-in used no secret of a principal.
func (r *Realm) secretStateOf(id *Identity) secretState {
	proven := id.verificationOrZero().secret
	if proven == nil {
		return secretCurrent
	}
	p := r.principals[id.AuthID]
	if p == nil {
		return secretReplaced
	}
	switch accepted := proven.accepted(p); {
	case slices.Contains(accepted, proven.digest):
		return secretCurrent
	case slices.Contains(accepted, secretDigest{}):
		return secretUnreadable
	}
	return secretReplaced
}

// HasReplacedSecret reports whether r has another secret, or an empty one, in place of that with which a client has logged in.
func (r *Realm) HasReplacedSecret(id *Identity) bool { return r.secretStateOf(id) == secretReplaced }

// SecretWatch ends the sessions of one realm whose secret was replaced. It identifies a session by the address of its
// Identity. The zero value is ready to use. It is safe for concurrent use.
type SecretWatch struct {
	mu sync.Mutex
	// timers has an entry for each session whose secret is replaced, until the secret is restored or Forget is called.
	timers map[*Identity]*time.Timer
}

// Check compares the secret of a session with new rules. If it is replaced, Check schedules a call of end, whose context has
// the deadline for the session's open calls. If the secret is restored before that call, the session stays.
func (w *SecretWatch) Check(ctx context.Context, rules *Realm, id *Identity, end func(context.Context)) {
	switch rules.secretStateOf(id) {
	case secretUnreadable:
	case secretCurrent:
		w.Forget(id)
	case secretReplaced:
		w.schedule(id, func() {
			defer w.Forget(id) // the session may have ended before it was scheduled
			ctx, cancel := context.WithTimeout(ctx, rotationWindDown)
			defer cancel()
			end(ctx)
		})
	}
}

func (w *SecretWatch) schedule(id *Identity, end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timers[id] != nil {
		return
	}
	if w.timers == nil {
		w.timers = map[*Identity]*time.Timer{}
	}
	w.timers[id] = time.AfterFunc(rotationGrace+rand.N(rotationSpread), end)
}

// Forget cancels the end of a session, unless that has begun. Call it when the session has ended.
func (w *SecretWatch) Forget(id *Identity) {
	if id.verificationOrZero().secret == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if timer := w.timers[id]; timer != nil {
		timer.Stop()
		delete(w.timers, id)
	}
}
