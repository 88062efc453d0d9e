package artifact

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/awsenv"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

type driver struct{}

// plan holds the hashes of the stored content before and after; "" is no object.
type plan struct {
	Object object `json:"object"`
	Before string `json:"before"`
	After  string `json:"after"`
}

func savedFile(t engine.Target) string { return filepath.Join(t.RunDir, "artifact") }

func save(t engine.Target) (object, error) {
	if t.PlanOnly {
		return build(t, io.Discard)
	}
	if err := os.MkdirAll(t.RunDir, 0o711); err != nil { //nolint:gosec // sandbox users must pass through its parents
		return object{}, err
	}
	f, err := os.OpenFile(savedFile(t), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return object{}, err
	}
	o, err := build(t, f)
	return o, errors.Join(err, f.Close())
}

// stored returns the hash that the object was uploaded with.
func stored(ctx context.Context, t engine.Target, o object) (*s3.Client, string, error) {
	client, err := awsenv.Parse(t.Credentials).S3(o.Region)
	if err != nil {
		return nil, "", engine.Tell(err)
	}
	head, err := client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &o.Bucket, Key: &o.Key})
	if _, missing := errors.AsType[*types.NotFound](err); missing {
		return client, "", nil
	}
	if err != nil {
		return nil, "", cmp.Or(ctx.Err(), engine.Tell(fmt.Errorf(`reading %s from S3: %s; check "region", and grant s3:GetObject and s3:ListBucket`, o.Name, describe(t, o, err))))
	}
	return client, cmp.Or(head.Metadata["sha256"], "unknown"), nil
}

func describe(t engine.Target, o object, err error) string {
	if len(t.Secrets) == 0 {
		return err.Error()
	}
	return strings.NewReplacer(o.Bucket, "(sensitive)", o.Key, "(sensitive)").Replace(err.Error())
}

// Plan implements kinds.Driver.
func (driver) Plan(ctx context.Context, t engine.Target, sink engine.Sink) (engine.Planned, error) {
	o, err := save(t)
	if err != nil {
		return engine.Planned{}, err
	}
	if o.Bucket == "" {
		return engine.Planned{}, engine.Tell(errors.New(`publish-artifact needs "to": a bucket name or s3://BUCKET/PREFIX`))
	}
	p := plan{Object: o}
	if !t.Destroy {
		p.After = o.SHA256
	}
	var client *s3.Client
	client, p.Before, err = stored(ctx, t, o)
	if err != nil {
		return engine.Planned{}, err
	}
	sum, err := digest.Of(project.PublishArtifact, digest.ArrayOf(digest.StringOf(o.uri()), digest.StringOf(p.Before), digest.StringOf(p.After)))
	if err != nil {
		return engine.Planned{}, err
	}
	entry := p.entry(t)
	if sink != nil {
		sink(fmt.Sprintf("%s %s, sha256:%s", entry.Action, o.Name, o.SHA256))
	}
	planned := engine.Planned{Target: t, Engine: "s3", State: path.Join("artifact", t.Instance, t.Member), NoChanges: p.Before == p.After, Part: changeset.Part{
		Member:  changeset.Member{Member: t.Member, Planner: planner, Lexicon: lexicon, Status: changeset.Planned, PlanDigest: &sum},
		Entries: []changeset.Entry{entry},
	}}
	kinds.BindHidden(&planned, entry, []changeset.Attribute{{Path: "uri", After: digest.StringOf(o.uri())}})
	if p.Before == "" && !t.Destroy { // S3 answers alike for a missing object and a missing bucket
		_, err := client.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &o.Bucket})
		if _, missing := errors.AsType[*types.NotFound](err); missing {
			planned.Warnings = []string{`The bucket in "to" does not exist. The upload fails unless an earlier step creates it.`}
		}
	}
	err = kinds.SavePlan(&planned, p)
	return planned, err
}

func (p plan) entry(t engine.Target) changeset.Entry {
	e := changeset.Entry{Member: t.Member, Planner: planner, Lexicon: lexicon, Address: p.Object.Name, Type: "S3 object", Action: changeset.Create}
	hash := changeset.Attribute{Path: "sha256", After: digest.StringOf(p.After)}
	uri := changeset.Attribute{Path: "uri", After: digest.StringOf(p.Object.uri())}
	if len(t.Secrets) > 0 {
		uri = changeset.Attribute{Path: "uri", Sensitive: true}
	}
	switch {
	case p.Before == p.After:
		e.Action = changeset.NoOp
		return e
	case p.After == "":
		e.Action = changeset.Delete
		return e
	case p.Before != "":
		e.Action, hash.Before = changeset.Update, digest.StringOf(p.Before)
	}
	e.Attributes = []changeset.Attribute{hash, uri}
	return e
}

// Apply implements kinds.Driver.
func (driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	p, err := kinds.LoadPlan[plan](planned)
	if err != nil {
		return engine.Outcome{}, err
	}
	client, now, err := stored(ctx, planned.Target, p.Object)
	if err != nil {
		return engine.Outcome{Error: err.Error()}, nil //nolint:nilerr // a failed apply is an outcome
	}
	if now != p.Before && now != p.After { // p.After is fine: another environment may have published it
		return engine.Outcome{Moved: true, Error: "other content was stored as " + p.Object.Name + " after the plan"}, nil
	}
	return kinds.ApplyPlan(planned, func() engine.Outcome {
		if sink != nil {
			sink("writing " + p.Object.Name)
		}
		if err := p.write(ctx, client, savedFile(planned.Target)); err != nil {
			return engine.Outcome{Error: "writing " + p.Object.Name + " to S3: " + describe(planned.Target, p.Object, err)}
		}
		return engine.Outcome{Outputs: p.Object.outputs()}
	})
}

func (p plan) write(ctx context.Context, client *s3.Client, file string) error {
	o := p.Object
	if p.After == "" {
		_, err := client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &o.Bucket, Key: &o.Key})
		return err
	}
	f, err := os.Open(file)
	if err != nil {
		return errors.New("the saved artifact is missing; plan again")
	}
	defer func() { _ = f.Close() }()
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(f, 0, math.MaxInt64)); err != nil || hex.EncodeToString(sum.Sum(nil)) != p.After {
		return errors.New("the saved artifact was modified; plan again")
	}
	_, err = client.PutObject(ctx, &s3.PutObjectInput{
		Bucket: &o.Bucket, Key: &o.Key, Body: f, Metadata: map[string]string{"sha256": p.After},
		ChecksumSHA256: new(base64.StdEncoding.EncodeToString(sum.Sum(nil))),
	})
	return err
}

// Recover implements kinds.Driver.
func (driver) Recover(_ context.Context, p engine.Planned) (engine.Outcome, bool, error) {
	return kinds.RecoverApply(p)
}

// Outputs returns the place of this commit's artifact, published or not. Its readers are
// ordered after the step, and blocked if it fails.
func (driver) Outputs(_ context.Context, t engine.Target) (map[string]engine.Output, error) {
	o, err := build(t, io.Discard)
	return o.outputs(), err
}
