package scaffold

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

func TestANewDeclarationUsesCodeOwnersIfSomeoneCanApprove(t *testing.T) {
	t.Parallel()
	const unused = "chant does not use this file yet"
	for _, tt := range []struct {
		forge string
		files []string
		want  string
	}{
		{"github", []string{"CODEOWNERS", "* @old", ".github/CODEOWNERS", "* @acme/ops"}, `{"name": "teams", "codeowners": ".github/CODEOWNERS"}`},
		{"gitlab", []string{"CODEOWNERS", "* @a @b", ".github/CODEOWNERS", "* @old"}, `{"name": "teams", "codeowners": "CODEOWNERS"}`},
		{"gitea", []string{"CODEOWNERS", "a/.* @a @b"}, `"codeowners": "CODEOWNERS", "syntax": "regexp"}`},
		{"gitea", []string{"CODEOWNERS", "**/*.tf @a @b"}, `"codeowners": "CODEOWNERS"}`},
		{"gitea", []string{".gitea/CODEOWNERS", ".* @acme/ops"}, "Add chant's account to each of these teams, or it cannot see their members, and nobody can approve for them. [@acme/ops]"},
		{"gitea", []string{"CODEOWNERS", "* @a @b\n/a @c @d"}, `"codeowners": "CODEOWNERS"}`},
		{"github", []string{"CODEOWNERS", "* @a @b\n/gone/ @c @d"}, `CODEOWNERS:2: "/gone/" matches no file`},
		{"forgejo", []string{"docs/CODEOWNERS", "/a/ @a @b"}, `"codeowners": "docs/CODEOWNERS"}`},
		{"github", []string{"CODEOWNERS", "* ops@example.com"}, `Correct this first: CODEOWNERS:1: nobody can approve as "ops@example.com"`},
		{"gitea", []string{".gitea/CODEOWNERS", "a/( @a"}, "Correct this first: .gitea/CODEOWNERS:1"},
		{"github", []string{"CODEOWNERS", "* @a", "chant.workspace.json", `{"name": "w", "schema": 1, "x-bot": {"envs": [{"name": "prod", "branch": "main"}]}}`}, unused},
	} {
		o := fill(t, t.TempDir(), "a", tt.files...)
		o.Forge = tt.forge
		r := mustRun(t, o)
		got := describe(r) + fmt.Sprint(r.Warnings)
		used := strings.Contains(describe(r), `"owners"`)
		if !strings.Contains(got, tt.want) || used == strings.Contains(got, unused) || used != (r.CodeOwners != "") {
			t.Errorf("%s, %q: want %s in\n%s", tt.forge, tt.files, tt.want, got)
		}
	}
}

func TestNeedsTellWhichEnvironmentsGetAskedFor(t *testing.T) {
	t.Parallel()
	const local = "terraform {\n backend \"local\" { path = \"/states/%d\" }\n}\n%s\n"
	dir := t.TempDir()
	for name, code := range map[string]string{
		"envs/dev/app":     plainCode + "\nmodule \"m\" { source = \"../../../modules/m\" }",
		"envs/qa/app":      `module "vpc" { source = "acme/vpc/aws" }`,
		"envs/staging/app": plainCode + "\nvariable \"password\" {}",
		"envs/prod/app":    `resource "aws_sqs_queue" "q" {}`,
		"global/iam":       `resource "aws_iam_role" "r" {}`,
	} {
		write(t, dir, name+"/main.tf", fmt.Sprintf(local, len(code), code))
	}
	write(t, dir, "modules/m/main.tf", plainCode)
	want := map[string]Need{
		"dev": {None: true}, "qa": {}, "staging": {}, "prod": {For: []string{"aws"}},
		"shared": {For: []string{"aws"}, Guessed: []string{"global/iam"}},
	}
	if diff := gocmp.Diff(want, mustRun(t, Options{Dir: dir}).Needs); diff != "" {
		t.Errorf("before the declaration (-want +got):\n%s", diff)
	}

	write(t, dir, "dev-job.component.json", `{"name": "dev-job", "dependsOn": [], "deploy": [{"phase": "P", "steps": [{"kind": "kubectl-apply", "manifest": "k8s"}]}]}`)
	want["dev"] = Need{}
	want["shared"] = Need{For: []string{"aws"}}
	if diff := gocmp.Diff(want, mustRun(t, Options{Dir: dir}).Needs); diff != "" {
		t.Errorf("with the declaration (-want +got):\n%s", diff)
	}
}

func TestManifests(t *testing.T) {
	t.Parallel()
	const object = "{apiVersion: v1, kind: Service, metadata: {name: s}}"
	for _, tt := range []struct {
		files []string
		want  string
	}{
		{[]string{"kustomization.yaml", "resources: [s.yaml]", "s.yaml", object}, `"manifest": "."`},
		{[]string{"k8s/s.yaml", object}, `"applyOnMerge": true`},
		{[]string{"k8s/s.yaml", object, ".github/workflows/d.yml", "jobs: {d: {steps: [{run: kubectl -n a apply -f k8s}]}}"}, `"applyOnMerge": false`},
		{[]string{"k8s/s.yaml", object, "Makefile", "up:\n\t$(KUBECTL) apply -f k8s"}, "applier a script or CI job: Makefile"},
		{[]string{"k8s/kustomization.yaml", "", "k8s/flux/sync.yaml", "apiVersion: kustomize.toolkit.fluxcd.io/v1"}, "applier Flux"},
		{[]string{"k8s/s.yaml", object, "k8s/app.yaml", "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}"}, "applier Argo CD"},
		{[]string{"envs/eu/s.yaml", object, "envs/eu-west/s.yaml", object}, `{"name": "eu", "components": ["eu-infra"]}`},
	} {
		if got := describe(mustRun(t, fill(t, t.TempDir(), "", tt.files...))); !strings.Contains(got, tt.want) {
			t.Errorf("%q: want %s in\n%s", tt.files, tt.want, got)
		}
	}

	if r := mustRun(t, fill(t, t.TempDir(), "a", "k8s/s.yaml", object, "k8s/f.yaml", "apiVersion: source.toolkit.fluxcd.io/v1")); len(r.Manifests)+len(r.Appliers) > 0 {
		t.Errorf("beside a root: %s", describe(r))
	}

	o := fill(t, t.TempDir(), "", "examples/s.yaml", object, "old/s.yaml", object)
	o.Exclude = []string{"old"}
	if _, err := run(t, o); !errors.Is(err, ErrNoRoots) {
		t.Errorf("with nothing to declare: %v", err)
	}
	o.Include = []string{"examples"}
	for _, force := range []bool{false, true} {
		o.Force = force
		if r := mustRun(t, o); len(r.Manifests) != 1 || r.Manifests[0].Dir != "examples" {
			t.Errorf("with the flags: %s", describe(r))
		}
	}
}

func TestALaterModuleDoesNotBecomeARoot(t *testing.T) {
	t.Parallel()
	o := fill(t, t.TempDir(), "src/a/dev src/a/prod src/b/dev src/b/prod", "src/_modules/m/main.tf", plainCode, "src/a/dev/m.tf", `module "m" { source = "../../_modules/m" }`)
	if got := describe(mustRun(t, o)); !strings.Contains(got, `"match": "src/{app}/{env}"`) {
		t.Fatalf("want a rule that reaches the modules:\n%s", got)
	}
	write(t, o.Dir, "src/_modules/later/main.tf", plainCode)
	w, err := tfscan.Load(o.Dir, declare.Options{})
	if err != nil || len(w.Projects[0].Roots) != 4 {
		t.Errorf("want the four roots, got %v", err)
	}
}
