package selectors_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/selectors"
)

type entry struct {
	Repositories []string `yaml:"repositories" selects:"repositories"`
	Envs         []string `yaml:"envs" selects:"envs"`
	Roots        []string `yaml:"roots" selects:"roots,first"`
}

type settings struct {
	Modules []string `yaml:"modules" selects:"repositories"`
	Rules   []entry  `yaml:"rules"`
}

// rules reads entries that are written as "REPOSITORIES:ENVS:ROOTS".
func rules(entries ...string) (s settings) {
	for _, text := range entries {
		parts := strings.Split(text+"::", ":")
		s.Rules = append(s.Rules, entry{strings.Fields(parts[0]), strings.Fields(parts[1]), strings.Fields(parts[2])})
	}
	return s
}

func resolve(name string) (engine.Repo, error) {
	owner, rest, _ := strings.Cut(name, "/")
	return engine.Repo{Owner: owner, Name: rest}, nil
}

func served(name string, unread bool, envs ...selectors.Env) selectors.Repository {
	repo, _ := resolve(name)
	return selectors.Repository{Repo: repo, Envs: envs, Unread: unread}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	prod := selectors.Env{Name: "prod", Roots: []selectors.Root{{Name: "db", Dir: "envs/prod/db"}, {Name: "team/dns", Dir: "team/dns"}}}
	dev := selectors.Env{Name: "dev", Roots: []selectors.Root{{Name: "dev-db", Dir: "envs/dev/db"}}}
	all := []selectors.Repository{
		served("acme/infra", false, prod, dev), served("acme/web", false, selectors.Env{Name: "live"}), served("acme/new", false),
		served("labs/broken", true), served("labs/net", false, prod),
	}
	for name, c := range map[string]struct {
		settings settings
		partial  bool
		want     string
	}{
		"all match":                 {settings: rules("ACME/*:prod l*", "acme/infra:prod:d? team/*", ":dev")},
		"capitals under a pattern":  {settings: rules("acme/*:Prod"), want: `rules\[0\].envs: "Prod" matches no environment in acme/infra, acme/web; write .* "prod"`},
		"one wrong name of two":     {settings: rules("acme/infra:prod stage"), want: `.*"stage" matches no environment in acme/infra; .*the names are dev, prod`},
		"one repository lacks it":   {settings: rules("acme/infra acme/web:prod"), want: `rules\[0\].repositories: "acme/web" has none of this entry's environments; .*`},
		"no declaration yet":        {settings: rules("acme/new:prod:db")},
		"an unread repository":      {settings: rules("labs/*:stage"), want: `unchecked rules\[0\].envs`},
		"a match beside that one":   {settings: rules("labs/*:prod:db")},
		"an empty pattern":          {settings: rules("acme/tf-*:prod"), want: `.*"acme/tf-\*" matches no repository that chant serves; .*`},
		"a pattern with .git":       {settings: rules("acme/*.git"), want: `.*matches no repository.*; write "acme/\*"`},
		"a name with .git":          {settings: rules("acme/infra.git"), want: `.*is no repository that chant can see; write "acme/infra"`},
		"modules":                   {settings: settings{Modules: []string{"lib/vpc", "lib/gone", "lib/silent"}}, want: `modules\[1\]: "lib/gone" is no .*\nunchecked modules\[2\]`},
		"a root by its directory":   {settings: rules("acme/infra:prod:./envs/prod/db/"), want: `.*matches no root of this entry's environments in acme/infra; write .* "db"`},
		"a root of another env":     {settings: rules("acme/infra:prod:dev-db"), want: `.*"dev-db" matches no root.*the names are db, team/dns`},
		"a root that is taken":      {settings: rules("acme/infra:prod:*", "acme/infra:prod:db"), want: `rules\[1\].roots: "db" matches only what an earlier entry takes; .*`},
		"taken in another env only": {settings: rules("acme/infra:dev:*", "acme/infra:prod:db", "labs/net:prod:db")},
		"envs are not taken":        {settings: rules("acme/infra:prod", "acme/infra:prod")},
		"roots of a wrong env":      {settings: rules("acme/infra:Prod:db"), want: `rules\[0\].envs: .*`},
		"roots that are not known":  {settings: rules("acme/web:live:db"), want: `unchecked rules\[0\].roots`},
		"some repositories, named":  {settings: rules("acme/infra:stage", "corp/*:stage", "corp/it"), partial: true, want: `rules\[0\].envs: "stage" .*`},
		"some repositories of more": {settings: rules("acme/*:stage", "acme/infra corp/it:prod stage"), partial: true, want: `unchecked rules\[0\].envs\nunchecked rules\[1\].repositories\nunchecked rules\[1\].envs`},
	} {
		known := selectors.Known{Resolve: resolve, Served: all, Partial: c.partial, Exists: map[string]bool{"lib/vpc": true, "lib/gone": false, "acme/infra.git": false}}
		result := selectors.Check(selectors.Entries(&c.settings), known)
		var lines []string
		for _, f := range result.Unmatched {
			lines = append(lines, f.Message+"; "+f.Fix)
		}
		for _, key := range result.Unchecked {
			lines = append(lines, "unchecked "+key)
		}
		if got := strings.Join(lines, "\n"); !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
			t.Errorf("%s:\n%s\nwant:\n%s", name, got, c.want)
		}
	}
}
