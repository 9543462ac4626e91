package httpserve

import (
	"net/http"
	"time"
)

// writeChunk is the number of bytes that WriteAll writes under one deadline.
const writeChunk = 64 << 10

// WriteAll writes and flushes text of any size. It fails if the client takes longer than timeout to read one chunk of it.
func WriteAll(w http.ResponseWriter, text []byte, timeout time.Duration) error {
	control := http.NewResponseController(w)
	for {
		if err := control.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
			return err
		}
		n := min(len(text), writeChunk)
		if _, err := w.Write(text[:n]); err != nil {
			return err
		}
		if text = text[n:]; len(text) == 0 {
			return control.Flush()
		}
	}
}
