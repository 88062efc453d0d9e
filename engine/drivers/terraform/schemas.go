package terraform

import (
	"context"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// schemasFor returns the providers' schemas if a plan's evidence needs them. Proxies list only the types in use.
// A failure does not fail the plan, because without schemas more is compared.
func (in *installer) schemasFor(ctx context.Context, plan digest.Value, through proxies, sink engine.Sink) digest.Value {
	if !plans.NeedsSchemas(plan) {
		return digest.Value{}
	}
	schemas, err := in.readSchemas(ctx, through)
	if err != nil {
		in.tf.secrets.log(sink, "chant: the providers' schemas could not be read, so every old value of a replacement must match the approved one: "+oneLine(err.Error()))
	}
	return schemas
}

func (in *installer) readSchemas(ctx context.Context, through proxies) (digest.Value, error) {
	return in.tf.document(ctx, call{args: []string{"providers", "schema", "-json"}, exact: true, proxies: through})
}
