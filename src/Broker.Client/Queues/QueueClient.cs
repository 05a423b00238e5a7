using Broker.Client.Administration;
using Broker.Client.Connections;
using Broker.Client.Groups;
using Broker.Client.Kafka;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Client.Queues;

/// <inheritdoc cref="IQueueClient"/>
internal sealed class QueueClient : IQueueClient
{
    public const string QueueConfig = "broker.queue";

    private readonly BrokerClient _client;
    private readonly CoordinatorCalls _coordinators;
    private readonly OffsetResets _resets;

    internal QueueClient(BrokerClient client, ClientOptions options, ConnectionPool pool)
    {
        _client = client;
        _coordinators = new(options, pool, client.AdminClient);
        _resets = new(client.AdminClient, _coordinators, new LogBounds(options, pool, client.AdminClient));
    }

    private AdminOperations Operations => _client.AdminClient.Operations;

    public Task<bool> CreateAsync(string name, QueueSettings? settings = null, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        settings ??= new();
        return RunAsync(settings with { Configs = settings.AllConfigs() });

        async Task<bool> RunAsync(QueueSettings given)
        {
            CreateQueueRequest request =
                new(name, given.Partitions, given.ReplicationFactor, given.MaxBytes, given.Configs, given.ConvertTopic);
            CreateQueueResponse response = await Operations.RunAsync(
                QueueOperations.Create, request, $"queue '{name}' can't be created", token).ConfigureAwait(false);
            return response.Created;
        }
    }

