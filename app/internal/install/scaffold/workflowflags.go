package scaffold

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

var (
	flagWord  = regexp.MustCompile(`(?s)^(?:\w+=)?--?([a-z][a-z-]*)(=.*)?$`) // also as in `make ARGS=-flag`
	valueFlag = regexp.MustCompile(`^(var-file|backend-config|var|target|exclude|replace|state|out)$`)
	ownDir    = regexp.MustCompile(`^\$(DIR|PWD)/`)

	secretSetting = regexp.MustCompile(`password|token|secret_key|access_key|client_secret|conn_str|credentials|encryption_key|customer_key|private_key|client_key|http_auth`)
	urlSecret     = regexp.MustCompile(`(?i)://[^/]*@|[?&]\w*(token|sig|key|password)=`)
)

// importFlags takes var files and backend settings from arguments. source names where those are written. If it is
// empty, flags that do not change the plan are not reported.
func (s *workflowStage) importFlags(source string, args []string) {
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		m := flagWord.FindStringSubmatch(arg)
		if m == nil {
			s.unsure = s.unsure || isUnknown(arg) && !strings.Contains(arg, "$COMMENT_ARGS") && !strings.Contains(arg, "$PLANFILE")
			continue
		}
		flag, value := m[1], strings.TrimPrefix(m[2], "=")
		if m[2] == "" && len(args) > 0 && valueFlag.MatchString(flag) {
			value, args = args[0], args[1:]
		}
		switch matters := flag == "destroy" || flag != "out" && valueFlag.MatchString(flag); {
		case flag == "var-file", flag == "backend-config":
			value = ownDir.ReplaceAllString(value, "")
			if why := s.importValue(flag, value); why != "" {
				name := value[:strings.IndexAny(value+"=", "=(`")] // the rest may hold a secret
				s.result.lose(s.what+": -"+flag+" "+name, why)
				s.missing = append(s.missing, "-"+flag+" "+name)
			}
		case flag == "parallelism":
			s.result.lose(s.what+": "+cmp.Or(source, "run")+" -"+flag, `set the root's "parallelism"`)
		case matters, source != "":
			s.result.lose(s.what+": "+cmp.Or(source, "run")+" -"+flag, "chant passes only var files and backend settings")
			if matters {
				s.missing = append(s.missing, "-"+flag)
			}
		}
	}
}

// importValue gives the root a -var-file or -backend-config, or says why not. The last one wins.
func (s *workflowStage) importValue(flag, value string) (why string) {
	r, file := s.root, path.Clean(value)
	key, setting, isSetting := strings.Cut(value, "=")
	last := func(files []string) []string {
		return append(slices.DeleteFunc(files, func(other string) bool { return other == file }), file)
	}
	switch isSetting = isSetting && flag == "backend-config"; {
	case isSetting && (secretSetting.MatchString(key) || urlSecret.MatchString(setting)):
		return "it may be a secret; set it in the environment's credentials"
	case isUnknown(value):
		return `its value comes from the server, a command or a secret; add it to the root's "varFiles", "backendFiles" or "backendConfig"`
	case isSetting:
		if r.BackendConfig == nil {
			r.BackendConfig = map[string]string{}
		}
		r.BackendConfig[key] = setting
	case flag == "backend-config" && !s.checkout.has(path.Join(r.Dir, file)) && s.hookWrites(file):
		return `a hook cannot write backend settings; put them in "backendConfig", and their secrets in the credentials`
	case path.IsAbs(file) || !s.checkout.has(path.Join(r.Dir, file)) && !s.hookWrites(file):
		return "the repository has no such file"
	case flag == "var-file":
		r.VarFiles = last(r.VarFiles)
	default:
		data, _ := fs.ReadFile(s.checkout.fsys, path.Join(r.Dir, file))
		settings, err := declare.ParseBackendFile(data, path.Join(r.Dir, file))
		if err != nil {
			return err.Error()
		}
		for name := range settings {
			delete(r.BackendConfig, name)
		}
		r.BackendFiles = last(r.BackendFiles)
	}
	return ""
}
