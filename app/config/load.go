package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/snippet"
)

// Source is where a configuration comes from. Later sources win: file,
// environment, flags.
type Source struct {
	// Path of the file; empty for none.
	Path string
	// Environ holds KEY=VALUE pairs, os.Environ() outside tests. A variable that
	// is set to nothing counts as not set.
	Environ []string
	// Set holds values of flags by the key Fields names.
	Set map[string]string
}

const maxFile = 4 << 20

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return declare.ReadAll(f, path, maxFile)
}

// Load reads and merges the sources, resolves the secrets and checks the result. An *Invalid error lists every mistake.
// Mistakes in the file's structure are reported first, with their line numbers.
func Load(src ServerSource) (*Config, error) {
	c := Default()
	c.StateDir = unset
	c.Terraform = unset
	what := "configuration without a file (--config or CHANT_CONFIG names one)"
	if src.Path != "" {
		what = "configuration " + src.Path
		text, err := readFile(src.Path)
		if err != nil {
			return nil, fmt.Errorf("reading the configuration: %w", err)
		}
		text = declare.UTF8(text)
		if err := decode(text, &c); err != nil {
			return nil, &Invalid{What: what, Err: err}
		}
		c.shape = shapeOf(text)
	}
	c.file = src.Path
	env := variables(src.Environ)
	dir := filepath.Dir(src.Path)
	errs := slices.Concat(c.overlay(src.Set, env), resolve(c.serverSecrets, dir, env), c.strangers(env))
	inFile := c.Credentials
	c.adaptDefaults(env, Default())
	if src.Running != nil { // check first, or src.Stored would open a changed database
		if err := c.canReplace(src.Running, errs); err != nil {
			return nil, &Invalid{What: what, Err: err}
		}
	}
	if src.Stored != nil && len(errs) > 0 && !slices.ContainsFunc(c.Forges(), isComplete) {
		// The forge may be in the stored settings, and a mistake may hide where those are.
		return nil, &Invalid{What: what, Err: errors.Join(errs...)}
	}
	if src.Stored != nil && len(errs) == 0 {
		values, err := src.Stored(&c)
		if err == nil {
			err = c.addStored(values)
		}
		if err != nil {
			return nil, &Invalid{What: "stored settings", Err: err}
		}
	}
	// Only now is it known which credentials this process's pool uses. That depends on the forge, which may be in the
	// stored settings.
	own := func(visit secretVisitor) { credentialSecrets(inFile, c.Uses, visit) }
	errs = append(errs, resolve(own, dir, env)...)
	awaitsSetup := c.NeedsSetup()
	for _, err := range c.mistakes() {
		excused := awaitsSetup && src.AllowSetup && c.suppliedBySetup(err)
		if !excused && !toldAlready(errs, err) {
			errs = append(errs, err)
		}
	}
	if awaitsSetup && !src.AllowSetup && len(c.Repositories) == 0 {
		errs = append(errs, errors.New("no forge is connected; run chant serve and open its setup link, or run this command as the server's user with the server's configuration"))
	}
	if len(errs) > 0 {
		invalid := &Invalid{What: what, Err: errors.Join(errs...)}
		if block := c.missing(snippet.Server(src.Path), errs); !block.Empty() && !awaitsSetup {
			invalid.advice = "\nAdd to " + block.File + ":\n\n" + block.YAML()
		}
		return nil, invalid
	}
	if err := c.notePrivateFiles(src.Path); err != nil {
		return nil, err
	}
	return &c, nil
}

// toldAlready reports whether errs has an error about the same setting as err, so that an unreadable secret is not also
// reported as malformed.
func toldAlready(errs []error, err error) bool {
	key, _, _ := strings.Cut(err.Error(), ": ")
	return slices.ContainsFunc(errs, func(told error) bool { return strings.HasPrefix(told.Error(), key+": ") })
}

// document adds the key by which editors find the file's schema.
type document struct {
	Config `yaml:",inline"`

	Schema string `yaml:"$schema"`
}

// decode parses the file strictly: an unknown key is an error.
func decode(text []byte, c *Config) error {
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	file := document{Config: *c}
	err := dec.Decode(&file)
	*c = file.Config
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return plain(err, text)
	}
	if err := dec.Decode(new(yaml.Node)); !errors.Is(err, io.EOF) {
		return errors.New("it contains more than one document")
	}
	return emptyGuards(text)
}

var (
	unknownField = regexp.MustCompile(`^(line \d+): field (.+) not found in type (.+)$`)
	inLine       = regexp.MustCompile(`(?s)^(line \d+): (.*)$`)
	unlikeKind   = regexp.MustCompile(`(?s)^cannot unmarshal .* into (\S+)$`)
	quotedValue  = regexp.MustCompile("(?s)`.*`")
	anchor       = regexp.MustCompile(`(?s)unknown anchor '.*' referenced`)
)

