package transport

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxExtraValues limits the number of values in authextra, and so the memory that an unauthenticated client can occupy.
	maxExtraValues = 1024
	// maxAnswerValues and maxAnswerBytes bound the answer of an authenticator or authorizer.
	maxAnswerValues = 8192
	maxAnswerBytes  = 256 << 10
)

// ErrUnreadableAnswer is wrapped by the errors for an authenticator's or authorizer's result that is too large or cannot be
// decoded.
var ErrUnreadableAnswer = errors.New("its answer cannot be read")

// DecodeExtra decodes the authextra of HELLO or the Extra of AUTHENTICATE. limits.handshakeSize bounds their size.
func DecodeExtra(d wamp.Dict) (map[string]any, error) {
	if d.Raw == nil {
		return map[string]any{}, nil
	}
	return decode[map[string]any](wamp.Value(d), maxExtraValues)
}

// DecodeAnswer decodes the result of a call that the router itself has made, such as to an authenticator. It refuses a
// result that is too large.
func DecodeAnswer(p wamp.Payload) (args []any, kwargs map[string]any, err error) {
	if p.Size() > maxAnswerBytes {
		return nil, nil, fmt.Errorf("%w: it has more than %d bytes", ErrUnreadableAnswer, maxAnswerBytes)
	}
	if args, err = decode[[]any](wamp.Value{Format: p.Format, Raw: p.Args}, maxAnswerValues); err == nil {
		kwargs, err = decode[map[string]any](wamp.Value{Format: p.Format, Raw: p.Kwargs}, maxAnswerValues)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUnreadableAnswer, err)
	}
	return args, kwargs, nil
}

// decode returns a list or dictionary, or nil for an absent value.
func decode[T []any | map[string]any](v wamp.Value, values int) (T, error) {
	if v.Raw == nil {
		return nil, nil
	}
	decoded, err := v.AnyAtMost(values)
	typed, ok := decoded.(T)
	if err == nil && !ok {
		err = fmt.Errorf("it is %s", v.Kind())
	}
	return typed, err
}
