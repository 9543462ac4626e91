package client

import "log/slog"

// maxLoggedErrors bounds the memory of a retryLog. Errors can differ at each attempt, for example in a local port.
const maxLoggedErrors = 256

// retryLog reports the failures of one retry loop, and is used only by that loop's goroutine. A program's own Config.OnError
// receives every failure. A Service without one logs each distinct error once, and logs the recovery.
type retryLog struct {
	client *Client
	// subject names the goal of the attempts, such as "connection".
	subject string
	// logged is the set of error texts since the last success. It stays nil unless Client.logsRetries is set.
	logged map[string]bool
}

func (l *retryLog) failed(err error) {
	if l.client.logsRetries {
		if l.logged[err.Error()] {
			return
		}
		if l.logged == nil || len(l.logged) >= maxLoggedErrors {
			l.logged = map[string]bool{}
		}
		l.logged[err.Error()] = true
	}
	l.client.reportError(err)
}

func (l *retryLog) succeeded() {
	if l.logged != nil {
		slog.Info("WAMP client has recovered", "subject", l.subject)
	}
	l.logged = nil
}
