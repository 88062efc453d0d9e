package config

import (
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

// WithRulesOf returns a copy of the configuration with the rules of a file, and checks it as a start would. If the file
// has other settings too, it returns no configuration and sets whole, and the caller loads the file as a configuration.
func (c *Config) WithRulesOf(path string) (proposed *Config, whole bool, _ error) {
	text, err := readFile(path)
	if err != nil {
		return nil, false, fmt.Errorf("reading the proposed settings: %w", err)
	}
	text = declare.UTF8(text)
	invalid := func(errs ...error) error {
		return &Invalid{What: "proposed settings " + path, Err: errors.Join(errs...)}
	}
	var file Config
	if err := decode(text, &file); err != nil {
		return nil, false, invalid(err)
	}
	var keys map[string]yaml.Node
	if err := yaml.Unmarshal(text, &keys); err != nil {
		return nil, false, invalid(plain(err, text))
	}
	delete(keys, "$schema")
	if len(keys) == 0 {
		return nil, false, invalid(errors.New("it has no settings; add rules, or write rules: [] to try without any"))
	}
	if _, found := keys["rules"]; !found || len(keys) > 1 {
		return nil, true, nil
	}
	next := *c
	next.Rules = file.Rules
	if errs := next.mistakes(); len(errs) > 0 {
		return nil, false, invalid(errs...)
	}
	return &next, false, nil
}
