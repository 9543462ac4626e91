package transport

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// SendLimit implements Conn.
func (cn *conn) SendLimit() int {
	return min(cn.framing.maxPayload(), cn.cfg.HardLimit, cn.cfg.Memory.ConversionLimit())
}

// asTooLarge wraps a conversion's wamp.ErrTooLarge in this package's ErrTooLarge. It returns other errors unchanged.
func asTooLarge(err error) error {
	if errors.Is(err, wamp.ErrTooLarge) {
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return err
}

// ReceiveLimit implements Conn.
func (cn *conn) ReceiveLimit() int {
	if raw, ok := cn.framing.(*rawFraming); ok {
		return min(cn.cfg.MaxMessage, raw.max)
	}
	return cn.cfg.MaxMessage
}

// Output implements Conn.
func (cn *conn) Output() Output {
	out := Output{Unread: int(cn.out.queued.Load()), SoftLimit: cn.cfg.SoftLimit, HardLimit: cn.cfg.HardLimit, Closed: cn.closing.Load()}
	if cn.kind == RawSocket {
		out.MaxMessage = cn.framing.maxPayload()
	}
	if cn.packing != nil && cn.packing.deflate != nil {
		out.CompressFrom = cn.packing.deflate.cfg.MinSize
		out.Compressed = cn.packing.sharedForm()
	}
	return out
}
