package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// reportEdits prints the result of "check" for each valid edit of the manifests, until ctx ends. The routers log an invalid
// edit. startHash is the hash of the manifests with which they started.
//
// It has a watcher of its own, so that an output that nobody reads cannot keep the routers from loading an edit.
func reportEdits(ctx context.Context, out io.Writer, cfg router.DevConfig, startHash string) {
	config.WatchProject(ctx, slog.New(slog.DiscardHandler), cfg.Documents, func(docs *config.Documents, err error) {
		unedited := err == nil && docs.Hash == startHash
		startHash = "" // only the first call can come without an edit
		if err == nil && cfg.OpenRealms {
			err = router.AddOpenRealms(docs)
		}
		if err != nil || unedited {
			return
		}
		fmt.Fprintln(out, time.Now().Format(time.TimeOnly), "good:", countDocuments(docs))
		warn(out, warningsOf(docs))
	})
}
