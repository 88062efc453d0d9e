package kinds

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

func TestOnlyTheChangedElementIsIdentified(t *testing.T) {
	t.Parallel()
	var leaves []changeset.Attribute
	for path := range strings.FieldsSeq(`CidrIp FromPort Notes Rules[0].FromPort Rules[1].CidrIp Rules[1].FromPort Rules[1].Notes ` +
		`rules["a.]"].properties.access rules["a.]"].properties.prefix rules["b"].properties.access`) {
		leaves = append(leaves, changeset.Attribute{Path: path})
	}
	for changed, want := range map[string]string{
		"CidrIp":                         "FromPort",
		"Rules[1].CidrIp":                "Rules[1].FromPort",
		`rules["a.]"].properties.prefix`: `rules["a.]"].properties.access`,
	} {
		if got := IdentityBeside([]changeset.Attribute{{Path: changed}}, leaves); len(got) != 1 || got[0].Path != want {
			t.Errorf("%s: got %v, want %s", changed, got, want)
		}
	}
}

func TestHiddenLeavesAreNotStored(t *testing.T) {
	t.Parallel()
	var d terraform.Details
	AddIdentity(&d, changeset.Entry{Address: "a"}, []changeset.Attribute{{Path: "name", Sensitive: true}, {Path: "host", Unknown: true}, {Path: "port", After: digest.IntOf(22)}})
	if got := d.Resources["a"].Identity; len(got) != 1 || got["port"].String() != "22" {
		t.Error(got)
	}
}
