package refglob

import "testing"

func TestPatternsOfEachForge(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		pattern string
		want    [4]bool // GitHub, GitLab, Forgejo branch, Forgejo tag
	}{
		{"ci/green/abc", [4]bool{true, true, true, true}},
		{"ci/*", [4]bool{false, true, false, true}},
		{"ci/**", [4]bool{false, true, true, true}},
		{"ci/**/*", [4]bool{true, true, true, true}},
		{"ci/{green,revoked}/*", [4]bool{false, false, true, true}},
		{"ci/[fg]reen/a?c", [4]bool{true, false, true, true}},
		{"/^ci/.+$/", [4]bool{false, false, false, true}},
		{"ci.green.abc", [4]bool{}},
		{"ci/[", [4]bool{}},
		{"v*", [4]bool{}},
	} {
		const name = "ci/green/abc"
		got := [4]bool{GitHub(tt.pattern, name), GitLab(tt.pattern, name), ForgejoBranch(tt.pattern, name), ForgejoTag(tt.pattern, name)}
		if got != tt.want {
			t.Errorf("%s: %v, want %v", tt.pattern, got, tt.want)
		}
	}
}
