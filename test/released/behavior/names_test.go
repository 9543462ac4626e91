package behavior

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// renamedIdentifiers maps the private Go names that a release's tests use to their current names.
var renamedIdentifiers = map[string]string{
	// These names belong to internal/view.
	"AnsweringFor":     "RecentAnswerWindow",
	"Beginning":        "FirstPageCursor",
	"HistoryShare":     "HistoryFraction",
	"IsOfCallees":      "IsAboutCallees",
	"JudgeService":     "EvaluateService",
	"KeptPlaceNotices": "AbandonedCallNotices",
	"KeptPlaces":       "AbandonedCalls",
	"LastGap":          "LastPossibleLoss",
	"NameCallees":      "FillInCallees",
	"Reading":          "JobProgress",
	"ReadingNotices":   "JobProgressNotices",
	"Readings":         "Jobs",
	"RecentFor":        "ProblemShownFor",
	"Uncovered":        "BacklogExceedsHistory",
	"Vacancies":        "MissingCallees",
	"VacancyNotices":   "MissingCalleeNotices",

	// These names belong to the packages in router/internal/base.
	"AbleKey":     "SupportsMovesKey",
	"HasURI":      "IsRefusalURI",
	"Mark":        "NotExecutedKey",
	"SucceedsKey": "ReplacedSessionKey",

	// This name belongs to cmd/wamp.
	"pageSource": "webUISource",

	// These names belong to the packages in cmd/internal.
	"Place": "Target",
	"Some":  "Commands",

	// These names belong to cmd/kubectl-wamp.
	"at":         "target",
	"door":       "realmAccess",
	"ending":     "errorTextAndCode",
	"explained":  "errorWithAdvice",
	"follow":     "followJob",
	"luggage":    "credentialFiles",
	"luggageDir": "credentialsDir",
	"object":     "addObject",
	"session":    "kubeSession",

	// These names belong to cmd/wamp-router.
	"awaitBlock":      "awaitDeadlock",
	"blockCheck":      "watchdogInterval",
	"hangingCalls":    "hangingCallNotes",
	"logWait":         "maxLogBlockTime",
	"promptWrite":     "fastWriteLimit",
	"sayQueueIdle":    "noteQueueUnused",
	"sayQueueMissing": "noteQueueMissing",
}

// renamedInStrings updates the private names that released tests spell in string literals, to find fields by reflection.
var renamedInStrings = strings.NewReplacer(
	`"control.Machine.partings"`, `"control.Machine.disconnections"`,
	`"control.observed.`, `"control.activeHistory.`,
)

var (
	// unknownName matches the file, line and column at which the compiler reports a name that does not exist.
	unknownName = regexp.MustCompile(`(?m)^\s*(?:\./)?(\w+_test\.go):(\d+):(\d+): .*(?:undefined|unknown field)`)
	identifier  = regexp.MustCompile(`^\w+`)
)

// mapNames applies renamedIdentifiers at the positions of the compiler's errors, and reports whether a file has changed.
// Other occurrences stay, because tests use words such as "session" for their own variables too.
func (s *suite) mapNames(t *testing.T, compilerOutput string) (changed bool) {
	// Process the errors from last to first, because a replacement shifts the later columns of its line.
	for _, found := range slices.Backward(unknownName.FindAllStringSubmatch(compilerOutput, -1)) {
		file := found[1]
		line, err := strconv.Atoi(found[2])
		must.Succeed(t, err)
		column, err := strconv.Atoi(found[3])
		must.Succeed(t, err)

		lines := strings.Split(string(read(t, s.dir, file)), "\n")
		before := lines[line-1][:column-1]
		rest := lines[line-1][column-1:]
		present, ok := renamedIdentifiers[identifier.FindString(rest)]
		if !ok {
			continue
		}
		lines[line-1] = before + identifier.ReplaceAllLiteralString(rest, present)
		write(t, s.dir, file, []byte(strings.Join(lines, "\n")), 0o644)
		changed = true
	}
	return changed
}

func TestOnlyUnknownNamesAreMapped(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "go.mod", []byte("module a\n"), 0o644)
	write(t, dir, "a.go", []byte("package a\ntype realmAccess struct{ target int }\n"), 0o644)
	write(t, dir, "a_test.go", []byte("package a\nfunc f(at int, d door) int { return door{at: at}.at + d.at }\n"), 0o644)
	s := compile(t, dir)
	if len(s.leftOut) > 0 {
		t.Fatalf("files were left out: %v", s.leftOut)
	}
	const want = "package a\nfunc f(at int, d realmAccess) int { return realmAccess{target: at}.target + d.target }\n"
	if got := string(read(t, dir, "a_test.go")); got != want {
		t.Errorf("the rewritten test file = %q, want %q", got, want)
	}
}
