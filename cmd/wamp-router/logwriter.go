package main

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// maxLogBlockTime is the total time that log writes may block the router within one logBlockPeriod. A limit per line would let a
	// slow log consumer stall an operation that logs many lines.
	maxLogBlockTime = 50 * time.Millisecond
	logBlockPeriod  = time.Second
	// fastWriteLimit is how long writing a log line may take without counting as time for which the log has blocked the
	// router.
	fastWriteLimit = time.Millisecond
	// logBacklog is the maximum number of bytes queued for a slow log consumer. Further lines are dropped.
	logBacklog = 4 << 20
	// logExitWait is how long the process waits at exit for queued log lines to be written.
	logExitWait = 2500 * time.Millisecond
)

// logWriter keeps a stalled log from stalling the router, which logs while it serves calls and while it holds the lock
// of the cluster protocol. It is safe for concurrent use.
//
// While the log's consumer keeps up, each line is written before Write returns, so a crash loses none. When the consumer
// falls behind, lines are queued in order, and Write returns immediately until the queue is empty again.
type logWriter struct {
	to io.Writer
	// reportDropped logs a warning about dropped lines. It bypasses the backlog, so the warning appears where the lines are
	// missing.
	reportDropped func(lines int)

	mu sync.Mutex
	// backlog queues the unwritten lines. A line is removed only after it has been written.
	backlog []logLine
	// size is the number of bytes in backlog.
	size int
	// written is closed when the backlog becomes empty. It is nil unless the writeBacklog goroutine is running.
	written chan struct{}
	// waited is the time for which writes have blocked in the current period, which ends at periodEnd. maxLogBlockTime limits it.
	waited    time.Duration
	periodEnd time.Time
}

type logLine struct {
	text []byte
	// dropped is the number of lines that were dropped directly after this one.
	dropped int
}

// Write implements io.Writer. Each call must pass one log line. It never returns an error.
func (w *logWriter) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isFull() {
		w.backlog[len(w.backlog)-1].dropped++
		return len(line), nil
	}
	keepsUp := w.written == nil
	w.enqueue(line)
	if keepsUp {
		w.awaitLine()
	}
	return len(line), nil
}

// finish queues last, the process's final message, unless it is empty. It then waits up to logExitWait for all queued lines
// to be written.
func (w *logWriter) finish(last []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(last) > 0 {
		w.enqueue(last)
	}
	if w.written != nil {
		w.awaitBacklog(logExitWait)
	}
}

// isFull reports whether the next line must be dropped. Once dropping has begun, it continues until the backlog is half
// empty. Otherwise a slow consumer would get a warning after every line.
func (w *logWriter) isFull() bool {
	return w.size >= logBacklog || w.size > logBacklog/2 && w.backlog[len(w.backlog)-1].dropped > 0
}

func (w *logWriter) enqueue(text []byte) {
	w.backlog = append(w.backlog, logLine{text: bytes.Clone(text)})
	w.size += len(text)
	if w.written == nil {
		w.written = make(chan struct{})
		go w.writeBacklog()
	}
}

// awaitLine waits until the line just queued has been written, or until this period's maxLogBlockTime is used up.
func (w *logWriter) awaitLine() {
	began := time.Now()
	if began.After(w.periodEnd) {
		w.periodEnd = began.Add(logBlockPeriod)
		w.waited = 0
	}
	w.awaitBacklog(max(fastWriteLimit, maxLogBlockTime-w.waited))
	took := time.Since(began)
	if took > fastWriteLimit {
		w.waited += took
	}
}

// awaitBacklog waits until writeBacklog has ended, but no longer than limit. It releases mu meanwhile.
func (w *logWriter) awaitBacklog(limit time.Duration) {
	written := w.written
	w.mu.Unlock()
	defer w.mu.Lock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-written:
	case <-timer.C:
	}
}

// writeBacklog writes one line at a time, so that lines stay whole in a pipe that several processes share.
func (w *logWriter) writeBacklog() {
	for {
		text, found := w.firstLine()
		if !found {
			return
		}
		_, _ = w.to.Write(text) // the error could only be reported to this same log
		dropped := w.removeFirstLine()
		if dropped > 0 {
			w.reportDropped(dropped)
		}
	}
}

// firstLine returns the oldest queued line. If the backlog is empty, it closes w.written and returns false.
func (w *logWriter) firstLine() (text []byte, found bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.backlog) > 0 {
		return w.backlog[0].text, true
	}
	close(w.written)
	w.written = nil
	w.backlog = nil
	return nil, false
}

func (w *logWriter) removeFirstLine() (dropped int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	first := w.backlog[0]
	w.backlog[0] = logLine{}
	w.backlog = w.backlog[1:]
	w.size -= len(first.text)
	return first.dropped
}
