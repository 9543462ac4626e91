package transport

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SendLimit returns the size of the largest message that is converted to another serialization for the peer.
func (p *conn) SendLimit() int {
	return min(p.framing.maxPayload(), p.cfg.HardLimit, p.cfg.Memory.ConversionLimit())
}

// asTooLarge makes the error of a conversion that has reached its limit an ErrTooLarge.
func asTooLarge(err error) error {
	if errors.Is(err, wamp.ErrTooLarge) {
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return err
}

// ReceiveLimit returns the size of the largest message that is accepted from the peer in an open session.
func (p *conn) ReceiveLimit() int {
	if raw, ok := p.framing.(*rawFraming); ok {
		return min(p.cfg.MaxMessage, raw.max)
	}
	return p.cfg.MaxMessage
}

// Output implements contract.OutputReporter.
func (p *conn) Output() contract.Output {
	out := contract.Output{Unread: int(p.out.queued.Load()), SoftLimit: p.cfg.SoftLimit, HardLimit: p.cfg.HardLimit, Closed: p.closing.Load()}
	if p.kind == RawSocket {
		out.MaxMessage = p.framing.maxPayload()
	}
	if p.packing != nil && p.packing.deflate != nil {
		out.CompressFrom = p.packing.deflate.cfg.MinSize
	}
	return out
}
