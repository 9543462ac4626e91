// Command stock knows the shop's items. Start it several times: all instances get calls, and one announces offers.
//
// With the argument describe, it prints the content of openapi.json.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/openapi"
)

func main() {
	service := client.NewService()
	declare(service)
	if len(os.Args) < 2 || os.Args[1] != "describe" {
		service.Main()
		return
	}
	description, err := describe(service)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s", description)
}

func describe(service *client.Service) ([]byte, error) {
	return openapi.Describe(service, openapi.Info{Title: "stock"})
}
