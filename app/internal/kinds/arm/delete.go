package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/changeset"
)

var (
	// permanent matches TYPE=NAME of what Resource Manager does not delete by itself, although its provider may
	// list a delete permission.
	permanent = regexp.MustCompile(`(?i)^Microsoft\.(` + strings.Join([]string{
		`Resources/(resourceGroups|tags)=`,
		`Web/(sites(/slots)?|staticSites)/(config|basicPublishingCredentialsPolicies|extensions)=`,
		`Storage/storageAccounts/\w+Services=`,
		`Storage/storageAccounts/encryptionScopes=`,
		`KeyVault/vaults/(accessPolicies|secrets|keys)=`,
		`(Sql|Synapse|DBfor\w+)/.*/(\w*auditingSettings|securityAlertPolicies|connectionPolicies|transparentDataEncryption|encryptionProtector|backup\w+RetentionPolicies|configurations)=`,
		`Sql/servers/databases=master$`,
		`.*/(advancedThreatProtectionSettings|defenderForStorageSettings|networkRuleSets|throughputSettings|backupConfig|backupStorageConfig)=`,
		`Network/(private)?dnsZones/(SOA|NS)=@$`,
	}, "|") + ")")
	// empty matches the types that hold no data, and no children besides those in their properties.
	empty = regexp.MustCompile(`(?i)^Microsoft\.(Authorization/|Network/(virtualNetwork|network(Interface|Security)|public|route|load|nat|application|privateEndpoint|\w+/))|(Rules|Alerts|Settings|Policies|/serverfarms|/actionGroups|/extensions)$`)
)

// inspect implements rest.Declaration.Inspect.
func (r *resource) inspect(ctx context.Context) (rest.Removal, error) {
	if err := r.refresh(ctx); err != nil || r.live.Body.IsAbsent() {
		return rest.Removal{}, err
	}
	live := r.live.Body
	removal := rest.Removal{Exists: true, Identity: identityOf(live), Delete: r.delete}
	for _, id := range r.takenAlong(live.Get("properties")) {
		removal.Takes = append(removal.Takes, r.listed(id))
	}
	if !empty.MatchString(r.typ) {
		removal.Warning = "also deletes any data and child resources that it has"
	}
	deletable, err := r.deletable(ctx)
	if !deletable {
		removal.Stays = "Resource Manager cannot delete this type; to change its settings, declare it again"
	}
	return removal, err
}

func identityOf(live value) string {
	properties := live.Get("properties")
	return rest.Text(cmp.Or(properties.Get("resourceGuid"), properties.Get("vmId"), properties.Get("creationTime"), properties.Get("creationDate")))
}

// takenAlong returns the IDs of what is deleted with a resource: the children in its properties, and the disks and
// interfaces whose deleteOption says so.
func (r *resource) takenAlong(v value) (ids []string) {
	id := rest.Text(cmp.Or(v.Get("id"), v.Get("managedDisk").Get("id")))
	option := rest.Text(cmp.Or(v.Get("deleteOption"), v.Get("properties").Get("deleteOption")))
	child := r.contains(id) && !v.Get("name").IsNull() && !strings.Contains(id, "/defaultSecurityRules/")
	if child || id != "" && strings.EqualFold(option, "delete") {
		ids = append(ids, id)
	}
	for _, part := range rest.Items(v) {
		ids = append(ids, r.takenAlong(part)...)
	}
	return ids
}

// deletable reports whether a resource can be deleted by itself. It cannot if its provider offers a write operation for
// its type, but no delete.
func (r *resource) deletable(ctx context.Context) (bool, error) {
	if r.writeOnly || permanent.MatchString(r.typ+"="+path.Base(r.id)) {
		return false, nil
	}
	provider, _, _ := strings.Cut(strings.ToLower(r.typ), "/")
	offered, err := r.operationsOf(ctx, provider)
	return !offered[strings.ToLower(r.typ)+"/write"] || offered[strings.ToLower(r.typ)+"/delete"], err
}

