package transport

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"sync"

	"github.com/gobwas/httphead"
	"github.com/gobwas/ws/wsflate"
)

const (
	deflateWindow = 32 << 10
	deflateTail   = "\x00\x00\xff\xff" // the last bytes of a flush, which are omitted on the wire
	// deflateEnd is appended to each received message. It restores deflateTail, and adds an empty final block so that the
	// flate reader returns io.EOF.
	deflateEnd = deflateTail + "\x01\x00\x00\xff\xff"
)

// deflater implements permessage-deflate on one connection (RFC 7692). Without context takeover it
// keeps no memory between messages: compressors and decompressors come from pools.
type deflater struct {
	cfg            *Compression
	outputTakeover bool        // context takeover: sent messages may refer to earlier ones
	inputTakeover  bool        // context takeover: received messages may refer to earlier ones
	ownCompressor  *compressor // the connection's own compressor, if output uses context takeover
	window         []byte      // the last 32 KiB of decompressed input, if input uses context takeover
	inflated       []byte      // the last decompressed message
}

// negotiate answers a client's permessage-deflate offer. If it accepts the offer, it sets *accepted. It is called for each
// offer in the order of the client's preference, and accepts only the first that it supports.
func (c *Compression) negotiate(offer httphead.Option, accepted **deflater) httphead.Option {
	var none httphead.Option
	var want wsflate.Parameters
	if *accepted != nil || string(offer.Name) != wsflate.ExtensionName || want.Parse(offer) != nil {
		return none
	}
	if want.ServerMaxWindowBits.Defined() && want.ServerMaxWindowBits.Bytes() < deflateWindow {
		return none // compress/flate supports only a window of 32 KiB
	}
	answer := wsflate.Parameters{
		ServerNoContextTakeover: want.ServerNoContextTakeover || !c.ContextTakeover,
		ClientNoContextTakeover: want.ClientNoContextTakeover || !c.ContextTakeover,
		ServerMaxWindowBits:     want.ServerMaxWindowBits, // an accepted offer is repeated (RFC 7692, section 7.1.2.1)
	}
	*accepted = &deflater{cfg: c, outputTakeover: !answer.ServerNoContextTakeover, inputTakeover: !answer.ClientNoContextTakeover}
	return answer.Option()
}

// offer returns the permessage-deflate parameters that this side requests as a client.
func (c *Compression) offer() httphead.Option {
	return wsflate.Parameters{ServerNoContextTakeover: !c.ContextTakeover, ClientNoContextTakeover: !c.ContextTakeover}.Option()
}

// deflaterFromResponse returns the deflater for the parameters in the server's handshake response, or nil if the server does not compress.
func (c *Compression) deflaterFromResponse(answer []httphead.Option) (*deflater, error) {
	for _, option := range answer {
		var p wsflate.Parameters
		if string(option.Name) != wsflate.ExtensionName {
			continue
		}
		if err := p.Parse(option); err != nil {
			return nil, err
		}
		if p.ClientMaxWindowBits.Defined() {
			return nil, errors.New("the server asks for a smaller window, which was not offered")
		}
		return &deflater{
			cfg: c, inputTakeover: !p.ServerNoContextTakeover,
			outputTakeover: c.ContextTakeover && !p.ClientNoContextTakeover,
		}, nil
	}
	return nil, nil
}

// compressor is a flate.Writer together with its output buffer.
type compressor struct {
	w   *flate.Writer
	out []byte
}

// Write implements io.Writer.
func (c *compressor) Write(b []byte) (int, error) {
	c.out = append(c.out, b...)
	return len(b), nil
}

// compressors holds unused compressors by level; each takes 0.8 to 1.2 MiB.
var compressors [flate.BestCompression + 1]sync.Pool

func newCompressor(level int) (*compressor, error) {
	if c, ok := compressors[level].Get().(*compressor); ok {
		c.w.Reset(c)
		return c, nil
	}
	c := &compressor{}
	var err error
	c.w, err = flate.NewWriter(c, level)
	return c, err
}

// compress appends the compressed message to dst. With context takeover, messages must be sent in
// the order in which they were compressed.
func (d *deflater) compress(dst, message []byte) ([]byte, error) {
	c := d.ownCompressor
	if c == nil {
		var err error
		if c, err = newCompressor(d.cfg.Level); err != nil {
			return dst, err
		}
		if d.outputTakeover {
			d.ownCompressor = c
		}
	}
	c.out = dst
	_, err := c.w.Write(message)
	if err == nil {
		err = c.w.Flush()
	}
	dst, c.out = c.out, nil
	if !d.outputTakeover {
		compressors[d.cfg.Level].Put(c)
	}
	return bytes.TrimSuffix(dst, []byte(deflateTail)), err
}

// decompressor is a flate reader with its input: a message and deflateEnd.
type decompressor struct {
	r       io.ReadCloser
	message []byte
	end     string
}

// Read implements io.Reader, and ReadByte io.ByteReader, which keeps flate from buffering.
func (d *decompressor) Read(b []byte) (int, error) {
	if len(d.message) > 0 {
		n := copy(b, d.message)
		d.message = d.message[n:]
		return n, nil
	}
	n := copy(b, d.end)
	d.end = d.end[n:]
	if n == 0 && len(b) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

func (d *decompressor) ReadByte() (byte, error) {
	var b [1]byte
	_, err := d.Read(b[:])
	return b[0], err
}

var decompressors = sync.Pool{New: func() any {
	d := &decompressor{}
	d.r = flate.NewReader(d)
	return d
}}

// decompress returns the decompressed message, which is valid until the next call. It returns an error if the message is
// invalid or exceeds limit, and stops allocating at that limit. It calls charge with the old and the new size before its
// buffer grows.
func (d *deflater) decompress(message []byte, limit *sizeLimit, charge func(old, size int) error) ([]byte, error) {
	in := decompressors.Get().(*decompressor)
	defer decompressors.Put(in)
	in.message, in.end = message, deflateEnd
	defer func() { in.message = nil }()
	if err := in.r.(flate.Resetter).Reset(in, d.window); err != nil {
		return nil, err
	}
	out := d.inflated[:0]
	for {
		if len(out) == cap(out) {
			size := min(max(2*cap(out), idleReadBufferSize), limit.bytes+1)
			if err := charge(cap(out), size); err != nil {
				return nil, err
			}
			out = append(make([]byte, 0, size), out...)
			d.inflated = out
		}
		n, err := in.r.Read(out[len(out):min(cap(out), limit.bytes+1)])
		out = out[:len(out)+n]
		if len(out) > limit.bytes {
			return nil, protocolError(CloseTooBig, "a compressed message has more than the %d bytes of the limit (%s)", limit.bytes, limit.name)
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, protocolError(CloseInvalidData, "a compressed message cannot be decompressed: %v", err)
		}
	}
	d.inflated = out
	d.appendToWindow(out)
	return out, nil
}

// appendToWindow appends a decompressed message to the sliding window, if later messages may refer to it.
func (d *deflater) appendToWindow(message []byte) {
	if !d.inputTakeover {
		return
	}
	if len(message) >= deflateWindow {
		d.window = append(d.window[:0], message[len(message)-deflateWindow:]...)
		return
	}
	if drop := len(d.window) + len(message) - deflateWindow; drop > 0 {
		d.window = d.window[:copy(d.window, d.window[drop:])]
	}
	d.window = append(d.window, message...)
}
