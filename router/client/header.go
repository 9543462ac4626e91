package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
)

// reservedHeaders lists the headers that a program may not set, because they are part of the WebSocket handshake or would
// give it a body. Headers that begin with Sec-WebSocket- are reserved too.
var reservedHeaders = []string{"host", "upgrade", "connection", "content-length", "transfer-encoding"}

// copyHeader replaces cfg.Header with a validated copy. It returns an error if headers are configured and an address is not
// a WebSocket URL.
func (cfg *Config) copyHeader() error {
	header, err := checkedHeader(cfg.Header)
	if err != nil {
		return fmt.Errorf("Config.Header: %w", err)
	}
	cfg.Header = header
	if len(header) == 0 && cfg.HeaderFunc == nil {
		return nil
	}
	for _, address := range cfg.Addresses {
		scheme, _, _ := strings.Cut(strings.ToLower(address), ":")
		if !slices.Contains([]string{"ws", "wss", "ws+unix"}, scheme) {
			return fmt.Errorf("headers need a WebSocket address, and %s is not one", dialing.Redact(address))
		}
	}
	return nil
}

// handshakeHeader returns the headers for the next WebSocket handshake: Config.Header, merged with the result of
// Config.HeaderFunc.
func (c *Client) handshakeHeader(ctx context.Context) (http.Header, error) {
	if c.cfg.HeaderFunc == nil {
		return c.cfg.Header, nil
	}
	c.headerMu.Lock()
	defer c.headerMu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	fresh, err := c.cfg.HeaderFunc(ctx)
	if err == nil {
		fresh, err = checkedHeader(fresh)
	}
	if err != nil {
		return nil, fmt.Errorf("Config.HeaderFunc: %w", err)
	}
	header := http.Header{}
	maps.Copy(header, c.cfg.Header)
	maps.Copy(header, fresh)
	return header, nil
}

// checkedHeader validates header and returns a copy with canonical names. Its errors quote no header value, since values are
// often secret.
func checkedHeader(header http.Header) (http.Header, error) {
	checked := http.Header{}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if err := checkHeaderName(name); err != nil {
			return nil, err
		}
		for _, value := range header[name] {
			if strings.ContainsFunc(value, unicode.IsControl) {
				return nil, fmt.Errorf("the value of the header %s has a line break or another control character", name)
			}
			checked.Add(name, value)
		}
	}
	return checked, nil
}

func checkHeaderName(name string) error {
	if name == "" {
		return errors.New("a header has an empty name")
	}
	if at := strings.IndexFunc(name, isInvalidInHeaderName); at >= 0 {
		// Quote only the valid prefix. The rest may be a secret, as in "Authorization: Bearer …".
		return fmt.Errorf("a header's name has an invalid character after %q", name[:at])
	}
	lower := strings.ToLower(name)
	if slices.Contains(reservedHeaders, lower) || strings.HasPrefix(lower, "sec-websocket-") {
		return fmt.Errorf("the header %s is reserved for the WebSocket handshake", name)
	}
	return nil
}

// isInvalidInHeaderName reports whether a character is forbidden in a header's name (RFC 9110, section 5.6.2).
func isInvalidInHeaderName(r rune) bool {
	return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r)
}
