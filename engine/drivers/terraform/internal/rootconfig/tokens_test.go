package rootconfig

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

func TestTokenProviders(t *testing.T) {
	t.Parallel()
	const locals = "locals {\na = local.b\nb = data.t.n.value\nplain = var.v\nloop = local.loop\n}"
	for body, want := range map[string]bool{
		"token = data.aws_eks_cluster_auth.n.token":             true,
		"kubernetes {\ntoken = local.a\n}":                      true,
		"kubernetes = { token = module.auth.value }":            true,
		`{"provider": {"p": {"password": "${data.t.n.v}"}}}`:    true,
		"k = { exec = { args = [\"get-token\", module.e.n] } }": false,
		"host = data.aws_eks_cluster.n.endpoint":                false,
		"token = ephemeral.aws_eks_cluster_auth.n.token":        false,
		"token = local.plain\npassword = local.loop":            false,
		"exec {\nargs = [\"get-token\", module.eks.cluster]\n}": false,
	} {
		name, text := "p.tf", "\ufeffprovider p {\n"+body+"\n}"
		if strings.HasPrefix(body, "{") {
			name, text = "p.tf.json", body
		}
		module, err := tffiles.Load(fstest.MapFS{name: {Data: []byte(text)}, "locals.tf": {Data: []byte(locals)}}, ".", "terraform")
		if got := TokenProviders(module, true); err != nil || (len(got) > 0) != want {
			t.Errorf("%q: got %q, %v", body, got, err)
		}
	}
}
