package cfn

import (
	"crypto/rand"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// parseSecretInputs leaves a placeholder in Inputs, because those are saved and hashed.
func (s *step) parseSecretInputs(v value) error {
	s.SecretInputs = fieldsOf(v)
	if v.Kind() != digest.Object {
		return userError(`"secretInputs" must map parameter names to the names of credential variables`)
	}
	for _, name := range v.Keys() {
		if !s.Inputs[name].IsAbsent() {
			return userError(`%s is in both "inputs" and "secretInputs"; remove one`, name)
		}
		s.Inputs[name] = call(fnSecret, v.Get(name))
	}
	return nil
}

func (cw *changeSetWriter) parameterValues(t *template) map[string]string {
	values := t.parameterValues(cw.Inputs)
	maps.Copy(values, cw.report.secretValues())
	return values
}

// previousSecrets lists the NoEcho parameters that have a value only in the deployed stack.
func (cw *changeSetWriter) previousSecrets(live stack) []string {
	values, deployed := cw.parameterValues(cw.source), resolved(live.Parameters)
	return slices.DeleteFunc(cw.source.noEcho(), func(name string) bool {
		_, given := values[name]
		_, stored := deployed[name]
		return given || !stored || !live.deployed()
	})
}

// checkSecretInputs does not quote a variable's name, which may be the secret by mistake.
func (c *client) checkSecretInputs() error {
	values := c.report.secretValues()
	for _, name := range keysOf(values, nil) {
		switch declared := c.source.parameters().Get(name); {
		case !isTrue(declared.Get("NoEcho")) || isList(declared) || isSSM(declared):
			return userError(`%s: %s is in "secretInputs"; declare it as a String with NoEcho`, c.source.at(parametersKey, name), name)
		case values[name] == "":
			return userError(`the variable that "secretInputs" names for %s is not set; add it to the plan and apply credentials, or to --pass-env`, name)
		}
	}
	return nil
}

// publicDigest covers only what the plan shows if a secret is not in the repository. Otherwise a
// reader of the ledger could test guesses against it.
func (c *client) publicDigest(d *diff, shown []changeset.Entry) (digest.Digest, error) {
	if len(c.SecretInputs) == 0 && len(c.sets.previousSecrets(d.live.stack)) == 0 && !d.readsSecrets {
		return c.Digest, nil
	}
	c.Salt = rand.Text()
	return c.digestWith(d, shown)
}
