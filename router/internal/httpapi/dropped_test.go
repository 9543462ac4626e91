package httpapi

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

func TestOnlyResponsesThatTheRouterCutsOffHaveADropCause(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ writeError, cause, want error }{
		"complete":               {},
		"client left":            {io.ErrClosedPipe, context.Canceled, nil},
		"router stops":           {os.ErrDeadlineExceeded, errStopped, nil},
		"client stopped reading": {os.ErrDeadlineExceeded, context.Canceled, transport.ErrStalled},
		"too many unread events": {os.ErrDeadlineExceeded, transport.ErrOverflow, transport.ErrOverflow},
		"no memory":              {nil, errNoMemory, errNoMemory},
		"access revoked":         {nil, errRevoked, errRevoked},
	} {
		q := &request{}
		q.ctx, q.cancel = context.WithCancelCause(t.Context())
		q.output.trackWrite(q.ctx, func() error { return c.writeError })
		if c.cause != nil {
			q.end(c.cause)
		}
		if got := q.dropCause(); !errors.Is(got, c.want) {
			t.Errorf("%s: dropCause() = %v, want %v", name, got, c.want)
		}
	}
}
