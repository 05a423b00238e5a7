using System.Runtime.ExceptionServices;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Protocol.Messages;

namespace Broker.Client;

/// <inheritdoc cref="IAdminClient"/>
internal sealed class AdminClient : IAdminClient
{
    private static readonly TimeSpan ControllerMaxAge = TimeSpan.FromSeconds(1);

    /// <summary>How long a change is retried while only brokers without a controller respond.</summary>
    private static readonly TimeSpan NoControllerTimeout = TimeSpan.FromSeconds(10);

    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;
    private readonly MetadataCache _metadata;
    private readonly RecordDeletion _deletion;
    private readonly ConfigChanges _configs;

    internal AdminClient(ClientOptions options, ConnectionPool pool, MetadataCache metadata)
    {
        _options = options;
        _pool = pool;
        _metadata = metadata;
        _deletion = new RecordDeletion(options, pool, metadata);
        _configs = new ConfigChanges(this);
    }

    public async Task<TopicId> CreateTopicAsync(string name, TopicSettings settings, CancellationToken token = default)
    {
        CreateTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        topic.Name = name;
        topic.NumPartitions = settings.Partitions ?? -1;
        topic.ReplicationFactor = settings.ReplicationFactor ?? -1;
        foreach ((string key, string? value) in settings.Configs.OrderBy(config => config.Key, StringComparer.Ordinal))
        {
            CreateTopicsRequest.CreatableTopicConfig config = topic.Configs.Add();
            config.Name = key;
            config.Value = value;
        }

        CreateTopicsResponse response = await SendToControllerAsync(
                request,
                answer => answer.Topics.Count == 1 ? answer.Topics[0].ErrorCode : ErrorCode.None,
                token
            )
            .ConfigureAwait(false);
        CreateTopicsResponse.CreatableTopicResult result = response.Topics.Single();
        ThrowIfFailed(result.ErrorCode, $"topic '{name}' was not created", result.ErrorMessage);
        return result.TopicId;
    }

    /// <summary>Returns false if the topic exists, as when another instance has just created it.</summary>
    public async Task<bool> TryCreateTopicAsync(string name, TopicSettings settings, CancellationToken token)
    {
        try
        {
            await CreateTopicAsync(name, settings, token).ConfigureAwait(false);
            return true;
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAlreadyExists)
        {
            return false;
        }
    }

    public Task AlterTopicConfigsAsync(
        string name,
        IReadOnlyDictionary<string, string?> configs,
        IReadOnlyCollection<string> deleted,
        CancellationToken token = default) => _configs.AlterAsync(
            ConfigChanges.TopicResource, name, $"topic '{name}'", configs, deleted, token);

    public async Task AddPartitionsAsync(string name, int count, CancellationToken token = default)
    {
        CreatePartitionsRequest request = new() { TimeoutMs = TimeoutMs };
        CreatePartitionsRequest.CreatePartitionsTopic topic = request.Topics.Add();
        topic.Name = name;
        topic.Count = count;
        CreatePartitionsResponse response = await SendToControllerAsync(
                request,
                answer => answer.Results.Count == 1 ? answer.Results[0].ErrorCode : ErrorCode.None,
                token
            )
            .ConfigureAwait(false);
        CreatePartitionsResponse.CreatePartitionsTopicResult result = response.Results.Single();
        string failed = $"topic '{name}' was not expanded to {CountText.Of(count, "partition")}";
        ThrowIfFailed(result.ErrorCode, failed, result.ErrorMessage);
    }

    public Task DeleteTopicAsync(string name, CancellationToken token = default) =>
        DeleteTopicAsync(name, force: false, token);

    public async Task DeleteTopicAsync(string name, bool force, CancellationToken token)
    {
        if (!force && await QueueTopicDeletion.TryAsync(this, name, token).ConfigureAwait(false))
            return;

        DeleteTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        request.Topics.Add().Name = name;
        request.TopicNames.Add(name);
        DeleteTopicsResponse response = await SendToControllerAsync(
                request,
                answer => answer.Responses.Count == 1 ? answer.Responses[0].ErrorCode : ErrorCode.None,
                token
            )
            .ConfigureAwait(false);
        DeleteTopicsResponse.DeletableTopicResult result = response.Responses.Single();
        ThrowIfFailed(result.ErrorCode, $"topic '{name}' was not deleted", result.ErrorMessage);
    }

    public Task<Offset> DeleteRecordsAsync(
        TopicPartition partition, Offset? before, CancellationToken token = default) =>
        DeleteRecordsAsync(partition, before, overridesProtection: false, token);

    /// <param name="overridesProtection">Needs the permission to lift the topic's protections.</param>
    internal Task<Offset> DeleteRecordsAsync(
        TopicPartition partition, Offset? before, bool overridesProtection, CancellationToken token) =>
        _deletion.DeleteAsync(partition, before, overridesProtection, token);

