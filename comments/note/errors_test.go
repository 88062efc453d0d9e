package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestAdviceComesFirstAndWhole(t *testing.T) {
	t.Parallel()
	path, long := "/var/"+strings.Repeat("long/", 60)+"net.tfstate", strings.Repeat("Error: it broke\n", 200)
	in := Input{Report: report.Report{Status: report.PlanFailed}, Again: "Push a fix."}
	for range 6 {
		in.Report.Members = append(in.Report.Members, report.Member{Member: "other", Error: long})
	}
	if got := Retry(in.Report, "retry") + planAgain(in); got != "retryPush a fix." {
		t.Errorf("without advice: %s", got)
	}
	in.Report.Members[5] = report.Member{Member: "net", Error: report.WithAdvice(long, "Push "+path+" and tell @all.") + "\n" + long}
	got := errorBlocks(in.Report)
	if want := "\n`net` failed:\n\n**Advice:** Push `" + path + "` and tell `@all`.\n\n```\nError: it broke\n"; !strings.HasPrefix(got, want) {
		t.Errorf("got %.600s", got)
	}
	if got := Retry(in.Report, "retry"); got != "follow the error's advice, then retry" {
		t.Errorf("the hint is %q", got)
	}
	if got := nextLine(in); !strings.Contains(got, "Read the advice below first. Push a fix.") {
		t.Errorf("the next step is %q", got)
	}
}
