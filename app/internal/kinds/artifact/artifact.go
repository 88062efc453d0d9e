// Package artifact implements the step kinds zip-package and publish-artifact. An artifact's
// key comes from its content, so its readers are planned with their final inputs.
package artifact

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

const planner, lexicon = "chant", "aws"

// Publish returns the kind publish-artifact.
func Publish() kinds.Kind {
	return kinds.Kind{
		Name: project.PublishArtifact, Planner: planner, Lexicon: lexicon, Instances: true, Inputs: inputs,
		Open: func(kinds.Runtime) (kinds.Driver, error) { return driver{}, nil },
	}
}

// Zip returns the kind zip-package. Such a step runs as part of the step that publishes it, so
// one that remains is an error.
func Zip() kinds.Kind {
	unpublished := engine.Tell(errors.New(`no later step of this component publishes this archive; add a publish-artifact step whose "from" is this step's "into"`))
	return kinds.Kind{
		Name: project.ZipPackage, Planner: planner, Lexicon: lexicon, Instances: true,
		Inputs: func(fs.FS, string, map[string]digest.Value) ([]string, error) { return nil, unpublished },
		Open:   func(kinds.Runtime) (kinds.Driver, error) { return nil, unpublished },
	}
}

type step struct {
	name           string // of the file
	source         string // relative to the repository
	zipped         bool
	bucket, prefix string
	region         string
}

func texts(kind string, object digest.Value, fields ...string) (map[string]string, error) {
	out := map[string]string{}
	for _, name := range object.Keys() {
		text, ok := object.Get(name).Text()
		switch out[name] = text; {
		case name == "kind" || name == "package":
		case !slices.Contains(fields, name):
			return nil, fmt.Errorf("%s has no field %q; use %s", kind, name, strings.Join(fields, ", "))
		case !ok || text == "":
			return nil, fmt.Errorf("%q of %s must be a string that is not empty", name, kind)
		}
	}
	return out, nil
}

var bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)

// parse reads a step's fields. It accepts absent ones, which may wait for an upstream output.
func parse(projectDir string, input map[string]digest.Value) (step, error) {
	publish, publishErr := texts(project.PublishArtifact, digest.ObjectOf(input), "from", "to", "region", "stack")
	zip, zipErr := texts(project.ZipPackage, input["package"], "source", "into")
	if err := cmp.Or(publishErr, zipErr); err != nil {
		return step{}, err
	}
	from, archived := strings.CutPrefix(publish["from"], "archive:")
	s := step{name: path.Base(from), zipped: len(zip) > 0, region: publish["region"]}
	s.bucket, s.prefix, _ = strings.Cut(strings.TrimPrefix(publish["to"], "s3://"), "/")
	source := cmp.Or(zip["source"], from)
	if source != "" {
		s.source = path.Join(projectDir, source)
	}
	switch {
	case s.zipped && zip["source"] == "":
		return s, errors.New(`its zip-package step needs "source", the directory or file to pack`)
	case archived && !s.zipped:
		return s, fmt.Errorf(`no earlier zip-package step has "into": %q; add one, or correct "from"`, from)
	case source != "" && (path.IsAbs(source) || !fs.ValidPath(s.source)):
		return s, fmt.Errorf("%s is outside the repository; use a path relative to the project", source)
	case publish["to"] != "" && !bucketName.MatchString(s.bucket):
		return s, errors.New(`"to" must be a bucket name or s3://BUCKET/PREFIX`)
	}
	return s, nil
}

func inputs(repo fs.FS, projectDir string, input map[string]digest.Value) ([]string, error) {
	s, err := parse(projectDir, input)
	if err != nil || s.source == "" {
		return nil, err
	}
	if info, err := fs.Stat(repo, s.source); err != nil {
		return nil, fmt.Errorf("%s is not in the commit; commit it, or correct the path", s.source)
	} else if info.IsDir() && !s.zipped {
		return nil, fmt.Errorf("%s is a directory; pack it with a zip-package step", s.source)
	}
	return []string{s.source}, nil
}
