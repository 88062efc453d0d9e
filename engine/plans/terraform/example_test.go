package terraform_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

func ExamplePart() {
	plan, err := digest.Decode([]byte(`{"resource_changes": [{
	"address": "aws_db_instance.main",
	"change": {
		"actions": ["update"],
		"before": {"password": "old", "port": 5432},
		"after": {"password": "new", "port": 5433},
		"after_sensitive": {"password": true}
	}
}]}`))
	if err == nil {
		err = terraform.Check(plan)
	}
	if err != nil {
		log.Fatal(err)
	}
	part, err := terraform.Part("data", plan, terraform.Options{Planner: "tofu"})
	if err != nil {
		log.Fatal(err)
	}
	for _, a := range part.Entries[0].Attributes {
		fmt.Printf("%s: sensitive=%t after=%q\n", a.Path, a.Sensitive, a.After)
	}
	// Output:
	// password: sensitive=true after=""
	// port: sensitive=false after="5433"
}
