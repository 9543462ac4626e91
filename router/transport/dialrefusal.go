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

// secretMatchLength is how many leading bytes of a word from a request header must appear in a server's error text for that
// text to be withheld as a possible leak. A prefix suffices, because the server may quote only the beginning of a token.
const secretMatchLength = 8

// RetryAfterError is the error of a WebSocket handshake that the server has refused with the header Retry-After.
type RetryAfterError struct {
	error
	// RetryAfter is the value of that header.
	RetryAfter string
}

func (h *RetryAfterError) Unwrap() error { return h.error }

// readRefusal returns the explanation and the header Retry-After of an HTTP response that refuses a WebSocket handshake.
// Each is "" if the response lacks it.
func readRefusal(response io.Reader) (explanation, retryAfter string) {
	parsed, err := http.ReadResponse(bufio.NewReader(io.LimitReader(response, 16<<10)), nil)
	if err != nil {
		return "", ""
	}
	defer parsed.Body.Close()
	return refusalText(parsed), parsed.Header.Get("Retry-After")
}

// refusalText returns, as one line, the explanation in an HTTP response that refuses a WebSocket handshake.
// It returns "" if the response is not plain text, such as the HTML page of a proxy.
func refusalText(parsed *http.Response) string {
	if !strings.HasPrefix(parsed.Header.Get("Content-Type"), "text/plain") {
		return ""
	}
	body, _ := io.ReadAll(io.LimitReader(parsed.Body, maxRefusalText)) // a part of the text still helps
	words := strings.FieldsFunc(strings.ToValidUTF8(string(body), ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return strings.Join(words, " ")
}

// withoutHeaderValues returns an explanation, or a placeholder if it quotes a word from a header of the request. A gateway may
// repeat the token that it refuses, and programs log the error.
func withoutHeaderValues(explanation string, sent http.Header) string {
	isSeparator := func(r rune) bool { return strings.ContainsRune(` ,;="`, r) }
	for name, values := range sent {
		if name == "Origin" { // it is no secret, and a router's refusal names it
			continue
		}
		for word := range strings.FieldsFuncSeq(strings.Join(values, " "), isSeparator) {
			if strings.Contains(explanation, word[:min(len(word), secretMatchLength)]) {
				return "the explanation is omitted, because it may quote a header of the request"
			}
		}
	}
	return explanation
}
