package terminal

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestIsPlainName(t *testing.T) {
	for _, name := range []string{"com.example.add", "_a", "billing-7d9f8-x2k4q", "shop/billing", "ann@example.com", "urn:a+b", "com.größe", "注文.作成"} {
		if !IsPlainName(name) {
			t.Errorf("IsPlainName(%q) = false, want true", name)
		}
	}
	names := []string{"", "-x", "--address", ":4", "@splat", "a\xff", "a\u2018b", "a\u00a0b", "a\u202eb"}
	for _, special := range " \t\n\x03!\"#$%&'()*,;<=>?[\\]^`{|}~" {
		names = append(names, "a"+string(special)+"b")
	}
	for _, name := range names {
		if IsPlainName(name) {
			t.Errorf("IsPlainName(%q) = true, want false", name)
		}
	}
}

func TestLineKeepsWordsAsText(t *testing.T) {
	words := []string{"plain-1", "two words", "it's", `back\slash\'`, "$(echo x)", "`echo x`", "a;b", "*", "~", "!!", "{a,b}", "=ls", "größe", ""}
	line, ok := CommandLine(append([]string{"printf", "%s|"}, words...)...)
	if !ok {
		t.Fatal("Line refused the words, want a command line")
	}
	for _, shell := range []string{"sh", "bash", "zsh", "fish"} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				testrun.Missing(t, err)
			}
			out, err := exec.CommandContext(t.Context(), shell, "-c", line).Output()
			if want := strings.Join(words, "|") + "|"; err != nil || string(out) != want {
				t.Errorf("output of the shell = %q, %v; want %q", out, err, want)
			}
		})
	}
}

func TestLineRefusesKeystrokes(t *testing.T) {
	for _, word := range []string{"a\x15echo x\n", "a\x03", "\x1b[201~", "a\rb", "a\tb", "a\u009b", "a\xff"} {
		if line, ok := CommandLine("drain", word); ok {
			t.Errorf("Line = %q, want it to refuse the word %q", line, word)
		}
	}
}
