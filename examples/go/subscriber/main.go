// Command subscriber prints the events of com.example.greeting.
package main

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func main() {
	service := client.NewService()
	service.Subscribe("com.example.greeting", func(e *client.Event) {
		var name, instance string
		if err := e.Decode(&name, &instance); err != nil {
			fmt.Println("invalid event:", err)
			return
		}
		fmt.Println(instance, "greets", name)
	})
	go func() {
		<-service.Ready()
		fmt.Println("subscribed")
	}()
	service.Main()
}
