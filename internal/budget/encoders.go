package budget

import (
	"runtime"
	"sync"
)

// encoders holds separate permits for encoding small and large messages, so that no small message waits for a slow
// conversion.
type encoders struct{ small, large fairPermits }

var (
	// linkEncoders limits the encoding of messages from other routers to half of the processors. The rest is for the links'
	// readers and for ordinary messages.
	linkEncoders   = sync.OnceValue(func() *encoders { return newEncoders(max(1, runtime.GOMAXPROCS(0)/2)) })
	clientEncoders = sync.OnceValue(func() *encoders { return newEncoders(runtime.GOMAXPROCS(0)) })
	// callEncoders is separate from clientEncoders, because the sender of a call keeps its permit while it waits for room in the
	// callee's send queue, whose goroutine needs one of those.
	callEncoders = sync.OnceValue(func() *fairPermits { return &fairPermits{free: runtime.GOMAXPROCS(0)} })
)

func newEncoders(n int) *encoders {
	return &encoders{small: fairPermits{free: n}, large: fairPermits{free: n}}
}

// Encoder is a permit to convert or compress one message.
type Encoder struct {
	permits *fairPermits
	realm   string
}

// AcquireEncoder waits for a permit to convert or compress a message of the given size on the goroutine of the receiving
// session, which belongs to realm. Realms take turns. fromLink is true if the message comes from the reader of a link to
// another router.
func AcquireEncoder(realm string, bytes int, fromLink bool) Encoder {
	pool := clientEncoders()
	if fromLink {
		pool = linkEncoders()
	}
	permits := &pool.large
	if bytes < LargeMessageSize {
		permits = &pool.small
	}
	permits.acquire(realm)
	return Encoder{permits: permits, realm: realm}
}

// AcquireCallEncoder waits for a permit to convert and deliver a large call of a local client in realm. Realms take turns. The
// caller must hold no lock, because it may wait for hundreds of conversions.
func AcquireCallEncoder(realm string) Encoder {
	permits := callEncoders()
	permits.acquire(realm)
	return Encoder{permits: permits, realm: realm}
}

// Release returns the permit. Call it once.
func (e Encoder) Release() { e.permits.release(e.realm) }
