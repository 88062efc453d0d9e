package changeset_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/changeset"
)

func ExampleCompose() {
	doc, err := changeset.Compose([]changeset.Part{{
		Member:  changeset.Member{Member: "net", Lexicon: "terraform", Planner: "tofu", Status: changeset.Planned},
		Entries: []changeset.Entry{{Member: "net", Address: "aws_subnet.a", Type: "aws_subnet", Action: changeset.Delete}},
	}}, "")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(doc.Summary.Deletes[0].Address, doc.Verify())

	doc.Entries[0].Action = changeset.NoOp
	fmt.Println(doc.Verify())
	// Output:
	// aws_subnet.a true
	// false
}
