// Command habits is a service with one careless habit, which its first argument names. See ../../habits_test.go.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// program is the service, with the state that its habits share.
type program struct {
	service *client.Service
	habit   habit
	// stop stops the service. It is nil if the service runs with Main.
	stop context.CancelFunc
	// waiting holds a channel for each handler of com.app.work that waits for a turn.
	waiting chan chan string
	// turns tracks the turns that run outside handlers.
	turns sync.WaitGroup
}

func main() {
	name := os.Args[1]
	p := &program{service: client.NewService(), habit: habits[name], waiting: make(chan chan string, 1)}
	p.service.Subscribe("com.app.events", onEvent)
	p.service.Procedure("com.app.single", p.single, client.RegisterOptions{Concurrency: 1})
	p.service.Procedure("com.app.work", p.work)
	defer p.turns.Wait()
	if name != "PublishesAndStops" {
		p.takeTurns()
		p.service.Main()
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	p.stop = stop
	p.takeTurns()
	if err := p.service.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

// takeTurns practices the habit in the background, for each further argument and each line of standard input.
func (p *program) takeTurns() {
	for _, turn := range os.Args[2:] {
		p.beginTurn(turn)
	}
	go func() {
		lines := bufio.NewScanner(os.Stdin)
		for lines.Scan() {
			select {
			case handler := <-p.waiting:
				handler <- lines.Text()
			default:
				p.beginTurn(lines.Text())
			}
		}
	}()
}

func (p *program) beginTurn(turn string) {
	p.turns.Go(func() { p.practice(context.Background(), turn) })
}

func (p *program) work(ctx context.Context, _ *client.Invocation) (any, error) {
	turn := make(chan string)
	p.waiting <- turn
	emit("working", "", nil)
	p.practice(ctx, <-turn)
	return nil, nil
}

func (p *program) practice(ctx context.Context, turn string) {
	emit("began", turn, nil)
	if err := p.habit(p, ctx, turn); err != nil {
		emit("failed", turn, err)
	}
	emit("ended", turn, nil)
}

// emit prints an event as one line, in one write.
func emit(event, id string, failure error) {
	fields := map[string]string{"event": event, "id": id}
	if failure != nil {
		fields["error"] = failure.Error()
	}
	if err := json.NewEncoder(os.Stdout).Encode(fields); err != nil {
		log.Fatal(err)
	}
}
