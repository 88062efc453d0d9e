package setup_test

import (
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestABrokenRuleLeavesTheOldSettingsOnAReload(t *testing.T) {
	t.Parallel()
	settings := func(rule string) string {
		return "externalUrl: http://chant.test\nrepositories: [acme/infra]\nforgejo: {webUrl: 'http://127.0.0.1:1', token: x, webhookSecrets: [abc]}\n" +
			"rules: [{name: floor, contact: platform, warnOnly: true, " + rule + "}]\n"
	}
	s := newServer(t, settings("minApprovals: 2"))
	s.start("msg=serving")
	reload := func(rule string) {
		check(t, os.WriteFile(s.source.Path, []byte(settings(rule)), 0o600))
		s.reload <- syscall.SIGHUP
	}

	reload("minApprovals: -1")
	s.awaitLog("continuing with the old ones", 1)
	if log := s.output(); !strings.Contains(log, s.source.Path+": rules[0].minApprovals") || strings.Contains(log, "stopping") {
		t.Errorf("the log is:\n%s", log)
	}
	reload("minApprovals: 3")
	s.awaitLog("msg=serving", 2)
}
