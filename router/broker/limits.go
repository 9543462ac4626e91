package broker

import "github.com/wamp-operator/wamp-operator/router/internal/base/budget"

// Limits bounds what clients can make a broker store. Zero fields have defaults.
type Limits struct {
	// Subscriptions of one session. Their URIs may take 1 KiB for each, in total. Default 10,000.
	Subscriptions int
	// Retained events of the realm, and their bytes; the oldest are dropped first. Default 10,000
	// and 64 MiB.
	Retained      int
	RetainedBytes int
	// RetainedReply is how many retained events a subscription to a pattern gets, the newest ones.
	// Default 1000.
	RetainedReply int
	// HistoryBytes are shared evenly by the topics that keep history. Default 64 MiB.
	HistoryBytes int
	// HistoryReply is how many events one answer of the history has, and HistoryReplyBytes how many
	// bytes. Default 1000 and 4 MiB.
	HistoryReply      int
	HistoryReplyBytes int
	// Testaments of one session, and their bytes. Default 100 and 1 MiB.
	Testaments     int
	TestamentBytes int
	// Lasting is the part of the router's memory for the URIs of subscriptions and for testaments.
	// If it is nil, they are not limited.
	Lasting *budget.Share
	// Cap is the memory of the realm, of which stored events may use a quarter. It may be nil.
	Cap *budget.Budget
	// Store bounds the events that all realms of a router store together. By default the realm has
	// its own.
	Store *Store
}

func (l Limits) withDefaults() Limits {
	for _, f := range []struct {
		limit    *int
		standard int
	}{
		{&l.Subscriptions, 10_000},
		{&l.Retained, 10_000},
		{&l.RetainedBytes, 64 << 20},
		{&l.RetainedReply, 1000},
		{&l.HistoryBytes, 64 << 20},
		{&l.HistoryReply, 1000},
		{&l.HistoryReplyBytes, 4 << 20},
		{&l.Testaments, 100},
		{&l.TestamentBytes, 1 << 20},
	} {
		if *f.limit <= 0 {
			*f.limit = f.standard
		}
	}
	if l.Store == nil {
		l.Store = NewStore(nil)
	}
	return l
}
