package clienttest_test

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func TestSetActive(t *testing.T) {
	service := client.NewService()
	service.Procedure("com.game.host", returning(nil))
	var seen []bool
	service.Subscribe("com.game.decided", func(*client.Event) {
		active, err := service.Active()
		if err != nil {
			t.Error(err)
		}
		seen = append(seen, active)
	})
	c := clienttest.New(t, service)
	c.Publish("com.game.decided")
	for _, want := range []bool{false, true} {
		c.SetActive(want)
		if got, err := service.Active(); got != want || err != nil {
			t.Errorf("Active = %t, %v, want %t", got, err, want)
		}
		c.Publish("com.game.decided")
	}
	if want := []bool{true, false, true}; !slices.Equal(seen, want) {
		t.Errorf("the handler read %v, want %v", seen, want)
	}
}
