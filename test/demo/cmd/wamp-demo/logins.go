package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

// serveLogins answers GET /ROUTER with the result of a log-in there, whose ticket is the content of a
// file. Unlike kubectl exec, this works while the API server is down.
func serveLogins(ctx context.Context, routers app.Routers, file string) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{router}", func(w http.ResponseWriter, r *http.Request) {
		ticket, err := os.ReadFile(file) // each time, since the kubelet replaces tokens
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		welcome, err := app.TryLogin(r.Context(), routers, r.PathValue("router"), app.Login{Realm: routers.Realm, Method: "ticket", Secret: string(ticket)})
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		_ = json.NewEncoder(w).Encode(welcome)
	})
	server := &http.Server{Addr: readyAddress, ReadHeaderTimeout: time.Second, Handler: mux}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
