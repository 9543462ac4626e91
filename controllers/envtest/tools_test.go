package envtest

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	lua "github.com/yuin/gopher-lua"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// toolHealth holds an object's health according to kstatus and Argo CD.
type toolHealth struct{ kstatus, argo string }

// For all kinds, kstatus and Argo CD report a new object as in progress, a ready one as healthy, and one that needs a user's
// correction as failed.
func TestToolsReadTheConditions(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	fx := newFixtureWithoutOperator(t)
	inProgress, current, failed := toolHealth{"InProgress", "Progressing"}, toolHealth{"Current", "Healthy"}, toolHealth{"Failed", "Degraded"}
	cluster, realm := fx.cluster("demo", 1), fx.realm("realm1", "realm1", "demo")
	p := fx.procedure("p", "com.example.add", "demo", v1alpha1.InvokeFirst)
	refused := fx.cluster("refused", 1)
	refused.Spec.Pod.Labels = map[string]string{"not a label": "x"}
	homeless := fx.realm("homeless", "realm2", "nobody")
	realmless := fx.procedure("realmless", "com.example.none", "demo", v1alpha1.InvokeFirst)
	realmless.Spec.Realm = "nowhere"
	lonely := fx.procedure("lonely", "com.example.lonely", "demo", v1alpha1.InvokeFirst)
	kinds := map[client.Object]string{
		cluster: "WampCluster", refused: "WampCluster", realm: "WampRealm", homeless: "WampRealm",
		p: "WampProcedure", realmless: "WampProcedure", lonely: "WampProcedure",
	}
	for o := range kinds {
		fx.create(o)
	}
	for o, kind := range kinds {
		fx.Expect(fx.toolHealth(o, kind)()).To(Equal(inProgress), "%s %s before an operator has looked at it", kind, o.GetName())
	}
	fx.startKubernetes("com.example.add")
	fx.startOperator()
	for _, o := range []client.Object{homeless, realmless} {
		fx.Eventually(fx.condition(o, v1alpha1.ConditionStalled)).Should(HaveField("Reason", "WaitingForReference"))
		fx.Expect(fx.toolHealth(o, kinds[o])()).To(Equal(inProgress), "%s %s while its reference may still arrive", kinds[o], o.GetName())
		fx.expireReferenceTimeout(o)
	}
	for o, want := range map[client.Object]toolHealth{
		cluster: current, realm: current, p: current, refused: failed, homeless: failed, realmless: failed, lonely: inProgress,
	} {
		fx.Eventually(fx.toolHealth(o, kinds[o])).Should(Equal(want), "%s %s", kinds[o], o.GetName())
	}
	fx.patch(cluster, `{"spec":{"image":"`+brokenImage+`"}}`)
	fx.Eventually(fx.toolHealth(cluster, "WampCluster")).Should(Equal(failed))
	fx.patch(cluster, `{"spec":{"image":null}}`)
	fx.Eventually(fx.toolHealth(cluster, "WampCluster")).Should(Equal(current))
}

// toolHealth polls an object's health according to kstatus and Argo CD.
func (fx *fixture) toolHealth(o client.Object, kind string) func() toolHealth {
	code, err := os.ReadFile(filepath.Join("..", "..", "config", "argocd", "health.lua"))
	fx.Expect(err).NotTo(HaveOccurred())
	return func() toolHealth {
		u := &unstructured.Unstructured{}
		u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
		fx.Expect(admin.Get(fx.ctx, client.ObjectKeyFromObject(o), u)).To(Succeed())
		result, err := status.Compute(u)
		fx.Expect(err).NotTo(HaveOccurred())

		state := lua.NewState()
		defer state.Close()
		state.SetGlobal("obj", toLua(state, u.Object))
		fx.Expect(state.DoString(string(code))).To(Succeed())
		health := state.Get(-1).(*lua.LTable)
		fx.Expect(health.RawGetString("message").String()).NotTo(BeEmpty())
		return toolHealth{result.Status.String(), health.RawGetString("status").String()}
	}
}

// toLua converts a decoded JSON value to a Lua value.
func toLua(state *lua.LState, v any) lua.LValue {
	switch v := v.(type) {
	case map[string]any:
		table := state.NewTable()
		for key, value := range v {
			table.RawSetString(key, toLua(state, value))
		}
		return table
	case []any:
		table := state.NewTable()
		for _, value := range v {
			table.Append(toLua(state, value))
		}
		return table
	case string:
		return lua.LString(v)
	case bool:
		return lua.LBool(v)
	case int64:
		return lua.LNumber(v)
	case float64:
		return lua.LNumber(v)
	}
	return lua.LNil
}
