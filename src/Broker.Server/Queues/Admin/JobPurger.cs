using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Services;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Discards the jobs that no worker holds, of a share group or a queue in either store. Thread-safe.</summary>
internal sealed class JobPurger(
    QueueNames names, JobTopics topics, ShareGroupService groups, ShareStates states, LeaderCalls leaders,
    AuditLog audit)
{
    public async Task<PurgeJobsResponse> PurgeAsync(CallContext call, PurgeJobsRequest request)
    {
        QueueImage queue = await names.FindAsync(call, request.Group);
        if (!queue.Kind.IsInMemory)
            return await PurgeTopicsAsync(call, queue, request);
        names.RequireRead(call, queue);
        JobTopics.RequireNone(queue, request.Group, request.Topic);
        QueueDeclaration transient = queue.Declaration!;
        return request.Before is null ? await PurgeTransientAsync(call, transient) : throw new AdminException(
            ErrorCode.InvalidRequest, $"Transient {transient} has no time index; purge it without a time (--before).");
    }

    private async Task<PurgeJobsResponse> PurgeTransientAsync(CallContext call, QueueDeclaration queue)
    {
        CallContext authorized = call with { IsAuthorized = true, Cancellation = AuditLog.Uncancelled };
        PurgeCall purge = new(authorized, queue.Id, ReadPosition.All(1)) { Owner = queue.Owner };
        var result = (QueueResult)(await leaders.RetryAsync(purge))[0];
        long purged = Math.Max(0, result.Counts.Messages);
        audit.Changed(call, "PurgeJobs", Resource.Group(queue.Topic), result.Error, $"jobs={purged}");
        AdminException.ThrowIfFailed(result.Error, result.Message);
        return new(purged);
    }

    private async Task<PurgeJobsResponse> PurgeTopicsAsync(CallContext call, QueueImage queue, PurgeJobsRequest request)
    {
        string group = queue.Name;
        TopicImage[] found = await topics.FindAsync(call, AclOperation.Read, group, request.Topic);
        if (request.Before < 0)
            throw new AdminException(ErrorCode.InvalidRequest, "The time of a purge must not be before 1970.");

        PartitionId[] partitions = [.. found.SelectMany(QueueContents.IdsOf)];
        ShareStateResult[] results = await states.RunAsync(
            call, group, [.. partitions.Select(id => (id, new StateOperation.Purge(request.Before)))], RegisterAsync);
        if (Array.Find(results, each => each.Refusal is not null) is { Refusal: { } refusal })
            throw new AdminException(refusal);
        long purged = results.Sum(each => each.Purged);
        int failed = Array.FindIndex(results, each => each.Error != ErrorCode.None);
        if (purged == 0 && found is [var watched] && watched.Name == group
            && Array.TrueForAll(results, each => each.Error == ErrorCode.PolicyViolation))
        {
            throw new AdminException(
                ErrorCode.PolicyViolation,
                $"The group '{group}' only watches its topic. Delete that group with "
                + $"`{Shell.Command($"broker queue delete {group}")}`, and purge again.");
        }

        audit.Changed(
            call, "PurgeJobs", Resource.Group(group), failed < 0 ? ErrorCode.None : ErrorCode.RequestTimedOut,
            $"topics={string.Join(',', found.Select(topic => topic.Name))} jobs={purged}");
        if (failed < 0)
            return new(purged);

        string name = found.First(topic => topic.Id == partitions[failed].Topic).Name;
        throw new AdminException(
            results[failed].Error,
            $"{purged} job(s) were purged, but {name}-{partitions[failed].Index} did not confirm its purge "
            + $"({ErrorText.NameOf(results[failed].Error)}). Purge again; to keep jobs with later timestamps, "
            + "give the time of this attempt (--before).");

        // The group of a dead-letter topic may not exist yet. Its state must not outlive its deletion.
        async Task RegisterAsync()
        {
            if (queue.Kind.OwnsTopic || found is not [var letters] || letters.Name != group)
                return;
            (ErrorCode code, string? message) = await groups.RegisterAsync(call, group, group);
            AdminException.ThrowIfFailed(code, message);
        }
    }
}
