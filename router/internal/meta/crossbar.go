package meta

import (
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// crossbarHistoryLimit is the number of events that get_events returns in Crossbar.io mode if the call sets no limit.
const crossbarHistoryLimit = 10

// These error URIs are used only in Crossbar.io mode.
const (
	errHistoryUnavailable = "wamp.error.history_unavailable"
	errTestament          = "wamp.error.testament_error"
)

// MaxAuthExtra is the maximum size in bytes of an authextra that the meta API discloses to other sessions. The size is
// limited because every router stores a copy.
const MaxAuthExtra = 4 << 10

// crossbarExtra returns WELCOME.Details.authextra for wamp.session.get and on_join. It is empty when
// other clients may not read it.
func crossbarExtra(s *session.Session) map[string]any {
	extra := s.Identity.Extra
	if len(extra) == 0 || !s.Identity.ExtraIsPublic() || len(wamp.MustDict(wamp.CBOR, extra).Raw) > MaxAuthExtra {
		return map[string]any{}
	}
	// In an on_join event, authextra is nested one level deeper than in HELLO, so it may exceed wamp.MaxDepth.
	if _, err := wamp.NewPayload(wamp.CBOR, []any{map[string]any{"authextra": extra}}, nil); err != nil {
		return map[string]any{}
	}
	return extra
}

// crossbarEvents answers getEvents as Crossbar.io does: with one list of dictionaries, the newest
// event first. The publisher is included when it was disclosed to subscribers.
func (m *Meta) crossbarEvents(a *arguments, match wamp.Match, uri string, filter broker.Filter) result {
	if _, given := a.get(1, "limit"); !given {
		filter.Limit = crossbarHistoryLimit
	}
	filter.Reverse = true
	events, _ := m.broker.History(a.caller, match, uri, filter)
	list := []any{}
	for _, e := range events {
		list = append(list, crossbarEvent(e, a.caller.Realm))
	}
	return a.withEventSizes(events, singleResult(list))
}

func crossbarEvent(e *events.Event, realm string) map[string]any {
	detail := func(key string) any {
		if value, ok := e.Details.Get(key); ok {
			return value
		}
		return nil
	}
	fields := map[string]any{
		"time_ns": e.Stamp * 1000, "realm": realm, "publication": uint64(e.Publication), "topic": e.Topic,
		"session_id": detail("publisher"), "authid": detail("publisher_authid"), "authrole": detail("publisher_authrole"),
		"args": nil, "kwargs": nil,
	}
	if attributes := detail(wampext.PublisherAttributes); attributes != nil {
		fields["attributes"] = attributes
	}
	p := e.Payload
	args := wamp.Value{Format: p.Format, Raw: p.Args}
	if _, isList := args.Elements(); isList {
		fields["args"] = args
	} else if p.Args != nil { // an encrypted payload is not a list
		fields["payload"] = args
		for _, key := range []string{"enc_algo", "enc_key", "enc_serializer"} {
			fields[key] = detail(key)
		}
	}
	if p.Kwargs != nil {
		fields["kwargs"] = wamp.Value{Format: p.Format, Raw: p.Kwargs}
	}
	return fields
}

// crossbarSession parses the optional argument "session", with which Crossbar.io restricts a list of registrations or
// subscriptions to one session. It returns 0 if the list is not restricted.
func (m *Meta) crossbarSession(a *arguments) (wamp.ID, error) {
	if !m.crossbar() {
		return 0, nil
	}
	id, err := a.id(0, "session", false)
	if err != nil || id == 0 {
		return 0, err
	}
	if _, ok := m.realm.Session(id); !ok {
		return 0, noSuchSession(id)
	}
	return id, nil
}

// notAttachedErrorURI returns the error URI for an attempt to remove session id from a registration or subscription that it
// does not hold. That is crossbarURI in Crossbar.io mode if the session exists, and otherwise wamp.ErrNoSuchSession.
func (m *Meta) notAttachedErrorURI(id wamp.ID, crossbarURI string) string {
	if _, exists := m.realm.Session(id); exists && m.crossbar() {
		return crossbarURI
	}
	return wamp.ErrNoSuchSession
}
