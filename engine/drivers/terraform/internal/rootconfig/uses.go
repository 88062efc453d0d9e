package rootconfig

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// UseKind says what receives a value.
type UseKind int

// The kinds of use.
const (
	// Configuration is a provider or an ephemeral resource, which every apply evaluates.
	Configuration UseKind = iota
	// Provisioner includes connections. No plan shows its arguments.
	Provisioner
	// Argument belongs to a resource, data source or action, or is the value of a root's output.
	Argument
)

// Use is a place that may get a value of a data source.
type Use struct {
	Kind UseKind
	// Address has no instance keys. Argument is a top-level name, and empty for an output.
	Address, Argument string
	// Source is the data source's address. It is empty if a provider's credential was not traced to one.
	Source string
}

// Uses are the places of a root whose values depend on who plans it.
type Uses struct {
	// Tokens may get a credential that was issued to the planning identity.
	Tokens []Use
	// Identities are the arguments that name that identity.
	Identities []Use
}

// Caller describes a data source that returns the identity that reads it, such as aws_caller_identity.
type Caller struct {
	Cloud string
	// Attributes identify the reader, and not only its account.
	Attributes []string
}

// Callers lists those data sources by type.
var Callers = map[string]Caller{
	"aws_caller_identity":           {"aws", []string{"arn", "user_id"}},
	"azurerm_client_config":         {"azure", []string{"object_id", "client_id"}},
	"azuread_client_config":         {"azure", []string{"object_id", "client_id"}},
	"azapi_client_config":           {"azure", []string{"object_id"}},
	"google_client_openid_userinfo": {"google", []string{"email"}},
}

func namesCaller(kind, _ string, path []string) bool {
	return len(path) > 0 && slices.Contains(Callers[kind].Attributes, path[0])
}

var issuer = regexp.MustCompile(`_(token|credentials|auth|jwt)$|^google_client_config$`)

// isIssued reports whether a data source returns a credential for its reader. A stored secret is not one,
// because it is the same for every reader.
func isIssued(kind, name string, path []string) bool {
	if kind == "external" || kind == "http" {
		return strings.Contains(strings.ToLower(name+" "+strings.Join(path, " ")), "token")
	}
	return issuer.MatchString(kind) && (len(path) == 0 || path[0] == "jwt" || credentialName.MatchString(path[0]))
}

// Uses follows data sources through locals, variables and outputs.
func (modules Modules) Uses() Uses {
	x := modules.index()
	f := finder{issued: x.flow(isIssued), caller: x.flow(namesCaller), data: x.flow(func(string, string, []string) bool { return true })}
	f.caller.certain = true // skip overridden defaults, so that the warning ends once the user has fixed the code
	for _, key := range slices.Sorted(maps.Keys(modules)) {
		for _, name := range TokenProviders(modules[key], key == "") {
			f.add(&f.Tokens, Use{Kind: Configuration, Address: "provider " + name})
		}
		for _, kind := range []string{"provider", "ephemeral", "resource", "data", "action", "output"} {
			for _, b := range modules[key].Blocks(kind) {
				if kind != "output" || key == "" {
					f.block(key, b)
				}
			}
		}
	}
	return f.Uses
}

type finder struct {
	Uses

	issued, caller, data flow
}

func (*finder) add(to *[]Use, u Use) {
	if !slices.Contains(*to, u) {
		*to = append(*to, u)
	}
}

func (f *finder) block(key string, b *hcl.Block) {
	in, address := scopeOf(key, b), prefix(key)+strings.TrimPrefix(b.Type+".", "resource.")+strings.Join(b.Labels, ".")
	if b.Type == "provider" {
		address = "provider " + b.Labels[0]
	}
	groups := byTopName(b.Body)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		for _, a := range groups[name] {
			token := Use{Argument, address, name, f.issued.origin(in, a.Expr, nil)}
			identity := Use{Argument, address, name, f.caller.origin(in, a.Expr, nil)}
			switch {
			case slices.Contains([]string{"count", "for_each", "depends_on", "lifecycle", "precondition", "exec"}, name):
				continue
			case b.Type == "provider" || b.Type == "ephemeral":
				if name == "assume_role" { // the assumed role's name may be built from the caller's
					token.Source = cmp.Or(token.Source, identity.Source)
				}
				token, identity = Use{Kind: Configuration, Address: address, Source: token.Source}, Use{}
			case name == "provisioner" || name == "connection":
				if token.Source == "" && credentialName.Match(f.data.text(a.Range)) {
					token.Source = f.data.origin(in, a.Expr, nil)
				}
				token.Kind, identity.Kind = Provisioner, Provisioner
			case b.Type == "output":
				token.Argument, identity.Argument = "", ""
			}
			if token.Source != "" {
				f.add(&f.Tokens, token)
			}
			if identity.Source != "" {
				f.add(&f.Identities, identity)
			}
		}
	}
}

// byTopName groups a block's arguments by their own name, or by that of the outermost block around them.
func byTopName(body hcl.Body) map[string][]*hcl.Attribute {
	groups := map[string][]*hcl.Attribute{}
	own, _ := body.JustAttributes()
	for name, a := range own {
		groups[name] = append(groups[name], a)
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, b := range native.Blocks {
			name := b.Type
			if name == "dynamic" && len(b.Labels) > 0 {
				name = b.Labels[0]
			}
			groups[name] = append(groups[name], arguments(b.Body)...)
		}
	}
	return groups
}
