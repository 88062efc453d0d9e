package summary_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

func ExampleOf() {
	var parts []changeset.Part
	for _, name := range []string{"dev", "staging", "prod"} {
		part := changeset.Part{
			Member:  changeset.Member{Member: name, Status: changeset.Planned},
			Entries: []changeset.Entry{{Member: name, Address: "aws_s3_bucket.logs_" + name, Action: changeset.Create}},
		}
		parts = append(parts, part)
	}
	doc, err := changeset.Compose(parts, "")
	if err != nil {
		log.Fatal(err)
	}
	for _, group := range summary.Of(doc).Groups {
		fmt.Println(group.Units, group.Changes[0].Line)
	}
	// Output: [dev prod staging] + aws_s3_bucket.logs_<estate>
}
