package main

import (
	"encoding/binary"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

// inUTF16 returns text in UTF-16, with a byte order mark.
func inUTF16(order binary.AppendByteOrder, text string) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		encoded = order.AppendUint16(encoded, unit)
	}
	return string(encoded)
}

func TestInputInUTF16(t *testing.T) {
	startEcho(t)
	// The input has two hard cases for UTF-16: Ċ contains the byte of a line feed, and the emoji takes two code units.
	const lines = "{\"a\": 1}\r\n\r\nĊafé 😀\r\n"
	const echoed = "{\"a\":1}\nĊafé 😀\n"
	for _, test := range []struct {
		name, line, in, out, stderr string
		code                        int
	}{
		{name: "lines from PowerShell", line: "call echo --lines", in: inUTF16(binary.LittleEndian, lines), out: echoed},
		{name: "big-endian lines", line: "call echo --lines", in: inUTF16(binary.BigEndian, lines), out: echoed},
		{
			name: "a file that ends in the middle of a character", line: "call echo --lines",
			in: inUTF16(binary.LittleEndian, "1\r\n2") + "3", out: "1\n", code: 2, stderr: "line 2 of standard input: invalid UTF-16",
		},
		{
			name: "a single value stays binary data", line: "call echo - -o json",
			in: inUTF16(binary.LittleEndian, "1"), out: `{"args":["\u0000//4xAA=="]}` + "\n", stderr: "looks like UTF-16",
		},
	} {
		code, out, stderr := execute(t, test.in, strings.Fields(test.line)...)
		if code != test.code || out != test.out || !strings.Contains(stderr, test.stderr) {
			t.Errorf("%s: exit code, stdout and stderr = %d, %q, %q; want %d, %q, %q", test.name, code, out, stderr, test.code, test.out, test.stderr)
		}
	}
}

func TestSecretInUTF16(t *testing.T) {
	login := " --address " + start(t) + " --realm closed --method wampcra --authid alice"
	secret := inUTF16(binary.LittleEndian, "open sesame\r\n")
	if code, _, stderr := execute(t, secret, strings.Fields("context set shop"+login)...); code != 0 {
		t.Fatalf("context set failed: %s", stderr)
	}
	exits(t, 0, "call wamp.session.count")

	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	var logged output
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	exits(t, 3, "call wamp.session.count --secret-file "+file+login)
	if want := "save it as UTF-8"; strings.Count(logged.String(), want) != 1 {
		t.Errorf("a secret file in UTF-16: got %q, want one warning with %q", logged.String(), want)
	}
}
