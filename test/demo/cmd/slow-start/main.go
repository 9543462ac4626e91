// Command slow-start waits, and then executes another program. In a container it simulates an application that
// runs for a while before it registers.
//
//	slow-start 15s PROGRAM [ARGUMENT...]
package main

import (
	"log"
	"os"
	"syscall"
	"time"
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: slow-start DURATION PROGRAM [ARGUMENT...]")
	}
	delay, err := time.ParseDuration(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	time.Sleep(delay)
	log.Fatal(syscall.Exec(os.Args[2], os.Args[2:], os.Environ()))
}
