package snippet

import (
	"cmp"
	"path"
	"regexp"
	"strings"
)

// Server is the path of the server's configuration file. It is empty if there is none, and in messages that are posted
// to a forge.
type Server string

// Name is the file's name in a message.
func (s Server) Name() string {
	return cmp.Or(string(s), "the server's configuration file (--config)")
}

// Block returns a block for the file.
func (s Server) Block(fields ...Field) Block { return In(s.Name(), fields...) }

var notInFileName = regexp.MustCompile(`[^\w.]+`)

// beside suggests an absolute path for a file with secrets, in the directory of the server's configuration file.
func (s Server) beside(words ...string) string {
	dir := "/path/to"
	if path.IsAbs(string(s)) {
		dir = path.Dir(string(s))
	}
	return path.Join(dir, notInFileName.ReplaceAllString(strings.Join(words, "-"), "-"))
}

// Secret returns a reference to a secret's file, with a suggested path that is named after the setting.
func (s Server) Secret(key string) Value {
	return Text("file:" + s.beside(strings.Split(key, ".")...))
}

// Entry identifies an item of credentials. Only an entry for some roots has Name, Roots and Owners.
type Entry struct {
	Repository, Env, Name string
	Roots, Owners         []string
}

// With returns the item of credentials with the given fields.
func (e Entry) With(sets ...Field) Value {
	return Object(append([]Field{
		Set("repository", Text(e.Repository)), Set("env", Text(e.Env)),
		Set("name", Text(e.Name)), Set("roots", Texts(e.Roots...)), Set("owners", Texts(e.Owners...)),
	}, sets...)...)
}

// FromFiles returns the entry with a file of variables for each phase, which is plan or apply.
func (s Server) FromFiles(e Entry, phases ...string) Value {
	var sets []Field
	for _, phase := range phases {
		sets = append(sets, Set(phase+".file", Text(s.beside(e.Repository, e.Env, e.Name, phase+".env"))))
	}
	return e.With(sets...)
}

// Credentials returns one list with all entries.
func (s Server) Credentials(entries ...Value) Block {
	return s.Block(Set("credentials", List(entries...)))
}

// NewCredentials returns the entries of environments that have none.
func (s Server) NewCredentials(repository string, envs []string) Block {
	var entries []Value
	for _, env := range envs {
		entries = append(entries, s.FromFiles(Entry{Repository: repository, Env: env}, "plan", "apply"))
	}
	return s.Credentials(entries...)
}
