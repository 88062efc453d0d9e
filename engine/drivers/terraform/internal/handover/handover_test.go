package handover

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/snapshot"
)

func TestPlanCannotChangeWhatTerraformLoads(t *testing.T) {
	t.Parallel()
	protected := protectedIn(snapshot.Listing{"r/main.tf": {}, "r/.terraform/modules/m/main.tf": {}})
	for name, want := range map[string]bool{
		"r/.terraform": true, "r/main.tf": true, "r/x.tf.json": true, "r/main.tf/x": true, "r/a.auto.tfvars": true, "r/.terraform.lock.hcl": true,
		"r/terraform-provisioner-x": true, "r/terraform.d/plugins/x": true, "r/.terraform/providers/x": true,
		"r/.terraform/terraform.tfstate": true, "r/.terraform/modules/modules.json": true, "r/.terraform/modules/m/x.tofu": true,
		"r/f.zip": false, "r/build/packaged.tf": false, "r/.terraform/f.zip": false, "r/.terraform/modules/m/f.zip": false,
	} {
		if protected(name) != want {
			t.Errorf("%s: want protected = %v", name, want)
		}
	}
}
