package command

import (
	"strings"
	"testing"
)

func TestTrimmedCopyBelowAMailHeaderIsNotRun(t *testing.T) {
	t.Parallel()
	approve := "chant approve pr-1 pr-apply --plan jcs1-sha256:" + strings.Repeat("a", 64)
	for header, below := range map[string]int{
		"________\nFrom: bot <bot@example.com>\nSent: Monday 09:41\nTo: infra\nSubject: Re: change": 0,
		"*Von:* bot\r\n*Gesendet:* Montag 09:41\r\n*Betreff:* AW: change":                           0,
		"De : bot@example.com\nÀ : infra\nObjet : change":                                           0,
		"发件人：bot\n发送时间：09:41\n主题：change":                                                            0,
		"-----Mensaje original-----":                                                                0,
		"Risk: low\nTested: yes\nRollback: revert":                                                  1,
		"------------": 1,
	} {
		if got := Parse("Not yet.\n\n"+header+"\n\n"+approve, "chant"); len(got.Commands) != below || len(got.Near) != 1-below {
			t.Errorf("below %q: %+v", header, got)
		}
		if got := Parse(approve+"\n\n"+header, "chant"); len(got.Commands) != 1 {
			t.Errorf("above %q: %+v", header, got)
		}
	}
}
