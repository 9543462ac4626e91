package terminal

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"unicode"
)

// Printable and JSON logs escape the unprintable characters in a client's name, and the JSON decodes to the original name.
func TestLogsShowWhatCannotBeSeen(t *testing.T) {
	for _, name := range []string{"alice", "müller 例え", "\u202eecila", "a\u200blice\x1b[2J\x07\x7f", "tag\U000e0041", "emoji😀", "\u2028next line"} {
		var text, structured bytes.Buffer
		slog.New(slog.NewTextHandler(&text, nil)).Info("x", "authid", name)
		slog.New(slog.NewJSONHandler(JSON{&structured}, nil)).Info("x", "authid", name)
		for format, line := range map[string]string{"text": text.String(), "json": structured.String()} {
			if strings.ContainsFunc(strings.TrimSuffix(line, "\n"), func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Errorf("%s: %+q is logged as %+q, want only printable characters", format, name, line)
			}
		}
		var read struct{ AuthID string }
		if err := json.Unmarshal(structured.Bytes(), &read); err != nil || read.AuthID != name {
			t.Errorf("%+q is read from the log as %+q (error: %v), want it unchanged", name, read.AuthID, err)
		}
	}
}