    public Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken token = default) =>
        ListAsync(new() { Topics = null, ElectedLeadersOnly = true }, token);

    /// <summary>Those of the topics that exist, and that the caller may describe. It creates none.</summary>
    internal Task<IReadOnlyList<TopicDescription>> FindTopicsAsync(IEnumerable<string> names, CancellationToken token)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = false, ElectedLeadersOnly = true };
        foreach (string name in names.Distinct())
            request.Topics!.Add().Name = name;
        return ListAsync(request, token);
    }

    private async Task<IReadOnlyList<TopicDescription>> ListAsync(MetadataRequest request, CancellationToken token)
    {
        MetadataResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        return
        [
            .. response
                .Topics.Where(topic => topic.ErrorCode == ErrorCode.None)
                .Select(Describe)
                .OrderBy(topic => topic.Name, StringComparer.Ordinal),
        ];
    }

    public async Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken token = default)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = false, ElectedLeadersOnly = true };
        request.Topics!.Add().Name = name;
        MetadataResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        MetadataResponse.MetadataResponseTopic topic = response.Topics.Single();
        ThrowIfFailed(topic.ErrorCode, $"topic '{name}' can't be described", null);
        return Describe(topic);
    }

    /// <summary>The partitions of these topics in which a recovery, restore or failover has skipped offsets.</summary>
    internal async Task<Dictionary<TopicPartition, OffsetGaps>> FindGapsAsync(
        IEnumerable<string> topics, CancellationToken token)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = false, IncludeLineage = true };
        foreach (string name in topics.Distinct())
            request.Topics!.Add().Name = name;
        if (request.Topics!.Count == 0)
            return [];

        MetadataResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        return response.Topics.SelectMany(
            TopicSnapshot.GapsIn, (topic, each) => (new TopicPartition(topic.Name!, each.Key), each.Value))
            .ToDictionary();
    }

    public IAsyncEnumerable<TracePage> TraceAsync(TraceRequest request, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        return MessageTrace.RunAsync(() => new(_options, _metadata, Operations), request, token);
    }

    public async Task<PartitionDescription> DescribePartitionAsync(
        TopicPartition asked, CancellationToken token = default)
    {
        TopicDescription topic = await DescribeTopicAsync(asked.Topic, token).ConfigureAwait(false);
        return topic.Partitions.FirstOrDefault(each => each.Index == asked.Partition)
            ?? throw new RequestException(
                ErrorCode.UnknownTopicOrPartition,
                $"{asked.Topic}/{asked.Partition} can't be described",
                $"the partitions of {asked.Topic} are 0 to {topic.Partitions.Count - 1}");
    }

    public async Task<IReadOnlyList<Uri>> FindSchemaRegistriesAsync(CancellationToken token = default)
    {
        ClusterDescription cluster = await DescribeClusterAsync(token).ConfigureAwait(false);
        return await SchemaRegistryDiscovery.FindAsync(_pool, cluster.Brokers, token).ConfigureAwait(false);
    }

    public async Task<ClusterDescription> DescribeClusterAsync(CancellationToken token = default)
    {
        DescribeClusterRequest request = new() { IncludeQuorumState = true };
        DescribeClusterResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        ThrowIfFailed(response.ErrorCode, "the cluster can't be described", response.ErrorMessage);
        return new ClusterDescription(
            response.ClusterId,
            response.ControllerId,
            [
                .. response
                    .Brokers.OrderBy(broker => broker.BrokerId)
                    .Select(broker => new BrokerDescription(
                        broker.BrokerId,
                        new HostAndPort(broker.Host, broker.Port),
                        broker.Rack
                    )),
            ]
        )
        {
            MetadataLeader = response.LacksMetadataLeader ? BrokerId.None : response.ControllerId,
        };
    }

    public async Task<IReadOnlyDictionary<string, string?>> DescribeTopicConfigsAsync(
        string name,
        CancellationToken token = default
    )
    {
        const sbyte topicResource = 2;
        const sbyte setForTheTopic = 1;
        DescribeConfigsRequest request = new();
        DescribeConfigsRequest.DescribeConfigsResource resource = request.Resources.Add();
        resource.ResourceType = topicResource;
        resource.ResourceName = name;
        resource.ConfigurationKeys = null;
        DescribeConfigsResponse response = await AskAnyAsync(request, token).ConfigureAwait(false);
        DescribeConfigsResponse.DescribeConfigsResult result = response.Results.Single();
        ThrowIfFailed(result.ErrorCode, $"topic '{name}' can't be described", result.ErrorMessage);
        return result
            .Configs.Where(config => config.ConfigSource == setForTheTopic)
            .OrderBy(config => config.Name, StringComparer.Ordinal)
            .ToDictionary(config => config.Name, config => config.Value, StringComparer.Ordinal);
    }

    public Task ReassignAsync(
        string topic, int partition, IReadOnlyList<BrokerId>? replicas, CancellationToken token = default) =>
        ReassignAsync(topic, [partition], replicas, pin: 0, allowsFactorChange: true, token);

    /// <param name="pin">The request's tagged field of that name.</param>
    internal async Task ReassignAsync(
        string topic,
        int[] partitions,
        IReadOnlyList<BrokerId>? replicas,
        sbyte pin,
        bool allowsFactorChange,
        CancellationToken token)
    {
        AlterPartitionReassignmentsRequest request = new() { TimeoutMs = TimeoutMs, Pin = pin };
        AlterPartitionReassignmentsRequest.ReassignableTopic named = request.Topics.Add();
        named.Name = topic;
        foreach (int partition in partitions)
        {
            AlterPartitionReassignmentsRequest.ReassignablePartition target = named.Partitions.Add();
            target.PartitionIndex = partition;
            target.Replicas = replicas is null ? null : [.. replicas];
        }

        // Version 0 cannot forbid the change.
        void Adapt(BrokerConnection broker) =>
            request.AllowReplicationFactorChange = allowsFactorChange || broker.VersionOf(request.ApiKey) < 1;

        AlterPartitionReassignmentsResponse response = await SendToControllerAsync(
                request, answer => answer.ErrorCode, token, Adapt)
            .ConfigureAwait(false);
        ThrowIfFailed(response.ErrorCode, $"{topic}/{partitions[0]} was not reassigned", response.ErrorMessage);
        foreach (var result in response.Responses.Single().Partitions)
        {
            ThrowIfFailed(result.ErrorCode, $"{topic}/{result.PartitionIndex} was not reassigned", result.ErrorMessage);
        }
    }

    public async Task<IReadOnlyList<ReassignmentDescription>> ListReassignmentsAsync(CancellationToken token = default)
    {
        ListPartitionReassignmentsResponse response = await AskAnyAsync(
                new ListPartitionReassignmentsRequest { TimeoutMs = TimeoutMs, Topics = null }, token)
            .ConfigureAwait(false);
        ThrowIfFailed(response.ErrorCode, "reassignments can't be listed", response.ErrorMessage);
        return
        [
            .. from topic in response.Topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)
               from move in topic.Partitions.OrderBy(move => move.PartitionIndex)
               select new ReassignmentDescription(
                   topic.Name,
                   move.PartitionIndex,
                   [.. move.Replicas],
                   [.. move.AddingReplicas],
                   [.. move.RemovingReplicas]),
        ];
    }

    public async Task UnregisterBrokerAsync(BrokerId broker, CancellationToken token = default)
    {
        UnregisterBrokerRequest request = new() { BrokerId = broker };
        var response = await SendToControllerAsync(request, each => each.ErrorCode, token).ConfigureAwait(false);
        ThrowIfFailed(response.ErrorCode, $"unregistering broker {broker} failed", response.ErrorMessage);
    }

    /// <summary>What the broker may take; less than this side waits, so that its answer still arrives.</summary>
    internal int TimeoutMs => (int)(_options.RequestTimeout.TotalMilliseconds * 0.8);

    internal AdminOperations Operations => field ??= new(_options, _metadata, this);

    /// <summary>For questions only: several brokers may get it. Changes go by <see cref="TellAsync"/>.</summary>
    internal async Task<TResponse> AskAnyAsync<TResponse>(IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        await DiscoverAsync(token).ConfigureAwait(false);
        TResponse response = await _metadata
            .ThroughOutageAsync(each => _metadata.AskAnyAsync(request, each), null, token).ConfigureAwait(false);
        if (!LacksQuorum(response))
            return response;

        // That broker may be in a minority. A refresh finds the majority's controller, if there is one.
        try
        {
            ClusterSnapshot cluster = await _metadata.RefreshAsync(token).ConfigureAwait(false);
            if (cluster.Brokers.Count == 1 || !cluster.Brokers.TryGetValue(cluster.Controller, out HostAndPort address))
                return response;
            BrokerConnection controller = await _pool.GetAsync(address, token).ConfigureAwait(false);
            return await controller.SendAsync(request, _options.RequestTimeout, token).ConfigureAwait(false);
        }
        catch (UnreachableException)
        {
            return response;
        }
    }

    private static bool LacksQuorum(IResponse response)
    {
        bool hasTimedOut = false;
        response.ForEachError(code => hasTimedOut |= code == ErrorCode.RequestTimedOut);
        return hasTimedOut || response is DescribeClusterResponse { ControllerId.Value: < 0 }
            or DescribeQuorumResponse { Topics: [{ Partitions: [{ LeaderId.Value: < 0 }] }] };
    }

    /// <summary>
    /// Sends to the controller, or to the first broker that can be reached, and to no other one afterwards: of two
    /// changes that were sent the late one could undo what somebody else has changed meanwhile. Any broker would pass
    /// it on, but for one that is cut off from the others.
    /// </summary>
    internal async Task<TResponse> TellAsync<TResponse>(IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        BrokerConnection connection =
            await _metadata.ThroughOutageAsync(ConnectToControllerAsync, null, token).ConfigureAwait(false);
        return await connection.SendAsync(request, _options.RequestTimeout, token).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends to the controller, and again where it was refused for a reason that passes and says that nothing was
    /// done. Once sent and unanswered it is not repeated: the answer to a repetition would not tell what the first
    /// one did.
    /// </summary>
    internal async Task<TResponse> SendToControllerAsync<TResponse>(
        IRequestFor<TResponse> request,
        Func<TResponse, ErrorCode> codeOf,
        CancellationToken token,
        Action<BrokerConnection>? adapt = null
    )
        where TResponse : class, IResponse, new()
    {
        Backoff backoff = new(_options);
        long giveUp = Deadlines.After(_options, _options.OperationTimeout);
        long searchEnd = Deadlines.After(_options, NoControllerTimeout);
        while (true)
        {
            BrokerConnection connection =
                await _metadata.ThroughOutageAsync(ConnectToControllerAsync, giveUp, token).ConfigureAwait(false);
            adapt?.Invoke(connection);
            TResponse response = await connection
                .SendAsync(request, _options.RequestTimeout, token)
                .ConfigureAwait(false);
            if (
                codeOf(response) is not (ErrorCode.NotController or ErrorCode.CoordinatorNotAvailable)
                || Deadlines.HasPassed(_options, giveUp)
                || (_metadata.Current.Controller == BrokerId.None && Deadlines.HasPassed(_options, searchEnd))
            )
            {
                return response;
            }

            _options.ReportWait("the metadata leader", codeOf(response));
            await Task.Delay(backoff.Next(), _options.Clock, token).ConfigureAwait(false);
            await _metadata.RefreshThroughOutageAsync(giveUp, token).ConfigureAwait(false);
        }
    }

    // A client that connects on first use knows only its bootstrap servers.
    private Task DiscoverAsync(CancellationToken token) =>
        _metadata.Current.Brokers.Count == 0 ? _metadata.RefreshAsync(token) : Task.CompletedTask;

    internal async Task<BrokerConnection> ConnectToControllerAsync(CancellationToken token)
    {
        // A former controller that is cut off from its peers still accepts connections, and lets every change time out.
        ClusterSnapshot snapshot = _metadata.Current;
        if (snapshot.Brokers.Count == 0 || _options.Clock.GetUtcNow() - snapshot.TakenAt > ControllerMaxAge)
            snapshot = await _metadata.RefreshAsync(token).ConfigureAwait(false);
        return await ConnectAsync(
            snapshot.Brokers.TryGetValue(snapshot.Controller, out HostAndPort controller)
                ? _metadata.Addresses().Prepend(controller)
                : _metadata.Addresses(),
            token).ConfigureAwait(false);
    }

    /// <summary>The first that can be reached.</summary>
    private async Task<BrokerConnection> ConnectAsync(IEnumerable<HostAndPort> addresses, CancellationToken token)
    {
        UnreachableException? last = null;
        foreach (HostAndPort address in addresses)
        {
            try
            {
                return await _pool.GetAnyAsync(address, token).ConfigureAwait(false);
            }
            catch (UnreachableException e)
            {
                last = e;
            }
        }

        if (last is not null)
            ExceptionDispatchInfo.Throw(last);
        throw new UnreachableException("no broker address is known; check the bootstrap servers");
    }

    private static TopicDescription Describe(MetadataResponse.MetadataResponseTopic topic) =>
        new(
            topic.Name ?? "",
            topic.TopicId,
            topic.IsInternal,
            [
                .. topic
                    .Partitions.OrderBy(partition => partition.PartitionIndex)
                    .Select(partition => new PartitionDescription(
                        partition.PartitionIndex,
                        partition.LeaderId,
                        new Term(partition.LeaderEpoch),
                        [.. partition.ReplicaNodes],
                        [.. partition.IsrNodes],
                        [.. partition.OfflineReplicas]
                    )),
            ]
        );

    internal static void ThrowIfFailed(ErrorCode code, string what, string? message, ErrorCause? cause = null)
    {
        // After a timeout the result is unknown, and the change is often committed.
        if (code == ErrorCode.RequestTimedOut)
        {
            what = what.Replace(" was not ", " may have been ", StringComparison.Ordinal)
                .Replace(" were not ", " may have been ", StringComparison.Ordinal);
        }

        if (code != ErrorCode.None)
        {
            throw new RequestException(code, what, message) { Cause = cause };
        }
    }
}
