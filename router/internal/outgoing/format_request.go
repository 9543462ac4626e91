package outgoing

import (
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxNonBodyArgumentSize is the largest size, in bytes, of each of the call arguments method, url, headers and params.
const maxNonBodyArgumentSize = 16 << 10

var (
	// requestArguments names the call arguments that describe an HTTP request, in their positional order.
	requestArguments = []string{"method", "url", "body", "headers", "params"}
	requestMethods   = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
)

// requestFormat implements v1alpha1.FormatRequest.
type requestFormat struct {
	// crossbar is set for a realm with the dialect Crossbar.
	crossbar bool
}

// requestDescription is an HTTP request as the arguments of a WAMP call describe it.
type requestDescription struct {
	method, url, body string
	headers, params   map[string][]string
}

func (requestFormat) request(t *target, call *message) (*request, error) {
	d := requestDescription{method: t.method}
	if err := d.read(call.payload); err != nil {
		return nil, err
	}
	r := &request{method: strings.ToUpper(d.method), header: http.Header{}, body: []byte(d.body)}
	if !slices.Contains(requestMethods, r.method) {
		return nil, fmt.Errorf("the method %.20q is not supported: use one of %s", d.method, strings.Join(requestMethods, ", "))
	}
	for name, values := range d.headers {
		if !v1alpha1.ValidHeaderName(name) {
			return nil, fmt.Errorf("the header %.40q cannot be set", name)
		}
		for _, value := range values {
			if !v1alpha1.ValidHeaderValue(value) {
				return nil, fmt.Errorf("the header %.40q has a line break or control character", name)
			}
			r.header.Add(name, value)
		}
	}
	var err error
	r.url, err = resolveBelow(t.url, d.url, d.params)
	return r, err
}

func (f requestFormat) answer(a *attempt, body []byte) answer {
	if f.crossbar {
		body = inUTF8(body, a.header.Get("Content-Type"))
	}
	var content any = body
	if utf8.Valid(body) {
		content = string(body)
	}
	for _, values := range a.header {
		for i := range values {
			values[i] = strings.ToValidUTF8(values[i], "?")
		}
	}
	result := map[string]any{"code": a.status, "content": content, "headers": map[string][]string(a.header)}
	payload, err := wamp.NewPayload(wamp.MessagePack, []any{result}, nil)
	if err != nil {
		return failure(wamp.ErrRuntime, "the response of the HTTP service cannot be encoded: %v", err)
	}
	return answer{payload: payload}
}

// inUTF8 converts body to UTF-8 from the character set that contentType names. It returns body unchanged if that character
// set is missing or unsupported.
func inUTF8(body []byte, contentType string) []byte {
	_, parameters, _ := mime.ParseMediaType(contentType)
	var from *charmap.Charmap
	switch strings.ToLower(parameters["charset"]) {
	case "iso-8859-1", "latin1", "latin-1":
		from = charmap.ISO8859_1
	case "iso-8859-15":
		from = charmap.ISO8859_15
	case "windows-1252":
		from = charmap.Windows1252
	default:
		return body
	}
	text, err := from.NewDecoder().Bytes(body)
	if err != nil {
		return body
	}
	return text
}

func (d *requestDescription) read(p wamp.Payload) error {
	if p.Args != nil {
		args, ok := wamp.Value{Format: p.Format, Raw: p.Args}.Elements()
		if !ok {
			return errors.New("an encrypted payload cannot describe a request")
		}
		names := requestArguments
		for value := range args {
			if len(names) == 0 {
				return fmt.Errorf("too many arguments: pass %s", strings.Join(requestArguments, ", "))
			}
			if err := d.set(names[0], value); err != nil {
				return err
			}
			names = names[1:]
		}
	}
	for name, value := range (wamp.Dict{Format: p.Format, Raw: p.Kwargs}).All() {
		if err := d.set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// set validates and stores the call argument with the given name. A null is treated as absent.
func (d *requestDescription) set(name string, value wamp.Value) (err error) {
	switch {
	case !slices.Contains(requestArguments, name):
		return fmt.Errorf("unknown argument %.40q: pass %s", name, strings.Join(requestArguments, ", "))
	case value.IsNull():
	case name == "body":
		d.body, err = textOf(value)
	case len(value.Raw) > maxNonBodyArgumentSize:
		err = fmt.Errorf("exceeds %d bytes", maxNonBodyArgumentSize)
	case name == "method":
		d.method, err = textOf(value)
	case name == "url":
		d.url, err = textOf(value)
	case name == "headers":
		d.headers, err = textsOf(value)
	default:
		d.params, err = textsOf(value)
	}
	if err != nil {
		return fmt.Errorf("the argument %s %w", name, err)
	}
	return nil
}

// textOf reads a string or binary data.
func textOf(value wamp.Value) (string, error) {
	if value.Scalar() {
		decoded, _ := value.Any()
		switch v := decoded.(type) {
		case string:
			return v, nil
		case []byte:
			return string(v), nil
		}
	}
	return "", fmt.Errorf("has %s where a string is needed", value.Kind())
}

// textsOf reads a dictionary of strings or lists of strings.
func textsOf(value wamp.Value) (map[string][]string, error) {
	dict, ok := value.Dict()
	if !ok {
		return nil, fmt.Errorf("has %s where a dictionary is needed", value.Kind())
	}
	all := map[string][]string{}
	for name, entry := range dict.All() {
		elements, isList := entry.Elements()
		if !isList {
			elements = slices.Values([]wamp.Value{entry})
		}
		for element := range elements {
			text, err := textOf(element)
			if err != nil {
				return nil, err
			}
			all[name] = append(all[name], text)
		}
	}
	return all, nil
}

// resolveBelow resolves a URL reference against the procedure's declared URL, as a browser does, and adds params to the
// query. The result must have the same origin as the declared URL, and lie at or below its path. The declared query
// parameters cannot be overridden.
func resolveBelow(declared, reference string, params url.Values) (string, error) {
	base, err := url.Parse(declared)
	if err != nil {
		return "", withoutURL(err)
	}
	declaredQuery := base.RawQuery
	base.RawQuery = ""
	u, err := base.Parse(reference)
	if err != nil {
		return "", fmt.Errorf("the argument url is malformed: %w", withoutURL(err))
	}
	// Look for ".." in the decoded path and with all possible separators, because servers differ in how they decode and
	// split paths.
	segments := strings.FieldsFunc(u.Path, func(r rune) bool { return r == '/' || r == '\\' || r == ';' })
	if u.Scheme != base.Scheme || u.Host != base.Host || u.User != nil || slices.Contains(segments, "..") ||
		!strings.HasPrefix(u.EscapedPath()+"/", strings.TrimSuffix(base.EscapedPath(), "/")+"/") {
		return "", fmt.Errorf("the url %.80q is not below the URL of the procedure", reference)
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return "", fmt.Errorf("the query of the url is malformed: %w", err)
	}
	for name, values := range params {
		query[name] = append(query[name], values...)
	}
	u.RawQuery = restoreValuelessParams(encodeWithDeclared(query, declaredQuery), u.RawQuery+"&"+declaredQuery)
	return u.String(), nil
}

// restoreValuelessParams removes from an encoded query the "=" that package url adds to a parameter without a value, as in
// ?wsdl. The second argument is the original query. If a name occurs there several times, its last occurrence decides.
func restoreValuelessParams(encoded, written string) string {
	bare := map[string]bool{}
	for parameter := range strings.SplitSeq(written, "&") {
		escaped, _, hasValue := strings.Cut(parameter, "=")
		if name, err := url.QueryUnescape(escaped); err == nil && name != "" {
			bare[url.QueryEscape(name)] = !hasValue
		}
	}
	parameters := strings.Split(encoded, "&")
	for i, parameter := range parameters {
		if name := strings.TrimSuffix(parameter, "="); bare[name] {
			parameters[i] = name
		}
	}
	return strings.Join(parameters, "&")
}

// encodeWithDeclared encodes query together with the raw query of the procedure's declared URL, whose parameters override
// any of the same name. Declared parameters that package url cannot parse, such as a=1;2, are kept verbatim.
func encodeWithDeclared(query url.Values, declared string) string {
	var verbatim strings.Builder
	for parameter := range strings.SplitSeq(declared, "&") {
		if _, err := url.ParseQuery(parameter); err != nil {
			name, _, _ := strings.Cut(parameter, "=")
			name, _ = url.QueryUnescape(name)
			query.Del(name)
			verbatim.WriteString("&" + parameter)
		}
	}
	parsed, _ := url.ParseQuery(declared)
	maps.Copy(query, parsed)
	return strings.TrimPrefix(query.Encode()+verbatim.String(), "&")
}
