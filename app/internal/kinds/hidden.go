package kinds

import (
	"cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// BindHidden adds a keyed hash of an entry's values to the plan's evidence, so that an approval covers them although the
// plan hides them. values are the attributes before hiding. It does nothing unless the step reads a secret.
func BindHidden(p *engine.Planned, e changeset.Entry, values []changeset.Attribute) {
	if len(p.Target.Secrets) == 0 || len(values) == 0 || e.Action == changeset.NoOp {
		return
	}
	texts := []string{e.Member, e.Address}
	for _, a := range values {
		texts = append(texts, a.Path, a.Before.String(), a.After.String())
	}
	key := p.Target.CompareKey
	p.Evidence = cmp.Or(p.Evidence, &terraform.Evidence{})
	p.Evidence.Key = key.ID()
	p.Evidence.Inputs = append(p.Evidence.Inputs, terraform.Input{Name: e.Address, Hidden: true, Hash: key.Hash(texts...)})
}
