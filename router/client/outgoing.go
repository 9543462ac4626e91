package client

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/client/internal/govalue"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// outgoingContent holds the arguments and options of an outgoing message, as splitArgs has separated them, and the state for
// resending a call.
type outgoingContent struct {
	args      []any
	kwargs    Kwargs
	options   Options
	progress  Progress
	forwarded *Message
	call      *CallOptions
	publish   *PublishOptions
	instance  Instance
	// flag, if not nil, is sent in addition to options.
	flag *flagOption
	// encoded, if not nil, is an already encoded payload that replaces args and kwargs.
	encoded *wamp.Payload
	policy  resendPolicy
	// resend is the call's position among the calls to resend. It is set from when a stopping router returns the call
	// unexecuted until the call is sent again.
	resend *resendEntry
}

// flagOption is an option with the value true. It is the only option of most messages that have it, so it is encoded only once.
type flagOption struct {
	name  string
	alone [wamp.CBOR + 1]wamp.Dict // by serialization
}

var (
	acknowledgeFlag = newFlagOption("acknowledge")
	progressFlag    = newFlagOption("progress")
)

func newFlagOption(name string) *flagOption {
	flag := &flagOption{name: name}
	for _, format := range wamp.Formats {
		flag.alone[format] = wamp.MustDict(format, map[string]any{name: true})
	}
	return flag
}

// splitCallArgs is like splitArgs for a call: it also accepts an Instance, and refuses PublishOptions.
func splitCallArgs(args []any) (outgoingContent, error) {
	args, instance, err := takeInstance(args)
	if err != nil {
		return outgoingContent{}, err
	}
	c, err := splitArgs(args)
	if err != nil {
		return c, fmt.Errorf("the arguments cannot be sent: %w", err)
	}
	c.policy = resendAfterMove
	c.instance = instance
	if c.publish != nil {
		return c, errMisplacedOptions
	}
	if c.options["receive_progress"] == true && c.progress == nil {
		return c, errors.New("the option receive_progress would drop the progressive results; pass a Progress function")
	}
	if instance != "" && c.call == nil {
		c.call = &CallOptions{}
	}
	c.options = withCustomMark(c.options)
	return c, nil
}

// splitAnswer is like splitArgs for a result or the arguments of an error.
func splitAnswer(values []any) (outgoingContent, error) {
	c, err := splitValues(values, func(i int) string {
		if len(values) == 1 {
			return "result"
		}
		return "result" + govalue.IndexPath(i)
	})
	if err == nil && (c.call != nil || c.publish != nil || c.progress != nil) {
		err = errMisplacedOptions
	}
	return c, err
}

// splitArgs separates a variadic argument list into positional arguments, keyword arguments and options. It converts values
// of types that package wamp cannot encode. Several values of one kind are merged, and later entries take precedence.
func splitArgs(args []any) (outgoingContent, error) {
	return splitValues(args, func(i int) string { return "args" + govalue.IndexPath(i) })
}

// splitValues implements splitArgs. place names a positional value in an error.
func splitValues(args []any, place func(int) string) (c outgoingContent, err error) {
	plain := true
	for _, a := range args {
		plain = plain && govalue.IsEncodable(a)
	}
	if plain {
		c.args = args
		return c, nil
	}
	for _, a := range args {
		isSpecial, err := c.addSpecial(a)
		if err != nil {
			return c, err
		}
		if isSpecial {
			continue
		}
		if a, err = govalue.Encodable(a); err != nil {
			return c, govalue.At(place(len(c.args)), err)
		}
		if c.args == nil {
			c.args = make([]any, 0, len(args))
		}
		c.args = append(c.args, a)
	}
	if c.kwargs != nil {
		kwargs, err := govalue.Encodable(map[string]any(c.kwargs))
		if err != nil {
			return c, govalue.At("kwargs", err)
		}
		c.kwargs = kwargs.(map[string]any)
	}
	if c.forwarded != nil && (c.args != nil || c.kwargs != nil) {
		return c, errBesideForwarded
	}
	return c, nil
}

var errBesideForwarded = errors.New("a message that is passed on has all arguments: there can be no others beside it")

// addSpecial stores an entry of an argument list that is not a positional argument. It returns false for any other entry.
func (c *outgoingContent) addSpecial(a any) (bool, error) {
	switch a := a.(type) {
	case Kwargs:
		if c.kwargs == nil {
			c.kwargs = maps.Clone(a)
		} else {
			maps.Copy(c.kwargs, a)
		}
	case Options:
		if c.options == nil {
			c.options = a
		} else {
			c.options = merged(c.options, a)
		}
	case CallOptions:
		c.call = new(a.over(c.call))
	case PublishOptions:
		c.publish = new(a.over(c.publish))
	case Progress:
		if c.progress != nil && a != nil {
			return true, errors.New("a call takes only one Progress function")
		}
		if a != nil {
			c.progress = a
		}
	case *Message:
		return true, c.forward(a)
	case *Result:
		return true, c.forward(&a.Message)
	case *Event:
		return true, c.forward(&a.Message)
	case *Invocation:
		return true, c.forward(&a.Message)
	case *CallOptions, *PublishOptions, RegisterOptions, SubscribeOptions, Instance, *Instance, *Options, *Kwargs:
		return true, errMisplacedOptions
	default:
		return false, nil
	}
	return true, nil
}

func (c *outgoingContent) forward(m *Message) error {
	if c.forwarded != nil {
		return errBesideForwarded
	}
	c.forwarded = m
	return nil
}

// hasLargeArgument reports whether a single positional argument is known to exceed maxPooledBuffer.
func (c *outgoingContent) hasLargeArgument() bool {
	return slices.ContainsFunc(c.args, func(argument any) bool {
		switch argument := argument.(type) {
		case []byte:
			return len(argument) > maxPooledBuffer
		case string:
			return len(argument) > maxPooledBuffer
		case wamp.Value:
			return len(argument.Raw) > maxPooledBuffer
		}
		return false
	})
}

// payload encodes the arguments in format f, reusing buf for the positional arguments. It also returns the buffer, which may
// have grown.
func (c *outgoingContent) payload(f wamp.Format, buf []byte) (p wamp.Payload, _ []byte, err error) {
	if c.forwarded != nil {
		if c.forwarded.isEncrypted() && c.options["enc_algo"] == nil { // the router would end the session on receiving such a message
			return p, buf, errors.New("an encrypted payload cannot be passed on without the option enc_algo")
		}
		p, err = c.forwarded.payload.In(f)
		return p, buf, err
	}
	if c.encoded != nil {
		p, err = c.encoded.In(f)
		return p, buf, err
	}
	p.Format = f
	if c.args != nil {
		if buf, err = wamp.AppendList(buf[:0], f, c.args); err != nil {
			return wamp.Payload{}, buf, err
		}
		p.Args = buf
	}
	if c.kwargs != nil {
		named, err := wamp.NewPayload(f, nil, c.kwargs)
		if err != nil {
			return wamp.Payload{}, buf, err
		}
		p.Kwargs = named.Kwargs
	}
	return p, buf, nil
}
