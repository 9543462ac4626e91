// Package demo is the demonstration: a Kubernetes cluster, the chart, config/samples, and a WAMP application that shows three routers
// acting as one dealer. cmd/demo prints it for a user, and the end-to-end test checks its results.
package demo

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
)

// Screen prints steps with the time since the beginning. It uses colors only on a terminal.
type Screen struct {
	out   io.Writer
	began time.Time
	color bool
	// terminal reports whether out is a terminal.
	terminal bool
	step     int
	// mu serializes output, because a step and whileWorking print concurrently.
	mu sync.Mutex
}

// NewScreen returns a Screen that prints to out, in color if out is a terminal and NO_COLOR is not set.
func NewScreen(out io.Writer) *Screen {
	s := &Screen{out: out, began: time.Now()}
	if f, ok := out.(*os.File); ok {
		info, err := f.Stat()
		// /dev/null is also a character device, but must not count as a terminal.
		null, _ := os.Stat(os.DevNull)
		s.terminal = err == nil && info.Mode()&os.ModeCharDevice != 0 && !os.SameFile(info, null)
		s.color = s.terminal && os.Getenv("NO_COLOR") == ""
	}
	return s
}

const (
	bold  = "1"
	dim   = "2"
	green = "32"
	cyan  = "36"
)

func (s *Screen) paint(code, text string) string {
	if !s.color {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// SetBeginning makes the clock include the time since began, such as the compilation of this program.
func (s *Screen) SetBeginning(began time.Time) { s.began = began }

// Elapsed returns the time since the demonstration began.
func (s *Screen) Elapsed() time.Duration { return time.Since(s.began) }

// Step prints the numbered heading of the next step.
func (s *Screen) Step(title string) {
	s.step++
	s.print(fmt.Sprintf("\n%s  %s", s.clock(), s.paint(bold, fmt.Sprintf("%d. %s", s.step, title))))
}

func (s *Screen) clock() string { return s.paint(dim, fmt.Sprintf("%5.1f s", s.Elapsed().Seconds())) }

func (s *Screen) print(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintln(s.out, line)
}

const indent = "         "

// Say prints a paragraph of the step.
func (s *Screen) Say(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		s.print(indent + strings.TrimRight(line, "\n"))
	}
}

// Good prints a result of the step with a check mark.
func (s *Screen) Good(format string, args ...any) {
	s.Say("%s %s", s.paint(green, "✓"), fmt.Sprintf(format, args...))
}

// Command prints a command that is about to run.
func (s *Screen) Command(line string) { s.Say("%s", s.paint(cyan, "$ "+line)) }

// Text prints the output of a command.
func (s *Screen) Text(text string) {
	s.Say("%s", strings.Trim(text, "\n"))
}

// Gap prints an empty line.
func (s *Screen) Gap() { s.print("") }

// progress prints the elapsed time, and the work that is going on.
func (s *Screen) progress(work string) { s.print(s.clock() + "  " + s.paint(dim, work)) }

// progressInterval is the time between two lines about long work. hack/kube and hack/progress have the same interval.
const progressInterval = 30 * time.Second

// whileWorking calls do, and prints the elapsed time and work at each progressInterval until do returns.
func (s *Screen) whileWorking(work string, do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-ticker.C:
			s.progress(work)
		}
	}
}

// lines returns a writer that prints other programs' progress as dim lines of the step.
func (s *Screen) lines() io.Writer { return &lineWriter{screen: s} }

type lineWriter struct {
	screen *Screen
	rest   string
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.rest += string(p)
	for {
		line, rest, ok := strings.Cut(w.rest, "\n")
		if !ok {
			return len(p), nil
		}
		w.rest = rest
		if strings.HasPrefix(line, "go: downloading ") {
			continue
		}
		// Strip hack/kube's timestamps, which would contradict the demonstration's own.
		if strings.HasPrefix(line, "[") {
			if _, after, ok := strings.Cut(line, " s] "); ok {
				line = after
			}
		}
		if strings.Contains(line, " packages compiled, ") {
			w.screen.progress(strings.TrimSpace(line))
			continue
		}
		w.screen.Say("%s", w.screen.paint(dim, line))
	}
}
