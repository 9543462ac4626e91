package transport

import (
	"bufio"
	"io"
	"net/http"
	"strings"
	"unicode"
)

// maxRefusalText bounds the explanation of a refused handshake, in bytes.
const maxRefusalText = 512

// refusalText returns, as one line, the explanation in an HTTP response that refuses a WebSocket handshake.
// It returns "" if the response is not plain text, such as the HTML page of a proxy.
func refusalText(response io.Reader) string {
	parsed, err := http.ReadResponse(bufio.NewReader(io.LimitReader(response, 16<<10)), nil)
	if err != nil {
		return ""
	}
	defer parsed.Body.Close()
	if !strings.HasPrefix(parsed.Header.Get("Content-Type"), "text/plain") {
		return ""
	}
	body, _ := io.ReadAll(io.LimitReader(parsed.Body, maxRefusalText)) // a part of the text still helps
	words := strings.FieldsFunc(strings.ToValidUTF8(string(body), ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return strings.Join(words, " ")
}
