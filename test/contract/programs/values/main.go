// Command values exchanges values with its peers, and describes those that arrive. Its argument is the serialization. See
// ../../values_test.go.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func orExit[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// report is a line of output.
type report struct {
	Event  string `json:"event"`
	ID     string `json:"id"`
	Result tree   `json:"result"`
	Error  string `json:"error"`
}

func (r report) print() { fmt.Printf("%s\n", orExit(json.Marshal(r))) }

// reportArrival reports the value at an index of a message's arguments.
func reportArrival(id string, args []any, index int) {
	value := tree{Kind: "missing"}
	if index < len(args) {
		value = describe(args[index])
	}
	report{Event: "arrived", ID: id, Result: value}.print()
}

func reportFailure(id string, err error) {
	if err != nil {
		report{Event: "failed", ID: id, Error: err.Error()}.print()
	}
}

// take reports a message whose arguments are an id and a value.
func take(args []any) { reportArrival(fmt.Sprint(args[0]), args, 1) }

func main() {
	var trees []tree
	if err := json.Unmarshal(orExit(os.ReadFile(os.Getenv("VALUES"))), &trees); err != nil {
		log.Fatal(err)
	}
	format := orExit(wamp.ParseFormat(os.Args[1]))
	service := client.NewService(func(cfg *client.Config) { cfg.Serialization = format })
	prefix := "com.values." + service.Instance()
	service.Subscribe(prefix+".event", func(event *client.Event) { take(event.Args()) })
	service.Procedure(prefix+".take", func(_ context.Context, call *client.Invocation) (any, error) {
		take(call.Args())
		return true, nil
	})
	service.Procedure(prefix+".give", client.Func(func(_ context.Context, _ *client.Invocation, i int) (any, error) {
		return trees[i].build(), nil
	}))
	service.Procedure(prefix+".stream", client.Func(func(ctx context.Context, call *client.Invocation, i int) (any, error) {
		return nil, call.Progress(ctx, trees[i].build())
	}))
	go func() {
		<-service.Ready()
		report{Event: "ready"}.print()
		orExit(bufio.NewReader(os.Stdin).ReadString('\n'))
		for peer := range strings.SplitSeq(os.Getenv("PEERS"), ",") {
			for i, value := range trees {
				send(service, peer, i, value.build())
				fetch(service, peer, i)
			}
		}
		report{Event: "done"}.print()
	}()
	service.Main()
}

// send passes a value to a peer as an argument and in an event.
func send(service *client.Service, peer string, i int, value any) {
	id := fmt.Sprintf("%s/%s/argument/%d", service.Instance(), peer, i)
	_, err := service.Call(context.Background(), "com.values."+peer+".take", id, value)
	reportFailure(id, err)

	id = fmt.Sprintf("%s/%s/event/%d", service.Instance(), peer, i)
	reportFailure(id, service.Publish(context.Background(), "com.values."+peer+".event", id, value, client.Options{"exclude_me": false}))
}

// fetch gets a value from a peer as a result and as the item of a stream.
func fetch(service *client.Service, peer string, i int) {
	id := fmt.Sprintf("%s/%s/result/%d", peer, service.Instance(), i)
	result, err := service.Call(context.Background(), "com.values."+peer+".give", i)
	reportFailure(id, err)
	if err == nil {
		reportArrival(id, append(result.Args(), nil), 0) // a result without arguments is null
	}

	id = fmt.Sprintf("%s/%s/item/%d", peer, service.Instance(), i)
	_, err = service.Call(context.Background(), "com.values."+peer+".stream", i, client.Progress(func(item *client.Result) {
		reportArrival(id, item.Args(), 0)
	}))
	reportFailure(id, err)
}