// operationsOf returns the names of a provider's operations, or none if the endpoint does not tell.
func (d *deployment) operationsOf(ctx context.Context, provider string) (map[string]bool, error) {
	d.operationsMu.Lock()
	defer d.operationsMu.Unlock()
	if offered := d.operations[provider]; offered != nil {
		return offered, nil
	}
	resp, err := d.client.Get(ctx, d.url("/providers/Microsoft.Authorization/providerOperations/"+provider, "2022-04-01")+"&$expand=resourceTypes")
	if err != nil && !slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound}, resp.Status) {
		return nil, fmt.Errorf("listing the operations of %s: %w", provider, err)
	}
	offered := map[string]bool{}
	for _, typ := range append(rest.Items(resp.Body.Get("resourceTypes")), resp.Body) {
		for _, operation := range rest.Items(typ.Get("operations")) {
			if !isTrue(operation.Get("isDataAction")) {
				offered[strings.ToLower(rest.Text(operation.Get("name")))] = true
			}
		}
	}
	d.operations[provider] = offered
	return offered, nil
}

func (r *resource) etag() string {
	return cmp.Or(r.live.Header.Get("ETag"), rest.Text(r.live.Body.Get("etag")))
}

func (r *resource) delete(ctx context.Context) error {
	planned := r.live.Body
	resp, err := r.sendDelete(ctx)
	if resp.Status == http.StatusPreconditionFailed { // deleting a related resource changes the ETag, so read again
		if err := r.refresh(ctx); err != nil || r.live.Body.IsAbsent() {
			return err
		}
		if onlyLinksDiffer(planned, r.live.Body) {
			resp, err = r.sendDelete(ctx)
		}
	}
	switch {
	case resp.Status == http.StatusNotFound: // types without a DELETE answer 404 too, so check that it is gone
		if err := r.refresh(ctx); err != nil || r.live.Body.IsAbsent() {
			return err
		}
		return fmt.Errorf("%w: %w", rest.ErrNoDelete, err)
	case resp.Status == http.StatusMethodNotAllowed || resp.Status == http.StatusBadRequest:
		return fmt.Errorf("%w: %w", rest.ErrNoDelete, err)
	case err != nil:
		return err
	}
	return r.awaitDeletion(ctx, resp)
}

func (r *resource) sendDelete(ctx context.Context) (rest.Response, error) {
	address := r.url(r.id, r.version)
	if siteType.MatchString(r.typ) { // by default, deleting the last app deletes its App Service plan
		address += "&deleteEmptyServerFarm=false"
	}
	etag := r.etag()
	if strings.HasPrefix(strings.ToLower(r.typ), "microsoft.apimanagement/") { // API Management requires If-Match
		etag = cmp.Or(etag, "*")
	}
	return r.client.Do(ctx, rest.Request{Method: http.MethodDelete, URL: address, IfMatch: etag})
}

func (r *resource) awaitDeletion(ctx context.Context, resp rest.Response) error {
	resp, err := r.await(ctx, resp)
	if err == nil && resp.Status == http.StatusAccepted { // the answer names no operation, so poll the resource
		resp, err = r.poll(ctx, resp, r.url(r.id, r.version), provisioned)
		err = cmp.Or(err, errors.New("it still exists; see its activity log, and plan again"))
	}
	if resp.Status == http.StatusNotFound && r.refresh(ctx) == nil && r.live.Body.IsAbsent() {
		return nil
	}
	return err
}

// onlyLinksDiffer reports whether a resource has at most lost links and children since it was read.
func onlyLinksDiffer(before, now value) bool {
	_, changes := dialect.Merge(now, before)
	return !slices.ContainsFunc(changes, func(a changeset.Attribute) bool {
		unlinked := rest.Contains(a.Before, "/subscriptions/") && a.After.Len() < a.Before.Len()
		return !unlinked && !a.After.IsAbsent() && !volatile.MatchString(a.Path)
	})
}

var volatile = regexp.MustCompile(`(?i)(^|\.)(etag|systemData|provisioningState|diskState|numberOf\w+|last\w+)(\.|$)`)
