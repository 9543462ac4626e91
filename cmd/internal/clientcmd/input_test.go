package clientcmd

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestTimeoutNamesItsLine(t *testing.T) {
	err := eachLine(t.Context(), strings.NewReader("\n\nslow\n"), discardingMessage(), func() error { return context.DeadlineExceeded })
	const want = "line 3: timed out waiting for an answer; see --timeout"
	if FormatError(err) != want || failureOf(err).Message != want || ExitCode(err) != ExitTimeout {
		t.Errorf("exit code = %d, message = %q; want %d, %q", ExitCode(err), FormatError(err), ExitTimeout, want)
	}
}

func discardingMessage() *message {
	return &message{stdin: &slot{parse: parseArgument, set: func(any) {}}}
}

func TestRefusedArgumentNamesItsRemedy(t *testing.T) {
	for text, remedy := range map[string]string{
		"{\"id\": 1}\n{\"id\": 2}": "--lines",
		"[1]\n[2]":                 "--lines",
		"{user} logged in":         "jq -R",
		"[done]":                   "jq -R",
	} {
		if _, err := parseArgument(text); err == nil || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%q: got the error %v, want one that names %s", text, err, remedy)
		}
	}
}

func TestAmbiguousLineIsRefused(t *testing.T) {
	for input, want := range map[string]struct {
		sent    int
		refusal string
	}{
		"{\n  \"id\": 1\n}\n":               {0, `line 1: "{" is not valid JSON`},
		"[\n  1\n]\n":                       {0, `line 1: "[" is not valid JSON`},
		"1\n[a, [b]]\n":                     {1, `line 2: "[a, [b]]" is not valid JSON`},
		"one\rtwo\r":                        {0, "line 1: a carriage return"},
		"{\"id\": 1}\r\n[1,\r2]\n":          {2, ""},
		"[INFO] started [main]\ntext {\n":   {2, ""},
		"\"{not: JSON}\"\n[unclosed text\n": {2, ""},
	} {
		sent := 0
		err := eachLine(t.Context(), strings.NewReader(input), discardingMessage(), func() error {
			sent++
			return nil
		})
		if sent != want.sent || (err != nil) != (want.refusal != "") || err != nil && !strings.HasPrefix(err.Error(), want.refusal) {
			t.Errorf("%q: sent %d lines with the error %v, want %+v", input, sent, err, want)
		}
	}
}

func TestCustomOptionIsText(t *testing.T) {
	for text, want := range map[string]string{"4711": "4711", `"4711"`: "4711", "true": "true", "{a}": "{a}", "r-42": "r-42"} {
		if got, err := parseOption("_request_id", text); got != want {
			t.Errorf("%s became %#v with the error %v, want %q", text, got, err, want)
		}
	}
}

// Only calls and events have custom options. Other routers, such as Bondy, have options of their own that begin with "_".
func TestOptionOfARegistrationOrSubscriptionKeepsItsType(t *testing.T) {
	flags := messageFlags{options: []string{"_prefer_local=true", "_region=north"}}
	options, err := flags.registerOrSubscribeOptions(&cobra.Command{}, "com.work", "exact")
	got, _ := json.Marshal(options)
	if want := `{"_prefer_local":true,"_region":"north"}`; string(got) != want {
		t.Errorf("got the options %s with the error %v, want %s", got, err, want)
	}
}
