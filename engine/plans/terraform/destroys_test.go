package terraform_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/plans/terraform"
)

func TestDestroyOrderLinksOnlyDestroys(t *testing.T) {
	t.Parallel()
	var changes []string
	for _, c := range [][3]string{
		{`module.m1.a.gone[0]`, `"delete"`}, {`module.m1.a.gone[1]`, `"delete"`}, {`module.m1.a.swapped`, `"create","delete"`},
		{`module.m1.a.updated`, `"update"`}, {`module.m1.a.forgotten`, `"forget","create"`},
		{`module.m2.module.x[\"k.1\"].b.gone`, `"delete"`}, {`module.m2.b.new`, `"delete","create"`, `module.m2.b.old`},
		{`module.m2.b.updated`, `"update"`}, {`module.m2.b.first[0]`, `"create","delete"`}, {`module.m2.b.first[1]`, `"delete"`},
		{`module.m3.c.unrelated`, `"delete"`},
	} {
		changes = append(changes, fmt.Sprintf(`{"address":"%s","previous_address":"%s","change":{"actions":[%s]}}`, c[0], c[2], c[1]))
	}
	got := terraform.DestroyOrder(decode(t, `{"resource_changes":[`+strings.Join(changes, ",")+`]}`), map[string][]string{"m2": {"m1"}})
	const later = "[module.m1.a.gone module.m1.a.swapped]"
	if want := "map[module.m2.b.old:" + later + " module.m2.module.x.b.gone:" + later + "]"; fmt.Sprint(got) != want {
		t.Errorf("got  %v\nwant %s", got, want)
	}
}
