package schemas_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	metavalidation "k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

const repository = "../../.."

// apiServer validates the objects of one kind with the API server's own code, in the order that the server uses on creation. It is
// many times faster than a request.
type apiServer struct {
	structural *schema.Structural
	openAPI    validation.SchemaValidator
	rules      *cel.Validator
}

func newAPIServer(t *testing.T, kind string) *apiServer {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(repository, "config", "crd", "wamp-operator.io_"+strings.ToLower(kind)+"s.yaml"))
	must.Succeed(t, err)
	var crd apiextensionsv1.CustomResourceDefinition
	must.Succeed(t, yaml.Unmarshal(content, &crd))
	var properties apiextensions.JSONSchemaProps
	must.Succeed(t, apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(crd.Spec.Versions[0].Schema.OpenAPIV3Schema, &properties, nil))
	s := &apiServer{}
	s.structural, err = schema.NewStructural(&properties)
	must.Succeed(t, err)
	s.openAPI, _, err = validation.NewSchemaValidator(&properties)
	must.Succeed(t, err)
	s.rules = cel.NewValidator(s.structural, true, celconfig.PerCallLimit)
	return s
}

// create returns the error of kubectl create for a file.
func (s *apiServer) create(ctx context.Context, file []byte) error {
	sent, err := yaml.YAMLToJSON(file)
	if err != nil {
		return err
	}
	var object map[string]any
	err = json.Unmarshal(sent, &object)
	if err != nil {
		return err
	}
	metadata, _, unknown, err := objectmeta.GetObjectMetaWithOptions(object, objectmeta.ObjectMetaOptions{ReturnUnknownFieldPaths: true})
	if err != nil {
		return err
	}
	if metadata == nil {
		return field.Required(field.NewPath("metadata"), "")
	}
	unknown = append(unknown, pruning.PruneWithOptions(object, s.structural, true, schema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})...)
	if len(unknown) > 0 {
		return field.Forbidden(field.NewPath(unknown[0]), "unknown field")
	}
	defaulting.PruneNonNullableNullsWithoutDefaults(object, s.structural)
	defaulting.Default(object, s.structural)
	if metadata.Namespace == "" {
		metadata.Namespace = "default"
	}
	errs := metavalidation.ValidateObjectMeta(metadata, true, metavalidation.NameIsDNSSubdomain, field.NewPath("metadata"))
	errs = append(errs, validation.ValidateCustomResource(nil, object, s.openAPI)...)
	errs = append(errs, listtype.ValidateListSetsAndMaps(nil, s.structural, object)...)
	if len(errs) == 0 {
		errs, _ = s.rules.Validate(ctx, nil, s.structural, object, nil, celconfig.RuntimeCELCostBudget)
	}
	return errs.ToAggregate()
}
