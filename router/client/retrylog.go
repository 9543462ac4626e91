package client

import "log/slog"

// maxLoggedErrors bounds the memory of a retryLog. Errors can differ at each attempt, for example in a local port.
const maxLoggedErrors = 256

// retryLog reports the failures of one loop of attempts, and belongs to its goroutine. A program's Config.OnError gets each
// failure. The default log of a Service gets each distinct error once, and a line when the failures are over.
type retryLog struct {
	client *Client
	// subject names the goal of the attempts, such as "connection".
	subject string
	// logged has the texts of the errors since the last success. It stays nil unless Client.logsRetries is set.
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
	l.client.report(err)
}

func (l *retryLog) succeeded() {
	if l.logged != nil {
		slog.Info("WAMP client has recovered", "subject", l.subject)
	}
	l.logged = nil
}
