// The jobs of the Maintenance, Cluster and Auth services.
package main

import (
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The Maintenance methods of clientv3 dial a connection for each call, so most of these works call the service directly.
var adminWorks = map[string]work{
	"connect": func(j *job) step {
		return func(_, _ int) {
			client := j.driver.dial(j.Endpoint, command{User: j.User})
			defer client.Close()
			equal("keys", must(client.Get(j.ctx, j.Prefix)).Count, 0)
		}
	},
	"status": func(j *job) step {
		service := pb.NewMaintenanceClient(j.v3().ActiveConnection())
		return func(_, _ int) { expect(must(service.Status(j.ctx, &pb.StatusRequest{})).Leader != 0, "no leader") }
	},
	"member-list": func(j *job) step {
		client := j.v3()
		return func(_, _ int) { expect(len(must(client.MemberList(j.ctx)).Members) > 0, "no members") }
	},
	"alarm-list": func(j *job) step {
		client := j.v3()
		return func(_, _ int) { equal("alarms", len(must(client.AlarmList(j.ctx)).Alarms), 0) }
	},
	// The put keeps a server from reusing its last hash.
	"hash": func(j *job) step {
		client, last := j.v3(), uint32(0)
		service := pb.NewMaintenanceClient(client.ActiveConnection())
		return func(_, _ int) {
			must(client.Put(j.ctx, j.key(0), j.value))
			hash := must(service.HashKV(j.ctx, &pb.HashKVRequest{})).Hash
			expect(hash != last, "a put did not change the hash")
			last = hash
		}
	},
	"defragment": func(j *job) step {
		client := j.v3()
		j.fill(j.Items)
		deleted := must(client.Delete(j.ctx, j.key(1), clientv3.WithRange(j.key(j.Items))))
		must(client.Compact(j.ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()))
		j.finish = func() { j.expectValue(must(client.Get(j.ctx, j.key(0)))) }
		return func(_, _ int) { must(client.Defragment(j.ctx, j.Endpoint)) }
	},
	"login": func(j *job) step {
		client := j.v3()
		return func(_, _ int) { expect(must(client.Authenticate(j.ctx, j.User, j.User)).Token != "", "no token") }
	},
	"roles": func(j *job) step {
		client := j.v3()
		return func(_, i int) {
			role := fmt.Sprint("role-", i)
			must(client.RoleAdd(j.ctx, role))
			must(client.RoleGrantPermission(j.ctx, role, j.key(i), "", clientv3.PermissionType(clientv3.PermRead)))
			equal("permissions", len(must(client.RoleGet(j.ctx, role)).Perm), 1)
			must(client.RoleDelete(j.ctx, role))
		}
	},
}
