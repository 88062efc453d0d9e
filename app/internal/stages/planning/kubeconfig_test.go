package planning

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/kubectl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
)

func TestOnlyKubernetesStepsPlanWithTheKubeconfig(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	dryRuns, readOnly, link := filepath.Join(dir, "dry-runs"), filepath.Join(dir, "read-only"), filepath.Join(dir, "link")
	if err := errors.Join(os.WriteFile(dryRuns, nil, 0o600), os.WriteFile(readOnly, nil, 0o600), os.Symlink(dryRuns, link)); err != nil {
		t.Fatal(err)
	}
	login := func(purpose stage.CredentialKind, kind string, pairs ...string) ([]string, error) {
		l := logins{stage: &stage.Stage{Kinds: kinds.Registry{kubectl.Kind()}, Credentials: stage.OneSet(pairs)}, client: &repository.Client{}, purpose: purpose}
		targets := []engine.Target{{Kind: kind}}
		done, err := l.login(t.Context(), "step", targets)
		done()
		return targets[0].Credentials, err
	}

	both := []string{"KUBECONFIG=" + dryRuns, "KUBE_CONFIG_PATH=" + readOnly}
	for _, tt := range []struct {
		purpose stage.CredentialKind
		kind    string
		want    []string
	}{
		{stage.ForPlan, "kubectl-apply", both},
		{stage.ForPlan, "terraform-apply", both[1:]},
		{stage.ForPlan, "", both[1:]},
		{stage.ForApply, "terraform-apply", both},
	} {
		if got, err := login(tt.purpose, tt.kind, both...); err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("the %s of %q got %v, %v; want %v", tt.purpose, tt.kind, got, err, tt.want)
		}
	}

	for _, alias := range []string{"KUBE_CONFIG_PATH=" + dryRuns, "KUBE_CONFIG_PATHS=" + readOnly + ":" + link, "DOCKER_CONFIG=" + dir} {
		name, _, _ := strings.Cut(alias, "=")
		got, err := login(stage.ForPlan, "terraform-apply", both[0], alias)
		if err == nil || !strings.Contains(err.Error(), name+" opens the same file as KUBECONFIG") || got != nil {
			t.Errorf("with %s, a plan got %v, %v", name, got, err)
		}
	}
}
