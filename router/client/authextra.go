package client

import (
	"fmt"
	"log/slog"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// reservedExtra lists the authextra keys that Config.AuthExtra may not set, because their presence or absence changes how
// routers treat a session.
var reservedExtra = []string{"instance", "repeats_calls", wampext.SupportsMovesKey, wampext.ReplacedSessionKey}

// copyAuthExtra replaces AuthExtra with a deep copy that can be encoded and has no reserved entry.
func (cfg *Config) copyAuthExtra() error {
	copied, err := copyDict(cfg.AuthExtra)
	if err != nil {
		return fmt.Errorf("encoding Config.AuthExtra: %w", err)
	}
	for _, key := range reservedExtra {
		if _, ok := copied[key]; ok {
			slog.Warn("ignoring a reserved entry of Config.AuthExtra", "key", key)
			delete(copied, key)
		}
	}
	cfg.AuthExtra = copied
	return nil
}

// copyDict returns a deep copy of values, made by encoding and decoding them.
func copyDict(values map[string]any) (map[string]any, error) {
	body, err := splitArgs([]any{Kwargs(values)})
	if err != nil {
		return nil, err
	}
	dict, err := wamp.NewDict(wamp.CBOR, body.kwargs)
	if err != nil {
		return nil, err
	}
	return dict.Decode()
}

// welcomeExtra returns a copy of WELCOME.Details.authextra, or nil.
func welcomeExtra(welcome *wamp.Message) *wamp.Dict {
	value, _ := welcome.Dict.Get("authextra")
	extra, ok := value.Dict()
	if !ok {
		return nil
	}
	return new(extra.Clone())
}

// AuthExtra returns a copy of the data that the router or its authenticator has given the session at the log-in, or nil.
// The values have the types of [Message.Args].
func (s Session) AuthExtra() map[string]any {
	if s.extra == nil {
		return nil
	}
	extra, _ := s.extra.Decode() // the dictionary was validated when WELCOME arrived
	return extra
}
