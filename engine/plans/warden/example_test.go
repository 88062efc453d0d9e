package warden_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/warden"
)

func ExamplePart() {
	plan, err := digest.Decode([]byte(`[
	{"org": "labs", "entries": [{"kind": "create", "resourceType": "team", "key": "release"}]},
	{"org": "acme", "entries": [
		{"kind": "delete", "resourceType": "team", "key": "contractors"},
		{"kind": "update", "resourceType": "repo", "key": "site"}
	]}
]`))
	if err != nil {
		log.Fatal(err)
	}
	part, err := warden.Part("github", plan, warden.Options{})
	if err != nil {
		log.Fatal(err)
	}
	for _, e := range part.Entries {
		fmt.Println(e.Scope, e.Action, e.Address)
	}
	// Output:
	// acme update repo.site
	// acme delete team.contractors
	// labs create team.release
}
