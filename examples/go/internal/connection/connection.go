// Package connection keeps a program connected to the routers until SIGTERM or Ctrl-C.
package connection

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// Run connects and calls main, whose context ends when the program has to stop. From then on the client
// reconnects by itself, and restores its registrations and subscriptions.
func Run(main func(context.Context, *client.Client) error) {
	cfg, err := settings()
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		c, err := client.Dial(ctx, cfg)
		if err != nil {
			fmt.Println("not connected:", err)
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
