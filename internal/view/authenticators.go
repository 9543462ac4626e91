package view

import (
	"fmt"
	"time"
)

const (
	// minUnanswered is the number of consecutive log-ins that an authenticator must leave unanswered before
	// AuthenticatorSilent is reported.
	minUnanswered = 3
	// RecentAnswerWindow is how long any answer from an authenticator suppresses the problem AuthenticatorSilent.
	RecentAnswerWindow = 10 * time.Second
)

// concurrencyAdvice is the remedy for log-ins that time out in the queue of an authenticator.
const concurrencyAdvice = "If the authenticator works on only a few log-ins at a time, register it with that number as the option concurrency."

// Authenticator is one router's view of a procedure that authenticates the clients of a realm.
type Authenticator struct {
	// ClientRealm is the realm that the clients log in to. Realm and URI identify the authenticator's procedure.
	ClientRealm, Realm, URI string
	Registered              bool
	// Unanswered counts the log-ins that have got no answer since the last answer. The first and the last of them
	// ended at FirstUnanswered and LastUnanswered.
	Unanswered                      uint64
	FirstUnanswered, LastUnanswered time.Time
	// LastAnswer is when the authenticator last accepted or refused a log-in, or zero.
	LastAnswer time.Time
}

// Name returns the text "URI in REALM", by which problem reports refer to the authenticator.
func (a *Authenticator) Name() string { return a.URI + " in " + a.Realm }

// IsAnswering reports whether the authenticator has recently answered anyone.
func (a *Authenticator) IsAnswering(now time.Time) bool {
	return now.Sub(a.LastAnswer) < RecentAnswerWindow
}

// EvaluateAuthenticator returns a problem if the authenticator is not registered or does not answer. Refusing a log-in is an
// answer.
func EvaluateAuthenticator(a *Authenticator, now time.Time) []Problem {
	p := Problem{Realm: a.ClientRealm, Cause: a.Name()}
	switch {
	case !a.Registered:
		p.Reason = AuthenticatorMissing
		p.Summary = "the authenticator " + a.URI + " is not registered"
		p.Text = fmt.Sprintf("All log-ins that need it fail. Start the program that registers %s in the realm %s.", a.URI, a.Realm)
	case a.Unanswered >= minUnanswered && now.Sub(a.LastUnanswered) <= ProblemShownFor && !a.IsAnswering(now):
		p.Reason = AuthenticatorSilent
		p.Summary = "the authenticator " + a.URI + " does not answer"
		p.Text = fmt.Sprintf("The last %d log-ins that needed it have failed without an answer. Check the program that registers %s in the realm %s. %s",
			a.Unanswered, a.URI, a.Realm, concurrencyAdvice)
		p.Since = a.FirstUnanswered
		p.Last = a.LastUnanswered
	default:
		return nil
	}
	return []Problem{p}
}
