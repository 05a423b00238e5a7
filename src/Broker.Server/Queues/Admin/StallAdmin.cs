using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Queues.Messaging;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Names the stalled consumers of all brokers, and releases their jobs. Thread-safe.</summary>
internal sealed class StallAdmin(
    IClusterView cluster, ConsumerRegistry consumers, Authorizer authorizer, AuditLog audit)
{
    private const int MaxNamed = 5;

    public async Task<ReleaseJobsResponse> ReleaseAsync(CallContext call, ReleaseJobsRequest request)
    {
        Resource group = Resource.Group(request.Group);
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Read, group));
        if (request.HeldMs < 1000)
            throw new AdminException(ErrorCode.InvalidRequest, "The time held must be at least one second.");
        if (FeatureLevelPlanner.Require(cluster.Image, FeatureLevel.ConsumerTimeouts, "Releasing jobs") is { } old)
            throw new AdminException(ErrorCode.UnsupportedVersion, old.Message);

        var query = new StallQuery(request.Group, request.HeldMs, Releases: true);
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

    /// <summary>Adds the consumers to the warnings about stalls, for the groups that the caller may describe.</summary>
    public async Task<List<Finding>> NameAsync(CallContext call, Finding[] warnings)
    {
        List<Finding> named = [];
        foreach (Task<Finding> each in Array.ConvertAll(warnings, each => NameAsync(call, each)))
            named.Add(await each);
        return named;
    }

    private async Task<Finding> NameAsync(CallContext call, Finding warning)
    {
        if (warning is not { Condition: StalledConsumers.Condition, Broker: { } broker }
            || await consumers.QueryStallsAsync(broker, StalledConsumers.Unhealthy) is not { } report)
        {
            return warning;
        }

        IEnumerable<char> names = report.Longest
            .Where(each => authorizer.Allows(call, AclOperation.Describe, Resource.Group(each.Group))).Take(MaxNamed)
            .SelectMany(each => $". Client '{each.ClientId}' at {each.Host} holds {each.Jobs} of '{each.Group}', "
                + $"stalled for {each.HeldMs / 60_000} minutes");
        return warning with { Cause = warning.Cause + string.Concat(names.Select(c => char.IsControl(c) ? '?' : c)) };
    }
}
