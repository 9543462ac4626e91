package clientcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// maxOpenLines is how many lines may wait for the router's answer.
const maxOpenLines = 256

// linePublisher publishes lines in order, without waiting for each answer. It stops at the first failure, and then reports
// what became of the lines that it had sent.
type linePublisher struct {
	client  *client.Client
	topic   string
	timeout time.Duration

	// sending ends once a line and all before it have their outcomes, and the line has failed. Lines that still wait for a
	// connection are then not sent.
	sending     context.Context
	stopSending context.CancelFunc
	// reading ends with sending, and as soon as any line has failed.
	reading     context.Context
	stopReading context.CancelFunc

	// open passes the lines to collect, which holds one more.
	open chan openLine
	// hasSent is true after the first line. Only the goroutine that calls publish uses it.
	hasSent bool
	// firstAnswered is closed when the first line has its outcome.
	firstAnswered chan struct{}
	// collected is closed when collect has returned. Until then, only collect uses failure and outcomes.
	collected chan struct{}
	failure   error
	outcomes  lineOutcomes
}

// openLine is a line whose outcome is not recorded yet.
type openLine struct {
	number int
	// acknowledged is false if the router does not answer the publication.
	acknowledged bool
	outcome      chan error
}

// startLinePublisher returns a publisher that works until ctx ends. The caller must call finish.
func startLinePublisher(ctx context.Context, c *client.Client, topic string, timeout time.Duration) *linePublisher {
	p := &linePublisher{
		client: c, topic: topic, timeout: timeout,
		open: make(chan openLine, maxOpenLines-1), firstAnswered: make(chan struct{}), collected: make(chan struct{}),
	}
	p.sending, p.stopSending = context.WithCancel(ctx)
	p.reading, p.stopReading = context.WithCancel(p.sending)
	go p.collect(ctx)
	return p
}

// publish sends the line that m holds. It blocks while maxOpenLines are open.
func (p *linePublisher) publish(m *message) {
	line := openLine{number: m.line, acknowledged: m.options["acknowledge"] != false, outcome: make(chan error, 1)}
	p.open <- line
	if err := p.reading.Err(); err != nil {
		line.outcome <- err
		return
	}
	p.client.GoPublish(p.sending, func(err error) {
		if err != nil {
			p.stopReading()
		}
		line.outcome <- err
	}, p.topic, m.list()...)
	if !p.hasSent { // most refusals concern all lines, such as one of the topic
		p.hasSent = true
		<-p.firstAnswered
	}
}

// collect records the outcomes in the order of the lines.
func (p *linePublisher) collect(ctx context.Context) {
	defer close(p.collected)
	isFirst := true
	for line := range p.open {
		if err := p.await(ctx, line); err != nil {
			p.fail(line, err)
		}
		if isFirst {
			isFirst = false
			close(p.firstAnswered)
		}
	}
}

// await records the outcome of line, and returns its error. After the timeout, or when ctx ends, it closes the client. The
// router may still answer meanwhile, and then all other lines end.
func (p *linePublisher) await(ctx context.Context, line openLine) error {
	if len(line.outcome) == 0 {
		waiting, cancel := context.WithTimeout(ctx, p.timeout)
		defer cancel()
		select {
		case err := <-line.outcome:
			return p.outcomes.add(line, err)
		case <-waiting.Done():
			p.fail(line, waiting.Err())
			p.client.Close()
		}
	}
	return p.outcomes.add(line, <-line.outcome)
}

func (p *linePublisher) fail(line openLine, err error) {
	if p.failure == nil {
		p.failure = &lineError{line: line.number, err: err}
	}
	p.stopSending()
}

// finish waits for the open lines. It returns the error of the first line that has failed, or else inputErr, each with the
// outcomes.
func (p *linePublisher) finish(inputErr error) error {
	close(p.open)
	<-p.collected
	p.stopSending()
	err := p.failure
	if err == nil {
		err = inputErr
	}
	if err == nil || !p.hasSent {
		return err
	}
	return &partialPublicationError{err: err, outcomes: p.outcomes}
}

// lineOutcomes lists the lines that were or may have been published. A range includes the blank lines inside it.
type lineOutcomes struct {
	accepted, unknown []lineRange
	// last is the list that got the previous line. It is nil if that line was not published.
	last *[]lineRange
}

type lineRange struct{ first, last int }

// add records that line has ended with err, and returns err.
func (o *lineOutcomes) add(line openLine, err error) error {
	var list *[]lineRange
	switch {
	case err == nil && line.acknowledged:
		list = &o.accepted
	case err == nil, errors.Is(err, client.ErrLost), errors.Is(err, client.ErrClosed):
		list = &o.unknown
	}
	switch list {
	case nil:
	case o.last:
		(*list)[len(*list)-1].last = line.number
	default:
		*list = append(*list, lineRange{first: line.number, last: line.number})
	}
	o.last = list
	return err
}

func (o *lineOutcomes) String() string {
	text := "accepted lines: " + formatRanges(o.accepted)
	if len(o.unknown) > 0 {
		text += "; sent without an answer, so perhaps published: " + formatRanges(o.unknown)
	}
	return text
}

func formatRanges(ranges []lineRange) string {
	if len(ranges) == 0 {
		return "none"
	}
	words := make([]string, len(ranges))
	for i, r := range ranges {
		words[i] = fmt.Sprint(r.first)
		if r.last > r.first {
			words[i] += fmt.Sprint("-", r.last)
		}
	}
	return strings.Join(words, ", ")
}

// partialPublicationError is the error that has stopped a linePublisher after its first line.
type partialPublicationError struct {
	err      error
	outcomes lineOutcomes
}

func (e *partialPublicationError) Error() string {
	return fmt.Sprintf("%s (%s)", errorMessage(e.err), &e.outcomes)
}

func (e *partialPublicationError) Unwrap() error { return e.err }
