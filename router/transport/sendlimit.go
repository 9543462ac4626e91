package transport

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SendLimit returns the largest size, in bytes, that a message may have after it is converted to the peer's serialization.
func (p *conn) SendLimit() int {
	return min(p.framing.maxPayload(), p.cfg.HardLimit, p.cfg.Memory.ConversionLimit())
}

// asTooLarge wraps a conversion's wamp.ErrTooLarge in this package's ErrTooLarge. It returns other errors unchanged.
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
