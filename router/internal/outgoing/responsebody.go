package outgoing

import (
	"errors"
	"io"
	"net/http"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

var (
	errTooLarge = errors.New("the response exceeds http.maxResponseBytes")
	errNoMemory = errors.New("the router has no memory for the response (limits.memory)")
)

// readSize is the size of one read from a response, in bytes.
const readSize = 4 << 10

// responseBody holds the body of the last response, within a size limit and a memory budget.
type responseBody struct {
	limit   int
	memory  *budget.Budget
	content []byte
}

func (b *responseBody) read(response *http.Response) error {
	b.release()
	_, err := io.CopyBuffer(b, response.Body, make([]byte, readSize))
	return err
}

// Write implements io.Writer.
func (b *responseBody) Write(p []byte) (int, error) {
	if len(b.content)+len(p) > b.limit {
		return 0, errTooLarge
	}
	if b.memory.Take(len(p)) != nil {
		return 0, errNoMemory
	}
	b.content = append(b.content, p...)
	return len(p), nil
}

func (b *responseBody) release() {
	b.memory.Give(len(b.content))
	b.content = nil
}
