package cfn

import (
	"context"
	"errors"
	"regexp"
	"strings"

	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// uploader stores in S3 the templates that a request cannot carry, and deletes them afterwards.
type uploader struct {
	*plan

	store  func() (*s3.Client, error)
	bundle *bundle
	source *template
}

const (
	maxBody   = 51200
	maxUpload = 1 << 20
)

func errTooLarge(file string) error {
	return userError("%s is over CloudFormation's limit of 1 MB; split it into several stacks", file)
}

// childKey returns the S3 key of a nested stack's template. It is new for each change set, so that a plan and its apply
// both change every URL and get the same changes. An apply's keys are under "chant/", because those under "chant-*" may
// expire, and plans can write some of them.
func (up *uploader) childKey(set *changeSet, handle string) string {
	key := set.name + "/" + strings.TrimPrefix(handle, handlePrefix) + ".template"
	if set.temporary() {
		return key
	}
	return "chant/" + up.Stack + "/" + key
}

var childURL = regexp.MustCompile(`/` + applyPrefix + `[a-z2-7]{12}/([0-9a-f]{64})\.template$`)

// deployedHandle returns the handle of a child that an apply uploaded, or "".
func deployedHandle(url string) string {
	if found := childURL.FindStringSubmatch(url); found != nil {
		return handlePrefix + found[1]
	}
	return ""
}

// restoreHandles replaces each child's URL for which handleOf has a result.
func (t *template) restoreHandles(handleOf func(url string) string) {
	resources := t.typed.Get(resourcesKey)
	for id, resource := range fieldsOf(resources) {
		if handle := handleOf(text(locationOf(resource))); handle != "" {
			resources = with(resources, id, withLocation(resource, handle))
		}
	}
	if t.nests() {
		t.rewrite(with(t.typed, resourcesKey, resources))
	}
}

// attach adds the template to a request, through S3 if it is large.
func (up *uploader) attach(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput, body string) error {
	urls, err := up.uploadChildren(ctx, set)
	if err != nil {
		return err
	}
	switch body = urls.Replace(body); {
	case len(body) <= maxBody:
		in.TemplateBody = &body
		return nil
	case len(body) <= maxUpload && up.Bucket == "":
		return userError(`%s takes %d bytes, and CloudFormation accepts %d directly; set "templateBucket" to an S3 bucket in the stack's region`, up.File, len(body), maxBody)
	}
	if err := up.upload(ctx, set, set.name, up.File, body); err != nil {
		return err
	}
	url, err := up.urlOf(ctx, set.name)
	in.TemplateURL = &url
	return err
}

// uploadChildren uploads the templates of nested stacks, and returns a replacer from their handles to their URLs.
func (up *uploader) uploadChildren(ctx context.Context, set *changeSet) (*strings.Replacer, error) {
	if up.Bucket == "" && len(up.bundle.byHandle) > 0 {
		return nil, userError(`%s has nested stacks, which CloudFormation reads from S3; set "templateBucket" to a bucket in the stack's region`, up.File)
	}
	var pairs []string
	set.handles = map[string]string{}
	for handle := range up.bundle.byHandle {
		url, err := up.urlOf(ctx, up.childKey(set, handle))
		if err != nil {
			return nil, err
		}
		set.handles[url] = handle
		pairs = append(pairs, handle, url)
	}
	urls := strings.NewReplacer(pairs...)
	for handle, child := range up.bundle.byHandle {
		if err := up.upload(ctx, set, up.childKey(set, handle), child.file, urls.Replace(child.body)); err != nil {
			return nil, err
		}
	}
	return urls, nil
}

func (up *uploader) upload(ctx context.Context, set *changeSet, key, file, body string) error {
	if len(body) > maxUpload {
		return errTooLarge(file)
	}
	store, err := up.store()
	if err != nil {
		return err
	}
	if _, err := store.PutObject(ctx, &s3.PutObjectInput{Bucket: &up.Bucket, Key: &key, Body: strings.NewReader(body)}); err != nil {
		return err
	}
	set.uploads = append(set.uploads, key)
	return nil
}

func (up *uploader) urlOf(ctx context.Context, key string) (string, error) {
	store, err := up.store()
	if err != nil {
		return "", err
	}
	signed, err := s3.NewPresignClient(store).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: &up.Bucket, Key: &key})
	if err != nil {
		return "", err
	}
	url, _, _ := strings.Cut(signed.URL, "?")
	return url, nil
}

// possibleUploads lists what a change set may have uploaded before a crash.
func (up *uploader) possibleUploads(set *changeSet) (keys []string) {
	for handle := range up.bundle.byHandle {
		keys = append(keys, up.childKey(set, handle))
	}
	if len(keys) > 0 || len(up.source.body) > maxBody {
		keys = append(keys, set.name)
	}
	return keys
}

// deleteUploads deletes a change set's templates from S3. It keeps the nested templates of an executed one, because a
// later update may roll back to them.
func (up *uploader) deleteUploads(ctx context.Context, set *changeSet) (all error) {
	for _, key := range set.uploads {
		if set.executed && key != set.name {
			continue
		}
		store, err := up.store()
		if err == nil {
			_, err = store.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &up.Bucket, Key: &key})
		}
		all = errors.Join(all, err)
	}
	return all
}
