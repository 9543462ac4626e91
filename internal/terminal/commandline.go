package terminal

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file checks and quotes client-chosen names, so that they cannot inject commands into an administrator's
// shell.

// IsPlainName reports whether bash, zsh, fish and PowerShell all read a name, and each prefix of it, as one literal word
// that is not a flag. Completion may offer only such names: a shell inserts the common prefix of several names without
// quotes, and the completion scripts evaluate the line at the next Tab.
func IsPlainName(name string) bool {
	first, _ := utf8.DecodeRuneInString(name)
	return isWordCharacter(first) && consistsOf(name, "-./:@+")
}

// CommandLine quotes words and joins them into a command for a POSIX shell or fish. It returns false if a word has a non-printable
// character. Quoting cannot make such a character safe, because a terminal acts on a pasted Ctrl-C or Ctrl-U before the
// shell reads the line.
func CommandLine(words ...string) (string, bool) {
	quoted := make([]string, len(words))
	for i, word := range words {
		if !utf8.ValidString(word) || strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsPrint(r) }) {
			return "", false
		}
		quoted[i] = quote(word)
	}
	return strings.Join(quoted, " "), true
}

// escapes escapes quotes and backslashes in a single-quoted word. It moves them outside the quotes, because only there does
// fish treat a backslash as other shells do.
var escapes = strings.NewReplacer(`'`, `'\''`, `\`, `'\\'`)

func quote(word string) string {
	// zsh replaces a word that begins with = by the path of a program.
	if word != "" && word[0] != '=' && consistsOf(word, "-./:@+%=,") {
		return word
	}
	return "'" + escapes.Replace(word) + "'"
}

// consistsOf reports whether a word has only word characters and the given punctuation.
func consistsOf(word, punctuation string) bool {
	return !strings.ContainsFunc(word, func(r rune) bool {
		return !isWordCharacter(r) && !strings.ContainsRune(punctuation, r)
	})
}

func isWordCharacter(r rune) bool {
	return r == '_' || unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark)
}
