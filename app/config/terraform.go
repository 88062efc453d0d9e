package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

func (v *validator) checkTerraformVersions(c *Config) {
	for i, dir := range c.TerraformDirs {
		key := fmt.Sprintf("terraformDirs[%d]", i)
		writable := slices.ContainsFunc(c.WritablePaths, func(path string) bool { return overlaps(path, dir) })
		v.check(filepath.IsAbs(dir), key, "want an absolute path")
		v.check(!writable, key, "%s overlaps writablePaths: repository code could replace the binaries", dir)
	}
	if c.TerraformMirror != "" {
		v.check(isWebURL(c.TerraformMirror), "terraformMirror", "want an http or https address without credentials or a query")
		v.check(c.TerraformDownload, "terraformMirror", "has no effect unless terraformDownload is true")
	}
}

// PrivatePaths lists the server's own files, which planned code must never read.
func (c *Config) PrivatePaths() []string {
	paths := append([]string{c.StateDir}, c.privateFiles...)
	if !c.onPostgres() {
		paths = append(paths, c.databasePath())
	}
	for _, set := range c.Credentials {
		paths = append(paths, set.Plan.File, set.Apply.File)
	}
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" })
}

// notePrivateFiles records the configuration file and the files that its secrets are read from.
func (c *Config) notePrivateFiles(configFile string) error {
	dir, err := filepath.Abs(filepath.Dir(configFile))
	if err != nil {
		return fmt.Errorf("locating the configuration: %w", err)
	}
	if configFile != "" {
		c.privateFiles = append(c.privateFiles, filepath.Join(dir, filepath.Base(configFile)))
	}
	c.secrets(func(key string, s *Secret) {
		if path, ok := strings.CutPrefix(s.text, "file:"); ok {
			if !filepath.IsAbs(path) {
				path = filepath.Join(dir, path)
			}
			c.privateFiles = append(c.privateFiles, path)
			if key == "setupKey" {
				c.setupKeyFile = path
			}
		}
	})
	return nil
}
