package config

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// A pipe, such as /dev/stdin, has no size to check.
func TestDocumentsFromAPipe(t *testing.T) {
	for size, want := range map[int]string{0: "the input is empty", maxFileSize + 1: "more than the 16777216 bytes"} {
		reader, writer, err := os.Pipe()
		must.Succeed(t, err)
		written := make(chan error)
		go func() {
			_, err := writer.WriteString(strings.Repeat("#", size))
			_ = writer.Close()
			written <- err
		}()
		_, err = LoadDocuments([]string{fmt.Sprint("/dev/fd/", reader.Fd())})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%d bytes: LoadDocuments() = %v, want %q", size, err, want)
		}
		must.Succeed(t, reader.Close())
		must.Succeed(t, <-written)
	}
}
