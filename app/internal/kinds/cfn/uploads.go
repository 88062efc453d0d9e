package cfn

import (
	"context"
	"errors"
	"regexp"
	"strings"

	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

const (
	maxBody   = 51200
	maxUpload = 1 << 20
)

func errTooLarge(file string) error {
	return userError("%s is over CloudFormation's limit of 1 MB; split it into several stacks", file)
}

// childKey is new for each change set, so a plan and its apply both change every URL, and get the same
// answers. An apply's keys are outside "chant-*", which may expire and part of which plans can write.
func (c *client) childKey(set *changeSet, handle string) string {
	key := set.name + "/" + strings.TrimPrefix(handle, handlePrefix) + ".template"
	if set.temporary() {
		return key
	}
	return "chant/" + c.Stack + "/" + key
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
func (c *client) attach(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput, body string) error {
	urls, err := c.uploadChildren(ctx, set)
	if err != nil {
		return err
	}
	switch body = urls.Replace(body); {
	case len(body) <= maxBody:
		in.TemplateBody = &body
		return nil
	case len(body) <= maxUpload && c.Bucket == "":
		return userError(`%s takes %d bytes, and CloudFormation accepts %d directly; set "templateBucket" to an S3 bucket in the stack's region`, c.File, len(body), maxBody)
	}
	if err := c.upload(ctx, set, set.name, c.File, body); err != nil {
		return err
	}
	url, err := c.urlOf(ctx, set.name)
	in.TemplateURL = &url
	return err
}

// uploadChildren returns what turns handles into URLs.
func (c *client) uploadChildren(ctx context.Context, set *changeSet) (*strings.Replacer, error) {
	if c.Bucket == "" && len(c.bundle.byHandle) > 0 {
		return nil, userError(`%s has nested stacks, which CloudFormation reads from S3; set "templateBucket" to a bucket in the stack's region`, c.File)
	}
	var pairs []string
	set.handles = map[string]string{}
	for handle := range c.bundle.byHandle {
		url, err := c.urlOf(ctx, c.childKey(set, handle))
		if err != nil {
			return nil, err
		}
		set.handles[url] = handle
		pairs = append(pairs, handle, url)
	}
	urls := strings.NewReplacer(pairs...)
	for handle, child := range c.bundle.byHandle {
		if err := c.upload(ctx, set, c.childKey(set, handle), child.file, urls.Replace(child.body)); err != nil {
			return nil, err
		}
	}
	return urls, nil
}

func (c *client) upload(ctx context.Context, set *changeSet, key, file, body string) error {
	if len(body) > maxUpload {
		return errTooLarge(file)
	}
	store, err := c.store()
	if err != nil {
		return err
	}
	if _, err := store.PutObject(ctx, &s3.PutObjectInput{Bucket: &c.Bucket, Key: &key, Body: strings.NewReader(body)}); err != nil {
		return err
	}
	set.uploads = append(set.uploads, key)
	return nil
}

func (c *client) urlOf(ctx context.Context, key string) (string, error) {
	store, err := c.store()
	if err != nil {
		return "", err
	}
	signed, err := s3.NewPresignClient(store).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: &c.Bucket, Key: &key})
	if err != nil {
		return "", err
	}
	url, _, _ := strings.Cut(signed.URL, "?")
	return url, nil
}

// possibleUploads lists what a change set may have uploaded before a crash.
func (c *client) possibleUploads(set *changeSet) (keys []string) {
	for handle := range c.bundle.byHandle {
		keys = append(keys, c.childKey(set, handle))
	}
	if len(keys) > 0 || len(c.source.body) > maxBody {
		keys = append(keys, set.name)
	}
	return keys
}

// deleteUploads keeps the children of an executed change set, because a later update may roll back to them.
func (c *client) deleteUploads(ctx context.Context, set *changeSet) (all error) {
	for _, key := range set.uploads {
		if set.executed && key != set.name {
			continue
		}
		store, err := c.store()
		if err == nil {
			_, err = store.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &c.Bucket, Key: &key})
		}
		all = errors.Join(all, err)
	}
	return all
}
