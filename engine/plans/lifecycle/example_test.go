package lifecycle_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/lifecycle"
)

func ExamplePart() {
	plan, err := digest.Decode([]byte(`{"env": "prod", "entries": [
	{"name": "db", "action": "update", "disruption": "replace", "deltas": [
		{"path": "Password", "sensitive": true, "newValue": "dropped"},
		{"path": "Id", "newValue": 12345678901234567890}
	]},
	{"name": "cache", "action": "unobserved", "unobservedReason": "read-failed"}
]}`))
	if err != nil {
		log.Fatal(err)
	}
	part, err := lifecycle.Part("delivery", plan, lifecycle.Options{Lexicon: "aws"})
	if err != nil {
		log.Fatal(err)
	}
	db := part.Entries[0]
	fmt.Println(db.Action, db.Address)
	fmt.Println("value hidden:", db.Attributes[0].Sensitive && db.Attributes[0].After.IsAbsent())
	fmt.Println("inexact:", part.Inexact[0].After)
	fmt.Println("hole:", part.Member.Holes[0].Address)
	// Output:
	// replace db
	// value hidden: true
	// inexact: 12345678901234567890
	// hole: cache
}