// plain rewrites an error of the YAML library to name the line and the key. It drops the quoted values, because one may
// be a secret.
func plain(err error, file []byte) error {
	var te *yaml.TypeError
	if !errors.As(err, &te) {
		text := anchor.ReplaceAllString(err.Error(), "a value that starts with * needs quotes around it")
		if hint := declare.YAMLHint(file); hint != "" {
			text += "; " + hint
		}
		return errors.New(quotedValue.ReplaceAllString(text, "(a value)"))
	}
	var errs []error
	wrong := wrongKinds(file)
	for _, text := range te.Errors {
		key := ""
		if i := slices.IndexFunc(wrong, func(w wrongKind) bool { return w.text == text }); i >= 0 {
			key = wrong[i].key + ": "
			wrong = slices.Delete(wrong, i, i+1)
		}
		if m := unknownField.FindStringSubmatch(text); m != nil {
			top, section := reflect.TypeFor[Config](), m[3]
			if section == reflect.TypeFor[document]().String() {
				section = top.String()
			}
			text = fmt.Sprintf("%s: unknown key %q; known here: %s", m[1], m[2], strings.Join(keysOf(top, section), ", "))
		} else if m := inLine.FindStringSubmatch(text); m != nil {
			text = m[1] + ": " + key + inOurWords(m[2])
		}
		errs = append(errs, errors.New(text))
	}
	return errors.Join(errs...)
}

func inOurWords(text string) string {
	if m := unlikeKind.FindStringSubmatch(text); m != nil {
		return "want " + kindName(m[1])
	}
	return text
}

// kindName says what a Go type is written as.
func kindName(goType string) string {
	switch {
	case strings.HasPrefix(goType, "[]"):
		return "a list"
	case strings.HasPrefix(goType, "int"):
		return "a whole number"
	case goType == "bool":
		return "true or false"
	case goType == "string":
		return "one text"
	}
	return "keys with values"
}

// keysOf lists the keys of the struct with this Go name, which is t or a part of it.
func keysOf(t reflect.Type, name string) (keys []string) {
	if kind := t.Kind(); kind == reflect.Slice || kind == reflect.Map || kind == reflect.Pointer {
		return keysOf(t.Elem(), name)
	} else if kind != reflect.Struct {
		return nil
	}
	for f := range t.Fields() {
		switch key := f.Tag.Get("yaml"); {
		case key == "":
		case t.String() == name:
			keys = append(keys, key)
		case keys == nil:
			keys = keysOf(f.Type, name)
		}
	}
	return keys
}

// overlay puts environment and flags over what the file said.
func (c *Config) overlay(set, env map[string]string) []error {
	var errs []error
	var keys []string
	for _, f := range c.leaves() {
		keys = append(keys, f.Key)
		if text := env[f.Env]; text != "" {
			if err := f.set(text); err != nil {
				errs = append(errs, fmt.Errorf("environment variable %s: %w", f.Env, err))
			}
		}
		if text, ok := set[f.Key]; ok {
			if err := f.set(text); err != nil {
				errs = append(errs, fmt.Errorf("flag %s: %w", f.Key, err))
			}
		}
	}
	for key := range set {
		if !slices.Contains(keys, key) {
			errs = append(errs, fmt.Errorf("flag %s: there is no such setting%s", key, meant(key, keys)))
		}
	}
	return sorted(errs)
}

func sorted(errs []error) []error {
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errs
}

type secretVisitor func(key string, s *Secret)

// resolve reads what some secrets refer to.
func resolve(secrets func(secretVisitor), dir string, env map[string]string) []error {
	var errs []error
	secrets(func(key string, s *Secret) {
		if err := s.resolve(dir, env); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
	})
	return sorted(errs)
}

// secrets visits every secret by its key.
func (c *Config) secrets(secret secretVisitor) {
	c.serverSecrets(secret)
	credentialSecrets(c.Credentials, func(Credentials) bool { return true }, secret)
}

func (c *Config) serverSecrets(secret secretVisitor) {
	secret("pages.token", &c.Pages.Token)
	secret("reports.token", &c.Reports.Token)
	secret("databasePassword", &c.DBPassword)
	secret("groupKey", &c.GroupKey)
	secret("setupKey", &c.SetupKey)
	secret("notifications.slackUrl", &c.Notifications.SlackURL)
	secret("notifications.webhookUrl", &c.Notifications.WebhookURL)
	secret("notifications.webhookSecret", &c.Notifications.WebhookSecret)
	for _, f := range c.all() {
		secret(f.Key+".privateKey", &f.PrivateKey)
		secret(f.Key+".token", &f.Token)
		secret(f.Key+".clientSecret", &f.ClientSecret)
		for i := range f.WebhookSecrets {
			secret(fmt.Sprintf("%s.webhookSecrets[%d]", f.Key, i), &f.WebhookSecrets[i])
		}
	}
}

func credentialSecrets(entries []Credentials, wanted func(Credentials) bool, secret secretVisitor) {
	for i, set := range entries {
		if !wanted(set) {
			continue
		}
		for kind, pairs := range map[string]map[string]Secret{"plan": set.Plan.Env, "apply": set.Apply.Env} {
			for name, s := range pairs {
				secret(fmt.Sprintf("credentials[%d].%s.env.%s", i, kind, name), &s)
				pairs[name] = s
			}
		}
	}
}

// Redacted is the configuration in force, as YAML, without its secrets.
func (c *Config) Redacted() string {
	text, err := yaml.Marshal(c)
	if err != nil { // every field marshals
		return "the configuration cannot be shown: " + err.Error() + "\n"
	}
	return string(text)
}
