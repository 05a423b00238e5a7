using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Coordination;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;
using Broker.Server.Security;
using Broker.Server.Services.Configs;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Queues.Routing;

/// <summary>Creates, finds and deletes share groups for callers that are already authorized. Thread-safe.</summary>
internal sealed partial class ShareSubscriptions(
    LeaderCalls leaders, InternalTopic groupLog, ConfigAlteration configs, ILogger logger)
{
    private const string ReadCommitted = "read_committed";

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    /// <param name="filter">If it differs from the stored one, the group starts again. Null stores none.</param>
    public async Task<RouteError?> CreateAsync(
        CallContext caller, TopicImage topic, string group, SubscriptionFilter? filter, Guid holder)
    {
        List<ConfigChange> changes = [];
        if (filter is not null && await PlanFilterAsync(caller, group, filter, changes) is { } refusal)
            return refusal;

        // Read on an existing group is not enough to change its config.
        var missing = ConfigsOfNew(group).RemoveRange(leaders.Cluster.Image.ConfigsOfGroup(group).Keys);
        bool needsConfig = !missing.IsEmpty && leaders.Cluster.Image.FindQueue(topic)?.Name != group;
        RouteError? error = needsConfig ? (await FindAsync(caller, group)).Error : null;
        if (error is { Code: ErrorCode.GroupIdNotFound })
            changes.AddRange(missing.Select(each => new ConfigChange(each.Key, ConfigOperation.Set, each.Value)));
        else if (error is not null)
            return error;
        if (await AlterAsync(caller, group, changes) is { } failure)
            return failure;

        ReadPosition[] all = ReadPosition.All(topic.Partitions.Count);
        PartResult[] results = await leaders.RetryAsync(new SubscribeCall(caller, topic.Id, all, group, holder));
        return Array.Find(results, static part => part.Error != ErrorCode.None)?.Failure;
    }

    public async Task<Routed<string[]>> FindAsync(CallContext caller, string group)
    {
        var found = (DescribeGroupResult)await leaders.CoordinateAsync(groupLog, new DescribeGroupCall(caller, group));
        return found.Failure is { } error ? error : new Routed<string[]>(found.Topics, null);
    }

    public async Task<(string[] Topics, bool HasMembers, RouteError? Error)> DescribeAsync(
        CallContext caller, string group)
    {
        var found = (DescribeGroupResult)await leaders.CoordinateAsync(groupLog, new DescribeGroupCall(caller, group));
        return (found.Topics, found.Members > 0, found.Failure);
    }

    /// <summary>Also removes the configs that creation set, unless the group has others.</summary>
    public async Task<RouteError?> DeleteAsync(CallContext caller, string group)
    {
        // The coordinator would also delete a consumer group of this name.
        RouteError? error = (await FindAsync(caller, group)).Error
            ?? (await leaders.CoordinateAsync(groupLog, new DeleteGroupCall(caller, group))).Failure;
        if (error is not (null or { Code: ErrorCode.GroupIdNotFound, MayHaveSucceeded: true }))
            return error;

        // Only these keys are deleted, because this image may lack a config that has just been set.
        IReadOnlyDictionary<string, string> set = leaders.Cluster.Image.ConfigsOfGroup(group);
        List<string> keys =
            [.. set.Keys.Where(key => key is SubscriptionConfigs.Filter or SubscriptionConfigs.Selector)];
        if (set.Except(ConfigsOfNew(group)).Count() == keys.Count)
            keys = [.. set.Keys];
        await AlterAsync(caller, group, keys.ConvertAll(key => new ConfigChange(key, ConfigOperation.Delete, null)));
        return null;
    }

    private static ImmutableSortedDictionary<string, string> ConfigsOfNew(string group) =>
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
            .Add(ShareConfigTable.IsolationLevel, ReadCommitted)
            .AddRange(SubscriptionConfigs.IsDurable(group) ? QueueConfigs.NewGroupConfigs : []);

    /// <summary>Deletes a group that has another filter. One that has stored none keeps its backlog.</summary>
    private async Task<RouteError?> PlanFilterAsync(
        CallContext caller, string group, SubscriptionFilter filter, List<ConfigChange> changes)
    {
        // A stale image must not cost a backlog, and an unchanged subscription must work without the quorum.
        bool isCurrent = await leaders.Cluster.BarrierAsync(CatchUpTimeout, CancellationToken.None);
        string wanted = SubscriptionConfigs.HashOf(filter.Id);
        IReadOnlyDictionary<string, string> set = leaders.Cluster.Image.ConfigsOfGroup(group);
        string? stored = set.GetValueOrDefault(SubscriptionConfigs.Filter);
        bool isUnchanged =
            stored is null || filter.IsEquivalentTo(stored, set.GetValueOrDefault(SubscriptionConfigs.Selector));
        if (stored == wanted || (isUnchanged && !isCurrent))
            return null;
        if (!isCurrent)
            return new(ErrorCode.RequestTimedOut, "Changing a selector needs the metadata quorum. Try again.");

        changes.Add(new(SubscriptionConfigs.Filter, ConfigOperation.Set, wanted));
        changes.Add(new(SubscriptionConfigs.Selector, ConfigOperation.Set, filter.Selector ?? ""));
        if (isUnchanged)
            return null;

        RouteError? error = await DeleteAsync(caller, group);
        if (error is null)
            LogDiscard(logger, group);
        return error is { Code: ErrorCode.GroupIdNotFound } ? null : error;
    }

    private async Task<RouteError?> AlterAsync(CallContext caller, string group, List<ConfigChange> changes)
    {
        if (changes.Count == 0)
            return null;
        ConfigResource change = new(ConfigResource.Group, group, ReplacesAll: false, [.. changes]);
        return RouteError.Of((await configs.AlterAsync(caller, [change], validateOnly: false))[0]);
    }

    [LoggerMessage(LogLevel.Warning, "Discarded the backlog of subscription '{Group}', because its filter changed")]
    private static partial void LogDiscard(ILogger logger, string group);
}
