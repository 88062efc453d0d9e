package changes

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// generated matches the attributes that providers derive from an object's name or age.
var generated = regexp.MustCompile(`^(arn|dns_name|.+_(dns|domain)_name|(creat(e|ed|ion)|last_modified|updated?)_(at|on|date|time(stamp)?))$`)

// isComputed reports whether to show only an attribute's name, because its new value is unknown until apply. A new object
// has dozens of these. It is false if the old value explains why the object is replaced.
func (r Renderer) isComputed(e changeset.Entry, a attribute) bool {
	if !isTrue(a.Unknown) || a.sensitive {
		return false
	}
	return e.Action == changeset.Create || e.Action == changeset.Replace && !r.Complete && a.remark == ""
}

// isEmptied reports whether a replacement only turns an empty default into null.
func (r Renderer) isEmptied(e changeset.Entry, a attribute) bool {
	text, isText := a.Before.Text()
	empty := isText && text == "" || (a.Before.Kind() == digest.Array || a.Before.Kind() == digest.Object) && a.Before.Len() == 0
	return e.Action == changeset.Replace && !r.Complete && empty && a.After.IsNull() && !isTrue(a.Unknown) && !a.sensitive && a.remark == ""
}

// repeatsTags reports whether an attribute is tags_all, or one of its tags, and changes just as tags does.
func (r Renderer) repeatsTags(a attribute, all []attribute) bool {
	tag, isAll := strings.CutPrefix(a.path, "tags_all")
	if r.Complete || !isAll || a.sensitive {
		return false
	}
	i := slices.IndexFunc(all, func(other attribute) bool { return other.path == "tags"+tag })
	if i < 0 || all[i].sensitive || all[i].remark != a.remark {
		return false
	}
	same := func(x, y attribute) bool {
		return x.Before.Equal(y.Before) && x.After.Equal(y.After) && x.Unknown.Equal(y.Unknown)
	}
	return slices.EqualFunc(byTag([]attribute{a}), byTag(all[i:i+1]), func(x, y attribute) bool {
		return same(x, y) && strings.TrimPrefix(x.path, "tags_all") == strings.TrimPrefix(y.path, "tags")
	})
}

// identifying returns the values that say which object changes, and the number of others that a destroyed one has.
func (r Renderer) identifying(e changeset.Entry) (values map[string]digest.Value, omitted int) {
	resource := r.resource(e)
	if r.Complete || e.Action != changeset.Delete && e.Action != changeset.Replace {
		return resource.Identity, resource.Omitted
	}
	values = map[string]digest.Value{}
	maps.Copy(values, resource.Identity)
	for _, a := range r.attributes(e) {
		if r.isComputed(e, a) && !a.Before.IsNull() && namesObject(e, a.path) {
			values[a.path] = a.Before
		}
	}
	named := slices.ContainsFunc(slices.Collect(maps.Keys(values)), func(path string) bool {
		_, isText := values[path].Text()
		return isText && isName(path) && !generated.MatchString(path)
	})
	before := len(values)
	if named {
		maps.DeleteFunc(values, func(path string, _ digest.Value) bool { return generated.MatchString(path) })
	}
	if e.Action == changeset.Delete {
		omitted = resource.Omitted + before - len(values)
	}
	return values, omitted
}

// namesObject reports whether path is the ID or name of a real object. terraform_data and null_resource have only a random
// ID.
func namesObject(e changeset.Entry, path string) bool {
	return (path == "id" || path == "name") && e.Type != "terraform_data" && e.Type != "null_resource"
}

func isName(path string) bool {
	return path == "id" || path == "bucket" || strings.Contains(path, "identifier") || terraform.Identifies(path) && strings.HasSuffix(strings.ToLower(path), "name")
}
