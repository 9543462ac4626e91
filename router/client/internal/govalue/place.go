package govalue

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	jsonv1 "github.com/goccy/go-json"
	"github.com/goccy/go-json/jsontext"
)

// placeError is an error about a part of a value.
type placeError struct {
	// path leads to the part, such as args[0].items[2].price.
	path string
	err  error
}

func (e *placeError) Error() string { return strings.TrimPrefix(e.path, ".") + ": " + e.err.Error() }
func (e *placeError) Unwrap() error { return e.err }

// At returns err for the part of a value at path. If err has a place, that is relative to this part.
func At(path string, err error) error {
	if inner, ok := err.(*placeError); ok { //nolint:errorlint // a wrapped place belongs to another value
		return &placeError{path: path + inner.path, err: inner.err}
	}
	if path == "" {
		return err
	}
	return &placeError{path: path, err: err}
}

var (
	identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	digits     = regexp.MustCompile(`^\d+$`)
)

// IndexPath returns the path of a list's element.
func IndexPath(i int) string { return "[" + strconv.Itoa(i) + "]" }

// KeyPath returns the path of a dictionary's entry.
func KeyPath(key string) string {
	if identifier.MatchString(key) {
		return "." + key
	}
	return "[" + strconv.Quote(key) + "]"
}

func pathOf(pointer jsontext.Pointer) string {
	var path strings.Builder
	for token := range pointer.Tokens() {
		if digits.MatchString(token) {
			path.WriteString("[" + token + "]")
		} else {
			path.WriteString(KeyPath(token))
		}
	}
	return path.String()
}

// IsFromMethod reports whether a method of the program, such as MarshalJSON, has caused an error of Encodable. The text of such
// an error may hold anything.
func IsFromMethod(err error) bool {
	_, ok := errors.AsType[*jsonv1.MarshalerError](err)
	return ok
}