    public async Task<bool> ExistsAsync(string name, CancellationToken token = default)
    {
        try
        {
            var configs = await _client.Admin.DescribeTopicConfigsAsync(name, token).ConfigureAwait(false);
            return configs.GetValueOrDefault(QueueConfig) == "true";
        }
        catch (RequestException e) when (e.Code is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
        {
            // A queue's name is a valid topic name, but other group ids need not be.
            return false;
        }
    }

    public async Task<bool> ApplySafeDefaultsAsync(string group, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(group);
        string failed = $"share group '{group}' can't be configured";
        SafeDefaultsResponse? response = await Operations
            .TryRunAsync(QueueOperations.ApplySafeDefaults, new(group), failed, token).ConfigureAwait(false);
        return response?.HasDeadLetterTopic
            ?? await SafeDefaults.ApplyAsync(_client, group, token).ConfigureAwait(false);
    }

    public async Task<GroupSurvey> ListAsync(CancellationToken token = default)
    {
        GroupSurvey all = await _client.Groups.ListAsync(token).ConfigureAwait(false);
        return all with { Groups = [.. all.Groups.Where(group => group.ProtocolType == "share")] };
    }

    public async Task<QueuePage> ListCountsAsync(ListQueuesRequest? request = null, CancellationToken token = default)
    {
        request ??= new();
        return await Operations.TryRunAsync(QueueOperations.List, request, "the queues can't be listed", token)
            .ConfigureAwait(false) ?? await ShareGroupCounts.ListAsync(this, request, token).ConfigureAwait(false);
    }

    public async Task<QueueName> FindAsync(QueueNameRequest request, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        string failed = $"queue '{request.Name}' can't be found";
        return await Operations.TryRunAsync(QueueOperations.DescribeName, request, failed, token).ConfigureAwait(false)
            ?? (request.VirtualHost is null ? new(request.Name) : throw ApacheKafka.Lacks(failed));
    }

    public async Task<QueueDescription> DescribeAsync(string group, CancellationToken token = default)
    {
        QueueDescription found = await DescribeMembersAsync(group, "can't be described", token).ConfigureAwait(false);
        return found with { Partitions = await ListOffsetsAsync(group, token).ConfigureAwait(false) };
    }

    /// <summary>Returns a share group's AMQP and HTTP consumers, and its number of dead letters.</summary>
    /// <returns>Null for Apache Kafka.</returns>
    public Task<QueueUsage?> DescribeUsageAsync(string group, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        return Operations.TryRunAsync(
            QueueOperations.DescribeUsage, new(group), $"share group '{group}' can't be described", token);
    }

    /// <summary>Returns a share group's AMQP and HTTP consumers. Its Kafka members are not among them.</summary>
    /// <returns>An empty list for Apache Kafka.</returns>
    public async Task<IReadOnlyList<QueueReceiver>> ListConsumersAsync(string group, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        QueueUsage? usage = await Operations.TryRunAsync(
            QueueOperations.DescribeUsage, new(group) { OnlyConsumers = true },
            $"the consumers of share group '{group}' can't be listed", token).ConfigureAwait(false);
        return usage?.Consumers ?? [];
    }

    /// <summary>
    /// Takes the jobs back from consumers that have left one unsettled for <paramref name="heldFor"/>, which is
    /// at least a second. The jobs are delivered again, and the delivery counts. Needs Read on the group.
    /// </summary>
    /// <exception cref="RequestException">It is not authorized.</exception>
    public async Task<ReleaseJobsResponse> ReleaseAsync(
        string group, TimeSpan heldFor, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        string failed = $"the jobs of '{group}' can't be released";
        ReleaseJobsRequest request = new(group, (long)heldFor.TotalMilliseconds);
        return await Operations.RunAsync(QueueOperations.Release, request, failed, token).ConfigureAwait(false);
    }

    public async Task<long> PurgeAsync(
        string group, string? topic = null, DateTimeOffset? before = null, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        string failed = $"purging '{group}' failed";
        PurgeJobsRequest request = new(group, topic, before?.ToUnixTimeMilliseconds());
        return (await Operations.RunAsync(QueueOperations.Purge, request, failed, token).ConfigureAwait(false)).Purged;
    }

    public async Task<long> TrimAsync(string queue, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        string failed = $"trimming '{queue}' failed";
        return (await Operations.RunAsync(QueueOperations.Trim, new(queue), failed, token).ConfigureAwait(false))
            .Deleted;
    }

    /// <summary>
    /// Returns a page of unfinished jobs without locking them or counting a delivery. A page can be short or empty
    /// although more follow: continue until its <c>Next</c> is null. Needs Describe on the group and Read
    /// on the topic.
    /// </summary>
    /// <exception cref="RequestException">It is not authorized.</exception>
    public Task<PeekJobsResponse> PeekAsync(PeekJobsRequest request, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(request.Group);
        string failed = $"the jobs of '{request.Group}' can't be shown";
        return Operations.RunAsync(QueueOperations.Peek, request, failed, token);
    }

    public async Task<IReadOnlyList<QueueProgress>> ListOffsetsAsync(string group, CancellationToken token = default)
    {
        DescribeShareGroupOffsetsRequest request = new();
        request.Groups.Add(new() { GroupId = group, Topics = null });
        var (response, _) = await CallAsync(
            group, "can't be described", request, r => (r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage), token)
            .ConfigureAwait(false);
        return
        [
            .. from topic in response.Groups[0].Topics.OrderBy(each => each.TopicName, StringComparer.Ordinal)
               from partition in topic.Partitions.OrderBy(each => each.PartitionIndex)
               select ProgressOf(topic.TopicName, partition),
        ];
    }

    public async Task<IReadOnlyList<ConfigEntry>> DescribeConfigsAsync(string group, CancellationToken token = default)
    {
        var all = await _client.Configs.DescribeAsync(ConfigResourceType.Group, group, token).ConfigureAwait(false);
        return [.. all.Where(config => config.Name.Split('.')[0] is "share" or "errors")];
    }

    public Task ConfigureAsync(
        string group, IReadOnlyDictionary<string, string?> configs, CancellationToken token = default) =>
        configs.Keys.Any(QueuePolicies.IsTopicConfig)
            ? Operations.RunAsync(
                QueueOperations.Configure, new(group, configs, ResetsOverflow: true),
                $"queue '{group}' can't be configured", token)
            : _client.Configs.AlterAsync(ConfigResourceType.Group, group, configs, token);

    public async Task<IReadOnlyList<OffsetReset>> PlanResetAsync(
        string group, string topic, StartPosition to, CancellationToken token = default)
    {
        GroupDescription described = await DescribeAsGroupAsync(group, token).ConfigureAwait(false);
        return await _resets.PlanAsync(described, topic, to, token).ConfigureAwait(false);
    }

    public async Task ResetAsync(string group, IReadOnlyList<OffsetReset> resets, CancellationToken token = default)
    {
        AlterShareGroupOffsetsRequest request = new() { GroupId = group };
        foreach (var byTopic in resets.GroupBy(reset => reset.Partition.Topic))
        {
            var topic = request.Topics.Add();
            topic.TopicName = byTopic.Key;
            foreach (OffsetReset each in byTopic)
                topic.Partitions.Add(new() { PartitionIndex = each.Partition.Partition, StartOffset = each.To.Value });
        }

        string action = resets.Count == 0 ? "can't be created" : "can't be reset";
        var (response, _) = await CallAsync(group, action, request, r => (r.ErrorCode, r.ErrorMessage), token)
            .ConfigureAwait(false);
        foreach (var (topic, each) in response.Responses.SelectMany(topic => topic.Partitions, ValueTuple.Create))
        {
            string failed = $"share group '{group}': resetting {topic.TopicName}-{each.PartitionIndex} failed";
            AdminClient.ThrowIfFailed(each.ErrorCode, failed, each.ErrorMessage);
        }
    }

    public Task DeleteOffsetsAsync(string group, string topic, CancellationToken token = default)
    {
        DeleteShareGroupOffsetsRequest request = new() { GroupId = group };
        request.Topics.Add().TopicName = topic;
        return CallAsync(group, $"can't delete its offsets of topic '{topic}'", request, ErrorOf, token);

        static (ErrorCode, string?) ErrorOf(DeleteShareGroupOffsetsResponse response) =>
            response is { ErrorCode: ErrorCode.None, Responses: [var only] }
                ? (only.ErrorCode, only.ErrorMessage)
                : (response.ErrorCode, response.ErrorMessage);
    }

    public Task DeleteAsync(string group, CancellationToken token = default) => DeleteAsync(group, false, token);

    public async Task<bool> DeleteAsync(string group, bool force, CancellationToken token) =>
        (await DeleteWithResultAsync(group, force, token).ConfigureAwait(false)).WasQueue;

    /// <summary>Like <see cref="DeleteAsync(string, bool, CancellationToken)"/>, and reports what was kept.</summary>
    public async Task<DeleteQueueResponse> DeleteWithResultAsync(string group, bool force, CancellationToken token)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        string failed = $"deleting queue or share group '{group}' failed";
        DeleteQueueResponse? response = await Operations
            .TryRunAsync(QueueOperations.Delete, new(group, force), failed, token).ConfigureAwait(false);
        if (response is not null)
            return response;

        // Apache Kafka has no queues, and its DeleteGroups would also delete a consumer group.
        await DescribeMembersAsync(group, "can't be deleted", token).ConfigureAwait(false);
        await _client.Groups.DeleteAsync(group, token).ConfigureAwait(false);
        return new(WasQueue: false);
    }

