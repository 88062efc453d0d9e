package config

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// ServerSource is a Source on the server's machine. Load adapts the defaults to that machine.
type ServerSource struct {
	Source

	// Stored returns the settings that the setup page saved, by key. It is given the
	// configuration without them, which names the database. Every other source wins over it.
	Stored func(*Config) (map[string]string, error)
	// AllowSetup accepts a configuration that lacks only what the setup page supplies.
	AllowSetup bool
	// Running is set for a reload. Load then refuses what cannot replace these settings while the server runs.
	Running *Config
}

// NeedsSetup reports whether no source mentions a forge. A partly configured forge is an error instead.
func (c *Config) NeedsSetup() bool {
	others := c.OtherForges
	return len(others.GitHub)+len(others.GitLab)+len(others.Forgejo) == 0 &&
		!slices.ContainsFunc(c.givenKeys(), func(key string) bool { return c.forgeOf(key) != nil })
}

// Notes describe the defaults that were adapted and the stored settings that are overridden.
func (c *Config) Notes() []string { return c.notes }

// File is the path of the configuration file, or empty if there is none.
func (c *Config) File() string { return c.file }

// StoredKeys lists the settings whose value comes from the setup page.
func (c *Config) StoredKeys() []string { return c.stored }

// LoadedWith reports whether these are the stored settings that were loaded.
func (c *Config) LoadedWith(values map[string]string) bool { return c.storedSum == checksum(values) }

// checksum hashes the stored settings. A Config keeps only this, because printing it would otherwise show their secrets.
func checksum(values map[string]string) (sum [sha256.Size]byte) {
	if len(values) == 0 {
		return sum
	}
	return sha256.Sum256(fmt.Appendf(nil, "%q", values))
}

// SetupKeyFile is the file with the key of the stored settings, or "" if setupKey is not a file.
func (c *Config) SetupKeyFile() string {
	if c.SetupKey.IsZero() {
		return filepath.Join(c.StateDir, "setup.key")
	}
	return c.setupKeyFile
}

// givenKeys lists the settings that differ from their defaults.
func (c *Config) givenKeys() (keys []string) {
	defaults := Default()
	usual := defaults.leaves()
	for i, l := range c.leaves() {
		if list := l.value.Kind() == reflect.Slice; list && l.value.Len() > 0 || !list && !l.value.Equal(usual[i].value) {
			keys = append(keys, l.Key)
		}
	}
	return keys
}

// forgeOf returns the forge that a setting belongs to, or nil.
func (c *Config) forgeOf(key string) *Forge {
	for _, f := range c.all() {
		if strings.HasPrefix(key, f.Key+".") {
			return f.Forge
		}
	}
	return nil
}

func isComplete(f Connection) bool { return len(f.WebhookSecrets) > 0 }

// addStored fills in the settings that no other source gives. A forge that another source
// configures completely takes none, so that the credentials of two servers are never mixed.
func (c *Config) addStored(values map[string]string) error {
	c.storedSum = checksum(values)
	given := c.givenKeys()
	complete := map[*Forge]bool{}
	for _, f := range c.Forges() {
		complete[f.Forge] = isComplete(f)
	}
	var overridden []string
	var from *Forge
	for _, l := range c.leaves() {
		text, ok := values[l.Key]
		if !ok {
			continue
		}
		value := reflect.New(l.value.Type()).Elem()
		if err := setStored(value, text); err != nil {
			return fmt.Errorf("stored setting %s: %w", l.Key, err)
		}
		forge := c.forgeOf(l.Key)
		from = cmp.Or(from, forge)
		switch {
		case !complete[forge] && !slices.Contains(given, l.Key):
			l.value.Set(value)
			c.stored = append(c.stored, l.Key)
		case !sameSetting(l.value, value):
			overridden = append(overridden, l.Key)
		}
	}
	if from != nil && len(c.Forges()) > 1 && slices.Contains(c.stored, "repositories") {
		for i, name := range c.Repositories {
			c.Repositories[i] = hostOf(from.WebURL) + "/" + name
		}
	}
	if text := values["credentials"]; text != "" && from != nil {
		unused, err := c.addStoredCredentials(text, hostOf(from.WebURL))
		if err != nil {
			return err
		}
		overridden = append(overridden, unused...)
	}
	if len(overridden) > 0 {
		c.notes = append(c.notes, "the file, environment or flags override these settings from the setup page: "+strings.Join(overridden, ", "))
	}
	return nil
}

