// Command service answers com.example.greet. Start it twice: the first is active, the second stands by.
package main

import (
	"context"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() {
	service := client.NewService()
	service.Procedure("com.example.greet", client.Func(func(ctx context.Context, _ *client.Invocation, name string) (string, error) {
		err := service.Publish(ctx, "com.example.greeting", name, service.Instance())
		return fmt.Sprintf("Hello %s, from %s", name, service.Instance()), err
	}), client.RegisterOptions{Invoke: client.InvokeFirst})
	service.Job(func(ctx context.Context, _ *client.Lease) error { // runs in the active instance alone
		fmt.Println(service.Instance(), "is active")
		<-ctx.Done() // do the work here, and pass the lease's Term to your database
		fmt.Println(service.Instance(), "is standby")
		return nil
	})
	fmt.Println(service.Instance(), "is standby")
	service.Main()
}
