package envtest

import (
	"encoding/base64"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A deleted Secret that routers use is restored with its content within seconds, without waiting for a resync. A Secret that is
// deleted or changed while no operator runs is restored when the operator starts.
func TestDeletedKeysComeBack(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	fx.resync = time.Hour
	fx.startOperator()
	fx.create(fx.cluster("demo", 1))
	names := []string{resource.GossipSecretName("demo"), resource.AdminSecretName("demo"), resource.CredentialsName("demo")}
	read := func(name string) func() map[string][]byte {
		return func() map[string][]byte {
			secret := &corev1.Secret{}
			_ = admin.Get(fx.ctx, fx.key(name), secret)
			return secret.Data
		}
	}
	for _, name := range append(names, resource.KeysCopyName("demo")) {
		fx.Eventually(read(name)).ShouldNot(BeEmpty(), name)
	}
	for _, down := range []bool{false, true} {
		for _, name := range names {
			had := read(name)()
			if down {
				fx.stop()
			}
			fx.Expect(admin.Delete(fx.ctx, &corev1.Secret{ObjectMeta: fx.meta(name)})).To(Succeed())
			if down {
				fx.startOperator()
			}
			same := Equal(had)
			if down && name == resource.CredentialsName("demo") {
				// The credentials are rebuilt from the realms' Secrets with a new salt, so their content differs.
				same = Not(BeEmpty())
			}
			fx.Eventually(read(name)).Should(same, "%s, operator down: %t", name, down)
		}
	}
	had := read(names[0])()
	usable := base64.StdEncoding.EncodeToString([]byte(base64.StdEncoding.EncodeToString([]byte("a key of others "))))
	for _, key := range []string{"c3BvaWx0", usable} {
		fx.stop()
		fx.patch(&corev1.Secret{ObjectMeta: fx.meta(names[0])}, `{"data":{"key":"`+key+`"}}`)
		fx.startOperator()
		fx.Eventually(read(names[0])).Should(Equal(had), key)
	}
}

// If a foreign Secret has the name that the operator uses for its backup of the keys, that Secret is left unchanged. The WampCluster works
// without the backup.
func TestNameOfKeysCopyIsTaken(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	theirs := &corev1.Secret{ObjectMeta: fx.meta(resource.KeysCopyName("demo")), Data: map[string][]byte{"a": []byte("b")}}
	fx.create(theirs, fx.cluster("demo", 1))
	fx.startPods("demo", 1)
	there := &corev1.Secret{}
	fx.Expect(admin.Get(fx.ctx, fx.key(theirs.Name), there)).To(Succeed())
	fx.Expect(there.Data).To(Equal(theirs.Data))
	fx.Expect(there.OwnerReferences).To(BeEmpty())
}
