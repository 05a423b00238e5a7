using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup;

/// <summary>
/// What several kinds need to know about a cluster, read once on first use. Except for exchanges, it uses only Kafka's
/// APIs. Topics and groups outside the scope are read too, because dead letters can cross it.
/// </summary>
/// <param name="file">Null for an export.</param>
internal sealed class ClusterState(BrokerClient client, SetupFile? file, CancellationToken token)
{
    public const int BatchSize = 200;

    /// <summary>The requests in flight, for APIs without batches.</summary>
    public const int Concurrency = 16;

    private Task<DescribeClusterResponse>? _description;
    private Task<Dictionary<string, TopicState>>? _topics;
    private Task<Dictionary<string, ConfigSet>>? _groups;
    private Task<TopologyDefinitions>? _topology;
    private Dictionary<(string Host, string Name), QueueDefinition>? _queues;

    public BrokerClient Client => client;

    public CancellationToken Token => token;

    public TimeProvider Clock => client.Options.Clock;

    /// <summary>Receives warnings, and what a change waits for.</summary>
    public Action<string> Progress { get; init; } = _ => { };

    public ConfigRequests Configs { get; } = new(client, token);

    /// <summary>The groups with configs that the caller may describe; null if they are yet to be listed.</summary>
    public IEnumerable<string>? ConfiguredGroups { get; init; }

    /// <summary>What could not be read completely.</summary>
    public List<string> Gaps { get; } = [];

    /// <summary>Whether the cluster lacks the feature, or the caller the permission.</summary>
    public static bool IsUnavailable(RequestException e) =>
        e.IsFeatureMissing || e.Code is ErrorCode.ClusterAuthorizationFailed or ErrorCode.SecurityDisabled;

    /// <param name="operations">Kafka's bit field of authorized operations, which is negative if unknown.</param>
    public static bool Allows(int operations, AclOperation operation) =>
        operations < 0 || (operations & (1 << (int)operation)) != 0;

    /// <summary>All that the file declares, also outside the scope.</summary>
    public Dictionary<string, Resource> Declared(ResourceKind kind) => file?.Declared(kind) ?? [];

    public async Task<bool> AllowsAsync(AclOperation operation) =>
        Allows((await DescribeAsync()).ClusterAuthorizedOperations, operation);

    public async Task<string> IdAsync() => (await DescribeAsync()).ClusterId;

    /// <summary>The running brokers, with the controller first.</summary>
    public async Task<BrokerDescription[]> BrokersAsync()
    {
        DescribeClusterResponse cluster = await DescribeAsync();
        return
        [
            .. cluster.Brokers.OrderBy(each => each.BrokerId != cluster.ControllerId)
                .Select(each => new BrokerDescription(each.BrokerId, new(each.Host, each.Port), each.Rack)),
        ];
    }

    public Task<Dictionary<string, TopicState>> TopicsAsync() => _topics ??= ReadTopicsAsync();

    /// <summary>The groups that have configs, belong to a queue, or are declared.</summary>
    public Task<Dictionary<string, ConfigSet>> GroupsAsync() => _groups ??= ReadGroupsAsync();

    /// <summary>The resources of a section, of which those that belong to another one are marked.</summary>
    public async Task<IEnumerable<Resource>> ReadAsync(ResourceKind kind)
    {
        IEnumerable<Resource> found = await kind.ReadAsync(this);
        return kind == ResourceKinds.Queues ? await DeclaredQueueKind.ExcludeTopicsAsync(this, found) : found;
    }

    public Task<TopologyDefinitions> TopologyAsync() => _topology ??= ReadTopologyAsync();

    /// <summary>The topic of a listed queue that is not transient. One caller at a time.</summary>
    public async Task<string> TopicOfAsync(string host, string queue)
    {
        _queues ??= (await TopologyAsync()).Queues.ToDictionary(each => (each.VirtualHost, each.Name));
        return _queues[(host, queue)].Topic!;
    }

    /// <summary>Runs a request for each change that has not failed, several at a time.</summary>
    public Task ForEachAsync(IEnumerable<Change> changes, Func<Change, Task> request) => Concurrently.ForEachAsync(
        changes.Where(change => change.Error is null), Concurrency, change => change.TryAsync(() => request(change)),
        token);

    /// <summary>Refuses the changes unless the caller has this permission on the cluster.</summary>
    public async Task RequireAsync(AclOperation operation, IEnumerable<Change> changes)
    {
        foreach (Change change in await AllowsAsync(operation) ? [] : changes)
            change.Error ??= $"this change needs {operation} on the cluster";
    }

    private Task<DescribeClusterResponse> DescribeAsync() => _description ??=
        client.SendToControllerAsync(new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, token);

