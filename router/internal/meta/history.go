package meta

import (
	"cmp"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// getEvents returns the stored events of a subscription (WAMP advanced profile, "Event History"),
// one argument for each. The keyword argument is_limit_reached reports whether older events were
// dropped.
func (m *Meta) getEvents(a *arguments) (result, error) {
	id, err := a.id(0, "subscription", true)
	if err != nil {
		return result{}, err
	}
	s, ok := m.findSubscription(a, id)
	if !ok {
		return result{}, noSuchSubscription(id)
	}
	match := s.Match
	uri := s.Topic
	decision, answer := a.caller.Decide(access.Request{Action: auth.Subscribe, Match: match, URI: uri}, wamp.Dict{})
	if !decision.Allows(auth.Subscribe) {
		errorURI, text := a.caller.Denial(auth.Subscribe, uri)
		return result{}, &registry.Error{URI: errorURI, Message: text}
	}
	filter, err := a.filter()
	if err != nil {
		return result{}, err
	}
	filter.Answer = answer
	if _, given := a.get(keywordOnly, "position"); given {
		return m.eventsAfter(a, id, match, uri, filter)
	}
	if m.crossbar() {
		if match == wamp.Exact && !m.broker.HasHistory(uri) {
			return result{}, &registry.Error{URI: errHistoryUnavailable, Message: "the topic " + uri + " has no eventHistory"}
		}
		return m.crossbarEvents(a, match, uri, filter), nil
	}
	events, full := m.broker.History(a.caller, match, uri, filter)
	return a.withEventSizes(events, result{args: historyArguments(events, id, match), kwargs: map[string]any{"is_limit_reached": full}}), nil
}

// eventsAfter answers a get_events call that sets the keyword argument "position". It returns the stored events after that
// position, the next position, and whether events are missing in between.
func (m *Meta) eventsAfter(a *arguments, id wamp.ID, match wamp.Match, uri string, f broker.Filter) (result, error) {
	after, _, err := a.str(keywordOnly, "position", false)
	if err != nil {
		return result{}, err
	}
	if f != (broker.Filter{Answer: f.Answer}) {
		return result{}, &registry.Error{URI: wamp.ErrInvalidArgument, Message: "position cannot be combined with other filters"}
	}
	events, next, gap, err := m.broker.HistoryAfter(a.caller, match, uri, after, f)
	if err != nil {
		return result{}, &registry.Error{URI: wamp.ErrInvalidArgument, Message: err.Error()}
	}
	return a.withEventSizes(events, result{args: historyArguments(events, id, match), kwargs: map[string]any{"position": next, "gap": gap}}), nil
}

func historyArguments(events []*events.Event, subscription wamp.ID, match wamp.Match) []any {
	args := []any{}
	for _, e := range events {
		args = append(args, eventArgument(e, subscription, match))
	}
	return args
}

// filter parses the keyword arguments of get_events that select events. "limit" may also be the second positional argument.
func (a *arguments) filter() (f broker.Filter, err error) {
	firstError := func(errs ...error) error {
		for _, e := range errs {
			if e != nil {
				return e
			}
		}
		return nil
	}
	id := func(name string, to *wamp.ID) (err error) {
		*to, err = a.id(keywordOnly, name, false)
		return err
	}
	at := func(name string, to *time.Time) (err error) {
		*to, err = a.time(keywordOnly, name)
		return err
	}
	var errLimit, errReverse, errTopic error
	f.Limit, errLimit = a.count(1, "limit")
	f.Reverse, errReverse = a.boolean("reverse")
	if f.Topic, _, errTopic = a.str(keywordOnly, "topic", false); f.Topic != "" {
		errTopic = a.checkURI("topic", f.Topic, wamp.Exact)
	}
	return f, firstError(
		errLimit, errReverse, errTopic,
		at("from_time", &f.FromTime), at("after_time", &f.AfterTime),
		at("before_time", &f.BeforeTime), at("until_time", &f.UntilTime),
		id("from_publication", &f.FromPublication), id("after_publication", &f.AfterPublication),
		id("before_publication", &f.BeforePublication), id("until_publication", &f.UntilPublication),
	)
}

// eventArgument returns e as an element of the get_events result, in the format of the WAMP specification.
func eventArgument(e *events.Event, subscription wamp.ID, match wamp.Match) map[string]any {
	// Copy the event's details without decoding them, because some of their values come from the publisher.
	details := wamp.StartDict(cmp.Or(e.Details.Format, wamp.MessagePack), nil)
	for key, value := range e.Details.All() {
		details.Value(key, value)
	}
	broker.AddCustomTo(&details, broker.CustomOf(e.Options))
	if match != wamp.Exact {
		details.Str("topic", e.Topic)
	}
	fields := map[string]any{
		"timestamp": formatTime(time.UnixMicro(int64(e.Stamp))), "subscription": uint64(subscription),
		"publication": uint64(e.Publication), "details": wamp.Value(details.Dict()),
	}
	if p := e.Payload; p.Args != nil {
		fields["args"] = wamp.Value{Format: p.Format, Raw: p.Args}
	}
	if p := e.Payload; p.Kwargs != nil {
		fields["kwargs"] = wamp.Value{Format: p.Format, Raw: p.Kwargs}
	}
	return fields
}
