using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup.Configs;
using static Broker.Workflows.Setup.Kinds.TopicKind;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>Creates, changes and deletes the topics of topics and queues in batches, or only validates that.</summary>
internal sealed class TopicRequests(SetupPlan plan, bool validateOnly)
{
    private const int TimeoutMs = 25_000;
    private const int PartitionsPerRequest = 1000;

    private ClusterState Cluster => plan.Cluster;

    /// <param name="topics">Each topic, with the change that fails if it cannot be created.</param>
    public async Task CreateAsync(IEnumerable<(Change Change, Resource Topic)> topics)
    {
        long partitions = 0;
        foreach (var batch in topics.Where(each => each.Change.Error is null).DistinctBy(each => each.Topic.Name)
            .GroupBy(each => (partitions += each.Topic.Number(Partitions) ?? 1) / PartitionsPerRequest)
            .SelectMany(group => group.Chunk(ClusterState.BatchSize)))
        {
            CreateTopicsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = validateOnly };
            foreach ((_, Resource topic) in batch)
            {
                CreateTopicsRequest.CreatableTopic entry = request.Topics.Add();
                entry.Name = topic.Name;
                entry.NumPartitions = (int?)topic.Number(Partitions) ?? -1;
                entry.ReplicationFactor = (short?)topic.Number(ReplicationFactor) ?? -1;
                foreach ((string name, string value) in topic.Values.Where(each => IsConfig(each.Key)))
                    entry.Configs.Add(new() { Name = name, Value = value });
            }

            foreach (var result in (await Cluster.Client.SendToControllerAsync(request, Cluster.Token)).Topics)
            {
                (Change change, Resource topic) = batch.First(each => each.Topic.Name == result.Name);
                Record(change, result.ErrorCode, result.ErrorMessage, result.ErrorSubject);
                change.NewPartitions[topic.Name] = (int?)topic.Number(Partitions) ?? Math.Max(1, result.NumPartitions);
                if (validateOnly && change.Subject[ReplicationFactor] is null)
                    UseTeamMinimum(change, result.ReplicationFactor);
            }
        }
    }

    public async Task UpdateAsync(IEnumerable<Change> changes)
    {
        Change[] updates = [.. changes.Where(change => change.Action == ChangeAction.Update)];
        if (validateOnly)
            Array.ForEach(updates, Review);

        // min.insync.replicas must never exceed the replicas, so it rises after them and falls before them.
        ILookup<bool, Change> grows = updates.ToLookup(change => Grows(change, ReplicationFactor));
        await ConfigureAsync(grows[false]);
        await ReplicationChanges.RunAsync(Cluster, [.. updates.Where(c => c.Differs(ReplicationFactor))], validateOnly);
        await ConfigureAsync(grows[true]);
        await AddPartitionsAsync(updates.Where(change => change.Error is null && change.Differs(Partitions)));
    }

    public async Task DeleteAsync(IEnumerable<Change> changes)
    {
        Dictionary<string, TopicState> topics = await Cluster.TopicsAsync();
        Dictionary<string, Change> deletions = changes.Where(each => each.Wanted is null).ToDictionary(c => c.Name);
        DeleteTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        foreach ((string name, Change change) in deletions)
        {
            request.Topics.Add().Name = name;
            request.TopicNames.Add(name);
            if (!ClusterState.Allows(topics[name].Operations, AclOperation.Delete))
                change.Error ??= await MayDeleteAnyAsync() ? null : "pruning it needs Delete on the topic";
        }

        if (validateOnly || deletions.Count == 0)
            return;
        foreach (var result in (await Cluster.Client.SendToControllerAsync(request, Cluster.Token)).Responses)
        {
            if (result.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                deletions[result.Name!].Record(result.ErrorCode, result.ErrorMessage);
        }
    }

    private static bool IsConfig(string key) =>
        key == QueueConfigs.IsQueue || ConfigCatalog.Topic.Find(key) is not null;

    private static bool Grows(Change change, string key) => change.Wanted!.Number(key) > change.Current!.Number(key);

    private static void Review(Change change)
    {
        if (Grows(change, Partitions))
        {
            change.Warnings.Add("keys may then map to other partitions");
            change.NewPartitions[change.Name] =
                (int)(change.Wanted!.Number(Partitions) - change.Current!.Number(Partitions))!;
        }
        else if (change.Differs(Partitions))
        {
            change.FailedKey = Partitions;
            change.Error ??= $"its partition count is {change.Current![Partitions]}, and partitions cannot be removed; "
                + "keep that number, or use a new name";
        }

        if (change.Differs(ReplicationFactor))
        {
            change.Warnings.Add(Grows(change, ReplicationFactor)
                ? "the new replicas are copied in the background"
                : "replicas are deleted, so it survives fewer failures");
        }

        if (change.Differences.Exists(each => each is
            { Key: QueueConfigs.MaxBacklogBytes or QueueConfigs.MaxBacklogRecords, To: not (null or "-1"), Loss: null }
            && (each.From is null or "-1" || change.Wanted!.Number(each.Key) < change.Current!.Number(each.Key))))
        {
            change.Warnings.Add("producers are refused while the backlog exceeds the new limit");
        }
    }

    // The broker does this too, but the plan sets a new minimum only after it has created the topics.
    private void UseTeamMinimum(Change change, int defaultFactor)
    {
        long minimum = TeamKind.MinimumFactorOf(plan, change.Name);
        if (defaultFactor < 0 || minimum <= defaultFactor)
            return;
        change.Subject[ReplicationFactor] = $"{minimum}";
        change.Differences.Add(new(ReplicationFactor, null, $"{minimum}"));
    }

    // Delete on the cluster allows that, but brokers do not report it. It usually comes with Create.
    private Task<bool> MayDeleteAnyAsync() => Cluster.AllowsAsync(AclOperation.Create);

    private Task ConfigureAsync(IEnumerable<Change> changes) =>
        Cluster.Configs.AlterAsync(ConfigResourceType.Topic, changes, each => IsConfig(each.Key), validateOnly);

    private async Task AddPartitionsAsync(IEnumerable<Change> changes)
    {
        foreach (Change[] batch in changes.Chunk(ClusterState.BatchSize))
        {
            CreatePartitionsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = validateOnly };
            foreach (Change change in batch)
                request.Topics.Add(new() { Name = change.Name, Count = (int)change.Wanted!.Number(Partitions)! });
            foreach (var result in (await Cluster.Client.SendToControllerAsync(request, Cluster.Token)).Results)
                Record(batch.First(change => change.Name == result.Name), result.ErrorCode, result.ErrorMessage);
        }
    }

    // A dry run cannot know of a limit that the plan raises first. TeamKind checks the new one.
    private void Record(Change change, ErrorCode code, string? message, string? key = null)
    {
        if (!validateOnly || code != ErrorCode.PolicyViolation || !TeamKind.RaisesLimitOf(plan, change.Name))
            change.Record(code, message, key);
    }
}
