// Package custody decides which changes by others to the ledger a server believes. The ledger is the git branch where
// chant stores approvals and the records of merges and applies.
//
// Anyone who can push to that branch can write any record. So a server claims the environments that it records
// or applies. In those, others can stop an apply, as with a freeze or a revocation, but nothing that they write or
// delete allows one.
package custody

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Path is the ledger file of the Claims.
const Path = "_server.json"

// copiesDir has the server's own versions of the files in Claims.Copied.
const copiesDir = "_server"

// CopyPath returns where the server keeps its own version of a file.
func CopyPath(path string) string { return copiesDir + "/" + path }

// Role is what the server does in an environment.
type Role string

// The roles of the server.
const (
	// None leaves every record to others, such as CI jobs.
	None Role = ""
	// Records means that the server records the merges, and others deploy them.
	Records Role = "records"
	// Applies means that the server records the merges and applies them.
	Applies Role = "applies"
)

// RoleOf returns the role that an environment's settings give the server.
func RoleOf(env project.Env) Role {
	switch {
	case env.InCI():
		return None
	case env.ApplyOnMerge:
		return Applies
	}
	return Records
}

// Claims say which records only the server may write.
type Claims struct {
	Version int `json:"version"`
	// Branches has the roles that each branch declares, by environment. One branch cannot end the claim of another.
	Branches map[string]map[string]Role `json:"branches,omitempty"`
	// Released has the ledger's commit at which the server gave up each environment that it once claimed.
	Released map[string]string `json:"released,omitempty"`
	// Ignored are the files that others added and the server does not read. They stay on the ledger for the audit.
	Ignored []string `json:"ignored,omitempty"`
	// Copied are the files that others changed, and that the server reads at their CopyPath.
	Copied []string `json:"copied,omitempty"`
}

const version = 1

// Parse reads the file at Path. data is nil if the ledger has none.
func Parse(data []byte) (Claims, error) {
	c := Claims{Version: version}
	if data == nil {
		return c, nil
	}
	if err := json.Unmarshal(data, &c); err != nil {
		return Claims{}, fmt.Errorf("reading %s on the ledger: %w", Path, err)
	}
	if c.Version != version {
		return Claims{}, fmt.Errorf("reading %s on the ledger: a newer chant wrote version %d; update this one", Path, c.Version)
	}
	return c, nil
}

// JSON returns the claims as stored.
func (c Claims) JSON() []byte {
	c.Version = version
	data, _ := json.MarshalIndent(c, "", "  ") //nolint:errchkjson // strings, lists and maps always encode
	return append(data, '\n')
}

// In returns the server's role in an environment. For "", it returns the greatest role in any.
func (c Claims) In(env string) Role {
	greatest := None
	for _, roles := range c.Branches {
		for name, role := range roles {
			matches := env == "" || env == name
			if matches && greatest != Applies {
				greatest = role
			}
		}
	}
	return greatest
}

// With returns the claims with new roles for a branch. tip is the ledger's current commit.
func (c Claims) With(branch string, roles map[string]Role, tip string) Claims {
	next := Claims{Branches: map[string]map[string]Role{}, Released: map[string]string{}}
	maps.Copy(next.Branches, c.Branches)
	maps.Copy(next.Released, c.Released)
	delete(next.Branches, branch)
	if len(roles) > 0 {
		next.Branches[branch] = roles
	}
	for env := range c.Branches[branch] {
		if next.In(env) == None {
			next.Released[env] = tip
		}
	}
	for env := range roles {
		delete(next.Released, env)
	}
	unguarded := func(path string) bool { return !next.Guards(path) }
	next.Ignored = slices.DeleteFunc(slices.Clone(c.Ignored), unguarded)
	next.Copied = slices.DeleteFunc(slices.Clone(c.Copied), unguarded)
	return next
}
