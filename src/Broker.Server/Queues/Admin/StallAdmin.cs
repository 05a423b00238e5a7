using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Queues.Messaging;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Releases the jobs of the stalled consumers of all brokers. Thread-safe.</summary>
internal sealed class StallAdmin(
    IClusterView cluster, QueueNames names, ConsumerRegistry consumers, Authorizer authorizer, AuditLog audit)
{
    public async Task<ReleaseJobsResponse> ReleaseAsync(CallContext call, ReleaseJobsRequest request)
    {
        QueueImage queue = await names.FindAsync(call, request.Group);
        Resource group = Resource.Group(queue.Name);
        if (queue.Kind.IsInMemory)
            names.RequireRead(call, queue);

        // Until the cluster is finalized, a broker of 1.4.0 may release everything that has this name.
        if (!queue.Kind.IsInMemory || cluster.Image.Level <= FeatureLevel.Floor)
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, group));
        if (request.HeldMs < 1000)
            throw new AdminException(ErrorCode.InvalidRequest, "The time held must be at least one second.");

        var query = new StallQuery(queue.Name, request.HeldMs, Releases: true, queue.ExactId);
        var calls = cluster.Image.Brokers.Keys.Where(id => id == cluster.Self || cluster.IsAlive(id))
            .Select(id => (id, consumers.QueryStallsAsync(id, query))).ToArray();
        ReleaseJobsResponse total = new(0, 0);
        BrokerId? silent = null;
        foreach ((BrokerId broker, Task<StallReport?> pending) in calls)
        {
            if (await pending is { } report)
                total = new(total.Consumers + report.Consumers, total.Jobs + report.Jobs);
            else
                silent = broker;
        }

        ErrorCode result = silent is null ? ErrorCode.None : ErrorCode.RequestTimedOut;
        audit.Changed(call, "ReleaseJobs", group, result, $"consumers={total.Consumers} jobs={total.Jobs}");
        return silent is null ? total : throw new AdminException(
            result, $"Broker {silent} did not respond; the others released {total.Jobs} job(s). Try again.");
    }
}
