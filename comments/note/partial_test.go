package note

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// planned is the input for a Terraform plan of one root, with details that were stored and read.
func planned(t *testing.T, text string) Input {
	t.Helper()
	plan, err := digest.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	part, err := terraform.Part("net", plan, terraform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	details := report.NewDetails(terraform.DetailsOf(plan, nil), nil)
	stored, err := json.Marshal(map[string]report.Details{"net": details})
	if err != nil || details.Empty() {
		t.Fatalf("details = %s, %v", stored, err)
	}
	in := oneRoot(t, part.Entries...)
	if err := json.Unmarshal(stored, &in.Report.Details); err != nil {
		t.Fatal(err)
	}
	return in
}

func createdBlock(t *testing.T, name, after, unknown string) Input {
	t.Helper()
	return planned(t, `{"resource_changes":[{"address":"a.b","change":{"actions":["create"],
		"after":{"`+name+`":`+after+`},"after_unknown":{"`+name+`":`+unknown+`}}}]}`)
}

func TestKnownPartsOfUnknownValues(t *testing.T) {
	t.Parallel()
	golden(t, "plan-partly-unknown", Render(planned(t, `{"resource_changes":[
		{"address":"aws_s3_bucket_versioning.v","change":{"actions":["create"],
			"after":{"versioning_configuration":[{"status":"Enabled"}]},
			"after_unknown":{"id":true,"versioning_configuration":[{"mfa_delete":true}]}}},
		{"address":"aws_instance.web","change":{"actions":["delete","create"],"replace_paths":[["groups"]],
			"before":{"arn":"a","groups":["sg-1"],"disk":{"id":"vol-0123456789abcdef0","label":"the root volume","size":8}},
			"after":{"groups":["sg-1",null,null],"disk":{"label":"the root volume","size":16},"tags":{"Text":"(known after apply)"}},
			"after_unknown":{"arn":true,"groups":[false,true,false],"disk":{"id":true,"absent":false},"tags":{"Id":true}}}}],
		"output_changes":{"db":{"actions":["create"],"after":{"port":5432},"after_unknown":{"host":true}}}}`), 65_536))
}

func TestKnownPartsAreShownFoldedAndForLaterGates(t *testing.T) {
	t.Parallel()
	for _, others := range []int{0, diffResources} {
		first := planned(t, `{"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"block":{"on":1}},"after_unknown":{"block":{"id":true}}}}],
			"output_changes":{"o":{"actions":["create"],"after":[2,null],"after_unknown":[false,true]}}}`)
		doc := first.Report.ChangeSet
		doc.Entries = append(doc.Entries, updates(others, 1)...)
		round := oneRoot(t)
		round.Report.Stage, round.Report.Status = report.Apply, report.Waiting
		round.Asked = []Asked{{Gate: "g", Document: doc, Details: first.Report.Details}}
		wave := round
		round.Report.Rounds = []report.Round{{Round: 2, Gate: "g", Status: report.WaveWaiting}}
		wave.Report.Waves = []report.Wave{{Wave: 2, Gate: "g", Status: report.WaveWaiting}}
		for name, in := range map[string]Input{"first plan": first, "round": round, "wave": wave} {
			got := Render(in, 65_536)
			if !strings.Contains(got, `block: {"id": (known after apply), "on": 1}`) || !strings.Contains(got, "o: [2, (known after apply)]") {
				t.Errorf("%s with %d other changes:\n%s", name, others, got)
			}
		}
	}
}

func TestKnownPartsAreRedacted(t *testing.T) {
	t.Parallel()
	const secret = "hunter2hunter2hunter2"
	for _, pad := range []string{"", `"pad":"` + strings.Repeat("x", 60) + `",`} { // on one line, and indented
		for _, tt := range []struct{ name, fields, unknown string }{
			{"credentials", `"v":"%"`, "id"},
			{"block", `"password":"%"`, "id"},
			{"block", `"secrets":{"v":"%"}`, "id"},
			{"block", `"name":"TOKEN","value":"%"`, "id"},
			{"block", `"value":"%"`, "name"},
			{"block", `"v":"ghp_%"`, "id"},
			{"block", `"v":"pg://u:%@h"`, "id"},
			{"block", `"v":"{\"password\":\"%\"}"`, "id"},
		} {
			in := createdBlock(t, tt.name, "{"+pad+strings.ReplaceAll(tt.fields, "%", secret)+"}", `{"`+tt.unknown+`":true}`)
			if got := Render(in, 65_536); strings.Contains(got, secret) || !strings.Contains(got, "(redacted)") {
				t.Errorf("%+v:\n%s", tt, got)
			}
		}
	}
}

func TestKnownPartsNeedAnAttributeThatMayBeShown(t *testing.T) {
	t.Parallel()
	for name, alter := range map[string]func(*changeset.Document){
		"sensitive":     func(d *changeset.Document) { d.Entries[0].Attributes[0].Sensitive = true },
		"other member":  func(d *changeset.Document) { d.Entries[0].Member = "dns" },
		"changed twice": func(d *changeset.Document) { d.Entries = slices.Repeat(d.Entries, 2) },
	} {
		in := createdBlock(t, "block", `{"v":"hunter2"}`, `{"id":true}`)
		alter(in.Report.ChangeSet)
		if got := Render(in, 65_536); strings.Contains(got, "hunter2") || !strings.Contains(got, "known after apply") {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestKnownPartsAreBounded(t *testing.T) {
	t.Parallel()
	long := createdBlock(t, "block", "[null"+strings.Repeat(",1", 500)+"]", "[true]")
	if got := Render(long, 65_536); !strings.Contains(got, "… 383 more lines") {
		t.Errorf("a long list is not cut:\n%s", got)
	}
	wide := createdBlock(t, "block", `[null,"`+strings.Repeat("x", 20_000)+`"]`, "[true]")
	if got := Render(wide, 16_000); length(got) > 16_000 || !strings.Contains(got, "Omitted for length: 1 attribute detail") {
		t.Errorf("a long value is not omitted:\n%s", got)
	}
}