    public async Task<RedriveResult> RedriveAsync(
        string group, RedriveOptions? options = null, CancellationToken token = default)
    {
        options ??= new();
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        ArgumentOutOfRangeException.ThrowIfNegative(options.MaxRecords ?? 0, nameof(options.MaxRecords));
        RedriveStepRequest request =
            new(group, options.DeadLetterTopic, options.TargetTopic, options.MaxRecords, options.DryRun);
        string failed = $"share group '{group}' can't be redriven";
        while (await Operations.TryRunAsync(QueueOperations.Redrive, request, failed, token).ConfigureAwait(false)
            is { } step)
        {
            if (step.Cursor is null)
                return new(step.DeadLetterTopic, step.Redriven, step.Skipped, step.IsComplete);
            request = request with { DeadLetterTopic = step.DeadLetterTopic, Cursor = step.Cursor };
            failed = $"the redrive of group '{group}' stopped after {CountText.Of(step.Redriven, "record")}";
        }

        return await Redrive.RunAsync(_client, group, options, token).ConfigureAwait(false);
    }

    private static QueueProgress ProgressOf(string topic, DescribeShareGroupOffsetsResponse.ResponsePartition partition)
    {
        bool isKnown = partition.ErrorCode == ErrorCode.None;
        bool isEmpty = partition is { StartOffset: < 0, Lag: 0 };
        return new(
            new(topic, partition.PartitionIndex),
            Known(isEmpty ? 0 : partition.StartOffset) is { } start ? new Offset(start) : null,
            Known(partition.Lag),
            Known(partition.InFlight),
            Known(partition.Delayed),
            Known(partition.OldestAgeMs) is { } age ? TimeSpan.FromMilliseconds(age) : null,
            partition.ErrorMessage is { Length: > 0 } message ? message
                : isKnown ? null : ErrorText.MessageFor(partition.ErrorCode))
        {
            PendingDeadLetters = partition.PendingDeadLetters,
            DeadLetterError = partition.DeadLetterError,
            Finished = Known(partition.Finished),
        };

        long? Known(long value) => isKnown && value >= 0 ? value : null;
    }

    private async Task<GroupDescription> DescribeAsGroupAsync(string group, CancellationToken token)
    {
        QueueDescription queue = await DescribeAsync(group, token).ConfigureAwait(false);
        var starts = queue.Partitions.Select(each => new GroupProgress(each.Partition, each.StartOffset, null, null));
        return new(group, queue.State, "share", "", queue.Coordinator, queue.Members, [.. starts]);
    }

    private async Task<QueueDescription> DescribeMembersAsync(string group, string failed, CancellationToken token)
    {
        ShareGroupDescribeRequest request = new() { GroupIds = { group } };
        var (response, coordinator) = await CallAsync(
            group, failed, request, r => (r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage), token)
            .ConfigureAwait(false);
        IEnumerable<MemberDescription> members =
            from member in response.Groups[0].Members.OrderBy(each => each.MemberId, StringComparer.Ordinal)
            let assigned = member.Assignment.TopicPartitions
                .SelectMany(topic => topic.Partitions, (topic, index) => new TopicPartition(topic.TopicName, index))
            select new MemberDescription(member.MemberId, null, member.ClientId, member.ClientHost, [.. assigned]);
        return new(group, response.Groups[0].GroupState, coordinator, [.. members], []);
    }

    private async Task<(TResponse Response, BrokerId Coordinator)> CallAsync<TResponse>(
        string group,
        string failed,
        IRequestFor<TResponse> request,
        Func<TResponse, (ErrorCode Code, string? Message)> errorOf,
        CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        var result = await _coordinators.AskAsync(group, request, r => errorOf(r).Code, token).ConfigureAwait(false);
        string? detail = result.Error == ErrorCode.NonEmptyGroup ? Remedy.ForMembers
            : result.Response is { } response ? errorOf(response).Message : result.Detail;
        return ((result with { Detail = detail }).OrThrow($"share group '{group}' {failed}"), result.Coordinator);
    }
}
