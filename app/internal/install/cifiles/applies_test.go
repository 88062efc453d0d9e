package cifiles

import (
	"fmt"
	"strings"
	"testing"
)

func TestJobsThatApply(t *testing.T) {
	t.Parallel()
	const makefile = "lint:\n\tterraform fmt\n\nship: lint up ## all\n\nup:\n\t@echo\n\n\t$(TF) apply\nloop: loop\n"
	for job, want := range map[string]bool{
		`steps: [run: make ship]`:                                  true,
		`steps: [run: make lint loop]`:                             false,
		`steps: [run: cd x && make tf-apply]`:                      true,
		`steps: [run: bash ci/tf.sh prod]`:                         true,
		`steps: [run: ./ci/tf.sh validate]`:                        false,
		`steps: [run: kubectl apply -f x]`:                         false,
		`steps: [run: "terraform -chdir=${{ matrix.dir }} apply"]`: true,
		`steps: [run: "terraform ${{ inputs.verb }} -no-color"]`:   true,
		`steps: [run: "terraform $FLAGS validate"]`:                false,
		`steps: [run: "echo terraform $VERSION"]`:                  false,
		`steps: [run: shared/terraform.sh prod]`:                   true,
		`steps: [run: shared/notify.sh prod]`:                      false,
		`steps: [uses: diggerhq/digger@v1]`:                        true,
		`steps: [uses: hashicorp/setup-terraform@v3]`:              false,
		`steps: [uses: ./ship]`:                                    true,
		`uses: o/r/.github/workflows/terraform.yml@v1`:             true,
		`uses: o/terraform/.github/workflows/lint.yml@v1`:          false,
	} {
		files := repo(".github/workflows/ci.yml", "on: push\njobs: {a: {"+job+"}}", "Makefile", makefile, "ci/tf.sh", "tofu apply", "ship/action.yml", "runs: {steps: [run: make up]}")
		if w := Read(files, GitHub, "main")[0]; w.Err != nil || (len(w.Applies) > 0) != want {
			t.Errorf("%s: %+v", job, w)
		}
	}
	if w := Read(repo(gitLabFile, "include: [template: Terraform.gitlab-ci.yml, template: Jobs/SAST-IaC.gitlab-ci.yml]"), GitLab, "main")[0]; len(w.Applies) != 1 {
		t.Errorf("%+v", w)
	}
}

func TestReferencesThatMultiplyAreReported(t *testing.T) {
	t.Parallel()
	lines := []string{"j10: {script: x}"}
	for i := range 10 {
		lines = append(lines, fmt.Sprintf("j%d: {extends: [%s]}", i, strings.Repeat(fmt.Sprintf("j%d,", i+1), 20)))
	}
	if w := Read(repo(gitLabFile, strings.Join(lines, "\n")), GitLab, "main")[0]; w.Err == nil {
		t.Error("no error")
	}
}
