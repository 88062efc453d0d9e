package review

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/rootconfig"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// identity is the cloud identity that runs the plan, as a data source such as aws_caller_identity returns it.
type identity struct {
	source string // its address, without instance keys
	// spelling matches the identity inside any text, and name is that of an AWS role or user.
	spelling *regexp.Regexp
	name     string
}

// minIdentity keeps a placeholder from matching by chance.
const minIdentity = 8

var awsCaller = regexp.MustCompile(`^arn:[\w-]+:\w+::(\d+):(?:assumed-(role)/([^/]+)/.*|(user)/(?:.*/)?([^/]+))$`)

func identityOf(data digest.Value) identity {
	id := identity{source: states.WithoutKeys(tfjson.TextAt(data, "address"))}
	values := data.Get("values")
	var spellings []string
	for _, attribute := range rootconfig.Callers[tfjson.TextAt(data, "type")].Attributes {
		value := tfjson.TextAt(values, attribute)
		if attribute == "user_id" { // ROLE_ID:SESSION, or the account ID for the root user
			value, _, _ = strings.Cut(value, ":")
		}
		if len(value) >= minIdentity && value != tfjson.TextAt(values, "account_id") {
			spellings = append(spellings, regexp.QuoteMeta(value))
		}
	}
	// aws_iam_session_context turns a session into its role, whose ARN may have a path.
	if m := awsCaller.FindStringSubmatch(tfjson.TextAt(values, "arn")); m != nil {
		id.name = m[3] + m[5]
		spellings = append(spellings, "::"+m[1]+":(assumed-)?"+m[2]+m[4]+`/([^\s":]*/)?`+regexp.QuoteMeta(id.name))
	}
	if len(spellings) > 0 && !strings.HasSuffix(tfjson.TextAt(values, "arn"), ":root") { // an account's root ARN stands for the whole account
		id.spelling = regexp.MustCompile(`(?i)(` + strings.Join(spellings, "|") + `)($|[^\w+=.@-])`)
	}
	return id
}

// identitiesIn returns the planning identities that the data sources of a module of the prior state found.
func identitiesIn(module digest.Value, sameIn []string) (found []identity) {
	for _, r := range tfjson.Items(module.Get("resources")) {
		if caller, is := rootconfig.Callers[tfjson.TextAt(r, "type")]; is && tfjson.TextAt(r, "mode") == "data" && !slices.Contains(sameIn, caller.Cloud) {
			if id := identityOf(r); id.spelling != nil {
				found = append(found, id)
			}
		}
	}
	for _, child := range tfjson.Items(module.Get("child_modules")) {
		found = append(found, identitiesIn(child, sameIn)...)
	}
	return found
}

// isFixed reports whether a provider assumes this role by a literal ARN. The apply then has the same identity.
func (id identity) isFixed(plan digest.Value) bool {
	return slices.ContainsFunc(tfjson.Items(plan.Get("configuration").Get("provider_config")), func(provider digest.Value) bool {
		return slices.ContainsFunc(tfjson.Items(provider.Get("expressions").Get("assume_role")), func(role digest.Value) bool {
			return id.spelling.MatchString(tfjson.TextAt(role.Get("role_arn"), "constant_value"))
		})
	})
}

func (id identity) isIn(c write, argument string) bool {
	byName := id.name != "" && slices.Contains([]string{"role", "roles", "user", "users"}, argument)
	return c.sets(argument) && slices.ContainsFunc(tfjson.Scalars(c.side("after", argument)), func(text string) bool {
		isName := byName && text == id.name
		return isName || id.spelling.MatchString(text)
	})
}

// places returns the arguments whose planned value contains the identity, and those that are made from it but that the
// plan does not show.
func (id identity) places(writes []write, uses []rootconfig.Use) (places []string) {
	for _, c := range writes {
		arguments := c.change.Get("after").Keys()
		if strings.HasPrefix(c.address, "output.") {
			arguments = []string{""}
		}
		for _, argument := range arguments {
			if id.isIn(c, argument) {
				places = append(places, place(c.address, argument))
			}
		}
		for _, u := range uses {
			// A group's plan has the member's data sources in a module.
			ours := u.Address == c.address && strings.HasSuffix("."+id.source, "."+u.Source)
			provisions := u.Kind == rootconfig.Provisioner && c.creates
			hidden := provisions || c.leavesOpen(u.Argument)
			if ours && hidden {
				places = append(places, place(c.address, u.Argument))
			}
		}
	}
	return places
}

// IdentityPlaces returns the arguments in which the apply would store the plan's identity, by the type of the
// data source that returned it. whole is the plan, and own is the target's part of it.
func IdentityPlaces(t engine.Target, uses []rootconfig.Use, whole, own digest.Value) map[string][]string {
	if !t.OtherIdentity {
		return nil
	}
	byType := map[string][]string{}
	for _, id := range identitiesIn(whole.Get("prior_state").Get("values").Get("root_module"), t.SameIdentityIn) {
		if parts := strings.Split(id.source, "."); len(parts) > 2 && !id.isFixed(whole) {
			byType[parts[len(parts)-2]] = append(byType[parts[len(parts)-2]], id.places(writesOf(own), uses)...)
		}
	}
	return byType
}

// describingPlace matches outputs, tags and descriptions, which grant no permission.
var describingPlace = regexp.MustCompile(`^output\.|\.(tags|tags_all|\w*labels|description)$`)

// JudgeIdentities denies a plan that may grant a permission to the plan's identity, and warns about one that
// only names it. It quotes no value, because any may be sensitive.
func JudgeIdentities(p *engine.Planned, places map[string][]string) {
	if p.NoChanges {
		return
	}
	for _, kind := range slices.Sorted(maps.Keys(places)) {
		granting := slices.DeleteFunc(slices.Clone(places[kind]), describingPlace.MatchString)
		switch {
		case len(granting) > 0:
			p.Deny(plans.PlanIdentityRule, 1, identityMessage(kind, granting))
		case len(places[kind]) > 0:
			p.Warnings = slices.Insert(p.Warnings, 0, identityMessage(kind, places[kind]))
		}
	}
}

// identityMessage ends with the addresses, because a note cuts a long text.
func identityMessage(kind string, places []string) string {
	return fmt.Sprintf("A new value names the plan identity, which %s returns. If this plan applies, every pull request gets any right that the value grants. "+
		"Unless you mean that, name the apply identity or your administrators instead; a module may use its caller by default. It is named in %s.", kind, firstOf(places))
}
