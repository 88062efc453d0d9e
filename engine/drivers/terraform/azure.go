package terraform

import (
	"bytes"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// readerSettings keeps Azure's provider from registering resource providers in a plan, which a reader may not do.
// The provider refuses this setting beside the older one, so any choice of the operator or of the root stays.
func (p *planner) readerSettings() []string {
	const name = "ARM_RESOURCE_PROVIDER_REGISTRATIONS"
	_, azure := p.tf.env.lookupEnv("ARM_CLIENT_ID")
	_, chosen := p.tf.env.lookupEnv(name)
	_, older := p.tf.env.lookupEnv("ARM_SKIP_PROVIDER_REGISTRATION")
	if !azure || chosen || older || !p.tf.target.OtherIdentity {
		return nil
	}
	for _, module := range p.tf.modules().modulesByKey() {
		if slices.ContainsFunc(module, func(f tffiles.File) bool { return bytes.Contains(f.Text, []byte("skip_provider_registration")) }) {
			return nil
		}
	}
	return []string{name + "=none"}
}
