package keda

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestDeletedEndpointSliceIsWrittenAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewWithT(t)
		service := &corev1.Service{Namespace: "wamp-system", Name: "scaler", UID: "1"}
		api := fake.NewClientBuilder().WithObjects(service).Build()
		e := &Endpoint{Service: client.ObjectKeyFromObject(service), PodName: "operator-0", PodIPs: []netip.Addr{netip.MustParseAddr("10.1.2.3")}, Port: 9443, client: api, live: api}
		go e.publish(t.Context())
		synctest.Wait()
		slice := &discoveryv1.EndpointSlice{}
		g.Expect(api.Get(t.Context(), e.Service, slice)).To(Succeed())

		g.Expect(api.Delete(t.Context(), slice)).To(Succeed())
		time.Sleep(time.Minute)
		g.Expect(api.Get(t.Context(), e.Service, slice)).To(Succeed())
	})
}
