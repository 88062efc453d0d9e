package config_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
)

func TestWhatARunningServerCanTake(t *testing.T) {
	t.Parallel()
	const (
		before = withForge + "stateDir: /srv/chant\ndatabase: postgres://chant@db/chant\npools: [{name: a, repositories: [acme/*], envs: [prod]}]\ntimeouts: {plan: 1h30m}\n"
		key    = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	)
	load := func(text string, running *config.Config) (*config.Config, error) {
		return config.Load(config.ServerSource{Source: config.Source{Path: write(t, "chant.yaml", text)}, AllowSetup: true, Running: running})
	}
	running, err := load(before, nil)
	if err != nil {
		t.Fatal(err)
	}
	edited := func(old, now string) string { return strings.Replace(before, old, now, 1) }
	for text, want := range map[string]string{
		before + "logLevel: debug":              "",
		edited("timeouts: {plan: 1h30m}\n", ""): "",
		edited("token: x", "token: y"):          "",
		edited("[prod]", "[prod, stage]"):       "",
		edited("/srv/chant", "/srv/chant/"):     "",
		before + "databasePassword: new\n":      "",

		"":   "the file is empty",
		"\n": "the file is empty",
		edited("timeouts: {plan: 1h30m}\n", "timeouts:\n  plan: 1h"): "may be cut off",

		before + "listen: 127.0.0.1:9\nworkers: 7\n":                             "a change of listen, workers needs a restart",
		edited("/srv/chant", "/srv/other"):                                       "stateDir needs a restart",
		edited("db/chant", "db/other"):                                           "database needs a restart",
		before + "groupKey: " + key + "\n":                                       "groupKey needs a restart",
		before + "setupKey: " + key + "\n":                                       "setupKey needs a restart",
		before + "pool: a\n":                                                     "pool needs a restart",
		edited("pools: [{name: a, repositories: [acme/*], envs: [prod]}]\n", ""): "pools needs a restart",
	} {
		_, err := load(text, running)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q, for:\n%s", err, want, text)
		}
	}
}
