package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// savedAs is a way in which an editor or a shell saves text.
type savedAs struct {
	name     string
	lineEnd  string
	encoding encoding.Encoding
	// inFile, inLines and inSecret match the error for a YAML file, for the input of --lines, and for a secret, which is
	// never converted. Where they are empty, the result must be that of UTF-8 with LF.
	inFile, inLines, inSecret string
}

const notUTF8 = "not (valid )?UTF-8"

var waysToSave = []savedAs{
	{"CRLF", "\r\n", unicode.UTF8, "", "", ""},
	{"CR", "\r", unicode.UTF8, "", "carriage return", ""},
	{"UTF-8 with a mark", "\r\n", unicode.UTF8BOM, "", "", "byte order mark"},
	{"UTF-16LE with a mark", "\r\n", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "", "", notUTF8},
	{"UTF-16BE with a mark", "\n", unicode.UTF16(unicode.BigEndian, unicode.UseBOM), "", "", notUTF8},
	{"UTF-16LE", "\r\n", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), notUTF8, notUTF8, notUTF8},
	{"UTF-16BE", "\n", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), notUTF8, notUTF8, notUTF8},
	{"UTF-32LE with a mark", "\n", utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), notUTF8, notUTF8, notUTF8},
	{"Windows-1252", "\r\n", charmap.Windows1252, notUTF8, notUTF8, notUTF8},
}

const cafeRealm = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: cafe}
spec:
  clusterRef: {name: dev}
  realm: cafe
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call]}]}]
  principals:
  - {authid: zoe, role: all, ticket: {secretRef: {name: zoe, key: password}}, wampcra: {secretRef: {name: zoe, key: password}}}
---
apiVersion: v1
kind: Secret
metadata: {name: zoe}
stringData:
  password: >-
    café
    crème
---
{"apiVersion": "example.com/v1",
 "kind": "Café"}
`

// However an input is saved, a command has the same result as with plain UTF-8, or fails with a message that names the cause.
func TestInputsInOtherEncodings(t *testing.T) {
	dir := t.TempDir()
	save := func(name, content string) string {
		path := filepath.Join(dir, name)
		must.Succeed(t, os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	program := filepath.Join(dir, "wamp-router")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, "../wamp-router").CombinedOutput(); err != nil {
		t.Fatalf("building wamp-router: %v\n%s", err, out)
	}
	wampRouter := func(t *testing.T, in string, args ...string) (string, bool) {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Stdin = strings.NewReader(in)
		out, err := cmd.CombinedOutput()
		return string(out), err == nil
	}
	wamp := func(t *testing.T, in, line string) (string, bool) {
		code, out, stderr := execute(t, in, strings.Fields(line)...)
		return out + stderr, code == 0
	}
	const password = "café crème\n"
	const count = "call wamp.registration.match none"
	const asZoe = " --realm cafe --authid zoe --address "
	// Each log-in gets a router of its own, because a router delays the attempts after a denied one.
	cafe := save("café.yaml", cafeRealm)
	echo := startEcho(t)
	inFile := func(s savedAs) string { return s.inFile }
	inLines := func(s savedAs) string { return s.inLines }
	inSecret := func(s savedAs) string { return s.inSecret }

	for _, input := range []struct {
		name, text, want string
		cause            func(savedAs) string
		run              func(t *testing.T, content string) (output string, ok bool)
	}{
		{"manifest", cafeRealm, "saved.yaml:19: this Café is skipped", inFile, func(t *testing.T, content string) (string, bool) {
			return wampRouter(t, "", "check", "-f", save("saved.yaml", content))
		}},
		{"manifest on standard input", cafeRealm, ":19: this Café is skipped", inFile, func(t *testing.T, content string) (string, bool) {
			return wampRouter(t, content, "check", "-f", "-")
		}},
		{"Secret in a manifest", cafeRealm, "", inFile, func(t *testing.T, content string) (string, bool) {
			manifest := save("saved.yaml", content)
			if out, ok := wampRouter(t, "", "check", "-f", manifest); !ok {
				return out, false
			}
			return wamp(t, "", count+asZoe+start(t, manifest)+" --method ticket --secret-file "+save("secret", password))
		}},
		{
			"router configuration", "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\ndocuments:\n- café.yaml\n", "1 realm", inFile,
			func(t *testing.T, content string) (string, bool) {
				return wampRouter(t, "", "check", "--config", save("router.yaml", content))
			},
		},
		{"contexts", "current: one\ncontexts:\n  one:\n    realm: café\n", "café", inFile, func(t *testing.T, content string) (string, bool) {
			t.Setenv("WAMP_CONFIG", save("contexts.yaml", content))
			return wamp(t, "", "context")
		}},
		{"--lines", "{\"a\": \"é\"}\n\ncrème\n3\n", "{\"a\":\"é\"}\ncrème\n3\n", inLines, func(t *testing.T, content string) (string, bool) {
			return wamp(t, content, "call echo --lines --address ws://"+echo+"/ws")
		}},
		{"ticket in a file", password, "", inSecret, func(t *testing.T, content string) (string, bool) {
			return wamp(t, "", count+asZoe+start(t, cafe)+" --method ticket --secret-file "+save("secret", content))
		}},
		{"password in a file", password, "", inSecret, func(t *testing.T, content string) (string, bool) {
			return wamp(t, "", count+asZoe+start(t, cafe)+" --method wampcra --secret-file "+save("secret", content))
		}},
		{"ticket on standard input", password, "", inSecret, func(t *testing.T, content string) (string, bool) {
			if out, ok := wamp(t, content, "context set zoe --method ticket"+asZoe+start(t, cafe)); !ok {
				return out, false
			}
			return wamp(t, "", count+" --context zoe")
		}},
	} {
		t.Run(input.name, func(t *testing.T) {
			clean, ok := input.run(t, input.text)
			if !ok || !strings.Contains(clean, input.want) {
				t.Fatalf("in UTF-8 with LF: got %q, want success and %q", clean, input.want)
			}
			for _, way := range waysToSave {
				content := must.Value(way.encoding.NewEncoder().String(strings.ReplaceAll(input.text, "\n", way.lineEnd)))
				got, ok := input.run(t, content)
				switch cause := input.cause(way); {
				case cause == "" && (!ok || got != clean):
					t.Errorf("%s: got %q, want %q", way.name, got, clean)
				case cause != "" && (ok || !regexp.MustCompile(cause).MatchString(got)):
					t.Errorf("%s: got %q, want a failure with %q", way.name, got, cause)
				}
			}
		})
	}
}

func TestBytesOnStandardInput(t *testing.T) {
	startEcho(t)
	// One value may be binary data that begins like UTF-16.
	expect(t, `{"args":["\u0000//4xAA=="]}`+"\n", "\xff\xfe1\x00", "call", "echo", "-", "-o", "json")
	// Each of two joined files has a mark.
	expect(t, `{"args":[1]}`+"\n"+`{"args":[2]}`+"\n", "\ufeff1\r\n\ufeff2\r\n", "call", "echo", "--lines", "-o", "json")
}
