// This program keeps a count in the memory of the active instance, and passes it on in a file, in place of a database.
package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func load(count *atomic.Int64) error {
	text, err := os.ReadFile("count")
	if errors.Is(err, fs.ErrNotExist) {
		count.Store(0)
		return nil
	}
	if err != nil {
		return err
	}
	value, err := strconv.ParseInt(string(text), 10, 64)
	count.Store(value)
	return err
}

func save(count *atomic.Int64) error {
	return os.WriteFile("count", fmt.Append(nil, count.Load()), 0o600)
}

func main() {
	service := client.NewService()
	var count atomic.Int64
	service.WhileActive(func(_ context.Context, tenure *client.Tenure) error {
		if err := load(&count); err != nil {
			return err
		}
		if err := tenure.Serve(); err != nil {
			return err // the instance has lost its place
		}
		return save(&count)
	})
	service.Procedure("com.billing.next", func(context.Context, *client.Invocation) (any, error) { return count.Add(1), nil })
	service.Main()
}
