package main

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// logReader is a slow log consumer. It accepts each line after delay, and none before resumeAt.
type logReader struct {
	resumeAt time.Time
	delay    time.Duration
	text     strings.Builder
}

func (r *logReader) Write(line []byte) (int, error) {
	time.Sleep(time.Until(r.resumeAt))
	time.Sleep(r.delay)
	return r.text.Write(line)
}

func (r *logReader) writer() *logWriter {
	return &logWriter{to: r, reportDropped: func(lines int) { fmt.Fprintln(r, "dropped", lines) }}
}

const testLineSize = 1024

// writeLines logs numbered lines. It returns their text, and how long the logging took.
func writeLines(w *logWriter, n int) (string, time.Duration) {
	began := time.Now()
	var all strings.Builder
	var line []byte // all lines share one buffer, as they do in slog
	for i := range n {
		line = fmt.Appendf(line[:0], "%*d\n", testLineSize-1, i)
		all.Write(line)
		_, _ = w.Write(line)
	}
	return all.String(), time.Since(began)
}

// While the reader keeps up, each line is written before Write returns, because a crash can follow any line. That also holds
// after the reader has paused.
func TestLinesAreWrittenAtOnceWhileTheReaderKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := &logReader{resumeAt: time.Now().Add(2 * maxLogBlockTime), delay: fastWriteLimit / 2}
		w := reader.writer()
		writeLines(w, 10)
		w.finish(nil)
		for range 5000 {
			reader.text.Reset()
			want, _ := writeLines(w, 1)
			if reader.text.String() != want {
				t.Fatal("Write returned before its line was written")
			}
		}
	})
}

func TestPausedReaderGetsFourMiBAndTheNumberOfFurtherLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := &logReader{resumeAt: time.Now().Add(time.Hour)}
		w := reader.writer()
		kept, tookKept := writeLines(w, 4<<20/testLineSize)
		_, tookDropped := writeLines(w, 77)
		if tookKept+tookDropped > maxLogBlockTime {
			t.Errorf("logging waited for %v, want at most %v", tookKept+tookDropped, maxLogBlockTime)
		}
		time.Sleep(time.Until(reader.resumeAt) - time.Second)
		w.finish([]byte("fatal\n"))
		rest, complete := strings.CutPrefix(reader.text.String(), kept)
		if !complete || rest != "dropped 77\nfatal\n" {
			t.Errorf("the first 4 MiB are complete = %t, followed by %.100q; want true, followed by \"dropped 77\" and \"fatal\"", complete, rest)
		}
	})
}

func TestSlowReaderDelaysLoggingOnlyForAMoment(t *testing.T) {
	for _, delay := range []time.Duration{2 * fastWriteLimit, maxLogBlockTime / 3, maxLogBlockTime - fastWriteLimit, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			reader := &logReader{delay: delay}
			w := reader.writer()
			want, took := writeLines(w, 1000)
			if took > maxLogBlockTime+fastWriteLimit {
				t.Errorf("with %v for each line, logging waited for %v, want at most %v", delay, took, maxLogBlockTime+fastWriteLimit)
			}
			time.Sleep(time.Hour)
			w.finish(nil)
			if reader.text.String() != want {
				t.Errorf("with %v for each line, lines are lost or out of order", delay)
			}
		})
	}
}

func TestOverloadedReaderGetsFewWarningsThatCountEveryDroppedLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const logged = 30000
		reader := &logReader{delay: 10 * time.Millisecond}
		var warnings, dropped int
		w := &logWriter{to: reader, reportDropped: func(lines int) {
			warnings++
			dropped += lines
		}}
		for range logged / 3 {
			writeLines(w, 3)
			time.Sleep(reader.delay)
		}
		time.Sleep(time.Hour)
		w.finish(nil)
		written := reader.text.Len() / testLineSize
		if written+dropped != logged || warnings == 0 || warnings > 10 {
			t.Errorf("of %d lines, %d were written, and %d warnings count %d; want 1 to 10 warnings that count all dropped lines", logged, written, warnings, dropped)
		}
	})
}

func TestUnreadLogDelaysAnExitByAtMostThreeSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		reader := &logReader{resumeAt: began.Add(time.Hour)}
		w := reader.writer()
		writeLines(w, 10)
		writeLast(w, "fatal\n")
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the exit waited for %v, want at most 3s", took)
		}
		time.Sleep(2 * time.Hour) // lets writeBacklog end before the synctest bubble does
	})
}
