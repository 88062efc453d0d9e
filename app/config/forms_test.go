package config

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/selectors"
)

// selectsNothing has the settings that look like selectors, with the reason why they need no tag.
var selectsNothing = map[string]string{
	"stateDir":                    "chant creates it",
	"defaultEnv":                  "it gives a name",
	"credentials[].owners":        "they are people",
	"credentials[].plan.file":     "the server does not start without it",
	"credentials[].apply.file":    "the server does not start without it",
	"credentials[].plan.command":  "the server does not start without it",
	"credentials[].apply.command": "the server does not start without it",
	"notifications.events":        "an unknown one is refused",
	"rules[].approvalFrom":        "they are people",
	"rules[].authors":             "they are people",
	"rules[].policy.waivedBy":     "they are people",
	"rules[].policy.dir":          "the server does not start without it",
	"rules[].policy.args":         "the server does not start if conftest refuses one",
}

var likeSelector = regexp.MustCompile(`(?i)(repo|repos|repository|env|environment|root|path|dir|directory|file|glob|pattern|match)$`)

// eachText visits every setting that is a text or a list of texts, in a value whose lists and maps get one element.
func eachText(v reflect.Value, key string, tag reflect.StructTag, visit func(key string, tag reflect.StructTag, text reflect.Value, listed bool)) {
	switch kind := v.Kind(); {
	case isText(v.Type()):
	case kind == reflect.String:
		visit(strings.TrimSuffix(key, "[]"), tag, v, strings.HasSuffix(key, "[]"))
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		eachText(v.Index(0), key+"[]", tag, visit)
	case kind == reflect.Map || kind == reflect.Pointer:
		eachText(reflect.New(v.Type().Elem()).Elem(), key+"[]", tag, visit)
	case kind == reflect.Struct:
		for field, value := range v.Fields() {
			if name := field.Tag.Get("yaml"); name != "" {
				eachText(value, strings.TrimPrefix(key+"."+name, "."), field.Tag, visit)
			}
		}
	}
}

func TestEverySettingThatSelectsIsChecked(t *testing.T) {
	t.Parallel()
	var c Config
	var excused []string
	kinds := map[string]string{}
	eachText(reflect.ValueOf(&c).Elem(), "", "", func(key string, tag reflect.StructTag, text reflect.Value, listed bool) {
		switch kind, _, _ := strings.Cut(tag.Get("selects"), ","); {
		case kind != "":
			text.SetString(key)
			kinds[key] = kind
		case selectsNothing[key] != "":
			excused = append(excused, key)
		case listed || likeSelector.MatchString(key):
			t.Errorf("%s may match nothing without anyone noticing; give it a tag of package selectors, or say in selectsNothing why it needs none", key)
		}
	})
	if len(excused) != len(selectsNothing) {
		t.Errorf("selectsNothing has more than %v", excused)
	}
	for key, kind := range kinds {
		known := slices.Contains([]string{selectors.Repositories, selectors.Envs, selectors.Roots, selectors.Directories}, kind)
		read := slices.ContainsFunc(selectors.Items(selectors.Entries(&c), kind), func(item selectors.Item) bool { return item.Text == key })
		if !known || !read {
			t.Errorf("package selectors does not read %s as %s", key, kind)
		}
	}
}

func TestAnAddressIsRefusedWithTheName(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	for typed, right := range map[string]string{
		"acme/infra/":                                          "acme/infra",
		" " + "acme/infra":                                     "acme/infra",
		"https://gitlab.com/acme/infra.git":                    "acme/infra",
		"https://GitLab.com/acme/it/infra/-/tree/main":         "acme/it/infra",
		"https://oauth2:" + secret + "@gitlab.com/acme/infra/": "acme/infra",
		"git@gitlab.com:acme/infra.git":                        "acme/infra",
		"ssh://git@gitlab.com:2222/acme/infra":                 "acme/infra",
		"https://" + secret + "@gitlab.com/acme":               "",
	} {
		c := withPools(Pool{Name: "prod", Repositories: []string{typed}})
		c.Repositories = append(c.Repositories, typed)
		c.Credentials = []Credentials{{Repository: typed, Env: "prod"}}
		c.SubmoduleRepositories = []string{typed}
		c.ModuleRepositories = []string{typed}
		errs := c.mistakes()
		for _, err := range errs {
			if right != "" && !strings.HasSuffix(err.Error(), fmt.Sprintf("write %q", right)) || strings.Contains(err.Error(), secret) {
				t.Errorf("%s: %v", typed, err)
			}
		}
		if len(errs) != 5 {
			t.Errorf("%s: want a mistake for each setting, not %v", typed, errs)
		}
	}
}

func TestANameWithGitStartsTheServerAndGetsNothing(t *testing.T) {
	t.Parallel()
	c := withPools(Pool{Name: "prod", Repositories: []string{"acme/infra.git"}})
	c.Credentials = []Credentials{{Repository: "acme/infra.git", Env: "prod"}}
	infra, _ := c.Named("acme/infra")
	if errs := c.mistakes(); len(errs) > 0 || len(c.EntriesOf(infra, "prod"))+len(c.PoolsOf(infra)) > 0 {
		t.Errorf("%v; acme/infra has %v and %v", errs, c.EntriesOf(infra, "prod"), c.PoolsOf(infra))
	}
	c.Credentials[0].Repository = "labs/net.git"
	if err := errors.Join(c.mistakes()...); err == nil || !strings.HasSuffix(err.Error(), `write "labs/net"`) {
		t.Errorf("outside a pattern: %v", err)
	}
}
