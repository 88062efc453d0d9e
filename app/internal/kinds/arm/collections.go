package arm

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// sortedKeys are in alphabetical order, whatever their case.
func sortedKeys(object value) []string {
	return slices.SortedStableFunc(slices.Values(object.Keys()), func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
}

func objectKeys(a args) value {
	var keys []value
	for _, key := range sortedKeys(a[0]) {
		keys = append(keys, str(key))
	}
	return digest.ArrayOf(keys...)
}

func objectItems(a args) value {
	return mapParts(objectKeys(a), func(_ int, key value) value {
		return digest.ObjectOf(map[string]value{"key": key, "value": a[0].Get(rest.Text(key))})
	})
}

func flatten(a args) value {
	arrays := append(args{digest.ArrayOf()}, rest.Items(a[0])...)
	return when(strings.Trim(arrays.types(), "a") == "", concat(arrays))
}

func shallowMerge(a args) value {
	objects := args(rest.Items(a[0]))
	fields := map[string]value{}
	for _, object := range objects {
		maps.Copy(fields, rest.Fields(object))
	}
	return when(strings.Trim(objects.types(), "on") == "", digest.ObjectOf(fields))
}

func intersection(a args) value {
	if a[0].Kind() == digest.Array {
		return digest.ArrayOf(slices.DeleteFunc(rest.Items(union(a[:1])), func(item value) bool {
			return slices.ContainsFunc(a[1:], func(other value) bool { return !contains(args{other, item}) })
		})...)
	}
	fields := rest.Fields(a[0])
	maps.DeleteFunc(fields, func(key string, v value) bool {
		return slices.ContainsFunc(a[1:], func(other value) bool { return !rest.Field(other, key).Equal(v) })
	})
	return digest.ObjectOf(fields)
}

// fromEnd turns an index that counts from the end, starting at 1, into an ordinary one.
func fromEnd(a args) value { return integer(a[0].Len() - a.number(1)) }
