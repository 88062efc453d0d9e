package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/resume"
)

// ResumeOptions say where an apply stores its progress, so that it can be resumed.
type ResumeOptions struct {
	Resume    string `placeholder:"FILE" help:"Encrypted file that stores progress. A failed apply resumes from it with its original approval."`
	ResumeKey string `placeholder:"SOURCE" help:"Key of the resume record: file:PATH, env:NAME or command:LINE. Default: env:CHANT_RESUME_KEY."`
}

// DeployResumeOptions are ResumeOptions for a run whose record holds no approval and no secret.
type DeployResumeOptions struct {
	Resume    string `placeholder:"FILE" help:"File that stores progress. Components that it lists as completed are skipped."`
	ResumeKey string `placeholder:"SOURCE" help:"Encrypt that file with this key: file:PATH, env:NAME or command:LINE."`
}

// resumeKey is the variable that holds the key where no other source is named.
const resumeKey = "CHANT_RESUME_KEY"

// jobRecord is where a CI job keeps the record, for its cache and never for an
// artifact.
const jobRecord = ".chant/pr-resume/pr-apply.json"

// inJob sets the default path of a CI job's resume record, if the job has a key to seal it with.
func (o ResumeOptions) inJob(h *Host) ResumeOptions {
	if o.Resume == "" && (o.ResumeKey != "" || h.process().env(resumeKey) != "") {
		o.Resume = jobRecord
	}
	return o
}

// ofPromote gives a promote without --resume a record in its output directory. If no key is
// configured, it generates one in the git directory, which no artifact or cache includes.
func (o ResumeOptions) ofPromote(h *Host, c *checkout, output string) (ResumeOptions, error) {
	if o.Resume != "" {
		return o, nil
	}
	o.Resume = filepath.Join(output, "promote.json")
	if o.ResumeKey != "" || h.process().env(resumeKey) != "" {
		return o, nil
	}
	path := filepath.Join(c.state, "resume.key")
	o.ResumeKey = "file:" + path
	_, err := sealed.OwnKey(path)
	return o, err
}

// These labels tell the sealed resume records of each command from other sealed files.
const (
	applyRecord   = "resume record of pr-apply"
	promoteRecord = "resume record of promote"
	deployRecord  = "resume record of a deployment"
)

// keptRecord is an applying.Journal that stores the apply's progress in a resume record. Without a path it stores
// nothing.
type keptRecord struct {
	next   applying.Journal
	file   recordFile
	record *resume.Record // as read, nil for none
}

// keepRecord reads the resume record, if there is one. An invalid record is ignored with a warning. A file that cannot be
// accessed is an error, because this apply could not store its progress either.
func (h *Host) keepRecord(ctx context.Context, o ResumeOptions, of string) (*keptRecord, error) {
	file, err := h.process().recordFile(ctx, o.Resume, cmp.Or(o.ResumeKey, "env:"+resumeKey), of)
	if err != nil {
		return nil, err
	}
	kept := &keptRecord{file: file}
	text, err := file.read()
	broken, isBroken := errors.AsType[*sealed.BrokenError](err)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return kept, nil
	case isBroken:
		h.out().warnf("the resume record is not used: %s. Everything is planned and checked again", broken)
		return kept, nil
	case err != nil:
		return nil, err
	}
	r, err := resume.Parse(text)
	if err != nil {
		h.out().warnf("the resume record is not used: %s: %v. Everything is planned and checked again", o.Resume, err)
		return kept, nil
	}
	kept.record = &r
	return kept, nil
}

// Save implements applying.Journal. It writes the record before the first step starts, after each step, and at the end.
func (k *keptRecord) Save(ctx context.Context, a *applying.Apply) error {
	if k.file.path != "" && len(a.State.Members) > 0 {
		if err := k.file.write(a.ResumeRecord().JSON); err != nil {
			return err
		}
	}
	return k.next.Save(ctx, a)
}
