package guards

import (
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

func TestWithheldNamesTheSecretsLocation(t *testing.T) {
	t.Parallel()
	of := func(path, value string) *changeset.Document {
		return &changeset.Document{Entries: []changeset.Entry{
			{Address: "aws_vpc.main", Attributes: []changeset.Attribute{{Path: "cidr", After: digest.StringOf("10.0.0.0/16")}}},
			{Address: "aws_db.main", Attributes: []changeset.Attribute{{Path: path, After: digest.StringOf(value)}}},
		}}
	}
	id := of("name", "main")
	id.Entries[1].ID = "ghp_0123456789abcdefghijABCDEFGHIJ012345"
	tags := of("tags_all", "")
	tags.Entries[1].Attributes[0].After = digest.ObjectOf(map[string]digest.Value{"DbPassword": digest.StringOf("(sensitive)")})
	counted, one := of("name", "main"), changeset.Counts{changeset.Create: 1}
	counted.Summary = changeset.Summary{Types: map[string]changeset.Counts{"random_password": one, "Secret": one}, ByMember: map[string]changeset.Counts{"secrets": one}}
	for name, tt := range map[string]struct {
		doc  *changeset.Document
		want string
	}{
		"secret-like type names": {counted, ""},
		"no document":            {nil, ""},
		"nothing secret":         {of("name", "main"), ""},
		"credentials in a URL":   {of("url", "postgres://chant:hunter2@db/main?a=1&b=2"), "aws_db.main, url"},
		"a token":                {of("token", "ghp_0123456789abcdefghijABCDEFGHIJ012345"), "aws_db.main, token"},
		"a name and value pair":  {of("containers", `[{"env": [{"name": "DB_PASSWORD", "value": "hunter2"}]}]`), "aws_db.main, containers"},
		"a hidden password":      {of("url", "postgres://chant:(old sensitive)@db/main"), ""},
		"a hidden pair":          {of("containers", `[{"env": [{"name": "DB_PASSWORD", "value": "(sensitive 2)"}]}]`), ""},
		"a hidden tag":           {tags, ""},
		"a partly hidden pair":   {of("containers", `[{"env": [{"name": "DB_PASSWORD", "value": "(sensitive)x"}]}]`), "aws_db.main, containers"},
		"a token outside values": {id, "aws_db.main"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := Withheld(tt.doc); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
