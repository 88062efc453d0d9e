package record

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// AccountsPath is the ledger file that has a line for each name under which an author's account has appeared.
const AccountsPath = "_accounts.jsonl"

// Account is one name of an account on the forge.
type Account struct {
	ID   int64  `json:"id"`
	Name string `json:"name"` // with its forge, as in github:alice
}

// Line returns the account as stored.
func (a Account) Line() []byte {
	line, _ := json.Marshal(a) //nolint:errchkjson // a number and a string always encode
	return line
}

// Accounts lists every name that each account has had, so that a record which has only a name can follow its account
// through renames.
type Accounts []Account

// ParseAccounts reads the file at AccountsPath, and skips invalid lines.
func ParseAccounts(data []byte) Accounts {
	var all Accounts
	for line := range bytes.Lines(data) {
		var a Account
		if json.Unmarshal(line, &a) == nil && a.ID > 0 && a.Name != "" {
			all = append(all, a)
		}
	}
	return all
}

// HasName reports whether any account has appeared under a name.
func (all Accounts) HasName(name string) bool {
	return slices.ContainsFunc(all, func(a Account) bool { return a.Name == name })
}

// Renamed reports whether an account is listed, but only under other names than its present one.
func (all Accounts) Renamed(now Account) bool {
	return !slices.Contains(all, now) && slices.ContainsFunc(all, now.sameAs)
}

// WithOtherNames returns some principals, followed by the other names of their accounts.
func (all Accounts) WithOtherNames(names []string) []string {
	out := slices.Clip(names)
	for _, known := range all {
		if !slices.Contains(names, known.Name) {
			continue
		}
		for _, other := range all {
			if known.sameAs(other) && !slices.Contains(out, other.Name) {
				out = append(out, other.Name)
			}
		}
	}
	return out
}

// sameAs reports whether two names belong to one account. It also compares the forges, because a repository can move
// to one that has the same IDs.
func (a Account) sameAs(other Account) bool {
	return a.ID == other.ID && forgeOf(a.Name) == forgeOf(other.Name)
}

func forgeOf(principal string) string { return principal[:strings.LastIndexByte(principal, ':')+1] }
