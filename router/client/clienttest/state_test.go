package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func TestWhileActive(t *testing.T) {
	var steps []string
	var loadErr error
	service := client.NewService()
	service.WhileActive(func(_ context.Context, tenure *client.Tenure) error {
		steps = append(steps, fmt.Sprint("load ", tenure.Term()))
		if loadErr != nil {
			return loadErr
		}
		if err := tenure.Serve(); err != nil {
			return err
		}
		steps = append(steps, fmt.Sprint("save ", tenure.Term()))
		return nil
	})
	service.Procedure("com.billing.charge", func(context.Context, *client.Invocation) (any, error) {
		steps = append(steps, "call")
		return nil, nil
	})
	c := clienttest.New(t, service)
	_, err := c.Call("com.billing.charge")
	c.SetTerm(2)
	if err := errors.Join(err, c.HandOver(), c.TakeOver(), c.LosePlace()); err != nil {
		t.Fatal(err)
	}
	loadErr = errOutage
	if err := c.TakeOver(); !errors.Is(err, errOutage) {
		t.Errorf("TakeOver: got error %v, want %v", err, errOutage)
	}
	if want := []string{"load 1", "call", "save 2", "load 2", "load 2"}; !slices.Equal(steps, want) {
		t.Errorf("steps = %q, want %q", steps, want)
	}
}
