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

// serveLogins serves GET /ROUTER by logging in at that router with the ticket in file, and returning the outcome. Unlike
// kubectl exec, this works while the API server is down.
func serveLogins(ctx context.Context, routers app.Routers, file string) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{router}", func(w http.ResponseWriter, r *http.Request) {
		// Read the file for each request, because the kubelet rotates the token.
		ticket, err := os.ReadFile(file)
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
