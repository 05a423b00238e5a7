using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Features;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;

namespace Broker.Cli.Commands;

/// <summary>
/// Validates a change against the cluster without making it. Where Kafka's request can validate, it is sent that way.
/// For the others, this checks the permissions and the resources. Each method throws what refuses the change.
/// </summary>
internal sealed class Preflight(BrokerClient client, CancellationToken token)
{
    private const string Failed = "the cluster would refuse the change";
    private const int TimeoutMs = 20_000;

    private readonly ClusterState _cluster = new(client, null, token);
    private readonly List<string> _warnings = [];
    private readonly List<DiscardedData> _discards = [];

    public static void Require(bool condition, ErrorCode code, string cause)
    {
        if (!condition)
            throw new RequestException(code, Failed, cause);
    }

    public void Warn(string warning) => _warnings.Add(warning);

    /// <summary>Reports what an operation discards that the broker's review does not cover.</summary>
    public void Discard(string description) => _discards.Add(new(description));

    /// <summary>A count of what is discarded replaces the review's general description.</summary>
    public ChangeReview AddTo(ChangeReview review) => review with
    {
        Warnings = [.. review.Warnings, .. _warnings],
        Discards = _discards is [] ? review.Discards : _discards,
    };

    /// <returns>The configs that the topic would have.</returns>
    public async Task<Dictionary<string, string?>> CreateTopicAsync(string name, TopicSettings settings)
    {
        CreateTopicsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = true };
        var topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions) = (name, settings.Partitions ?? -1);
        topic.ReplicationFactor = settings.ReplicationFactor ?? -1;
        foreach ((string key, string? value) in settings.Configs)
            topic.Configs.Add(new() { Name = key, Value = value });
        var result = (await client.SendToControllerAsync(request, token)).Topics.Single();
        ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
        return (result.Configs ?? []).ToDictionary(each => each.Name, each => each.Value);
    }

    public async Task AddPartitionsAsync(string name, int total)
    {
        CreatePartitionsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = true };
        request.Topics.Add(new() { Name = name, Count = total, Assignments = null });
        var result = (await client.SendToControllerAsync(request, token)).Results.Single();
        ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
    }

    /// <param name="changes">A null value resets its config.</param>
    public async Task ConfigureAsync(
        ConfigResourceType type, string name, IEnumerable<KeyValuePair<string, string?>> changes)
    {
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = true };
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = ((sbyte)type, name);
        foreach ((string key, string? value) in changes)
            resource.Configs.Add(new() { Name = key, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) });
        if (resource.Configs.Count == 0)
            return;

        // A broker validates only its own loggers.
        BrokerDescription? own = type == ConfigResourceType.BrokerLogger
            ? Array.Find(await _cluster.BrokersAsync(), each => $"{each.Id}" == name)
            : null;
        var result = (await (own is null
            ? client.SendToControllerAsync(request, token)
            : client.SendToBrokerAsync(own, request, token))).Responses.Single();
        ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
    }

    /// <summary>The configs of a queue are those of its share group and of its topic.</summary>
    public async Task ConfigureQueueAsync(string name, IReadOnlyDictionary<string, string?> changes)
    {
        await ConfigureAsync(ConfigResourceType.Group, name, changes.Where(each => IsOfShareGroup(each.Key)));
        await ConfigureAsync(ConfigResourceType.Topic, name, changes.Where(each => !IsOfShareGroup(each.Key)));
    }

    public static bool IsOfShareGroup(string config) => config.Split('.')[0] is "share" or "errors";

    public async Task ChangeQuotasAsync(QuotaEntity entity, Dictionary<string, double?> values)
    {
        AlterClientQuotasRequest request = new() { ValidateOnly = true };
        var entry = request.Entries.Add();
        foreach ((string type, string? name) in entity.ToComponents())
            entry.Entity.Add(new() { EntityType = type, EntityName = name });
        foreach ((string key, double? value) in values)
            entry.Ops.Add(new() { Key = key, Value = value ?? 0, Remove = value is null });
        var result = (await client.SendToControllerAsync(request, token)).Entries.Single();
        ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
    }

    public async Task RaiseFeatureLevelAsync(int level)
    {
        UpdateFeaturesRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = true };
        request.FeatureUpdates.Add(new() { Feature = FeatureClient.Feature, MaxVersionLevel = (short)level });
        UpdateFeaturesResponse response = await client.SendToControllerAsync(request, token);
        ThrowIfFailed(response.ErrorCode, response.ErrorMessage);
    }

    public async Task RequireClusterAsync(AclOperation operation) => Require(
        await _cluster.AllowsAsync(operation), ErrorCode.ClusterAuthorizationFailed,
        $"it needs {operation} on the cluster");

    public async Task<bool> IsRunningAsync(BrokerId broker) =>
        Array.Exists(await _cluster.BrokersAsync(), each => each.Id == broker);

    /// <summary>Null if the topic does not exist.</summary>
    public Task<TopicDescription?> FindTopicAsync(string name) =>
        client.Admin.DescribeTopicAsync(name, token).OrNullAsync(ErrorCode.UnknownTopicOrPartition);

    /// <param name="partition">One that the topic must have.</param>
    public async Task<TopicDescription> RequireTopicAsync(string name, AclOperation operation, int partition = 0)
    {
        TopicDescription topic = await client.Admin.DescribeTopicAsync(name, token);
        Require(
            partition < topic.Partitions.Count, ErrorCode.UnknownTopicOrPartition,
            $"topic '{name}' has no partition {partition}");
        MetadataRequest request = new() { AllowAutoTopicCreation = false, IncludeTopicAuthorizedOperations = true };
        request.Topics!.Add().Name = name;
        int allowed = (await client.SendToControllerAsync(request, token)).Topics.Single().TopicAuthorizedOperations;
        Require(
            ClusterState.Allows(allowed, operation), ErrorCode.TopicAuthorizationFailed,
            $"it needs {operation} on topic '{name}'");
        return topic;
    }

    /// <summary>A group that does not exist reports no permissions, and passes.</summary>
    public async Task RequireGroupAsync(string group, AclOperation operation)
    {
        DescribeGroupsRequest request = new() { Groups = { group }, IncludeAuthorizedOperations = true };
        var found = (await client.SendToCoordinatorAsync(group, request, token)).Groups.Single();
        Require(
            found.ErrorCode != ErrorCode.GroupAuthorizationFailed
                && ClusterState.Allows(found.AuthorizedOperations, operation),
            ErrorCode.GroupAuthorizationFailed,
            $"it needs {operation} on group '{group}'");
    }

    /// <summary>For an exchange or a subject, whose permissions no request of Kafka reports.</summary>
    public async Task RequirePermissionAsync(AclOperation operation, string kind, string name, string? host = null)
    {
        try
        {
            await client.Protections.ReviewAsync(
                [new(ProposedChange.Authorize, kind, name) { Operation = operation, Host = host }], token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.InvalidRequest || e.IsFeatureMissing)
        {
            Warn($"this cluster cannot check your permission on {kind} '{name}'");
        }
    }

    /// <summary>Requires a group of any type that has no members.</summary>
    public async Task RequireEmptyGroupAsync(string group, AclOperation operation = AclOperation.Delete)
    {
        var described = client.Groups.DescribeAsync(group, token);
        int members = await Groups.GroupTypes.IsShareGroupAsync(client, group, described, token)
            ? (await client.Queues.DescribeAsync(group, token)).Members.Count
            : (await described).Members.Count;
        Require(members == 0, ErrorCode.NonEmptyGroup, $"group '{group}' has members; stop them first");
        await RequireGroupAsync(group, operation);
    }

    public async Task ChangeVotersAsync(BrokerId? added, BrokerId? removed)
    {
        await RequireClusterAsync(AclOperation.Alter);
        BrokerId[] voters = [.. (await client.Quorum.DescribeAsync(token)).Voters.Select(each => each.Broker)];
        if (added is { } next)
        {
            Require(!voters.Contains(next), ErrorCode.DuplicateVoter, $"broker {next} is already a voter");
            Require(await IsRunningAsync(next), ErrorCode.InvalidRequest, $"broker {next} is not running");
        }

        if (removed is { } old)
        {
            Require(voters.Contains(old), ErrorCode.VoterNotFound, $"broker {old} is not a voter");
            Require(voters.Length > 1 || added is not null, ErrorCode.InvalidRequest, $"{old} is the only voter");
        }
    }

    private static void ThrowIfFailed(ErrorCode code, string? message)
    {
        if (code != ErrorCode.None)
            throw new RequestException(code, Failed, message);
    }
}
