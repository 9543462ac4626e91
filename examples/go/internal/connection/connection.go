// Package connection keeps a program connected to the routers until SIGTERM or Ctrl-C.
package connection

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// Instance returns the name of this process.
func Instance() string {
	host, _ := os.Hostname()
	return cmp.Or(os.Getenv("INSTANCE"), fmt.Sprint(host, "-", os.Getpid()))
}

// Run connects and calls main, whose context ends when the program has to stop. From then on the client
// reconnects by itself, and restores its registrations and subscriptions.
func Run(main func(context.Context, *client.Client) error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg := client.Config{
		Addresses:  []string{cmp.Or(os.Getenv("WAMP_ADDRESS"), "ws://localhost:8080/ws")},
		Realm:      cmp.Or(os.Getenv("WAMP_REALM"), "realm1"),
		Instance:   Instance(),
		MaxBackoff: time.Second,
		OnError:    func(err error) { fmt.Println("not connected:", err) },
	}
	for ctx.Err() == nil {
		c, err := client.Dial(ctx, cfg)
		if err != nil {
			cfg.OnError(err)
			time.Sleep(cfg.MaxBackoff)
			continue
		}
		err = main(ctx, c)
		c.Close()
		if err != nil {
			log.Fatal(err)
		}
		return
	}
}
