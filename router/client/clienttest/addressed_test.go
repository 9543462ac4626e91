package clienttest_test

import (
	"context"
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func TestServiceIsAPoolOfOneAndStandInsHaveNames(t *testing.T) {
	answering := func(value any, err error) client.Handler {
		return func(context.Context, *client.Invocation) (any, error) { return value, err }
	}
	service := client.NewService(func(cfg *client.Config) { cfg.Instance = "own" })
	service.Procedure("com.own", answering("own", nil))
	c := clienttest.New(t, service)
	if all, err := c.CallAll("com.own"); err != nil || len(all) != 1 || all[0].Instance != "own" || all[0].Err != nil {
		t.Errorf("CallAll() = %+v, %v, want one result from the instance own", all, err)
	}
	if _, err := c.Call("com.own", client.Instance("a")); !errors.Is(err, client.ErrNoAvailableCallee) || !errors.Is(err, client.ErrNotExecuted) {
		t.Errorf("call to an unknown instance = %v, want ErrNoAvailableCallee and ErrNotExecuted", err)
	}

	broken := &client.Error{URI: "com.broken"}
	c.StandInAs("a", "com.pool", answering("replaced", nil))
	c.StandInAs("a", "com.pool", answering("A", nil))
	c.StandInAs("b", "com.pool", answering(nil, broken))
	all, err := service.CallAll(t.Context(), "com.pool")
	if err != nil || len(all) != 2 || all[0].Instance != "a" || all[0].Err != nil || !errors.Is(all[1].Err, broken) {
		t.Errorf("CallAll() = %+v, %v, want a result from instance a and an error from instance b", all, err)
	}
	if result, err := service.Call(t.Context(), "com.pool", client.Instance("a")); err != nil || result.Args()[0] != "A" {
		t.Errorf("call to instance a = %v, %v, want the result A", result, err)
	}
	if _, err := service.CallAll(t.Context(), "com.nobody"); !errors.Is(err, client.ErrNoSuchProcedure) {
		t.Errorf("CallAll() without a stand-in = %v, want ErrNoSuchProcedure", err)
	}
}
