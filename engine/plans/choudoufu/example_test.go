package choudoufu_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/choudoufu"
)

func ExampleParts() {
	set, err := digest.Decode([]byte(`{"roots": [
	{"root": "estates/eu", "status": "planned", "plan": {"resource_changes": [
		{"address": "aws_vpc.main", "change": {"actions": ["create"]}}
	]}},
	{"root": "estates/us", "status": "failed", "stage": "init"}
]}`))
	if err != nil {
		log.Fatal(err)
	}
	parts, err := choudoufu.Parts(set)
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range parts {
		fmt.Println(p.Member.Member, p.Member.Status, len(p.Entries))
	}
	// Output:
	// estates/eu planned 1
	// estates/us failed 0
}
