package transport

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// packing holds a connection's state for batching and compression. It is nil if the connection uses neither.
type packing struct {
	batch   batching
	deflate *deflater // nil without compression

	// The state for input, which belongs to the reading goroutine.
	unreadBatch []byte // the unread messages of the current batch

	// The state for output, guarded by conn.out.mu.
	sep         byte
	batchOpen   bool // the buffer ends in a batch that accepts further messages
	start, head int  // the open batch's offset in the buffer, and the bytes reserved for its header
	// mu is held while a message is compressed and queued, since each may refer to the one before.
	// It is locked before the outbound lock.
	mu sync.Mutex
}

func newPacking(k batching, d *deflater) *packing {
	if k == unbatched && d == nil {
		return nil
	}
	return &packing{batch: k, deflate: d, sep: separator}
}

// unpack decompresses a complete transport message if deflated is true. It returns the WAMP message in it, or the first
// message of its batch.
func (p *conn) unpack(b []byte, deflated bool) ([]byte, error) {
	k := p.packing
	if deflated {
		var err error
		if b, err = k.deflate.decompress(b, p.readLimit.Load(), p.chargeBuffer); err != nil {
			if code, _ := closeCode(err); code == CloseTooBig && k.batch == unbatched {
				attachOversizedPrefix(err, k.deflate.inflated[:cap(k.deflate.inflated)])
			}
			return nil, err
		}
	}
	if k.batch == unbatched {
		return b, nil
	}
	if len(b) == 0 {
		return nil, protocolError(CloseInvalidData, "a batch holds no message")
	}
	return p.nextOfBatch(b)
}

func (p *conn) nextOfBatch(b []byte) (message []byte, err error) {
	k := p.packing
	var sep byte
	if message, k.unreadBatch, sep, err = k.batch.split(b); err != nil {
		return nil, err
	}
	if sep == oldSeparator {
		p.out.mu.Lock()
		k.sep = sep
		p.out.mu.Unlock()
	}
	return message, nil
}

// sendPacked sends a message on a connection with batching or compression. It sends m or, if m is nil, the already encoded
// bytes.
func (p *conn) sendPacked(via *backlog.Via, m *wamp.Message, encoded []byte) error {
	if p.packing.deflate != nil {
		return p.sendDeflated(via, m, encoded)
	}
	n := len(encoded)
	if m != nil {
		n = wamp.SizeHint(m)
	}
	p.out.mu.Lock()
	if p.closing.Load() {
		p.out.mu.Unlock()
		return ErrClosed
	}
	before := p.out.buf.Len()
	start := p.addToBatch(n)
	if m != nil {
		p.out.buf.Last = wamp.Append(p.out.buf.Last, p.format, m)
	} else {
		p.out.buf.Last = append(p.out.buf.Last, encoded...)
	}
	p.out.buf.Last = p.packing.batch.close(p.out.buf.Last, start, p.packing.sep)
	added := p.out.buf.Len() - before
	if !p.mayQueue(p.out.queued.Load(), int64(added)) {
		p.out.queued.Add(int64(added))
		p.out.mu.Unlock()
		return p.dropOverflow()
	}
	p.out.messages++
	p.wakeAndUnlock(via, added)
	return nil
}

// addToBatch begins a message of about n bytes in the open batch at the end of the outbound buffer,
// or in a new one, and returns where it begins. Called with mu held.
func (p *conn) addToBatch(n int) (start int) {
	o, k := &p.out, p.packing
	if k.batchOpen && (len(o.buf.Last)-k.start > batchSize || !o.buf.Fits(n+len(zeros))) {
		p.finishBatch()
	}
	p.reserve(n + len(zeros))
	if !k.batchOpen {
		k.batchOpen, k.start = true, len(o.buf.Last)
		// Reserve a frame header with a 16-bit length, which most batches need. If the finished batch needs a header of
		// another size, finishBatch moves the payload.
		k.head = p.framing.headerSize(max(n+batchPrefix, wsMaxControl+1))
		o.buf.Last = append(o.buf.Last, zeros[:k.head]...)
	}
	start = len(o.buf.Last)
	o.buf.Last = k.batch.open(o.buf.Last)
	return start
}

// finishBatch ends the open batch at the end of the outbound buffer, if there is one. Called with mu
// held.
func (p *conn) finishBatch() {
	o, k := &p.out, p.packing
	if !k.batchOpen {
		return
	}
	before, n := len(o.buf.Last), len(o.buf.Last)-k.start-k.head
	p.fitHeader(k.start, k.head, n)
	o.queued.Add(int64(len(o.buf.Last) - before))
	p.framing.writeHeader(o.buf.Last[k.start:], frameData, n)
	k.batchOpen = false
}

// scratch recycles buffers for messages before and after compression. The pool holds *[]byte, so
// that returning one allocates nothing.
var scratch = sync.Pool{New: func() any { return new([]byte) }}

// maxRecycledScratch is the largest buffer that is recycled.
const maxRecycledScratch = 256 << 10

func returnScratch(box *[]byte, b []byte) {
	if *box = b; cap(b) > maxRecycledScratch {
		*box = nil
	}
	scratch.Put(box)
}

// sendDeflated compresses and sends a message. If the connection uses batching, the message forms a batch of its own.
func (p *conn) sendDeflated(via *backlog.Via, m *wamp.Message, encoded []byte) error {
	k := p.packing
	plain, packed := scratch.Get().(*[]byte), scratch.Get().(*[]byte)
	b, out := (*plain)[:0], (*packed)[:0]
	defer func() { returnScratch(plain, b); returnScratch(packed, out) }()

	b = k.batch.open(b)
	if m != nil {
		b = wamp.Append(b, p.format, m)
	} else {
		b = append(b, encoded...)
	}
	if len(b) >= minLargeMessage && via.InLoop() { // compressing this much would block the event loop for a millisecond
		via.BeforeWait()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	p.out.mu.Lock()
	sep := k.sep
	p.out.mu.Unlock()
	b = k.batch.close(b, 0, sep)
	kind, message := frameData, b
	if len(b) >= k.deflate.cfg.MinSize {
		var err error
		if out, err = k.deflate.compress(out, b); err != nil {
			return err
		}
		kind, message = frameDeflated, out
	}
	p.out.mu.Lock()
	start, head, err := p.beginFrame(len(message))
	if err == nil {
		p.out.buf.Last = append(p.out.buf.Last, message...)
	}
	return p.finishFrame(via, kind, start, head, err)
}
