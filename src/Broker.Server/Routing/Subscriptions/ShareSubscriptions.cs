using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Coordination;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services.Configs;

namespace Broker.Server.Routing.Subscriptions;

/// <summary>Creates, finds and deletes share groups for callers that are already authorized. Thread-safe.</summary>
internal sealed class ShareSubscriptions(LeaderCalls leaders, InternalTopic groupLog, ConfigAlteration configs)
{
    private const string ReadCommitted = "read_committed";

    public async Task<RouteError?> CreateAsync(CallContext caller, TopicImage topic, string group, Guid holder)
    {
        // Read on an existing group is not enough to change its config.
        bool needsConfig = !leaders.Cluster.Image.ConfigsOfGroup(group).ContainsKey(ShareConfigTable.IsolationLevel)
            && !(topic.Settings.IsQueue && topic.Name == group);
        RouteError? error = needsConfig ? (await FindAsync(caller, group)).Error : null;
        if (error is { Code: ErrorCode.GroupIdNotFound })
            error = await ConfigureAsync(caller, group, ShareConfigTable.IsolationLevel, ReadCommitted);
        if (error is not null)
            return error;

        ReadPosition[] all = [.. Enumerable.Range(0, topic.Partitions.Count).Select(i => new ReadPosition(i, 0))];
        PartResult[] results = await leaders.RetryAsync(new SubscribeCall(caller, topic.Id, all, group, holder));
        return Array.Find(results, static part => part.Error != ErrorCode.None)?.Failure;
    }

    public async Task<Routed<string[]>> FindAsync(CallContext caller, string group)
    {
        PartResult found = await leaders.CoordinateAsync(groupLog, new DescribeGroupCall(caller, group));
        return found.Failure is { } error ? error : new Routed<string[]>(found.Topics, null);
    }

    /// <summary>A coordinator of release 1.0.0 reports no members.</summary>
    public async Task<(string[] Topics, bool HasMembers, RouteError? Error)> DescribeAsync(
        CallContext caller, string group)
    {
        PartResult found = await leaders.CoordinateAsync(groupLog, new DescribeGroupCall(caller, group));
        return (found.Topics, found.End > 0, found.Failure);
    }

    /// <summary>Also removes the config that creation set, unless the group has others.</summary>
    public async Task<RouteError?> DeleteAsync(CallContext caller, string group)
    {
        // The coordinator would also delete a consumer group of this name.
        RouteError? error = (await FindAsync(caller, group)).Error
            ?? (await leaders.CoordinateAsync(groupLog, new DeleteGroupCall(caller, group))).Failure;
        if (error is not (null or { Code: ErrorCode.GroupIdNotFound, MayHaveSucceeded: true }))
            return error;

        // Only that key is deleted, because this image may lack a config that has just been set.
        IReadOnlyDictionary<string, string> set = leaders.Cluster.Image.ConfigsOfGroup(group);
        ConfigChange removal = new(ShareConfigTable.IsolationLevel, ConfigOperation.Delete, null);
        if (set.Count == 1 && set.GetValueOrDefault(removal.Name) == ReadCommitted)
            await AlterAsync(caller, new(ConfigResource.Group, group, ReplacesAll: false, [removal]));
        return null;
    }

    private Task<RouteError?> ConfigureAsync(CallContext caller, string group, string name, string value) =>
        AlterAsync(caller, new(ConfigResource.Group, group, false, [new(name, ConfigOperation.Set, value)]));

    private async Task<RouteError?> AlterAsync(CallContext caller, ConfigResource change)
    {
        (ErrorCode code, string? message) = (await configs.AlterAsync(caller, [change], validateOnly: false))[0];
        return new PartResult(-1, code, message).Failure;
    }
}
