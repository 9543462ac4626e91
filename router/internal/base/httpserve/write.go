package httpserve

import (
	"net/http"
	"time"
)

// piece is how much must be taken within the time that a client has.
const piece = 64 << 10

// WriteAll writes and flushes a text of any size. It fails when the client reads nothing for a time.
func WriteAll(w http.ResponseWriter, text []byte, silence time.Duration) error {
	control := http.NewResponseController(w)
	for {
		if err := control.SetWriteDeadline(time.Now().Add(silence)); err != nil {
			return err
		}
		n := min(len(text), piece)
		if _, err := w.Write(text[:n]); err != nil {
			return err
		}
		if text = text[n:]; len(text) == 0 {
			return control.Flush()
		}
	}
}
