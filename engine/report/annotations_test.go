package report

import (
	"slices"
	"testing"
)

func TestOf(t *testing.T) {
	t.Parallel()
	const plan = "root a: terraform plan exited with 1: "
	at := func(file string) string {
		return "Error: Bad\n  with x.y,\n  on " + file + " line 3, in resource \"x\" \"y\":\n  z = 1\n\nWhy.\n\n"
	}
	for text, want := range map[string][]Annotation{
		plan + at("a/main.tf") + at("m/my file.tf") + at("a/main.tf"): {{"a/main.tf", 3, "Bad", "Why."}, {"m/my file.tf", 3, "Bad", "Why."}},
		plan + "Error: No credentials\n\nLog in.\n\n" + at("b.tf"):    {{"b.tf", 3, "Bad", "Why."}},
		plan + "[...]\n  on cut.tf line 1\n\n" + at("b.tf"):           {{"b.tf", 3, "Bad", "Why."}},
		WithAdvice(plan+at("b.tf"), "Do this."):                       {{"b.tf", 3, "Bad", "Why."}},

		"root a: tofu init exited with 1: Problems.\n\nError: Unclosed\n\n  on a/x.tf line 1:\n   1: a {": {{"a/x.tf", 1, "Unclosed", "Unclosed"}},

		plan + "Warning: Old\n\n  on a.tf line 1:\n":                 nil,
		plan + at("a/.terraform/modules/vpc/main.tf"):                nil,
		plan + at("../x.tf") + at("/x.tf") + at("<value for var.x>"): nil,
		"root a: hook lint exited with 2: " + at("main.tf"):          nil,
		plan: nil,
	} {
		r := Report{Members: []Member{{Error: text}}}
		if got := Annotations([]Report{r, r}); !slices.Equal(got, want) {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}