// sameSetting compares secrets by their values, however they are written.
func sameSetting(a, b reflect.Value) bool {
	switch own := a.Interface().(type) {
	case Secret:
		other, _ := reflect.TypeAssert[Secret](b)
		return own.Equal(other)
	case []Secret:
		other, _ := reflect.TypeAssert[[]Secret](b)
		return slices.EqualFunc(own, other, Secret.Equal)
	}
	return reflect.DeepEqual(a.Interface(), b.Interface())
}

// addStoredCredentials adds a JSON list of entries for the repositories of one host. It leaves out
// those that the file has too, and those whose repository is no longer served.
func (c *Config) addStoredCredentials(text, host string) (unused []string, err error) {
	var entries []Credentials
	if err := json.Unmarshal([]byte(text), &entries); err != nil { //nolint:musttag // the keys are the field names
		return nil, fmt.Errorf("the stored credentials are invalid: %w", err)
	}
	v, inFile := &validator{}, c.Credentials
	for _, e := range entries {
		key := "credentials of " + e.Repository + " in " + e.Env
		if len(c.Forges()) > 1 && c.qualified(e.Repository) == "" {
			e.Repository = host + "/" + e.Repository
		}
		same := func(name string) bool { return strings.EqualFold(c.qualified(name), c.qualified(e.Repository)) }
		served := slices.ContainsFunc(c.Repositories, same) || c.matchesName(e.Repository)
		if !served || slices.ContainsFunc(inFile, func(f Credentials) bool { return same(f.Repository) && f.Env == e.Env && f.Name == "" }) {
			unused = append(unused, key)
			continue
		}
		for _, vars := range []map[string]Secret{e.Plan.Env, e.Apply.Env} {
			for name, s := range vars {
				vars[name] = Secret{text: redacted, value: s.text}
			}
		}
		// The later checks name an entry by its index, which the page does not show.
		e.Plan.validate(v, key+": plan")
		e.Apply.validate(v, key+": apply")
		c.Credentials, c.stored = append(c.Credentials, e), append(c.stored, key)
	}
	return unused, errors.Join(v.errs...)
}

// setStored never reads a stored secret as a file: or env: reference.
func setStored(v reflect.Value, text string) error {
	secret := Secret{text: redacted, value: text}
	switch v.Type() {
	case reflect.TypeFor[Secret]():
		v.Set(reflect.ValueOf(secret))
	case reflect.TypeFor[[]Secret]():
		v.Set(reflect.ValueOf([]Secret{secret}))
	default:
		return setValue(v, text)
	}
	return nil
}

// suppliedBySetup reports whether the setup page will resolve a mistake.
func (c *Config) suppliedBySetup(err error) bool {
	key, _, _ := strings.Cut(err.Error(), ": ")
	if key == "externalUrl" {
		return c.ExternalURL == ""
	}
	// Repository names mean nothing until the forge is known. Setup checks them before it saves.
	return strings.HasPrefix(key, "repositories") || strings.HasPrefix(key, "submoduleRepositories") || strings.HasPrefix(key, "moduleRepositories") ||
		(strings.HasPrefix(key, "pools[") || strings.HasPrefix(key, "rules[")) && strings.HasSuffix(key, "].repositories") ||
		strings.HasPrefix(key, "credentials[") && (strings.HasSuffix(key, "].repository") || strings.HasSuffix(key, "].owners"))
}

// unset marks a setting whose default depends on the machine.
const unset = "\x00"

// adaptDefaults chooses the state directory and the planner where no source names them.
func (c *Config) adaptDefaults(env map[string]string, defaults Config) {
	if c.StateDir == unset {
		c.StateDir = defaults.StateDir
		own := env["XDG_STATE_HOME"]
		if !filepath.IsAbs(own) {
			own = filepath.Join(env["HOME"], ".local", "state")
		}
		// A configured server must not leave its existing state behind.
		_, err := os.Stat(c.StateDir)
		if inUse := err == nil && !c.NeedsSetup(); !inUse && filepath.IsAbs(own) && !creatable(c.StateDir) {
			c.StateDir = filepath.Join(own, "chant")
			c.notes = append(c.notes, fmt.Sprintf("the state directory is %s, because %s is not writable", c.StateDir, defaults.StateDir))
		}
	}
	if c.Terraform == unset {
		c.Terraform = defaults.Terraform
		if !onPath(c.Terraform) && onPath("tofu") {
			c.Terraform = "tofu"
			c.notes = append(c.notes, "using tofu, because terraform is not on PATH")
		}
	}
}

func onPath(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// creatable reports whether this user can write to a directory, or create it.
func creatable(dir string) bool {
	err := unix.Access(dir, unix.W_OK|unix.X_OK)
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return creatable(filepath.Dir(dir))
	}
	return err == nil
}
