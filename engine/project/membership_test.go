package project

import "testing"

func TestARootsOwnEnvironmentComesFirst(t *testing.T) {
	t.Parallel()
	c := &Component{Name: "dev-app", Env: "prod"}
	for _, tt := range []struct {
		env  Env
		want bool
	}{
		{Env{Name: "prod", Components: []string{"prod-*"}}, true},
		{Env{Name: "prod", Components: []string{}}, false},
		{Env{Name: "dev", Components: []string{"dev-*"}}, false},
		{Env{Name: "dev"}, false},
		{Env{Name: "pr-7"}, true},
	} {
		if got := tt.env.Deploys(c); got != tt.want {
			t.Errorf("%s with %q: got %t", tt.env.Name, tt.env.Components, got)
		}
	}
}