    private async Task<Dictionary<string, TopicState>> ReadTopicsAsync()
    {
        // Metadata lists a moving partition's old and new replicas together, and a move can start or end meanwhile.
        IReadOnlyList<ReassignmentDescription>? before = await ListMovesAsync();
        MetadataResponse metadata = await client.SendToControllerAsync(
            new MetadataRequest { Topics = null, IncludeTopicAuthorizedOperations = true }, token);
        ILookup<(string, int), int> targets = (await ListMovesAsync() ?? []).Concat(before ?? [])
            .ToLookup(move => (move.Topic, move.Partition), move => move.Replicas.Count - move.Removing.Count);
        var listed =
            metadata.Topics.Where(topic => !topic.IsInternal && !GeneratedTopics.IsOfBroker(topic.Name!)).ToArray();
        var configs = await Configs.DescribeAsync(ConfigResourceType.Topic, listed.Select(topic => topic.Name!));
        Dictionary<string, TopicState> topics = [];
        foreach (var topic in listed.Where(each => configs.ContainsKey(each.Name!)))
        {
            string name = topic.Name!;
            if (topic.Partitions.Count == 0)
                throw new RequestException(topic.ErrorCode, $"topic '{name}' is not ready", "try again");
            int[] factors = [.. topic.Partitions
                .Select(each => targets[(name, each.PartitionIndex)].FirstOrDefault(each.ReplicaNodes.Count))
                .Distinct().Order()];
            topics[name] = new(name, topic.Partitions.Count, before is null ? factors[..1] : factors, configs[name])
            {
                Id = topic.TopicId,
                Operations = topic.TopicAuthorizedOperations,
                Brokers = [.. topic.Partitions.SelectMany(each => each.ReplicaNodes).Distinct()],
            };
        }

        return topics;
    }

    private async Task<IReadOnlyList<ReassignmentDescription>?> ListMovesAsync()
    {
        try
        {
            return await AllowsAsync(AclOperation.Describe) ? await client.Admin.ListReassignmentsAsync(token) : null;
        }
        catch (RequestException e) when (IsUnavailable(e))
        {
            return null;
        }
    }

    private async Task<Dictionary<string, ConfigSet>> ReadGroupsAsync()
    {
        string[] needed =
        [
            .. (await TopicsAsync()).Values.Where(topic => topic.Configs.IsQueue).Select(topic => topic.Name),
            .. Declared(ResourceKinds.Queues).Keys, .. Declared(ResourceKinds.Groups).Keys,
        ];
        IEnumerable<string> listed = (ConfiguredGroups ?? await ListGroupsAsync())
            .Where(name => name != "" && !GeneratedTopics.IsOfBroker(name));
        try
        {
            return await Configs.DescribeAsync(ConfigResourceType.Group, needed.Union(listed));
        }
        catch (RequestException e) when (e.Code == ErrorCode.InvalidRequest && needed is [])
        {
            // Kafka has group configs from 4.0.
            return [];
        }
    }

    private async Task<IEnumerable<string>> ListGroupsAsync()
    {
        // Without version 1 of ListConfigResources, which Kafka has from 4.1, only groups that exist can be found.
        ApiVersionsResponse apis = await client.SendToControllerAsync(
            new ApiVersionsRequest { ClientSoftwareName = "broker-cli", ClientSoftwareVersion = "1" }, token);
        if (apis.ApiKeys.Any(api => api is { ApiKey: (short)ApiKey.ListConfigResources, MaxVersion: >= 1 })
            && await AllowsAsync(AclOperation.DescribeConfigs))
        {
            return await client.Configs.ListResourcesAsync(ConfigResourceType.Group, token);
        }

        if (await Exporting.ExportVisibility.DescribeAsync(client, SetupScope.Everything, token) is { } visible)
            return visible.Groups;

        GroupSurvey survey = await client.Groups.ListAsync(token);
        Gaps.Add("groups that have configs but were never used cannot be listed by this user or cluster");
        Gaps.AddRange(survey.Silent.Select(each => $"groups of broker {each.Key} may be missing: {each.Value}"));
        return survey.Groups.Select(group => group.Id);
    }

    // A setup file has the policies in their own section, so its queues have only their declared values.
    private async Task<TopologyDefinitions> ReadTopologyAsync()
    {
        TopologyDefinitions all = await client.Exchanges.ListAsync(token: token);
        return all with { Queues = [.. all.Queues.Select(at => at with { Policy = at.DeclaredPolicy ?? at.Policy })] };
    }
}

/// <param name="Factors">The distinct replication factors of its partitions, in ascending order.</param>
internal sealed record TopicState(string Name, int Partitions, int[] Factors, ConfigSet Configs)
{
    public int Operations { get; init; }

    public BrokerId[] Brokers { get; init; } = [];

    public TopicId Id { get; init; }
}
