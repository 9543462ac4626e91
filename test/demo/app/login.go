package app

import (
	"context"
	"fmt"
	"io"
	"log"

	"github.com/gammazero/nexus/v3/client"
	"github.com/gammazero/nexus/v3/transport"
	"github.com/gammazero/nexus/v3/transport/serialize"
	"github.com/gammazero/nexus/v3/wamp"
	"github.com/gammazero/nexus/v3/wamp/crsign"
)

// Login holds the credentials for joining a realm.
type Login struct {
	Realm  string
	AuthID string
	// Method is ticket or wampcra.
	Method string
	Secret string
}

// Welcome is the outcome of a log-in: the granted identity, or the reason for the refusal.
type Welcome struct {
	AuthID  string `json:"authid,omitempty"`
	Role    string `json:"role,omitempty"`
	Refused string `json:"refused,omitempty"`
}

// TryLogin joins at one router and leaves at once.
func TryLogin(ctx context.Context, routers Routers, router string, login Login) (*Welcome, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	answer := func(challenge *wamp.Challenge) (string, wamp.Dict) {
		if login.Method == "wampcra" {
			return crsign.RespondChallenge(login.Secret, challenge, nil), wamp.Dict{}
		}
		return login.Secret, wamp.Dict{}
	}
	quiet := log.New(io.Discard, "", 0)
	peer, err := transport.ConnectWebsocketPeer(ctx, routers.URL(router), serialize.MSGPACK, nil, quiet, &transport.WebsocketConfig{})
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", routers.URL(router), err)
	}
	session, err := client.NewClient(peer, client.Config{
		Realm:           login.Realm,
		HelloDetails:    wamp.Dict{"authid": login.AuthID},
		AuthHandlers:    map[string]client.AuthFunc{login.Method: answer},
		ResponseTimeout: callTimeout,
		Logger:          quiet,
	})
	if err != nil {
		// The library reports only the message of an ABORT, and not its URI.
		return &Welcome{Refused: err.Error()}, nil
	}
	defer func() { _ = session.Close() }()
	details := session.RealmDetails()
	welcome := &Welcome{}
	welcome.AuthID, _ = wamp.AsString(details["authid"])
	welcome.Role, _ = wamp.AsString(details["authrole"])
	return welcome, nil
}
