package cfn

import (
	"crypto/rand"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// parseSecretInputs reads the field "secretInputs". It puts placeholders in Inputs, and not the secrets, because Inputs
// is saved and hashed.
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

// checkSecretInputs checks that each secret input is a NoEcho string and has a value. Its errors do not quote the
// variable's name, where someone may have put the secret by mistake.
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

// publicDigest returns the digest for the ledger. If the stack has a secret from outside the repository, that covers only
// what the plan shows, so that a reader cannot test guesses of the secret against it.
func (c *client) publicDigest(d *diff, shown []changeset.Entry) (digest.Digest, error) {
	if len(c.SecretInputs) == 0 && len(c.sets.previousSecrets(d.live.stack)) == 0 && !d.readsSecrets {
		return c.Digest, nil
	}
	c.Salt = rand.Text()
	return c.digestWith(d, shown)
}
