// Command previous-router prints the path of the previous release's wamp-router, and builds it if the cache
// does not have it.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"

	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

func main() {
	repo := flag.String("repo", "..", "the root of the repository")
	flag.Parse()
	program, err := previous.Router(context.Background(), *repo)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(program)
}
