package terraform

import (
	"context"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// schemasFor returns the providers' schemas if a plan's evidence needs them. Proxies list only the types in use.
// A failure does not fail the plan, because without schemas more is compared.
func (w *workdir) schemasFor(ctx context.Context, plan digest.Value, through proxies, sink engine.Sink) digest.Value {
	if !plans.NeedsSchemas(plan) {
		return digest.Value{}
	}
	schemas, err := w.readSchemas(ctx, through)
	if err != nil {
		w.log(sink, "chant: the providers' schemas could not be read, so every old value of a replacement must match the approved one: "+oneLine(err.Error()))
	}
	return schemas
}

func (w *workdir) readSchemas(ctx context.Context, through proxies) (digest.Value, error) {
	return w.document(ctx, call{args: []string{"providers", "schema", "-json"}, exact: true, proxies: through})
}
